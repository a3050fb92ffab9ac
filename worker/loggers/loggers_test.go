package loggers

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/internal/fileio"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// newTrial returns an attempt that began a moment ago, with the usual directories.
func newTrial(t *testing.T, key string) Trial {
	t.Helper()
	dir := t.TempDir()
	for _, subdir := range []string{exec.ArtifactDir(dir), exec.PrivateCheckpointDir(dir)} {
		if err := os.Mkdir(subdir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return Trial{
		Key: key, PID: os.Getpid(), Began: time.Now().Add(-time.Second),
		Dir: dir, CheckpointDir: exec.PrivateCheckpointDir(dir), WorkDir: t.TempDir(),
	}
}

func newWatcher(t *testing.T) *Watcher {
	return &Watcher{Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
}

// reported returns the points of an attempt's report, as metric step value.
func reported(t *testing.T, of Trial) (list []string) {
	t.Helper()
	r := protocol.NewReader(exec.ReportFile(of.Dir), protocol.Position{})
	defer func() { _ = r.Close() }() // opened for reading
	for {
		record, err := r.Next()
		if err != nil {
			return list
		}
		if !record.Logged || record.Warning != "" {
			t.Errorf("a record is %+v", record)
		}
		for _, p := range record.Points {
			list = append(list, fmt.Sprint(p.Metric, " ", p.Step, " ", p.Value))
		}
	}
}

// The files of testdata were written by the tools after which their directories are named. They also have an image, a
// histogram and a text.
func TestScalarsOfAllWriters(t *testing.T) {
	curves := []string{"Loss/val 0 0.31", "Loss/val 10 0.25", "Loss/val 20 NaN", "both/a 0 0", "both/a 1 1", "both/a 2 2", "both/b 0 0", "both/b 1 -1", "both/b 2 -2"}
	for writer, want := range map[string][]string{
		"pytorch":      curves,
		"tensorboardx": curves,
		"keras":        {"train/epoch_loss 0 0.31", "train/epoch_loss 1 0.155", "validation/epoch_loss 0 1.31", "validation/epoch_loss 1 1.155"},
	} {
		w, of := newWatcher(t), newTrial(t, "a")
		if err := os.CopyFS(filepath.Join(exec.ArtifactDir(of.Dir), "logs"), os.DirFS(filepath.Join("testdata", writer))); err != nil {
			t.Fatal(err)
		}
		if found, doubt := w.Finish(of, false); !found || doubt != "" {
			t.Errorf("%s: found %v, %s", writer, found, doubt)
		}
		got := reported(t, of)
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", writer, diff)
		}
	}
}

// Runs of MLflow's client are in the attempt's directory. A value without a step follows the one before.
func TestRunsOfMLflow(t *testing.T) {
	w, of := newWatcher(t), newTrial(t, "a")
	if err := os.CopyFS(mlflowDir(of.Dir), os.DirFS(filepath.Join("testdata", "mlflow"))); err != nil {
		t.Fatal(err)
	}
	runs, err := filepath.Glob(filepath.Join(mlflowDir(of.Dir), "0", "*"))
	if err != nil || len(runs) != 2 {
		t.Fatalf("the runs are %v (%v)", runs, err)
	}
	for _, run := range runs { // the client notes the user when a run begins
		_, parent := os.Stat(filepath.Join(run, "metrics", "val"))
		began := time.Now()
		if parent == nil {
			began = began.Add(-time.Minute)
		}
		user := filepath.Join(run, "tags", "mlflow.user")
		if err := errors.Join(os.Mkdir(filepath.Dir(user), 0o755), os.WriteFile(user, nil, 0o644), os.Chtimes(user, began, began)); err != nil {
			t.Fatal(err)
		}
	}
	note := filepath.Join(runs[0], "artifacts", "note.txt")
	if err := errors.Join(os.Mkdir(filepath.Dir(note), 0o755), os.WriteFile(note, []byte("hello"), 0o644)); err != nil {
		t.Fatal(err)
	}
	if found, doubt := w.Finish(of, false); !found || doubt != "" {
		t.Errorf("found %v, %s", found, doubt)
	}
	if logged, err := os.ReadFile(filepath.Join(exec.ArtifactDir(of.Dir), "mlflow", filepath.Base(runs[0]), "note.txt")); string(logged) != "hello" {
		t.Errorf("the logged file is %q (%v)", logged, err)
	}
	got := reported(t, of)
	slices.Sort(got)
	want := []string{"loss 0 1", "loss 1 0.5", "loss 2 0.3333333333333333", "run2/loss 4 9", "val/acc 4 0.5"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// trackio's client writes a file for each piece of its records.
func TestRecordsOfTrackio(t *testing.T) {
	w, of := newWatcher(t), newTrial(t, "a")
	if err := os.CopyFS(trackioDir(of.Dir), os.DirFS(filepath.Join("testdata", "trackio"))); err != nil {
		t.Fatal(err)
	}
	w.Watch(of)
	w.pollTrials(w.trialsToPoll())
	if found, doubt := w.Finish(of, false); !found || doubt != "" {
		t.Errorf("found %v, %s", found, doubt)
	}
	got := reported(t, of)
	slices.Sort(got)
	want := []string{"loss 0 1", "loss 1 0.5", "loss 2 NaN", "val.acc 0 0", "val.acc 1 1", "val.acc 2 2"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Where the user has set where a client keeps its runs, it keeps them there.
func TestPlacesOfClients(t *testing.T) {
	for _, c := range clients() {
		for _, name := range c.locationVars {
			t.Setenv(name, "") // puts it back at the end
			if err := os.Unsetenv(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	const ours, theirs = "MLFLOW_TRACKING_URI=file:///a%20b/mlruns", "TRACKIO_DIR=/a b/trackio"
	check := func(what string, env []string, mlflow, trackio bool) {
		if slices.Contains(env, ours) != mlflow || slices.Contains(env, theirs) != trackio {
			t.Errorf("%s the variables are %v", what, env)
		}
	}
	check("alone", Environ("/a b", []string{"LR=1"}), true, true)
	check("with a server of MLflow", Environ("/a b", []string{"MLFLOW_TRACKING_URI=http://tracking:5000"}), false, true)
	check("with an experiment of the user's store", Environ("/a b", []string{"MLFLOW_EXPERIMENT_ID=1"}), false, true)
	check("with the default experiment", Environ("/a b", []string{"MLFLOW_EXPERIMENT_ID=0"}), true, true)
	t.Setenv("TRACKIO_SPACE_ID", "mine/runs")
	check("with a space for trackio", Environ("/a b", nil), true, false)
}

// A program may give the same metric to two loggers.
func TestTwoLoggers(t *testing.T) {
	w, of := newWatcher(t), newTrial(t, "a")
	err := errors.Join(os.CopyFS(mlflowDir(of.Dir), os.DirFS(filepath.Join("testdata", "mlflow"))),
		os.CopyFS(filepath.Join(exec.ArtifactDir(of.Dir), "logs"), os.DirFS(filepath.Join("testdata", "pytorch"))))
	if err != nil {
		t.Fatal(err)
	}
	metric := filepath.Join(mlflowDir(of.Dir), "0", "r", "metrics", "Loss", "val")
	if err := errors.Join(os.MkdirAll(filepath.Dir(metric), 0o755), os.WriteFile(metric, []byte("1700000000000 0.7 1\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	w.Finish(of, false)
	n := 0
	for _, p := range reported(t, of) {
		if strings.Contains(p, "Loss/val ") {
			n++
		}
	}
	if n != 1 {
		t.Errorf("the metric has %d values, not the one of the first logger", n)
	}
}

// A file is read while it grows, by whatever pieces, and an agent resumes where the previous one stopped.
func TestGrowingFile(t *testing.T) {
	whole, err := os.ReadFile(filepath.Join("testdata", "pytorch", "both_a", "events.out.tfevents.1.host.2.1"))
	if err != nil {
		t.Fatal(err)
	}
	w, of := newWatcher(t), newTrial(t, "a")
	path := filepath.Join(exec.ArtifactDir(of.Dir), "events.out.tfevents.1.host.2.1")
	for n := 0; n <= len(whole); n += 13 {
		if err := os.WriteFile(path, whole[:n], 0o644); err != nil {
			t.Fatal(err)
		}
		if n%3 == 0 { // another agent
			var s readState
			if fileio.ReadJSON(filepath.Join(of.Dir, stateFile), &s) == nil && n%2 == 0 { // the earlier one was killed before it added its last lines
				if err := os.Truncate(exec.ReportFile(of.Dir), s.ReportSize); err != nil {
					t.Fatal(err)
				}
			}
			w = newWatcher(t)
			adopted := of
			adopted.WorkDir = ""
			w.Watch(adopted)
		}
		w.pollTrials(w.trialsToPoll())
	}
	if err := os.WriteFile(path, whole, 0o644); err != nil {
		t.Fatal(err)
	}
	w.Finish(of, false)
	if diff := cmp.Diff([]string{"both 0 0", "both 1 1", "both 2 2"}, reported(t, of)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Two trials run in one directory. Each gets the files of its own processes.
func TestWhoseFile(t *testing.T) {
	content, err := os.ReadFile(filepath.Join("testdata", "pytorch", "both_a", "events.out.tfevents.1.host.2.1"))
	if err != nil {
		t.Fatal(err)
	}
	const ours, other, unseen = 1<<30 + 1, 1<<30 + 2, 1<<30 + 3 // no process has such a number
	earlierName := currentHostName() + ".campus.example"
	thisHost.add(earlierName)
	now := time.Now().Unix()
	for _, tc := range []struct {
		name   string
		beside bool
		found  bool
		doubt  bool
	}{
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, currentHostName(), ours), true, true, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0.v2", now, currentHostName(), ours), true, true, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, currentHostName(), other), true, false, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now-100, currentHostName(), ours), true, false, false}, // of an earlier trial
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, earlierName, ours), true, true, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, currentHostName(), unseen), false, true, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, currentHostName(), unseen), true, false, true},
		{fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", now, currentHostName(), os.Getpid()), false, false, false}, // the user's own training run
		{fmt.Sprintf("events.out.tfevents.%d.elsewhere.%d.0", now, ours), false, false, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s", now, currentHostName()), false, true, false},
		{fmt.Sprintf("events.out.tfevents.%d.%s", now, currentHostName()), true, false, true},
	} {
		w, a, b := newWatcher(t), newTrial(t, "a"), newTrial(t, "b")
		a.PID, b.PID, b.WorkDir = ours, other, a.WorkDir
		w.Watch(a)
		if tc.beside {
			w.Watch(b)
		}
		path := filepath.Join(a.WorkDir, "runs", "now", tc.name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			t.Fatal(err)
		}
		found, doubt := w.Finish(a, true)
		if found != tc.found || strings.Contains(doubt, path) != tc.doubt {
			t.Errorf("%s, beside another %v: found %v, %q", tc.name, tc.beside, found, doubt)
		}
	}
}

// The directory of runs grows with each trial of a sweep, and datasets are large. The newest run is found all the same.
func TestSearchAmongManyRuns(t *testing.T) {
	root := t.TempDir()
	long := time.Now().Add(-time.Hour)
	for i := range 300 {
		dir := filepath.Join(root, "runs", fmt.Sprint(i))
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "events"+eventFileMarker+"1.old"), nil, 0o644), os.Chtimes(dir, long, long)); err != nil {
			t.Fatal(err)
		}
	}
	newest := filepath.Join(root, "runs", "7", "events"+eventFileMarker+"2.new")
	if err := os.WriteFile(newest, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if found := findLoggerFiles(root, "", time.Now().Add(-time.Second)); !slices.Contains(found, newest) || len(found) != 2 {
		t.Errorf("found %v", found)
	}
}

// A trial that began and ended without a file leaves nothing behind.
func TestNoFiles(t *testing.T) {
	w, of := newWatcher(t), newTrial(t, "a")
	w.Watch(of)
	w.pollTrials(w.trialsToPoll())
	if found, doubt := w.Finish(of, true); found || doubt != "" {
		t.Errorf("found %v, %s", found, doubt)
	}
	left, err := fs.Glob(os.DirFS(of.Dir), "*.json*")
	if err != nil || len(left) > 0 || len(w.trials) > 0 {
		t.Errorf("%v are left, and %d trials (%v)", left, len(w.trials), err)
	}
}

func FuzzScalars(f *testing.F) {
	err := fs.WalkDir(os.DirFS("testdata"), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.Contains(path, eventFileMarker) {
			var b []byte
			b, err = os.ReadFile(filepath.Join("testdata", path))
			f.Add(b)
		}
		return err
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, event []byte) {
		for _, p := range appendScalars(nil, event) { // it must not panic, whatever a file has
			if p.Metric == "" {
				t.Error("a scalar has no name")
			}
		}
	})
}

// MLflow's client creates a directory for the files of every run. Only those with files become artifacts.
func TestEmptyDirectoriesOfLoggersAreNotArtifacts(t *testing.T) {
	w, of := newWatcher(t), newTrial(t, "a")
	empty, used := filepath.Join(mlflowDir(of.Dir), "0", "empty", "artifacts"), filepath.Join(mlflowDir(of.Dir), "0", "used", "artifacts")
	if err := errors.Join(os.MkdirAll(empty, 0o755), os.MkdirAll(used, 0o755), os.WriteFile(filepath.Join(used, "note.txt"), nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	w.Finish(of, false)
	kept, err := os.ReadDir(filepath.Join(exec.ArtifactDir(of.Dir), "mlflow"))
	if err != nil || len(kept) != 1 || kept[0].Name() != "used" {
		t.Errorf("the artifacts have the runs %v (%v), want only the one with a file", kept, err)
	}
}

// privateView has one event file, and its duplicate in the checkpoint directory.
type privateView struct{ file, stored string }

func (v privateView) Written() []string         { return []string{v.file} }
func (v privateView) IsStored(path string) bool { return path == v.stored }

// The name of a file of tensorboardX does not identify its trial, but its place in a view does.
func TestFilesInAViewAreReadOnce(t *testing.T) {
	w, a, b := newWatcher(t), newTrial(t, "a"), newTrial(t, "b")
	name := fmt.Sprintf("events.out.tfevents.%d.%s", time.Now().Unix(), currentHostName())
	v := privateView{filepath.Join(t.TempDir(), "runs", name), filepath.Join(a.CheckpointDir, "runs", name)}
	writeFile(t, v.file, events(0.5, 1, 2))
	writeFile(t, v.stored, events(0.5, 1, 2))
	a.View, b.WorkDir = v, a.WorkDir
	w.Watch(a)
	w.Watch(b)
	if _, doubt := w.Finish(a, false); doubt != "" {
		t.Error(doubt)
	}
	if got, want := reported(t, a), []string{"acc 1 0.5", "acc 2 0.5"}; !slices.Equal(got, want) {
		t.Errorf("the report has %q, want %q", got, want)
	}
}
