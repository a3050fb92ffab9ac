package protocol_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/scrape"
	"swath/trainer/protocol"
)

// setEnv gives the test the environment of a trainer, and nothing of the caller's.
func setEnv(t *testing.T, vars map[string]string) {
	t.Helper()
	for _, name := range []string{
		protocol.EnvParams, protocol.EnvReport, protocol.EnvCheckpointDir, protocol.EnvArtifactDir, protocol.EnvData,
		protocol.EnvSweep, protocol.EnvTrial, protocol.EnvAttempt, protocol.EnvSeed, protocol.EnvCPUs,
	} {
		t.Setenv(name, vars[name])
	}
}

func TestWhatASessionWritesAReaderReads(t *testing.T) {
	dir := t.TempDir()
	params := filepath.Join(dir, "params.json")
	write(t, params, `{"lr":0.1}`)
	setEnv(t, map[string]string{
		protocol.EnvParams: params, protocol.EnvReport: filepath.Join(dir, "report"),
		protocol.EnvCheckpointDir: filepath.Join(dir, "ck"), protocol.EnvArtifactDir: filepath.Join(dir, "art"),
		protocol.EnvData: "d", protocol.EnvSweep: "s", protocol.EnvTrial: "t", protocol.EnvAttempt: "2",
		protocol.EnvSeed: "7", protocol.EnvCPUs: "3",
	})
	s, err := protocol.FromEnv()
	if err != nil {
		t.Fatal(err)
	}
	want := &protocol.Session{
		Params: json.RawMessage(`{"lr":0.1}`), ReportPath: filepath.Join(dir, "report"),
		CheckpointDir: filepath.Join(dir, "ck"), ArtifactDir: filepath.Join(dir, "art"), DataDir: "d",
		Sweep: "s", Trial: "t", Attempt: 2, CPUs: 3, Seed: 7, HasSeed: true,
	}
	if diff := cmp.Diff(want, s, cmpopts.IgnoreUnexported(protocol.Session{})); diff != "" {
		t.Errorf("session (-want +got):\n%s", diff)
	}
	values := map[string]float64{
		"nan": math.NaN(), "inf": math.Inf(1), "ninf": math.Inf(-1), "tiny": 5e-324, "huge": math.MaxFloat64,
		"quote\" \n": -0.1,
	}
	if err := s.Report(5, values); err != nil {
		t.Fatal(err)
	}
	if err := s.Progress(0.25, 5); err != nil {
		t.Fatal(err)
	}
	if code := s.Finish(fmt.Errorf("step 5: loss is NaN: %w", protocol.ErrDiverged)); code != protocol.ExitFailed {
		t.Errorf("exit code %d, want %d", code, protocol.ExitFailed)
	}

	records := readAll(t, newReader(t, s.ReportPath, protocol.Position{}))
	if len(records) != 3 {
		t.Fatalf("%d records, want 3: %+v", len(records), records)
	}
	got := map[string]float64{}
	for _, p := range records[0].Points {
		if p.Step != 5 || p.Time.IsZero() {
			t.Errorf("point %+v, want step 5 and a time", p)
		}
		got[p.Metric] = p.Value
	}
	if diff := cmp.Diff(values, got, equateNaN); diff != "" {
		t.Errorf("values (-written +read):\n%s", diff)
	}
	if p := records[1].Progress; p == nil || *p != 0.25 {
		t.Errorf("progress %v, want 0.25", p)
	}
	if diff := cmp.Diff(&protocol.End{Class: protocol.ClassDiverged, Message: "step 5: loss is NaN: diverged"}, records[2].End); diff != "" {
		t.Errorf("end (-want +got):\n%s", diff)
	}
}

