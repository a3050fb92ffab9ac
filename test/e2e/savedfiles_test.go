//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestTheSummaryLeadsToAModelOfAnyName(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, outputs string }{
		"in the project": {"clf.pkl", ""},
		"in a view":      {"SVM.m", "outputs: [unused]\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newFirstSweepProject(t, "open('history', 'a').write(args.lr)\nopen('"+c.file+"', 'w').write(args.lr)", c.file, "history")
			writeSweepFile := func(outputs string) {
				const file = "name: t\nprogram: t.py\nmethod: grid\nmetric: {name: val_loss}\nparameters: {lr: {values: [0.3, 0.1, 0.2]}}\n"
				if err := os.WriteFile(filepath.Join(p.dir, "t.yaml"), []byte(file+outputs), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			writeSweepFile(c.outputs)
			run := p.swath("run t.yaml").Want(t, 0).WantStdout(t, "not stored: the script saves "+c.file+" in", "`swath run t.yaml --from t/best`")
			line := regexp.MustCompile(`outputs: \[.*\]`).FindString(run.Out)
			if strings.Contains(line, "history") {
				t.Errorf("%s hides the appended log", line)
			}
			p.swath("status t").WantStdout(t, "the script saves "+c.file) // from another coordinator

			writeSweepFile(line)
			p.swath("run t.yaml --from t/best").Want(t, 0)
			p.swath("checkpoints get t-final/best --out best").Want(t, 0)
			p.wantFile("best/"+c.file, "0.1")
		})
	}
}

func TestACounterpartFromAnyTrialEndsTheSuspicionOfAHiddenInput(t *testing.T) {
	t.Parallel()
	const script = "import time\nrun = f'ckpt/day_{time.time_ns()}'\nos.makedirs(run)\nopen(run + '/last.pth', 'w').write(args.lr)\n" +
		"if args.lr == '0.1': open(run + '/best.pth', 'w').write(args.lr)"
	for values, isSuspect := range map[string]bool{"0.1,0.2": false, "0.2,0.1": false, "0.2,0.3": true} {
		t.Run(values, func(t *testing.T) {
			t.Parallel()
			p := newFirstSweepProject(t, script, "ckpt/day_1/last.pth", "ckpt/day_1/best.pth")
			p.swath("run --vary lr="+values+" -- python3 t.py").Want(t, 0)
			best := p.swath("best t").Want(t, 0)
			if strings.Contains(best.Err, "outputs hides") != isSuspect || strings.Contains(best.Err, `["ckpt/*/last.pth"]`) != isSuspect {
				t.Errorf("want a warning with an entry for all trials: %t\n%s", isSuspect, best.Transcript())
			}
		})
	}
}
