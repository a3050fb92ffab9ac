//go:build e2e

package e2e_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/cli"
	"swath/coordinator/boltstore"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/test/harness"
)

// largeHome creates a home with two finished sweeps of n trials: "large", whose first quarter failed, and "reused", which reuses its
// results. Only the trials in output print anything.
func largeHome(t *testing.T, n int64, output map[int64]string) string {
	t.Helper()
	dir := t.TempDir()
	stores, err := boltstore.Open(dir, boltstore.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const file = "name: %s\ncommand: [train]\nmethod: random\nrun_cap: %d\nmetric: {name: loss, goal: minimize}\n" +
		"parameters: {depth: {values: [1, 2, 3]}, lr: {min: 0.0, max: 1.0}}\n"
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, id := range []sweeps.SweepID{"large", "reused"} {
		sw := &sweeps.Sweep{
			ID: id, Name: string(id), File: "sweep.yaml", Source: fmt.Appendf(nil, file, id, n), State: sweeps.SweepFinished,
			Created: began, Ended: began.Add(time.Hour), Next: n, DispatchedTrials: n, Counts: sweeps.Counts{Finished: n - n/4, Failed: n / 4},
		}
		if id == "reused" {
			sw.ReusedTrials = sw.Counts.Finished
		}
		changes, random := dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}, rand.New(rand.NewPCG(1, 2))
		var series []curves.Batch
		for i := range n {
			depth := 1 + i%3
			trial := &sweeps.Trial{
				TrialKey: sweeps.TrialKey{Sweep: id, Index: i}, ID: sweeps.TrialID(fmt.Sprintf("a%015x", i)), Attempt: 1, Worker: "w",
				Params: sweeps.Params{"depth": depth, "lr": random.Float64()}, Started: began, Ended: began.Add(time.Minute),
				State: sweeps.TrialFailed, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1},
			}
			if len(changes.Trials) == 1024 {
				must(stores.State.Commit(changes))
				changes.Trials = nil
			}
			changes.Trials = append(changes.Trials, trial)
			if i < n/4 {
				continue
			}
			loss := float64(depth) + random.Float64()
			points := []sweeps.Point{{Metric: "loss", Step: 1, Value: 2 * loss, Time: began}, {Metric: "loss", Step: 2, Value: loss, Time: began}}
			trial.State, trial.Outcome = sweeps.TrialFinished, sweeps.Outcome{Class: sweeps.ClassOK}
			trial.Metrics = map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(points[0]).Add(points[1])}
			if id == "reused" {
				trial.ReusedFrom.Sweep, trial.ReusedFrom.Index, trial.ReusedFrom.Attempt, trial.ReusedFrom.SweepName = "large", i, 1, "large"
				continue
			}
			series = append(series, curves.Batch{Ref: trial.LatestAttempt(), Points: points})
			if text, has := output[i]; has {
				_, err := stores.Logs.Append(trial.LatestAttempt(), "stdout", 0, []byte(text))
				must(err)
			}
		}
		must(stores.State.Commit(changes))
		_, err := stores.Metrics.Append(series)
		must(err)
	}
	must(stores.Close())
	return dir
}

// getFromDashboard starts the dashboard of a home in this process, sends one request, and stops it.
func getFromDashboard(t *testing.T, home, path string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	printed, out := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer out.Close()
		cli.Run(ctx, []string{"ui", "--no-browser", "--home", home, "--http", "127.0.0.1:0"}, strings.NewReader(""), out, io.Discard)
	}()
	defer func() { cancel(); printed.Close(); <-ended }()
	address, err := bufio.NewReader(printed).ReadString('\n')
	if err != nil {
		t.Fatalf("ui printed no address: %v", err)
	}
	r, err := http.Get(strings.TrimRight(address, "/\n") + path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if body, _ := io.ReadAll(r.Body); r.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %s: %s", path, r.Status, body)
	}
}

