//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// Tags and notes are found by filters, and shown in every format. They go with their sweep.
func TestTags(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "tagged", "method: grid\nparameters: {x: {values: [1, 2, 3]}}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	results := func(args ...string) string {
		t.Helper()
		return harness.RunInProcess(t, append([]string{"results", "tagged", "--home", home, "--sort", "index", "--format", "csv"}, args...)...).Want(t, 0).Out
	}
	if out := results(); strings.Contains(out, "tags") {
		t.Errorf("without tags, csv has a column for them: %s", out)
	}
	tag := func(args ...string) {
		t.Helper()
		harness.RunInProcess(t, append([]string{"tag", "--home", home}, args...)...).Want(t, 0)
	}
	tag("tagged/0", "tagged/2", "paper", "keep")
	tag("tagged/2", "keep", "--remove", "--note", "jumps, at 4")
	for _, c := range []struct{ where, want string }{
		{`"paper" in tags`, "index,tags,note\n0,keep paper,\n2,paper,\"jumps, at 4\"\n"},
		{`"keep" in tags`, "index,tags,note\n0,keep paper,\n"},
		{`"keep" not in tags and x > 0`, "index,tags,note\n1,,\n2,paper,\"jumps, at 4\"\n"},
		{`note contains "jumps"`, "index,tags,note\n2,paper,\"jumps, at 4\"\n"},
	} {
		if got := results("--where", c.where, "--columns", "index,tags,note"); got != c.want {
			t.Errorf("%s finds %q, want %q", c.where, got, c.want)
		}
	}
	if out := results(); !strings.Contains(out, ",tags,note\n") || !strings.Contains(out, `,paper,"jumps, at 4"`) {
		t.Errorf("csv lacks tags and notes: %s", out)
	}
	if out := results("--format", "jsonl"); strings.Count(out, `"tags":`) != 2 || !strings.Contains(out, `"tags":["paper"],"note":"jumps, at 4"}`) {
		t.Errorf("jsonl has %s", out)
	}
	if out := results("--format", "table"); !strings.Contains(out, "keep paper") {
		t.Errorf("the table lacks the tags: %s", out)
	}
	for _, bad := range [][]string{{"tagged/0"}, {"tagged", "x"}, {"tagged/0", "two words"}, {"tagged/9", "x"}, {"other/0", "x"}, {"tagged/0", "x", "a/1"}} {
		if o := harness.RunInProcess(t, append([]string{"tag", "--home", home}, bad...)...); o.Code == 0 || o.Err == "" {
			t.Errorf("tag %v: exit code %d, %q", bad, o.Code, o.Err)
		}
	}
	dir := t.TempDir()
	harness.RunInProcess(t, "export", "tagged", "--home", home, "-o", filepath.Join(dir, "t.csv")).Want(t, 0)
	if b, err := os.ReadFile(filepath.Join(dir, "t.csv")); err != nil || !strings.Contains(string(b), `,paper,"jumps, at 4"`) {
		t.Errorf("the export lacks tags and notes: %v\n%s", err, b)
	}
	tag("tagged", "--where", "x >= 2", "late")
	if got := results("--where", `"late" in tags`, "--columns", "index"); got != "index\n1\n2\n" {
		t.Errorf("tagged by a filter are %q", got)
	}
	for _, bad := range [][]string{{"tagged", "--where", "x > 9", "late"}, {"tagged/1", "--where", "x > 1", "late"}, {"tagged", "--where", "y > 1", "late"}, {"--where", "x > 1"}, {"tagged", "--where", "x > 1"}} {
		if o := harness.RunInProcess(t, append([]string{"tag", "--home", home}, bad...)...); o.Code == 0 || o.Err == "" {
			t.Errorf("tag %v: exit code %d, %q", bad, o.Code, o.Err)
		}
	}
	tag("tagged", "--where", "x >= 2", "late", "--remove")
	tag("tagged/2", "paper", "--remove", "--note", "")
	if got := results("--where", `tags != [] or note != ""`, "--columns", "index"); got != "index\n0\n" {
		t.Errorf("marked are %q", got)
	}
}
