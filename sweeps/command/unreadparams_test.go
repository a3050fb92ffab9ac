package command

import "testing"

func TestReadersOfArgumentsCauseNoWarning(t *testing.T) {
	for name, text := range map[string]string{
		"a.py": "from simple_parsing import parse\nrun = parse(Run)\n",
		"b.py": "import draccus\nrun = draccus.parse(Run)\n",
		"c.py": "import pyrallis\nrun = pyrallis.parse(Run)\n",
		"d.sh": "#!/bin/sh\ncase $1 in lr=0.1) echo 1;; *) echo 2;; esac\n",
	} {
		if unread, _ := ReadProgram([]Source{{Name: name, Text: []byte(text)}}).Parse(nil).UnreadParams([]string{"lr"}); unread != nil {
			t.Errorf("%s: unread parameters %v, want none", name, unread)
		}
	}
}
