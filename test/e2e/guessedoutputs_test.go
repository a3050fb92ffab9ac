//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// firstSweepProject has the script t.py, which gets the option --lr, and prints it as its loss.
type firstSweepProject struct {
	t         *testing.T
	dir, home string
}

// newFirstSweepProject writes the script, and the user's files from the oldest to the newest. Each has the text "the user's".
func newFirstSweepProject(t *testing.T, script string, files ...string) firstSweepProject {
	p := firstSweepProject{t, t.TempDir(), t.TempDir()}
	const head = "import argparse, os\np = argparse.ArgumentParser()\np.add_argument('--lr')\np.add_argument('--output_dir')\nargs = p.parse_args()\n"
	if err := os.WriteFile(filepath.Join(p.dir, "t.py"), []byte(head+script+"\nprint('val_loss', args.lr)\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const create = `minute=10; for f; do mkdir -p "$(dirname "$f")"; printf "the user's" >"$f"; touch -t 2020010100$minute "$f"; minute=$((minute + 1)); done`
	cmd := exec.Command("sh", append([]string{"-ec", create, "sh"}, files...)...)
	cmd.Dir = p.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return p
}

func (p firstSweepProject) swath(line string) harness.Outcome {
	p.t.Helper()
	args := strings.Fields(line)
	cmd := exec.Command("env", append([]string{"SWATH_HOME=" + p.home, "SWATH_HTTP=off", "SWATH_SLOTS=1", harness.TestBinary(p.t)}, args...)...)
	cmd.Dir = p.dir
	o := harness.StartCommand(p.t, cmd, args).Wait()
	o.Err = harness.JoinWrappedLines(o.Err)
	return o
}

func (p firstSweepProject) wantFile(name, want string) {
	p.t.Helper()
	if got, err := os.ReadFile(filepath.Join(p.dir, name)); string(got) != want {
		p.t.Errorf("%s has %q, want %q; error: %v", name, got, want, err)
	}
}

// followHint puts the line after a text into t.yaml, and expects a sweep without a warning.
func (p firstSweepProject) followHint(o harness.Outcome, text string) {
	p.t.Helper()
	match := regexp.MustCompile(text + `, change the sweep file to: (outputs: \[.*\])`).FindStringSubmatch(o.Err)
	file := filepath.Join(p.dir, "t.yaml")
	source, err := os.ReadFile(file)
	if match == nil || err != nil {
		p.t.Fatalf("no line follows %q (%v):\n%s", text, err, o.Transcript())
	}
	if err := os.WriteFile(file, regexp.MustCompile(`(?m)^outputs: .*`).ReplaceAllLiteral(source, []byte(match[1])), 0o644); err != nil {
		p.t.Fatal(err)
	}
	if second := p.swath("run t.yaml --name second").Want(p.t, 0).WantStdout(p.t, "2 finished"); strings.Contains(second.Err, "warning") {
		p.t.Errorf("with %s, a warning remains:\n%s", match[1], second.Transcript())
	}
}

const varyLR = "run --vary lr=0.1,0.2 -- python3 t.py"

func TestAFirstSweepKeepsTheUsersModelAndThoseOfAllTrials(t *testing.T) {
	t.Parallel()
	outside := t.TempDir()
	for name, c := range map[string]struct{ dir, userFile, fetched string }{
		"relative":            {"./tuned", "tuned/model.pt", "tuned/model.pt"},
		"absolute, inside":    {"PROJECT/tuned", "tuned/model.pt", "tuned/model.pt"},
		"absolute, elsewhere": {outside, filepath.Join(outside, "model.pt"), "model.pt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newFirstSweepProject(t, "open(args.output_dir + '/model.pt', 'w').write(args.lr)", c.userFile)
			run := p.swath(varyLR+" --output_dir "+strings.Replace(c.dir, "PROJECT", p.dir, 1)).Want(t, 0)
			if strings.Contains(run.Err, "warning") || !strings.Contains(run.Out, "checkpoints get") {
				t.Errorf("want the command that fetches the model, and no warning:\n%s", run.Transcript())
			}
			if filepath.IsAbs(c.userFile) {
				c.userFile, _ = filepath.Rel(p.dir, c.userFile)
			}
			p.wantFile(c.userFile, "the user's")
			p.swath("checkpoints get t/best --out best").Want(t, 0)
			p.wantFile("best/"+c.fetched, "0.1")
			p.swath("checkpoints get t/1 --out other").Want(t, 0)
			p.wantFile("other/"+c.fetched, "0.2")
		})
	}
}

func TestOnlyTheOutputOptionIsMoved(t *testing.T) {
	t.Parallel()
	outside := t.TempDir()
	p := newFirstSweepProject(t, "open(os.environ['DATA'] + '/rows')\nopen(args.output_dir + '/model.pt', 'w').write(args.lr)", filepath.Join(outside, "rows"))
	p.swath("run --vary lr=0.1,0.2 -- DATA="+outside+" python3 t.py --output_dir="+outside).Want(t, 0).WantStdout(t, "2 finished")
	p.swath("checkpoints get t/best --out best").Want(t, 0)
	p.wantFile("best/model.pt", "0.1")
}

func TestAHiddenInputIsNoticed(t *testing.T) {
	t.Parallel()
	const saves = "\nopen('out/model.pt', 'w').write(args.lr)"
	for name, c := range map[string]struct{ script, files, said, hint string }{
		"a missing input is skipped": {"if os.path.exists('out/base.pt'): open('out/base.pt')" + saves, "out/base.pt out/model.pt", "outputs hides out/base.pt", "to let trials see it"},
		"an earlier stage":           {"os.path.exists('s1.pt')\nopen('s2.pt', 'w').write(args.lr)", "s1.pt s2.pt", "outputs hides s1.pt", "to let trials see it"},
		"the script skips its save":  {"os.path.exists('net.pt')\nif not args.lr: net.save(path)", "net.pt", "outputs hides net.pt", "to let trials see it"},
		"a missing input fails":      {"open(os.path.abspath('out/a.json'))" + saves, "out/a.json out/model.pt", "the error names out/a.json", "if the script reads it"},
		"a directory must exist":     {"open('out/logs/new.txt', 'w')" + saves, "out/logs/old.txt out/model.pt", "the error names out/logs/new.txt", "if the script writes there"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := strings.Fields(c.files)
			p := newFirstSweepProject(t, c.script, files...)
			run := p.swath(varyLR).WantStderr(t, "hidden from the trials", c.said)
			if run.Code == 0 {
				p.swath("best t").WantStderr(t, c.said)
			}
			p.followHint(run, c.hint)
			p.wantFile(files[len(files)-1], "the user's")
		})
	}
}

