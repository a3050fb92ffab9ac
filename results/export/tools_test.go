package export

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/internal/testutil"
	"swath/sweeps"
)

// The tests of this file have the tools themselves read the exports. Each needs a Python with the tool, which
// the variable names; .ci/run makes them.

// python runs a script of testdata with the Python that the variable names, and reads the JSON that it prints.
func python(t *testing.T, variable string, into any, script string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), toolOf(t, variable), append([]string{filepath.Join("testdata", script)}, args...)...)
	var problems strings.Builder
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, problems.String())
	}
	if err := json.Unmarshal(out, into); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func toolOf(t *testing.T, variable string) string {
	t.Helper()
	testutil.E2E(t)
	path := os.Getenv(variable)
	if path == "" {
		t.Skipf("no Python with the tool: set %s to one", variable)
	}
	return path
}

func TestPyarrowReadsParquet(t *testing.T) {
	t.Parallel()
	toolOf(t, "SWATH_MLFLOW") // MLflow brings pyarrow
	file := filepath.Join(t.TempDir(), "tried.parquet")
	if n, err := Parquet(source(t), file); err != nil || n.Trials != 3 {
		t.Fatalf("%+v, %v", n, err)
	}
	var got struct {
		Types map[string]string
		Rows  []map[string]any
	}
	python(t, "SWATH_MLFLOW", &got, "read_parquet.py", file)
	for name, want := range map[string]string{"index": "int64", "lr": "double", "kind": "string", "loss": "double", "started": "timestamp[us, tz=UTC]"} {
		if got.Types[name] != want {
			t.Errorf("%s is %s, want %s", name, got.Types[name], want)
		}
	}
	if len(got.Rows) != 3 {
		t.Fatalf("%d rows, want 3", len(got.Rows))
	}
	for name, want := range map[string]any{"kind": "=1+1", "lr": 2.5, "loss": 1.0, "started": "2026-03-01 12:00:00+00:00"} {
		if got := got.Rows[2][name]; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	if got := got.Rows[1]["loss"]; got != nil {
		t.Errorf("the loss of a trial without points is %v", got)
	}
}

func TestTensorBoardReads(t *testing.T) {
	t.Parallel()
	toolOf(t, "SWATH_TENSORBOARD")
	dir := t.TempDir()
	for range 2 { // the second takes the place of the first
		if n, err := TensorBoard(source(t), dir); err != nil || n != (Count{3, 4}) {
			t.Fatalf("%+v, %v", n, err)
		}
	}
	var got struct {
		Points map[string]map[string][][2]any
		Params map[string]map[string]any
	}
	python(t, "SWATH_TENSORBOARD", &got, "read_events.py", dir)
	if diff := cmp.Diff([][2]any{{1.0, "2.0"}, {2.0, "0.5"}}, got.Points["0"]["loss"]); diff != "" {
		t.Errorf("the points of trial 0 (-want +got):\n%s", diff)
	}
	// The parameter kind is a number in trial 1: all trials are there all the same.
	want := map[string]map[string]any{"0": {"lr": 1.0, "kind": "a"}, "1": {"lr": 2.5, "kind": "3"}, "2": {"lr": 2.5, "kind": "=1+1"}}
	if diff := cmp.Diff(want, got.Params); diff != "" {
		t.Errorf("the parameters (-want +got):\n%s", diff)
	}
}

func TestMLflowServer(t *testing.T) {
	t.Parallel()
	address, runs := mlflowServer(t)
	server, s := MLflow{URL: address}, source(t)
	var trials []*sweeps.Trial
	if err := s.Trials(func(trial *sweeps.Trial) bool { trials = append(trials, trial); return true }); err != nil {
		t.Fatal(err)
	}
	export := func(what string, points int64) {
		t.Helper()
		if n, err := server.Export(t.Context(), s); err != nil || n != (Count{3, points}) {
			t.Fatalf("%s: %+v, %v; want %d points", what, n, err, points)
		}
	}
	trials[0].State, trials[2].State = sweeps.TrialRunning, sweeps.TrialFailed
	export("the first time", 4)
	export("again, while a trial runs", 2)
	trials[0].State = sweeps.TrialFinished
	export("at its end", 2)
	s.Annotations = map[int64]sweeps.Annotation{1: {Tags: []string{"paper", "star"}, Note: "no points"}, 2: {Tags: []string{"late"}}}
	export("again", 0)
	trials[2].State, trials[2].Attempt = sweeps.TrialFinished, 2
	export("after a rerun", 2)

	var got []struct {
		Name, Status string
		Params, Tags map[string]string
		Metrics      map[string][][2]any
	}
	runs("tried", &got)
	if len(got) != 3 {
		t.Fatalf("%d runs, want 3: %+v", len(got), got)
	}
	for i, want := range []string{
		"tried/0 FINISHED map[kind:a lr:1.0] map[loss:[[1 2.0] [2 0.5]]]",
		"tried/1 FINISHED map[kind:3 lr:2.5] map[]",
		"tried/2 FINISHED map[kind:=1+1 lr:2.5] map[größe:[[7 nan]] loss:[[7 1.0]]]",
	} {
		if got := fmt.Sprint(got[i].Name, " ", got[i].Status, " ", got[i].Params, " ", got[i].Metrics); got != want {
			t.Errorf("run %d is\n%s, want\n%s", i, got, want)
		}
	}
	if got[1].Tags["tags"] != "paper star" || got[1].Tags["mlflow.note.content"] != "no points" || got[2].Tags["tags"] != "late" {
		t.Errorf("tags are %v and %v", got[1].Tags, got[2].Tags)
	}
}

// mlflowServer starts a server on a free port of loopback. It returns the server's address, and a function that has MLflow's
// own client read the runs of an experiment there.
func mlflowServer(t *testing.T) (address string, runs func(experiment string, into any)) {
	t.Helper()
	cmd := exec.Command(toolOf(t, "SWATH_MLFLOW"), filepath.Join("testdata", "mlflow_server.py"), t.TempDir())
	cmd.Env = append(os.Environ(), "MLFLOW_DISABLE_TELEMETRY=true", "MLFLOW_SERVER_ENABLE_JOB_EXECUTION=false")
	var problems strings.Builder
	cmd.Stderr = &problems
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	end := sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // it was killed
	})
	t.Cleanup(end)
	answers := json.NewDecoder(out)
	read := func(into any) {
		t.Helper()
		if err := answers.Decode(into); err != nil {
			end()
			t.Fatalf("the server's process answers nothing: %v\n%s", err, problems.String())
		}
	}
	read(&address)
	return address, func(experiment string, into any) {
		t.Helper()
		if _, err := fmt.Fprintln(in, experiment); err != nil {
			t.Error(err)
		}
		read(into)
	}
}
