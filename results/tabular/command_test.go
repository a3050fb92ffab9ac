package tabular

import (
	"os/exec"
	"strings"
	"testing"
)

func TestPrintedCommandPassesTheSameValues(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is not installed")
	}
	const label = "trial 0 runs: "
	for _, value := range []string{"Question:\nAnswer:\n", "a\tb\r", `it's  "$HOME" and \n, or 学`, "\x1b[1mbold\xff"} {
		quoted := "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
		for _, width := range []int{0, 30, 50} {
			line := Clean(label + CleanCommand("printf %s, "+quoted+" "+quoted))
			printed := strings.TrimPrefix(strings.Join(Wrap(line, width), "\n"), label)
			got, err := exec.CommandContext(t.Context(), "bash", "-c", printed).Output()
			if want := value + "," + value + ","; err != nil || string(got) != want {
				t.Errorf("%s printed %q (%v), want %q", printed, got, err, want)
			}
		}
	}
}
