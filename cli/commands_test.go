package cli

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
)

// The help of every command fits into a terminal of 80 columns, and `swath --help` shows every command in a group.
func TestHelpFits(t *testing.T) {
	t.Parallel()
	help := func(args ...string) (text string, root *cobra.Command) {
		var out bytes.Buffer
		a := newInvocation(strings.NewReader(""), &out, &out)
		a.Stdout = console.NewFakeTerminal(a.Stdout, 80, 24)
		root = a.root()
		if code := a.execute(t.Context(), root, append(args, "--help")); code != app.ExitOK {
			t.Errorf("swath %s --help: exit code %d", strings.Join(args, " "), code)
		}
		return out.String(), root
	}
	check := func(text, name string) {
		example := false
		for line := range strings.Lines(text) {
			if line = strings.TrimSuffix(line, "\n"); line == "" || line[0] != ' ' {
				example = line == "Examples:" // an example is one line, to paste it
			}
			if len([]rune(line)) > 80 && !example {
				t.Errorf("%s --help has a line of more than 80 columns: %s", name, line)
			}
		}
	}
	text, root := help()
	check(text, "swath")
	if !root.AllChildCommandsHaveGroup() {
		t.Errorf("a command is in no group:\n%s", text)
	}
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			if !sub.Hidden {
				text, _ := help(strings.Fields(sub.CommandPath())[1:]...)
				check(text, sub.CommandPath())
				visit(sub)
			}
		}
	}
	visit(root)
}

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
