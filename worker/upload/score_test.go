package upload

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// timeline plays a script with times of its own, so that no test depends on the machine's speed. Its steps are "save", a loss to print
// as "=0.5", the name of a small file to write, and pauses in seconds. It returns the attempt after a look at each step, except for the
// steps between "(" and ")", which one look finds together.
func (f *fixture) timeline(script string) *Attempt {
	f.task.Metrics = []sweeps.MetricRule{{Name: "loss"}}
	at := f.attempt(0, 1)
	at.Begin()
	at.readAnnouncement()
	now, epoch, unseen := time.Now().Add(-24*time.Hour), 0, false
	stamp := func(path string) { f.must(os.Chtimes(path, now, now)) }
	stamp(f.write(at.Dir, filepath.Base(exec.ParamsFile("")), "{}"))
	for step := range strings.FieldsSeq(script) {
		now = now.Add(time.Millisecond)
		seconds, err := strconv.ParseFloat(step, 64)
		switch loss, prints := strings.CutPrefix(step, "="); {
		case err == nil:
			now = now.Add(time.Duration(seconds * float64(time.Second)))
		case step == "(" || step == ")":
			unseen = step == "("
		case prints:
			epoch++
			writeTo(f.T, filepath.Join(at.Dir, wire.Stdout), fmt.Sprintf("epoch=%d loss=%s\n", epoch, loss), os.O_APPEND)
			stamp(filepath.Join(at.Dir, wire.Stdout))
		case step == "save":
			stamp(f.write(at.CheckpointDir, "model", strings.Repeat(fmt.Sprint(epoch), 1000)))
		default:
			stamp(f.write(at.CheckpointDir, step, "{}"))
		}
		if unseen {
			continue
		}
		at.pollObjective(false)
		at.scanCheckpointDir(true)
		at.lastModelSaveTimes(".")
	}
	return at
}

func TestACheckpointHasItsOwnScoreOrNone(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"prints, then saves", "9 =5 save 9 =1 save 9 =4 save", "4 at 3"},
		{"saves, then prints", "9 save =5 9 save =1 9 save =4", "4 at 3"},
		{"tests before it saves", "60 =5 3 save 60 =1 3 save 60 =4 3 save", "4 at 3"},
		{"saves, then evaluates briefly", "60 save 3 =5 60 save 3 =1 60 save 3 =4", "4 at 3"},
		{"saves, then evaluates for long", "7 save 4 =5 7 save 4 =1 7 save 4 =4", "unclear"},
		{"evaluates for longer than it trains", "1 save 9 =5 1 save 9 =1 1 save 9 =4", "unclear"},
		{"saves improvements after it prints", "9 =5 save 9 =1 save 9 =4 9 =3", "1 at 2"},
		{"saves improvements before it prints", "9 save =5 9 save =1 9 =4 9 =3", "1 at 2"},
		{"saves improvements, and its results at the end", "9 =5 save 9 =1 save 9 =4 results.json", "1 at 2"},
		{"saves improvements after a long test", "1 =5 9 save 1 =1 9 save 1 =4", "unclear"},
		{"saves only its first epoch", "9 save =1 9 =5 9 =4", "1 at 1"},
		{"saves the untrained model", "save 9 =5 9 =1", "unclear"},
		{"trains on after its last evaluation", "9 =5 save 9 =1 save 4 save", "unclear"},
		{"saves at the end", "config.json 9 =5 9 =1 9 =4 1 save", "4 at 3"},
		{"evaluates once", "9 save 60 =4", "4 at 1"},
		{"is fast, and saves by another metric", "=5 save 0.05 =4 save 0.05 =3 0.05 =2", "unclear"},
		{"is fast, and skips only the last save", "=5 save 0.1 =4 save 0.1 =3", "unclear"},
		{"is fast, and saves before it evaluates", "0.05 save 0.05 =5 0.05 save 0.05 =4", "4 at 2"},
		{"skips the last saves between two looks", "=5 save ( 0.03 =4 save 0.03 =3 0.03 =2 )", "unclear"},
		{"skips the last save between two looks", "=5 save ( 0.015 =3 0.015 =1 save 0.015 =4 )", "unclear"},
		{"skips the last save before the first look", "( =5 save 0.03 =4 save 0.03 =3 )", "unclear"},
		{"saves, then prints, between two looks", "save =5 ( 0.04 save 0.005 =4 0.04 save 0.015 =3 )", "3 at 3"},
		{"prints, then saves, between two looks", "=5 save ( 0.03 =4 save 0.03 =3 save )", "3 at 3"},
		{"is very fast", "=5 save =1 save =4 save", "4 at 3"},
	} {
		f := newFixture(t)
		f.end(f.timeline(c.script), sweeps.ClassOK)
		k := f.lastCheckpoint()
		got := fmt.Sprint(k.Value, " at ", k.Step)
		if k.ValueAmbiguous && math.IsNaN(k.Value) {
			got = "unclear"
		}
		if got != c.want {
			t.Errorf("a script that %s: the score is %s, want %s", c.name, got, c.want)
		}
	}
}

