package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestRepeatedFlags(t *testing.T) {
	for _, c := range []struct{ line, filter, warning string }{
		{"results s --where a||b --where=c", "(a||b) && (c)", ""},
		{"results s --where a)||(b --where c", "a)||(b", ""},
		{"results s --where a//b --where c", "(a//b\n) && (c)", ""},
		{"rerun s --where a --where=", "a", ""},
		{"tag s --where a --where a x", "a", ""},
		{"results s --sort a --sort b", "", "--sort"},
		{"results s --limit 1 --limit=1", "", ""},
		{"plot s --metric a --metric b", "", ""},
		{"plan s --set a=1 --set b=2", "", ""},
		{"up a -p 1 b -p 2 -- --slots=1 --slots=2", "", ""},
	} {
		var stderr strings.Builder
		a := newInvocation(nil, io.Discard, &stderr)
		root, args := a.rootCommand(), append([]string{"--home", t.TempDir()}, strings.Fields(c.line)...)
		cmd, _, _ := root.Find(args)
		cmd.RunE = func(*cobra.Command, []string) error { return nil }
		if code := a.execute(t.Context(), root, args); code != 0 {
			t.Fatalf("%s: got exit code %d, want 0: %s", c.line, code, &stderr)
		}
		if filter, _ := cmd.Flags().GetString("where"); filter != c.filter {
			t.Errorf("%s: got the filter %q, want %q", c.line, filter, c.filter)
		}
		if got, _, _ := strings.Cut(strings.TrimPrefix(stderr.String(), "warning: "), " "); got != c.warning {
			t.Errorf("%s: got %q, want a warning about %q", c.line, &stderr, c.warning)
		}
	}
}
