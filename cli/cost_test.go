package cli

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"swath/cli/console"
	"swath/coordinator"
	"swath/coordinator/api"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// callCounter counts the calls of a gRPC server, by method.
type callCounter struct {
	server http.Handler

	mu    sync.Mutex
	calls map[string]int
}

func (c *callCounter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.calls[path.Base(r.URL.Path)]++
	c.mu.Unlock()
	c.server.ServeHTTP(w, r)
}

// take returns the calls since the previous take.
func (c *callCounter) take() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	calls := c.calls
	c.calls = map[string]int{}
	return calls
}

// The status and the catalog may each rank a sweep and read its logs, so a command fetches them at most once.
func TestQueriesFetchStatusAndCatalogOnce(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	log := slog.New(slog.DiscardHandler)
	c := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{Dispatch: coordinator.DefaultDispatch(), Log: log})
	ended := make(chan error, 1)
	go func() { ended <- c.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	<-c.Ready()
	sweep := sweeps.ImportedSweep{
		ID: "s", File: "runs.csv", Source: []byte("name: s\ntrainer: imported\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [0, 1]}}\n"),
	}
	for i := range int64(2) {
		points := []sweeps.Point{{Metric: "loss", Step: 1, Value: float64(i)}}
		sweep.Trials = append(sweep.Trials, sweeps.ImportedTrial{Params: sweeps.Params{"lr": i}, State: sweeps.TrialFinished, Points: points})
	}
	if _, err := c.Import(t.Context(), sweep); err != nil {
		t.Fatal(err)
	}
	counter := &callCounter{server: api.NewServer(c, log, api.Options{}), calls: map[string]int{}}
	server := httptest.NewUnstartedServer(counter)
	server.Config.Protocols = &http.Protocols{}
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	defer server.Close()

	for _, args := range [][]string{
		{"results", "s"},
		{"results", "s", "--all-metrics"},
		{"results", "s", "--group-by", "lr"},
		{"status", "s"},
		{"best", "s"},
		{"ls"},
		{"importance", "s"},
		{"report", "s", "-o", filepath.Join(dir, "report.html")},
		{"export", "s", "-o", filepath.Join(dir, "trials.csv")},
	} {
		var out bytes.Buffer
		a := newInvocation(strings.NewReader(""), &out, io.Discard)
		a.Stdout = console.NewFakeTerminal(&out, 200, 50) // a terminal also gets the summary
		root := a.rootCommand()
		root.SetArgs(append(args, "--home", home, "--coordinator", server.Listener.Addr().String()))
		if err := root.ExecuteContext(t.Context()); err != nil {
			t.Errorf("%v: %v", args, err)
		}
		calls := counter.take()
		if calls["GetSweep"] != 1 || calls["ListMetrics"] > 1 {
			t.Errorf("%v made the calls %v, want GetSweep once and ListMetrics at most once", args, calls)
		}
	}
}
