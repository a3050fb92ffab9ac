//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/results/tabular"
	"swath/test/harness"
)

// These messages are recognized far from where they are written, so the test uses the real ones.
func TestMessagesAreRecognized(t *testing.T) {
	t.Parallel()
	const argument = "`swath ls`\tend"
	home := t.TempDir()
	file := sweepIn(t, map[string]string{
		"t.sh":   "echo loss 0.5\necho test_acc 0.7\n",
		"s.yaml": lossOfTwo + "command: [sh, t.sh, \"" + argument + "\", '${args}']\n",
	})
	run := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	run("run", file).Want(t, 0)

	explanation := run("explain", "s/0")
	explanation.Want(t, 0).WantStdout(t, "'`swath ls`'$'\\t''end'")
	for name, text := range map[string]string{"explain": explanation.Out, "plan": run("plan", file).Err} {
		var wrapped []string
		for line := range strings.SplitSeq(text, "\n") {
			wrapped = append(wrapped, tabular.Wrap(line, 30)...)
		}
		if got := strings.Join(wrapped, "\n"); !strings.Contains(got, " \\\n") {
			t.Errorf("the command in %s should be wrapped with backslashes:\n%s", name, got)
		}
	}

	run("plot", "s", "--x", "missing").WantStderr(t, `--x: unknown name "missing"`)
	for query, want := range map[string]bool{
		"--where=missing>1": true, "--where=metrics.missing>1": true, "--sort=missing": true, "--group-by=missing": true,
		"--columns=missing+1": true, "--where=missing(lr)>1": false,
	} {
		text := run("results", "s", query).Want(t, 2).Err
		if got := strings.Contains(text, "also prints test_acc"); got != want {
			t.Errorf("%s names the unlisted metrics: %t, want %t\n%s", query, got, want, text)
		}
	}
}
