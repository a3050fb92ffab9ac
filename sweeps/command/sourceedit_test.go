package command

import (
	"strings"
	"testing"
)

// A program is changed so that it reads the parameters, if no line can be meant wrongly.
func TestAProgramIsChangedToReadItsConstants(t *testing.T) {
	const parser = "import argparse\ndef main():\n    parser = argparse.ArgumentParser()\n    parser.add_argument('--steps', type=int, default=15)\n    args = parser.parse_args()\n"
	for _, c := range []struct{ name, source, names, lines string }{
		{"a statement", "from __future__ import print_function\nimport torch\nlr = 1e-2  # the rate\n", "lr", `+import os|-lr = 1e-2  # the rate|+lr = float(os.environ.get("LR", 1e-2))  # the rate`},
		{"an entry and a text", "import os, sys\np = {\n  'lr': 0.1,\n}\nkind = 'a'\n", "lr kind",
			`-  'lr': 0.1,|+  'lr': float(os.environ.get("LR", 0.1)),|-kind = 'a'|+kind = os.environ.get("KIND", 'a')`},
		{"an option", parser + "    lr = 0.8\n", "lr", `+    parser.add_argument("--lr", type=float, default=0.8)|-    lr = 0.8|+    lr = args.lr`},
		{"a keyword argument", parser + "    fit(lr=0.8)\n", "lr", ""},
		{"another function", parser + "def train():\n    lr = 0.8\n", "lr", ""},
		{"a second value", "import torch\nlr = 0.1\nlr = 0.2\n", "lr", ""},
		{"no import", "lr = 0.1\n", "lr", ""},
		{"a parameter of another name", "import torch\nlr = 0.1\n", "lr rate", ""},
	} {
		for _, end := range []string{"\n", "\r\n"} {
			source := strings.ReplaceAll(c.source, "\n", end)
			changed, lines := ReadProgram([]Source{{Name: "t.py", Text: []byte(source)}}).ParameterizeSource(source, strings.Fields(c.names))
			if got := strings.Join(lines, "|"); got != c.lines {
				t.Errorf("%s: %s\nwant %s", c.name, got, c.lines)
			}
			if strings.Count(changed, "\n") != strings.Count(changed, end) || lines != nil && len(changed) <= len(source) {
				t.Errorf("%s: the program became %q", c.name, changed)
			}
			if c.lines != "" {
				if unread, _ := ReadProgram([]Source{{Name: "t.py", Text: []byte(changed)}}).Parse(nil).UnreadParams(strings.Fields(c.names)); unread != nil {
					t.Errorf("%s: the changed program does not read %s", c.name, unread)
				}
			}
		}
	}
}