func TestARunningScriptsSaveWaitsForItsScore(t *testing.T) {
	for script, want := range map[string]float64{
		"9 =5 save":                    5,
		"9 =5 save 9 =1 save":          1,
		"60 save 3 =5 60 save":         math.NaN(),
		"60 save 3 =5 60 save 3 =1":    1,
		"1 save 9 =5 1 save":           math.NaN(),
		"9 =5 save 3 save 3 save 3 =1": math.NaN(),
	} {
		at := newFixture(t).timeline(script)
		if got := at.scoreOf(&announcement{Name: "."}, nil).value; fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: the score is %g, want %g", script, got, want)
		}
	}
}

func TestAScoreThatFollowsTheUploadIsSent(t *testing.T) {
	for _, ends := range []bool{false, true} {
		f := newFixture(t)
		f.task.CheckpointRetention.Best = 1
		at := f.timeline("60 save 3 =5 60 save")
		at.checkpoints.bestScore = math.NaN() // as after the first poll
		f.uploadDue(at)
		if k := f.lastCheckpoint(); !k.ValueAmbiguous {
			t.Fatalf("during the evaluation: %+v", k)
		}
		stdout := filepath.Join(at.Dir, wire.Stdout)
		writeTo(t, stdout, "epoch=2 loss=1\n", os.O_APPEND)
		then := at.checkpoints.snapshot.lastWrite.Add(3 * time.Second)
		f.must(errors.Join(os.Chtimes(stdout, then, then), os.Chtimes(exec.ReportFile(at.Dir), then, then)))
		if at.pollObjective(false); ends {
			f.end(at, sweeps.ClassOK)
		} else {
			f.uploadDue(at)
		}
		if k := f.lastCheckpoint(); k.Value != 1 || k.Step != 2 || k.ValueAmbiguous {
			t.Errorf("after the evaluation, ended %t: %+v", ends, k)
		}
	}
}

func TestANamedCheckpointHasNoScoreOfAnEarlierStep(t *testing.T) {
	f := newFixture(t)
	at := f.timeline("9 =5 9 =1 4 save")
	f.report(at, `{"checkpoint":"model","step":3}`)
	f.end(at, sweeps.ClassOK)
	if k := f.lastCheckpoint(); !k.ValueAmbiguous || k.Step != 3 {
		t.Errorf("uploaded %+v", k)
	}
}

func TestABuiltinTrainersSaveWithinAnEpochHasNoScore(t *testing.T) {
	f := newFixture(t)
	f.task.Trainer = "vit"
	at := f.attempt(0, 1)
	at.Begin()
	f.write(at.CheckpointDir, "model", "weights")
	f.report(at, `{"step":1,"loss":0.5}`)
	for i, want := range []string{"0.5", "NaN"} {
		f.report(at, fmt.Sprintf(`{"checkpoint":"model","step":%d}`, 100+i))
		if f.uploadDue(at); fmt.Sprint(f.lastCheckpoint().Value) != want {
			t.Errorf("save %d: uploaded %+v", i, f.lastCheckpoint())
		}
	}
}

func TestASaveAfterASkippedCheckpointHasNoScore(t *testing.T) {
	f := newFixture(t)
	f.task.Trainer = "vit"
	at := f.attempt(0, 1)
	at.Begin()
	f.write(at.CheckpointDir, "model", "weights")
	f.report(at, `{"step":1,"loss":0.5}`)
	f.report(at, `{"checkpoint":"model","step":101,"_unscored":true}`)
	if f.uploadDue(at); fmt.Sprint(f.lastCheckpoint().Value) != "NaN" {
		t.Errorf("uploaded %+v", f.lastCheckpoint())
	}
}
