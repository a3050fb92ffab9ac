//go:build e2e && unix

package e2e_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"swath/cli"
	"swath/cli/console"
	"swath/results/tabular"
	"swath/test/harness"
)

func writeHere(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestSettingsAreNotScores(t *testing.T) {
	const (
		sizes = `echo "Train: 7013 | Val: 4017 | Test: 4019"`
		curve = `for e in 1 2 3; do echo "2026-01-01 10:00:00,123 INFO trainer Epoch $e/3 | train_loss=0.$((9-e)) | val_loss=0.$((9-e))$1 | val_acc=0.$e | time=12.5s | grad_norm=1.5"; done`
		score = `echo "Test | loss=0.5$1 | acc=0.68$1"`
	)
	for name, c := range map[string]struct{ script, keys string }{
		"one stream":         {sizes + "\n" + curve + "\n" + score, ""},
		"training on stderr": {sizes + "\n" + curve + " >&2\n" + score, ""},
		"sizes on stderr":    {sizes + " >&2\n" + curve + "\n" + score, ""},
		"no curve":           {sizes + "\n" + score + "\necho val_loss=0.6$1", ""},
		"all metrics":        {sizes + "\n" + curve + "\n" + score, "metrics: all\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("SWATH_HOME", t.TempDir())
			writeHere(t, "train.sh", c.script+"\necho $1 >model.txt\n")
			writeHere(t, "s.yaml", c.keys+"command: [sh, train.sh, '${x}']\noutputs: [model.txt]\nmethod: grid\nmetric: {name: val_loss}\nparameters: {x: {values: [1, 2, 3]}}\n")
			harness.RunInProcess(t, "run", "s.yaml").Want(t, 0)
			var screen bytes.Buffer
			terminal := console.NewFakeTerminal(&screen, 100, 40)
			cli.Run(t.Context(), []string{"watch", "s"}, strings.NewReader(""), terminal, terminal)
			_, lines, _ := strings.Cut(screen.String(), "best trial: 0 ")
			height := 0
			for line := range strings.Lines(lines) {
				height += 1 + tabular.Width(strings.TrimSpace(line))/101
			}
			if height > 8 || !strings.Contains(lines, "\ntest:       test_acc 0.681, test_loss 0.51\n") || !strings.Contains(lines, "val_loss=0.61") || strings.Contains(lines, "401") {
				t.Errorf("the summary is\n%s", &screen)
			}
			harness.RunInProcess(t, "status", "s").Want(t, 0).WantStdout(t, "settings  test 4019, val 4017")
			harness.RunInProcess(t, "results", "s", "--columns", "test_acc,acc,test", "--format", "csv").Want(t, 0).WantStdout(t, "0.681,0.681,4019")
			if c.keys != "" {
				return
			}
			harness.RunInProcess(t, "results", "s", "--columns", "test_accuracy").Want(t, 2).WantStderr(t, "also prints test_acc")
			for _, command := range []string{"results s --format csv", "export s --format csv -o e"} {
				written := func(o harness.Outcome) string {
					trials, _ := os.ReadFile("e/trials.csv")
					return o.Out + string(trials)
				}
				released := written(harness.RunInProcess(t, strings.Fields(command)...).Want(t, 0).WantStderr(t, "--all-metrics adds test_acc, test_loss"))
				all := written(harness.RunInProcess(t, strings.Fields(command+" --all-metrics")...).Want(t, 0))
				if strings.Contains(released, "test_acc") || !strings.Contains(all, ",0.681,0.51,") || strings.Contains(all, ",4019,") || strings.Contains(all, ",acc,") {
					t.Errorf("%s writes\n%s\nand with all metrics\n%s", command, released, all)
				}
			}
			if series, _ := os.ReadFile("e/series.csv"); bytes.Count(series, []byte(",test_acc,")) != 3 {
				t.Errorf("the curves are\n%s", series)
			}
		})
	}
}

func TestConfigValuesAreColumns(t *testing.T) {
	t.Chdir(t.TempDir())
	home := t.TempDir()
	swath := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	writeHere(t, "train.sh", `awk '/rate/ {r = $2} /size/ {s = $2} END {print "loss=" r + s}' c.y*`)
	writeHere(t, "s.yaml", "command: [sh, train.sh]\nsettings: c.yaml\nmethod: grid\nmetric: {name: loss}\nparameters: {optim.rate: {values: [1, 2]}}\n")
	configure := func(n int) {
		writeHere(t, "c.yaml", fmt.Sprintf("optim:\n  rate: 9\nsize: %d0\nkey: hidden%[1]d\ndata:\n  key: set%[1]d\n", n))
	}
	for n := 1; n <= 2; n++ {
		configure(n)
		swath("run", "s.yaml").Want(t, 0).WantStdout(t, "trial  loss  rate\n")
	}
	table := swath("results", "--sweeps", "*", "--sort", "data.key", "--where", `error != "key"`).Want(t, 0).WantStdout(t, "config.size", "set1", "set2").WantStderr(t, "also differ in key;")
	if csv := swath("results", "--sweeps", "*", "--format", "csv").Want(t, 0); strings.Contains(table.Out+table.Err, "hidden") || strings.Contains(csv.Out, "config.") {
		t.Errorf("values that nobody asked for:\n%s%s", table.Out, csv.Out)
	}
	configure(3) // a trial has the values that it ran with
	swath("extend", "s-2/0", "rate=5").Want(t, 0)
	swath("run", "s.yaml", "--set", "rate=7").Want(t, 0)
	swath("results", "--sweeps", "*", "--where", "config.size > 10", "--columns", "data.key,config.optim.rate,rate,loss", "--format", "csv").Want(t, 0).
		WantStdout(t, "loss\nset2,1,1,21\nset2,2,2,22\nset3,5,5,35\nset3,7,7,37\n")
	swath("plot", "s", "--x", "rate", "-o", "f.svg").Want(t, 0).WantStderr(t, "against optim.rate")
	swath("run", "s.yaml", "--set", "size=40").Want(t, 0)
	swath("results", "--sweeps", "*", "--where", "size > 10").Want(t, 0).WantStderr(t, "config.size also has")

	_, addr, _ := harness.StartTLSCoordinator(t, home)
	for role, sees := range map[string]bool{"viewer": false, "user": true} {
		own := t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", role, "--name", role), "--home", own).Want(t, 0)
		for sort, want := range map[string]string{"loss": "config.size", "config.key": "hidden1"} {
			if o := harness.RunInProcess(t, "results", "--sweeps", "*", "--sort", sort, "--home", own); strings.Contains(o.Out+o.Err, want) != sees {
				t.Errorf("a %s gets\n%s", role, o.Transcript())
			}
		}
	}
}
