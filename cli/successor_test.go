package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/cli/sweepfile"
	"swath/sweeps"
)

// submitFrom saves a sweep file in a directory of the project, and submits it from there.
func (p *sharedProject) submitFrom(user, dir, file, source string) {
	p.t.Helper()
	dir = filepath.Join(p.dir, dir)
	if err := os.MkdirAll(filepath.Join(dir, "sub"), 0o700); err != nil {
		p.t.Fatal(err)
	}
	p.write(filepath.Join(dir, file), source)
	if _, err := p.client.Submit(p.t.Context(), sweeps.Submission{ID: sweepfile.NewSweepID(), Source: []byte(source), File: file, WorkDir: dir, By: user}); err != nil {
		p.t.Fatal(err)
	}
}

func TestANameOfAnotherProjectGetsANote(t *testing.T) {
	p := newSharedProject(t)
	me := p.client.User()
	p.submitFrom(me, "birds", "train.yaml", gridFile("train", "1, 2"))
	p.submitFrom(me, "whales", "train.yaml", gridFile("train-2", "1, 2"))
	p.submitFrom(me, "birds/nested", "train.yaml", gridFile("train-3", "1, 2"))
	p.submitFrom(me, "unrelated", "fit.yaml", gridFile("fit", "1, 2"))
	p.submitFrom("anna", "annas", "train.yaml", gridFile("train-4", "1, 2"))
	in := func(dir, line string, wanted ...string) {
		t.Helper()
		t.Chdir(filepath.Join(p.dir, dir))
		if got := p.run(line, wanted...); strings.Count(got, "was run in") > 1 {
			t.Errorf("swath %s repeats the note:\n%s", line, got)
		}
	}
	for _, line := range []string{"results train", "best train", "checkpoints get train/best --out best", "logs train/0", "compare fit train", "results --sweeps fit,train", "pause train"} {
		in("whales", line, "train was run in "+filepath.Join(p.dir, "birds"), "use the name train-2")
	}
	in("whales/sub", "status train", "use the name train-2")
	in("birds", "status train-2", "use the name train\n")
	in("birds/nested", "status train", "use the name train-3")

	for _, dir := range []string{"birds", "birds/sub", "unrelated", "annas", "."} {
		in(dir, "status train", "!note")
	}
	in("whales", "status train.yaml", "train-2, the latest", "!note")
	in("whales", "status ../birds/train.yaml", "!note")
	in("whales", "status fit", "!note")
	in("whales", "compare train train-2", "!was run in")
	in("whales", "compare train/0 train-2/0", "!was run in")
}

func TestALaterLineIsASuccessor(t *testing.T) {
	p := newSharedProject(t)
	me := p.client.User()
	const comment = "# swath run --vary x=1,2 -- sh train.sh\n"
	p.submitFrom(me, ".", "train.yaml", comment+gridFile("train", "1, 2"))
	p.submitFrom(me, ".", "train-2.yaml", comment+gridFile("train-2", "3, 4"))
	p.submitFrom(me, ".", "train-50.yaml", gridFile("train-50", "1, 2"))
	p.run("status train", "a newer sweep, train-2")
	p.run("status train.yaml", "a newer sweep, train-2")
	p.run("status train-2", "!note")
}

func TestAFileStillSelectsItsSweepAfterAnEditWithAnotherFile(t *testing.T) {
	p := newSharedProject(t)
	p.submitAs(p.client.User(), "lr")
	p.write("wider.yaml", gridFile("lr", "1, 2, 3"))
	p.run("edit lr wider.yaml --yes", "!error")
	p.run("status sweep.yaml", "lr, the latest sweep", "!error")
	p.run("status wider.yaml", "lr, the latest sweep", "!error")
}
