package cli

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/cli/app"
	"swath/cli/console"
)

// A terminal shows the curves of a few trials beside their values; a pipe gets a table that can be cut into columns.
func TestCurvesOnATerminal(t *testing.T) {
	t.Parallel()
	home, file := t.TempDir(), filepath.Join(t.TempDir(), "falls.yaml")
	err := os.WriteFile(file, []byte(`name: falls
method: grid
metric: {name: loss}
parameters: {lr: {values: [1, 2]}}
command: [/bin/sh, -c, 'for i in 8 4 2 1; do echo loss=$i; done']
`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if code := Run(t.Context(), []string{"run", file, "--home", home, "--http", "off"}, strings.NewReader(""), io.Discard, io.Discard); code != app.ExitOK {
		t.Fatalf("the sweep ended with %d", code)
	}
	for _, terminal := range []bool{true, false} {
		var out bytes.Buffer
		a := newInvocation(strings.NewReader(""), &out, io.Discard)
		if terminal {
			a.Stdout = console.NewFakeTerminal(&out, 200, 50)
		}
		root := a.rootCommand()
		root.SetArgs([]string{"results", "falls", "--home", home})
		if err := root.ExecuteContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if drawn := strings.Contains(out.String(), "curve") && strings.Contains(out.String(), "█▄▂▁"); drawn != terminal {
			t.Errorf("terminal %v: curves %v:\n%s", terminal, drawn, &out)
		}
	}
}
