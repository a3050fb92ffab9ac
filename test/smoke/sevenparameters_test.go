package smoke

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"swath/cli"
	"swath/cli/console"
	"swath/internal/testutil"
	"swath/test/harness"
)

// TestSevenParameters shows a realistic search on terminals that are too narrow for all of its columns.
func TestSevenParameters(t *testing.T) {
	testutil.Slow(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the training script needs python3")
	}
	if runtime.GOARCH != "amd64" {
		t.Skip("other processors round differently, so the search may try other values")
	}
	t.Setenv("SWATH_HOME", t.TempDir()) // hints would repeat a --home, whose length would move the line breaks
	// A copy is outside the repository, whose commit would be in the output.
	project := filepath.Join(t.TempDir(), "project")
	if err := os.CopyFS(project, os.DirFS("../../testdata/sevenparameters")); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", filepath.Join(project, "sweep.yaml"), "--slots", "1", "--http", "off").Want(t, 1)
	harness.RunInProcess(t, "extend", "finetune/best", "finetune/11", "ensemble_size=2", "--slots", "1", "--http", "off").Want(t, 0)

	liveView := regexp.MustCompile(`(?s)^.*\x1b\[J\n?`)
	user := regexp.MustCompile(`extend by [^,]+`)
	duration := regexp.MustCompile(` in \d[0-9.hms]*s\b`)
	for _, width := range []int{80, 100} {
		var transcript strings.Builder
		for _, c := range []struct{ command, heading string }{
			{"watch finetune", `trial +val_acc +learning_rate +hidden_size .* latency_ms`}, // the summary
			{"status finetune", ""},
			{"results finetune", `trial +state +learning_rate +hidden_size .* latency_ms`},
			{"ls", `NAME .* FAILED`},
		} {
			var out bytes.Buffer
			terminal := console.NewFakeTerminal(&out, width, 24)
			cli.Run(t.Context(), strings.Fields(c.command), strings.NewReader(""), terminal, terminal)
			screen := harness.Scrub(console.Sanitize(liveView.ReplaceAllString(out.String(), "")))
			screen = duration.ReplaceAllString(screen, " in TIME")
			screen = user.ReplaceAllString(screen, "extend by USER")
			if !regexp.MustCompile(c.heading).MatchString(screen) {
				t.Errorf("swath %s has no heading %q at %d columns:\n%s", c.command, c.heading, width, screen)
			}
			fmt.Fprintf(&transcript, "$ swath %s\n%s\n", c.command, screen)
		}
		testutil.Golden(t, fmt.Sprintf("testdata/sevenparameters-%d.txt", width), transcript.String())
	}

	figure := filepath.Join(project, "configurations.svg")
	harness.RunInProcess(t, "plot", "finetune", "configurations", "-o", figure).Want(t, 0)
	svg, err := os.ReadFile(figure)
	if err != nil {
		t.Fatal(err)
	}
	for _, label := range []string{">trial, learning_rate, hidden_size", ">#30, 0.001, 256", ">#27, 0.001, 256"} {
		if !bytes.Contains(svg, []byte(label)) {
			t.Errorf("the figure has no label %q", label)
		}
	}
}
