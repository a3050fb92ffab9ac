//go:build unix

package smoke_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// Advice is what a run prints besides its progress and its results. Each line of a healthy run must be true, and worth reading.
func TestAHealthyFirstRunGivesLittleAdvice(t *testing.T) {
	t.Parallel()
	adviceLine := regexp.MustCompile(`(?m)^(?:outputs|note|hint|warning|next):.*`)
	for _, vary := range []string{"lr=0.1,0.2,0.4", "lr=1e-3..1 --run-cap 4"} {
		p := lineProject{t, t.TempDir()}
		p.write("model.pt", "trained by hand")
		p.write("train.py", `import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.1)
lr = p.parse_args().lr
for epoch in 1, 2, 3:
    print(f"epoch={epoch} loss={1 / epoch:.4f} val_acc={0.5 + 0.1 * epoch - abs(lr - 0.2) / 2:.4f}", flush=True)
open("model.pt", "w").write(str(lr))
`)
		args := strings.Fields("run --vary " + vary + " -- python3 train.py")
		cmd := exec.Command("env", append([]string{"HOME=" + t.TempDir(), "SWATH_HOME=" + t.TempDir(), harness.TestBinary(t)}, args...)...)
		cmd.Dir = p.dir // a project that is the user's home gets a note
		o := harness.StartCommand(t, cmd, args).Wait().Want(t, 0).WantStdout(t, "best trial").
			WantStderr(t, "the objective is to maximize val_acc; to use another one, pass --maximize or --minimize, or change `metric` in train.yaml\n")
		const opening = "saved the sweep as train.yaml; edit it to change the search\n" +
			"outputs: these files of yours are hidden from the trials: model.pt\ntrain: "
		if !strings.HasPrefix(o.Err, opening) {
			t.Errorf("with --vary %s, want only two lines before the heading:\n%s", vary, o.Err)
		}
		advice := adviceLine.FindAllString(o.Out+o.Err, -1)
		if len(advice) > 3 || strings.Contains(o.Err, "warning:") || strings.Contains(o.Err, "hint:") {
			t.Errorf("with --vary %s, want at most three lines of advice, and no warning or hint:\n%s", vary, strings.Join(advice, "\n"))
		}
	}
}

func TestOneTrialWithoutAScoreGetsNoWarningAboutTheObjective(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	// The pause lets the client see the first trial alone.
	p.write("t.sh", `if [ "$A" = 1 ]; then echo dilation=2; else sleep 2; echo "val_acc=0.$A"; fi`)
	if o := p.swath("run --slots 1 --vary A=1,2 -- A=1 sh t.sh").WantStderr(t, "maximize val_acc"); strings.Contains(o.Err, "cannot tell the objective") {
		t.Errorf("the second trial has a score, but swath warns:\n%s", o.Err)
	}
	p.swath("run --vary A=1 -- A=1 sh t.sh").WantStderr(t, "cannot tell the objective: t.sh prints dilation")
}

func TestAWrapperMaySplitItsArgument(t *testing.T) {
	t.Parallel()
	for arguments, wantsWarning := range map[string]bool{`$1`: false, `"$@"`: true} {
		p := newLineProject(t)
		p.write("run.sh", "python3 train.py "+arguments+"\n")
		p.write("s.yaml", "command: [bash, run.sh, '--data=data --lr=${lr}']\nmethod: grid\nmetric: val_loss\nparameters: {lr: {values: [1, 2]}}\n")
		if o := p.swath("plan s.yaml").Want(t, 0); strings.Contains(o.Err, "one argument") != wantsWarning {
			t.Errorf("with %s, want a warning: %t\n%s", arguments, wantsWarning, o.Err)
		}
	}
}