// Queries read columns, and a bounded number of trial records. Commands that use every series (export, replay, series without --trial,
// plot --by) or every trial (watch) are not listed. The test is not parallel, because the counter is that of the process.
func TestReadsDoNotGrowWithTheSweep(t *testing.T) {
	const small, large = 8192, 16384 // whole batches of columns, and more trials than any sample has
	const slack = 100                // samples differ a little, because their strides are integers
	homes := map[int64]string{small: largeHome(t, small, nil), large: largeHome(t, large, nil)}
	for _, home := range homes {
		harness.RunInProcess(t, "results", "--sweeps", "large,reused", "--limit", "1", "--home", home).Want(t, 0) // completes the columns file
	}
	places := func(n int64) *strings.Replacer {
		return strings.NewReplacer("LAST", fmt.Sprint(n-1), "OUT", filepath.Join(t.TempDir(), "out"))
	}
	for _, query := range []string{
		"ls", "ls --json", "status large", "status reused", "status large --json", "log large",
		"results large --limit 10", "results large --format csv", "results large --group-by depth", "results large --where lr<0.1 --limit 10",
		"results --sweeps large,reused --limit 10", "importance large", "compare large reused", "compare large/0 large/LAST",
		"explain large/LAST", "logs large/LAST", "series large --trial LAST", "series large --trial LAST --metric system",
		"artifacts large", "artifacts reused", "checkpoints large",
		"plot large", "plot large curves -o OUT.svg", "plot large scatter -o OUT.svg", "plot large importance -o OUT.svg",
		"report large -o OUT.html", "report reused -o OUT.html",
		"/api/home", "/api/sweeps", "/metrics", "/api/sweeps/large", "/api/sweeps/large/trials?limit=10", "/api/sweeps/large/trials/LAST",
		"/api/sweeps/large/columns", "/api/sweeps/large/match?where=depth==1", "/api/sweeps/large/curves?metric=loss&trials=LAST",
		"/api/sweeps/large/means?metric=loss&by=depth", "/api/sweeps/large/answer", "/api/sweeps/large/groups?by=depth",
		"/api/sweeps/large/importance", "/api/sweeps/large/log/LAST", "/api/sweeps/large/artifacts", "/api/sweeps/reused/artifacts",
	} {
		t.Run(query, func(t *testing.T) {
			decoded := func(n int64) int64 {
				before := boltstore.DecodedTrialCount()
				if strings.HasPrefix(query, "/") {
					getFromDashboard(t, homes[n], places(n).Replace(query))
				} else {
					args := strings.Fields(query)
					for i := range args {
						args[i] = places(n).Replace(args[i])
					}
					harness.RunInProcess(t, append(args, "--home", homes[n])...).Want(t, 0)
				}
				return boltstore.DecodedTrialCount() - before
			}
			few, many := decoded(small), decoded(large)
			t.Logf("%d and %d records", few, many)
			if many > few+slack {
				t.Errorf("decodes %d records with %d trials, and %d with %d trials", few, small, many, large)
			}
		})
	}
	// Export makes a fixed number of passes. This also shows that the counter counts.
	before := boltstore.DecodedTrialCount()
	harness.RunInProcess(t, "export", "large", "--format", "csv", "-o", filepath.Join(t.TempDir(), "out"), "--home", homes[small]).Want(t, 0)
	if n := boltstore.DecodedTrialCount() - before; n < small || n > 5*small {
		t.Errorf("export decodes %d records with %d trials, want each record 1 to 5 times", n, small)
	}
}

// An ambiguous metric is found even if many failed and silent trials come before the first trial that prints.
func TestAmbiguousMetricInLateOutput(t *testing.T) {
	t.Parallel()
	output := map[int64]string{}
	for i := int64(1900); i < 2000; i++ {
		output[i] = fmt.Sprintf("validation loss: %.3f\n", 3-float64(i-1900)/100)
	}
	home := largeHome(t, 2000, output)
	harness.RunInProcess(t, "status", "large", "--json", "--home", home).Want(t, 0).WantStdout(t, "may_be")
}