func TestConcurrentReportsDoNotMix(t *testing.T) {
	dir := t.TempDir()
	setEnv(t, map[string]string{protocol.EnvReport: filepath.Join(dir, "report"), protocol.EnvCheckpointDir: dir, protocol.EnvArtifactDir: dir})
	s, err := protocol.FromEnv()
	if err != nil {
		t.Fatal(err)
	}
	const writers, each = 4, 50
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range each {
				if err := s.Report(int64(i), map[string]float64{fmt.Sprint("m", w): float64(i)}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	last := map[string]int64{}
	records := readAll(t, newReader(t, s.ReportPath, protocol.Position{}))
	for _, rec := range records {
		if rec.Warning != "" {
			t.Error(rec.Warning)
		}
		for _, p := range rec.Points {
			if n, ok := last[p.Metric]; ok && p.Step != n+1 {
				t.Errorf("%s: step %d after %d", p.Metric, p.Step, n)
			}
			last[p.Metric] = p.Step
		}
	}
	if len(records) != writers*each {
		t.Errorf("%d records, want %d", len(records), writers*each)
	}
}

func TestSessionByHandPrintsWhatAScannerFinds(t *testing.T) {
	var out bytes.Buffer
	dir := t.TempDir()
	s, err := protocol.NewSession(json.RawMessage(`{"seed":12,"lr":0.5}`), dir, &out)
	if err != nil {
		t.Fatal(err)
	}
	if !s.HasSeed || s.Seed != 12 || s.Attempt != 1 {
		t.Errorf("seed %v %d, attempt %d; want seed 12, attempt 1", s.HasSeed, s.Seed, s.Attempt)
	}
	for _, d := range []string{s.CheckpointDir, s.ArtifactDir} {
		if st, err := os.Stat(d); err != nil || !st.IsDir() {
			t.Errorf("%s is no folder: %v", d, err)
		}
	}
	if err := s.Report(3, map[string]float64{"loss": 1e-7, "acc": math.NaN()}); err != nil {
		t.Fatal(err)
	}
	for _, f := range []func() error{
		func() error { return s.Progress(0.5, 3) }, func() error { return s.End(protocol.ClassOOM, "") }, s.Close,
	} {
		if err := f(); err != nil {
			t.Error(err)
		}
	}
	got, _, err := scrape.ReadAll([]scrape.Rule{{Name: "loss"}, {Name: "acc"}}, bytes.NewReader(out.Bytes()), bytes.NewReader(nil))
	if err != nil {
		t.Fatal(err)
	}
	want := []protocol.Point{point("acc", 3, math.NaN()), point("loss", 3, 1e-7)}
	if diff := cmp.Diff(want, got, equateNaN); diff != "" {
		t.Errorf("printed %q: points (-want +got):\n%s", out.String(), diff)
	}
}

func TestDecodeIsStrict(t *testing.T) {
	var cfg struct {
		LR float64 `json:"lr"`
	}
	for params, wantErr := range map[string]bool{`{"lr":0.5}`: false, `{}`: false, `{"lr":"x"}`: true, `{"rl":0.5}`: true} {
		s, err := protocol.NewSession(json.RawMessage(params), t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		err = s.Decode(&cfg)
		if (err != nil) != wantErr || wantErr && !errors.Is(err, protocol.ErrSpec) {
			t.Errorf("%s: error %v", params, err)
		}
	}
}

type exitError int

func (e exitError) Error() string { return "bad" }
func (e exitError) ExitCode() int { return int(e) }

func TestFinishMapsErrorsToExitCodes(t *testing.T) {
	for _, tc := range []struct {
		err  error
		want int
	}{
		{nil, 0}, {errors.New("x"), 1}, {fmt.Errorf("x: %w", protocol.ErrSpec), 64},
		{fmt.Errorf("x: %w", exitError(9)), 9}, {protocol.ErrDiverged, 1},
	} {
		s, err := protocol.NewSession(nil, t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Finish(tc.err); got != tc.want {
			t.Errorf("Finish(%v) = %d, want %d", tc.err, got, tc.want)
		}
	}
}

func TestSessionRefusesABrokenEnvironment(t *testing.T) {
	dir := t.TempDir()
	list := filepath.Join(dir, "list.json")
	write(t, list, "[1]")
	for name, vars := range map[string]map[string]string{
		"params missing":       {protocol.EnvParams: filepath.Join(dir, "nothing")},
		"params no object":     {protocol.EnvParams: list},
		"attempt no number":    {protocol.EnvAttempt: "x"},
		"cpus negative":        {protocol.EnvCPUs: "-1"},
		"seed no integer":      {protocol.EnvSeed: "0.5"},
		"checkpoint is a file": {protocol.EnvCheckpointDir: list},
	} {
		t.Run(name, func(t *testing.T) {
			setEnv(t, vars)
			t.Chdir(t.TempDir())
			if s, err := protocol.FromEnv(); err == nil {
				t.Errorf("got %+v, want an error", s)
			}
		})
	}
	setEnv(t, map[string]string{protocol.EnvReport: filepath.Join(dir, "no", "such", "folder"), protocol.EnvCheckpointDir: dir, protocol.EnvArtifactDir: dir})
	s, err := protocol.FromEnv()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Report(1, map[string]float64{"a": 1}); err == nil {
		t.Error("reported into a folder that is not there")
	}
	if err := s.End("bored", ""); err == nil {
		t.Error("ended with a class that is not one")
	}
}
