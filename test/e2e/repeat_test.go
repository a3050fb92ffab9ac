//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"swath/test/harness"
)

// The command that explain shows prints what the trial printed, however the program gets its parameters.
func TestTheExplainedCommandRepeatsTheTrial(t *testing.T) {
	shown, temporary := regexp.MustCompile(`(?m)^  command: (.*)$`), regexp.MustCompile(`/tmp/[\w-]+-\d+(\.json)?`)
	for _, rest := range []string{
		`command: [sh, -c, 'echo "$x $fast $MODE"']` + "\nenv: {MODE: 'a b ${index}'}",
		`command: [sh, -c, 'cat "$SWATH_PARAMS"']`,
		`command: [cat, "${args_json_file}"]`,
		`command: [sh, -c, 'test -d "$1" && echo "$2"', sh, "${artifacts}", "${x}-${fast}"]`,
	} {
		home := t.TempDir()
		file := harness.Write(t, "s.yaml", "name: s\nmethod: grid\nparameters: {x: {value: 'run-${index}'}, fast: {values: [true, false]}}\n"+rest+"\n")
		harness.Swath(t, "run", file, "--home", home, "--slots", "1").Want(t, 0)
		for i := range 2 {
			trial := fmt.Sprintf("s/%d", i)
			said := harness.Swath(t, "explain", trial, "--home", home).Want(t, 0).Out
			m := shown.FindStringSubmatch(said)
			if m == nil {
				t.Fatalf("%s: no command in\n%s", rest, said)
			}
			dir := t.TempDir()
			cmd := exec.Command("sh", "-c", temporary.ReplaceAllStringFunc(m[1], func(path string) string { return filepath.Join(dir, filepath.Base(path)) }))
			cmd.Stderr = os.Stderr
			got, err := cmd.Output()
			if want := harness.Swath(t, "logs", trial, "--home", home).Want(t, 0).Out; err != nil || want == "" || string(got) != want {
				t.Errorf("%s prints %q (%v), but the trial printed %q", m[1], got, err, want)
			}
		}
	}
}
