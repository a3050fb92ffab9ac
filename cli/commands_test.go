package cli

import (
	"io"
	"testing"
)

// A word of another program leads to commands that exist, and is no command itself: its entry would never be read.
func TestSynonyms(t *testing.T) {
	t.Parallel()
	names := map[string]bool{}
	for _, cmd := range newInvocation(nil, io.Discard, io.Discard).root().Commands() {
		names[cmd.Name()] = true
	}
	for word, means := range commandSynonyms {
		if names[word] {
			t.Errorf("%s is a command, and has synonyms", word)
		}
		for _, name := range means {
			if !names[name] {
				t.Errorf("%s stands for %s, which is no command", word, name)
			}
		}
	}
}

func TestEveryCommandHasAGroup(t *testing.T) {
	a := newInvocation(nil, io.Discard, io.Discard)
	root := a.root()
	for _, cmd := range a.commands() {
		if found, _, _ := root.Find([]string{cmd.Name()}); found == root {
			t.Errorf("add the command %s to groups", cmd.Name())
		}
	}
}
