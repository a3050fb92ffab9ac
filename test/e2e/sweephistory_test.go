//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestTheListSaysWhatChanged(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SWATH_HOME", t.TempDir())
	files := map[string]string{
		"train.sh":    "cat config.yaml >/dev/null; echo loss=$1; echo loss=9$1 acc=0.$1\n",
		"config.yaml": "data: {path: secret-a}\n",
		"data/x.csv":  "1\n",
		"s.yaml":      "name: s\ncommand: [sh, train.sh, '${lr}', config.yaml]\ndata: [data]\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2]}}\n",
	}
	for _, edit := range []struct{ file, from, to, want string }{
		{"s.yaml", "", "", ""},
		{"train.sh", "=9", "=8", "train.sh"},
		{"config.yaml", "secret-a", "secret-b", "data.path"},
		{"data/x.csv", "1", "22", "data"},
		{"s.yaml", "[1, 2]", "[3, 4]", "lr"},
		{"s.yaml", "[sh,", "[sh, -e,", "command"},
	} {
		files[edit.file] = strings.Replace(files[edit.file], edit.from, edit.to, 1)
		for name, text := range files {
			if old, _ := os.ReadFile(name); string(old) != text && (os.MkdirAll(filepath.Dir(name), 0o755) != nil || os.WriteFile(name, []byte(text), 0o644) != nil) {
				t.Fatal("cannot write", name)
			}
		}
		harness.RunInProcess(t, "run", "s.yaml").Want(t, 0)
		list := harness.RunInProcess(t, "ls").Want(t, 0).Out
		if _, changed, _ := strings.Cut(strings.Split(list, "\n")[1], "<1h"); strings.TrimSpace(changed) != edit.want || strings.Contains(list, "secret") {
			t.Errorf("want the change %q:\n%s", edit.want, list)
		}
	}
	harness.RunInProcess(t, "results", "--sweeps", "*", "--sort", "-loss.max").Want(t, 0).WantStdout(t, "loss.max")
	for _, command := range []string{"best s", "status s-2", "logs s/0"} {
		harness.RunInProcess(t, strings.Fields(command)...).Want(t, 0).WantStderr(t, "a newer sweep, s-6")
	}
	if said := harness.RunInProcess(t, "best", "s-6").Want(t, 0).Err; strings.Contains(said, "newer") {
		t.Errorf("the latest sweep has a successor: %s", said)
	}
}

func TestAnInterruptedSweepIsDeletedByItsExactName(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{"rm": "s is removed", "clean --checkpoints": "s: deleted"} {
		home, s := t.TempDir(), harness.NewGatedSweep(t, "s", 3, "")
		run := harness.Start(t, "run", s.File, "--home", home, "--slots", "1", "--grace", "1s")
		s.AwaitAttempts(1)
		run.Signal(os.Interrupt)
		run.Wait().Want(t, 130)
		do := func(more ...string) harness.Outcome {
			return harness.RunInProcess(t, slices.Concat(strings.Fields(command), more, []string{"--home", home})...)
		}
		if byPattern := do("s*", "--yes"); command == "rm" {
			byPattern.Want(t, 2)
		} else {
			byPattern.Want(t, 0).WantStderr(t, "skipping s")
		}
		do("s").Want(t, 2) // not confirmed
		harness.RunInProcess(t, "ls", "--home", home).Want(t, 0).WantStdout(t, "interrupted")
		do("s", "--yes").Want(t, 0).WantStdout(t, want)
	}
}

func TestRenamingTheSeedChangesNoNumber(t *testing.T) {
	t.Parallel()
	number := regexp.MustCompile(`\d\.\d+(e-\d+)?`)
	varying := regexp.MustCompile(`"(duration\w*|started|ended|created|assigned)":[^,}]*`)
	commands := []string{
		"best s", "importance s", "results s --columns index,best.acc", "results s --group-by opt", "results s --group-by SEED",
		"results s --group-by opt --agg mean(best.acc),sd(acc),ci(acc),median(acc)", "results s --group-by opt --pivot lr",
	}
	for round := range uint64(3) {
		r := rand.New(rand.NewPCG(round, 0))
		file := fmt.Sprintf(`name: s
command: [sh, -c, 'echo acc=0.$((100 + ($0 * %d + $1 * $1 * %d) %% 700 + ($2 + $0 * $1) * %d %% 97))', '${opt}', '${lr}', '${SEED}']
method: grid
metric: {name: acc, goal: maximize}
parameters: {opt: {values: [1, 2]}, lr: {min: 1, max: %d}, SEED: {values: [0, 1]}}
`, r.IntN(700), r.IntN(700), 1+r.IntN(96), 2+round)
		first := map[string][]string{}
		for _, seed := range []string{"seed", "random_state"} {
			home := t.TempDir()
			do := func(line string) string {
				return harness.RunInProcess(t, append(strings.Fields(strings.ReplaceAll(line, "SEED", seed)), "--home", home)...).Want(t, 0).Out
			}
			do("run " + harness.WriteTempFile(t, "s.yaml", strings.ReplaceAll(file, "SEED", seed)))
			do("extend s --best 1 --seeds 5")
			for _, command := range commands {
				got := number.FindAllString(varying.ReplaceAllString(do(command)+do(command+" --json"), ""), -1)
				if want, known := first[command]; len(got) == 0 || known && !slices.Equal(got, want) {
					t.Errorf("round %d: with %s, %s gives %v, want %v", round, seed, command, got, want)
				}
				first[command] = got
			}
		}
	}
}