func TestAScriptThatRefusesAnExistingDirectoryGetsAHint(t *testing.T) {
	t.Parallel()
	p := newFirstSweepProject(t, "assert not os.path.exists('out'), 'Already exists: %r' % os.path.abspath('out')\nnet.save(path)", "out/model.pt")
	p.swath(varyLR).Want(t, 1).WantStderr(t, `write "out*" instead of "out"`)
}

func TestOneHintForSharedFiles(t *testing.T) {
	t.Parallel()
	p := newFirstSweepProject(t, "os.path.exists('out/old.pt') and os.remove('out/old.pt')\nopen(args.output_dir + '/model.pt', 'w').write(args.lr)", "out/old.pt", "out/model.pt")
	const file = "command: python3 t.py --output_dir out\nmethod: grid\nmetric: {name: val_loss}\nparameters: {lr: {values: [0.1, 0.2, 0.3]}}\noutputs: []\n"
	if err := os.WriteFile(filepath.Join(p.dir, "t.yaml"), []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	const replaced = "2 files in the project (out/model.pt, out/old.pt)"
	run := p.swath("run t.yaml").Want(t, 0).WantStderr(t, "same output path", "each trial overwrites out/model.pt", replaced)
	progress, summary, _ := strings.Cut(run.Err, "\nnext:")
	for _, part := range []string{progress, summary} {
		if strings.Count(part, "outputs: [") != 1 || !strings.Contains(part, `outputs: ["out"]`) {
			t.Errorf("want one hint during the run, and one in its summary:\n%s", run.Transcript())
		}
	}
	if strings.Count(run.Err, replaced) != 1 || strings.Contains(run.Err, "is lost") {
		t.Errorf("want one note about the copies, and no warning of a loss:\n%s", run.Transcript())
	}
	p.swath("status t").WantStdout(t, "replaced or deleted")

	// These trials replace only the model of another trial.
	if err := os.Remove(filepath.Join(p.dir, "out", "model.pt")); err != nil {
		t.Fatal(err)
	}
	if again := p.swath("run t.yaml --name again"); strings.Contains(again.Err, "is lost") {
		t.Errorf("no model is older than the sweep:\n%s", again.Transcript())
	}
}

func TestTrialsThatSkipTheirTrainingAreQuoted(t *testing.T) {
	t.Parallel()
	p := newFirstSweepProject(t, "if os.path.exists('DONE'): print('Already done!'); exit()", "DONE")
	said := []string{`is "Already done!"; if the script found an earlier run`}
	p.swath(varyLR).WantStderr(t, said...)
	if err := os.WriteFile(filepath.Join(p.dir, "s.yaml"), []byte("program: t.py\nmethod: grid\nmetric: {name: val_loss}\nparameters: {lr: {values: [1]}}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	p.swath("run s.yaml").WantStderr(t, said...)
}

func TestViewPathsOfSlotsAndOfTrials(t *testing.T) {
	t.Parallel()
	paths := func(p outputsProject) []string {
		text, _ := os.ReadFile(filepath.Join(p.marks, "paths"))
		return strings.Fields(string(text))
	}
	const script = `pwd -P >>$MARKS/paths; echo $1 >model; sleep 0.2; echo score=$1`
	p := newOutputsProject(t, script, strings.Replace(twoTrials, "{x:", "{n: {value: 1}, x:", 1)+"outputs: [model]\ncheckpoints: {keep_last: 1}")
	p.run("--slots", "1")
	p.swath("extend", "s", "--best", "2", "n=2", "--resume", "--slots", "2").Want(t, 0)
	if got := paths(p); len(got) != 4 || len(slices.Compact(slices.Clone(got))) != 1 {
		t.Errorf("two trials of one slot, and the two that continue them, ran in %v", got)
	}

	p = newOutputsProject(t, script, twoTrials+"outputs: [model]\nresume: true")
	p.run("--slots", "1")
	p.swath("extend", "s/1", "x=3", "--resume").Want(t, 0)
	if got := paths(p); len(got) != 3 || got[0] == got[1] || got[1] != got[2] {
		t.Errorf("two trials that may resume, and one that continues the second, ran in %v", got)
	}
}

func TestAFetchedModelIsNoOutput(t *testing.T) {
	t.Parallel()
	p := newFirstSweepProject(t, "os.makedirs(args.output_dir, exist_ok=True)\nopen(args.output_dir + '/model.pt', 'w').write(args.lr)")
	p.swath(varyLR+" --output_dir first").Want(t, 0)
	p.swath("checkpoints get t/best --out winner").Want(t, 0)
	if err := os.Remove(filepath.Join(p.dir, "t.yaml")); err != nil {
		t.Fatal(err)
	}
	p.swath(varyLR+" --output_dir second").Want(t, 0)
	if file, err := os.ReadFile(filepath.Join(p.dir, "t.yaml")); err != nil || strings.Contains(string(file), "winner") {
		t.Errorf("the sweep file lists the fetched model (%v):\n%s", err, file)
	}
}
