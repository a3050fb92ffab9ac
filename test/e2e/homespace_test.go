//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/fileio"
	"swath/test/harness"
)

const savesLR = "os.makedirs('out', exist_ok=True)\nopen('out/model.pt', 'w').write(args.lr)"

func TestOnlyAGeneratedGridKeepsAllOutputs(t *testing.T) {
	t.Parallel()
	for values, keepsAll := range map[string]bool{"0.1,0.2": true, "0.1..0.2": false} {
		p := newFirstSweepProject(t, savesLR, "out/model.pt")
		p.swath("run --run-cap 1 --vary lr="+values+" -- python3 t.py").Want(t, 0)
		file, err := os.ReadFile(filepath.Join(p.dir, "t.yaml"))
		if err != nil || !strings.Contains(string(file), "\noutputs:") || strings.Contains(string(file), "keep_last") != keepsAll {
			t.Errorf("lr=%s saves (error: %v):\n%s", values, err, file)
		}
	}
}

func TestEvictedModelGetsNoAdviceThatTheFileFollows(t *testing.T) {
	t.Parallel()
	p := newFirstSweepProject(t, savesLR, "out/model.pt")
	p.swath(varyLR).Want(t, 0)
	p.swath("clean t --checkpoints --yes").Want(t, 0)
	if o := p.swath("checkpoints get t/1 --out model").WantStderr(t, "swath rerun t/1"); strings.Contains(o.Err, "keep_last") {
		t.Errorf("the file has keep_last already:\n%s", o.Transcript())
	}
}

func TestWarningAboutASmallHome(t *testing.T) {
	t.Parallel()
	// The user's model is a sparse file of a quarter of the free space, so two trials fit, and five do not.
	newProject := func(t *testing.T, values string) firstSweepProject {
		p := newFirstSweepProject(t, savesLR, "out/model.pt")
		free, _, known := fileio.DiskSpace(p.home)
		if err := os.Truncate(filepath.Join(p.dir, "out/model.pt"), free/4); !known || err != nil {
			t.Skipf("the free space is unknown, or there are no sparse files: %v", err)
		}
		file := "program: t.py\nmethod: grid\nmetric: {name: val_loss, goal: minimize}\noutputs: [out]\nparameters: {lr: {values: [" + values + "]}}\n"
		if err := os.WriteFile(filepath.Join(p.dir, "s.yaml"), []byte(file), 0o644); err != nil {
			t.Fatal(err)
		}
		return p
	}
	submitTo := func(t *testing.T, home string, flags ...string) string {
		_, addr := harness.StartCoordinator(t, home, flags...)
		return "submit s.yaml --coordinator " + addr
	}
	run := func(*testing.T, string) string { return "run s.yaml" }
	const five = "1, 2, 3, 4, 5"
	for name, c := range map[string]struct {
		values   string
		line     func(t *testing.T, home string) string
		warnings int
	}{
		"run":            {five, run, 1},
		"enough space":   {"1, 2", run, 0},
		"submit":         {five, func(t *testing.T, home string) string { return submitTo(t, home) }, 1},
		"another home":   {five, func(t *testing.T, _ string) string { return submitTo(t, t.TempDir()) }, 0},
		"shared storage": {five, func(t *testing.T, home string) string { return submitTo(t, home, "--shared-checkpoints", t.TempDir()) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.values)
			o := p.swath(c.line(t, p.home)).Want(t, 0)
			if got := strings.Count(o.Err, "choose a larger disk with --home"); got != c.warnings {
				t.Errorf("got %d warnings, want %d:\n%s", got, c.warnings, o.Transcript())
			}
		})
	}
}

// Both trials of the first sweep are on its front, and have the oldest models. The quota has room for four of the five models.
func TestParetoFrontIsEvictedAfterContenders(t *testing.T) {
	t.Setenv("SWATH_CHECKPOINT_QUOTA", "4500KiB")
	const saves = "open('model.pt', 'wb').write(os.urandom(1 << 20))\n"
	const overfits = "if args.lr == '6': print('val_loss 1')\n" // trial 0 wins, and trial 1 is a contender by its last value
	p := newFirstSweepProject(t, saves+overfits+"print('size', 9 - float(args.lr))")
	const head = "program: t.py\noutputs: [model.pt]\n"
	for name, keys := range map[string]string{
		"front.yaml": "method: nsga2\nrun_cap: 2\nmetrics: [{name: val_loss, goal: minimize}, {name: size, goal: minimize}]\nparameters: {lr: {min: 1.0, max: 2.0}}",
		"later.yaml": "method: grid\nmetric: {name: val_loss, goal: minimize}\nparameters: {lr: {values: [6, 5]}}",
		"last.yaml":  "method: grid\nmetric: {name: val_loss, goal: minimize}\nparameters: {lr: {values: [7]}}",
	} {
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(head+keys), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"front", "later", "last"} {
		p.swath("run "+name+".yaml --name "+name).Want(t, 0)
	}
	p.swath("checkpoints get front/0 --out first").Want(t, 0)
	p.swath("checkpoints get front/1 --out second").Want(t, 0)
	if o := p.swath("status later --json"); !strings.Contains(o.Out, `"evicted"`) {
		t.Errorf("the contender was not evicted:\n%s", o.Transcript())
	}
}
