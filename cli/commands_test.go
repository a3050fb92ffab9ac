package cli

import (
	"io"
	"regexp"
	"slices"
	"testing"

	"github.com/spf13/cobra"
)

// A word of another program leads to commands that exist, and is no command itself: its entry would never be read.
func TestSynonyms(t *testing.T) {
	t.Parallel()
	names := map[string]bool{}
	for _, cmd := range newInvocation(nil, io.Discard, io.Discard).rootCommand().Commands() {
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
	root := a.rootCommand()
	for _, cmd := range a.allCommands() {
		if found, _, _ := root.Find([]string{cmd.Name()}); found == root {
			t.Errorf("add the command %s to groups", cmd.Name())
		}
	}
}

// Cobra's own messages, such as "requires at least 1 arg(s)", do not say which arguments a command takes.
func TestWrongNumberOfArguments(t *testing.T) {
	t.Parallel()
	raw := regexp.MustCompile(`arg\(s\)|^unknown command`)
	var visit func(parent *cobra.Command)
	visit = func(parent *cobra.Command) {
		for _, cmd := range parent.Commands() {
			if cmd.Hidden {
				continue
			}
			for n := range 4 {
				if err := cmd.ValidateArgs(slices.Repeat([]string{"x"}, n)); err != nil && raw.MatchString(err.Error()) {
					t.Errorf("%s with %d arguments: %v", cmd.CommandPath(), n, err)
				}
			}
			visit(cmd)
		}
	}
	visit(newInvocation(nil, io.Discard, io.Discard).rootCommand())
}
