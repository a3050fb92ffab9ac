//go:build system && linux

package journeys_test

import (
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// classifier overwrites its model and its table of results, and appends to its log. It waits while ~/hold exists, and fails before it
// saves anything while ~/broken exists.
const classifier = `import argparse, os, pickle, time
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.5)
a = p.parse_args()
assert not os.path.exists(os.path.expanduser("~/broken")), "cannot read the dataset"
loss = abs(a.lr - 0.2) + 1
with open("clf.pkl", "wb") as f:
    pickle.dump({"lr": a.lr}, f)
with open("tables/my scores.csv", "w") as f:
    print(a.lr, loss, sep=",", file=f)
with open("history.log", "a") as f:
    print(a.lr, file=f)
while os.path.exists(os.path.expanduser("~/hold")):
    time.sleep(0.1)
print(f"val_loss={loss}")
`

const classifierSweep = `program: train.py
method: grid
metric: {name: val_loss, goal: minimize}
parameters: {lr: {values: [0.1, 0.25]}}
`

// httpSubmission submits sweep.yaml to the coordinator of this machine.
const httpSubmission = `import json, os, urllib.request as r
body = {"source": open("sweep.yaml").read(), "name": "posted", "work_dir": os.getcwd()}
r.urlopen(r.Request("http://127.0.0.1:7421/api/sweeps", json.dumps(body).encode(), {"Content-Type": "application/json"}))
`

// newClassifierProject returns a laptop whose user has trained by hand.
func newClassifierProject(t *testing.T) *machine {
	laptop := newLab(t).laptop
	laptop.write("project/train.py", classifier)
	laptop.write("project/sweep.yaml", classifierSweep)
	laptop.write("project/tables/paper.tex", "unchanged\n")
	laptop.ok("python3 train.py && mkdir ~/mine && cp clf.pkl tables/my* ~/mine")
	return laptop
}

// restoreClassifier checks that a note names the model and the table. It then restores one with
// the note's command, and both from the note's directory.
func (m *machine) restoreClassifier(output string) {
	m.t.Helper()
	pattern := regexp.MustCompile("(?s)2 files in the project \\((?:clf.pkl|tables/my scores.csv|, )+\\); the versions from before the sweep \\(.*?\\) are in (\\S+).*?`(cp [^`]+)`")
	note := pattern.FindStringSubmatch(strings.Join(strings.Fields(output), " "))
	if note == nil || strings.Contains(output, "is lost") {
		m.t.Fatalf("want a note about the replaced files, and no warning of a loss:\n%s", output)
	}
	const model, table = "cmp -s clf.pkl ~/mine/clf.pkl", "cmp -s tables/my* ~/mine/my*"
	m.ok("! " + model + " && ! " + table) // swath itself restores nothing
	m.ok(note[2] + " && (" + model + " || " + table + ")")
	m.ok("cp -r " + note[1] + "/. . && " + model + " && " + table)
}

func (m *machine) wantCopiesOfReplacedFiles(home string) {
	m.t.Helper()
	if copies := m.listCopies(home); copies != "clf.pkl\ntables/my scores.csv\n" {
		m.t.Errorf("want copies of only the model and the table in %s, got:\n%s", home, copies)
	}
}

func (m *machine) listCopies(home string) string {
	m.t.Helper()
	return m.ok("find " + home + "/originals -type f -path '*/files/*' | sed 's#.*/files/##' | sort").Out
}

// A script overwrites the model and the results that the user made by hand. The user gets them back after each sweep.
func TestASweepOverwritesTheUsersFiles(t *testing.T) {
	t.Parallel()
	laptop := newClassifierProject(t)
	const line = "swath run --slots 1 --vary lr=0.1,0.25 -- python3 train.py"

	// The resumed sweep must keep the user's versions, and not those of its first trial.
	laptop.ok("touch ~/hold")
	run := laptop.start(line)
	laptop.await("test $(wc -l <history.log) = 2")
	laptop.pressCtrlC(run).Want(t, 130)
	laptop.ok("rm ~/hold && swath status train").WantStdout(t, "replaced or deleted")
	resumed := laptop.ok(line).WantStderr(t, "resuming")
	laptop.wantCopiesOfReplacedFiles("~/.swath")
	laptop.ok("! test -e ~/.swath/originals/*/files-2")
	laptop.restoreClassifier(resumed.Err)

	// After the files are restored, there is nothing to report.
	if status := laptop.ok("swath status train"); strings.Contains(status.Out, "replaced or deleted") {
		t.Errorf("the status names restored files:\n%s", status.Out)
	}
	laptop.ok("swath rm train --yes")

	// The trials fail before they change a file, so the sweep ends without copies. Its rerun needs new ones.
	laptop.ok("touch ~/broken")
	if failed := laptop.run("swath run sweep.yaml --name fixed --slots 1").Want(t, 1); strings.Contains(failed.Err, "replaced or deleted") {
		t.Errorf("no file was replaced:\n%s", failed.Err)
	}
	if copies := laptop.listCopies("~/.swath"); copies != "" {
		t.Errorf("copies of unchanged files remain:\n%s", copies)
	}
	laptop.restoreClassifier(laptop.ok("rm ~/broken && swath rerun fixed --failed --yes").Err)
	laptop.wantCopiesOfReplacedFiles("~/.swath")

	laptop.ok("rm clf.pkl && swath rm fixed --yes").WantStderr(t, "clf.pkl", "stay in")
	laptop.ok("cmp ~/mine/clf.pkl ~/.swath/originals/*/files/clf.pkl")
}

// The user's command saves to a scratch disk. A small model there gets a copy, and a large one keeps the sweep from starting.
func TestAModelOnAScratchDiskSurvives(t *testing.T) {
	t.Parallel()
	laptop := newClassifierProject(t)
	script := strings.Replace(classifier, "a = p.parse_args()", "p.add_argument('--output_dir')\na = p.parse_args()\nos.makedirs(a.output_dir, exist_ok=True)", 1)
	laptop.write("project/train.py", strings.Replace(script, `"clf.pkl"`, `a.output_dir + "/model.pt"`, 1))
	sweep := strings.Replace(classifierSweep, "program: train.py", "command: python3 train.py --output_dir ~/scratch/run1", 1)
	laptop.write("project/sweep.yaml", sweep)
	laptop.ok("python3 train.py --output_dir ~/scratch/run1 && cp ~/scratch/run1/model.pt ~/mine")

	laptop.ok("swath run sweep.yaml --slots 1").WantStderr(t, "scratch/run1/model.pt")
	laptop.ok("cmp ~/mine/model.pt $(find ~/.swath/originals/*/outside -name model.pt)")

	laptop.ok("echo mine >~/scratch/run1/model.pt && truncate -s 2G ~/scratch/run1/model.pt")
	laptop.run("swath run sweep.yaml --slots 1").Want(t, 2).WantStderr(t, "the backup has no room", "run1/${sweep}-${index}")
	laptop.write("project/sweep.yaml", strings.Replace(sweep, "run1", "run1/${sweep}-${index}", 1))
	laptop.ok("swath run sweep.yaml --slots 1 && head -c 4 ~/scratch/run1/model.pt | grep -q mine")
}

// A mistake that the script proves costs no trial, on any route, and a sweep that was started despite it still resumes.
func TestAParameterThatTheScriptCannotReceiveIsRefused(t *testing.T) {
	t.Parallel()
	laptop := newClassifierProject(t)
	laptop.write("project/train.py", strings.Replace(classifier, "p.parse_args()", "p.parse_known_args()[0]", 1))
	laptop.write("project/sweep.yaml", strings.Replace(classifierSweep, "lr:", "rate:", 1))
	laptop.run("swath run sweep.yaml").Want(t, 2).WantStderr(t, "rate", "--no-check")

	laptop.ok("touch ~/hold")
	run := laptop.start("swath run sweep.yaml --no-check --slots 1")
	laptop.await("swath status sweep | grep -q '1 running'")
	laptop.pressCtrlC(run).Want(t, 130)
	laptop.ok("rm ~/hold && swath run sweep.yaml --slots 1").WantStderr(t, "warning", "rate")

	laptop.start("swath coordinator").AwaitStdout("coordinator ready")
	laptop.run("swath submit sweep.yaml").Want(t, 2).WantStderr(t, "rate", "--no-check")
	laptop.write("project/post.py", httpSubmission)
	laptop.run("python3 post.py").Want(t, 1).WantStderr(t, "HTTP Error 400")
}

// The user trains by hand whenever the sweep has stopped. Each way to continue it keeps that model, beside the earlier ones.
func TestAModelTrainedByHandSurvivesAContinuedSweep(t *testing.T) {
	t.Parallel()
	laptop := newClassifierProject(t)
	const line = "swath run sweep.yaml --name train --slots 1"
	trainByHand := func(lr string) { laptop.ok("python3 train.py --lr " + lr + " && cp clf.pkl ~/mine/" + lr) }
	wantRestored := func(lr string, continued harness.Outcome) {
		t.Helper()
		script := regexp.MustCompile("`(sh [^`]+)`").FindStringSubmatch(strings.Join(strings.Fields(continued.Err), " "))
		if script == nil {
			t.Fatalf("no command restores the files:\n%s", continued.Err)
		}
		laptop.ok("! cmp -s clf.pkl ~/mine/" + lr + " && " + script[1] + " && cmp clf.pkl ~/mine/" + lr)
	}

	laptop.ok("touch ~/hold")
	run := laptop.start(line)
	laptop.await("test $(wc -l <history.log) = 2")
	laptop.pressCtrlC(run).Want(t, 130)
	laptop.ok("rm ~/hold")
	trainByHand("0.6")
	wantRestored("0.6", laptop.ok(line))

	trainByHand("0.7")
	wantRestored("0.7", laptop.ok("swath extend train/best lr=0.3"))
	laptop.ok("cmp ~/.swath/originals/*/files/clf.pkl ~/mine/clf.pkl")
	laptop.ok("swath ls | grep -E ' [1-9][0-9]* bytes '") // the sweep has no other files than the copies
}

// The same script runs on the worker of a coordinator. The copies are in the home of whoever submits.
func TestASubmittedSweepOverwritesTheUsersFiles(t *testing.T) {
	t.Parallel()
	laptop := newClassifierProject(t)
	laptop.write("submit.py", httpSubmission)
	coordinator := laptop.start("swath coordinator")
	coordinator.AwaitStdout("coordinator ready at")
	worker := laptop.start("swath worker --slots 1")

	const otherHome = " --home ~/other --coordinator 127.0.0.1:7420"
	for _, c := range []struct{ sweep, submit, flags, home string }{
		{"submitted", "swath submit sweep.yaml --name submitted", "", "~/.swath"},
		{"other", "swath submit sweep.yaml --name other", otherHome, "~/other"},
		{"posted", "python3 ~/submit.py", "", "~/.swath"},
	} {
		laptop.ok(c.submit + c.flags)
		watched := laptop.ok("swath watch " + c.sweep + c.flags)
		laptop.restoreClassifier(watched.Err)
		laptop.wantCopiesOfReplacedFiles(c.home)

		removed := laptop.ok("rm tables/my* && swath rm --yes " + c.sweep + c.flags + " && cp ~/mine/my* tables")
		if !strings.Contains(harness.JoinWrappedLines(removed.Err), "the only earlier versions of tables/my scores.csv") {
			t.Errorf("rm does not name the deleted table:\n%s", removed.Err)
		}
		laptop.ok("cmp ~/mine/my* " + c.home + "/originals/*/files/tables/my* && rm -r " + c.home + "/originals/*")
	}

	// Someone else removes a sweep before its submitter has seen it end.
	laptop.ok("swath submit sweep.yaml --name unseen" + otherHome + " && swath watch unseen && swath rm unseen --yes")
	laptop.ok("swath ls"+otherHome).WantStderr(t, "was removed", "clf.pkl")
	laptop.wantCopiesOfReplacedFiles("~/other")
	laptop.pressCtrlC(worker)
	laptop.pressCtrlC(coordinator)
}
