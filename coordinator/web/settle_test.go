package web_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/coordinator/web"
	"swath/sweeps"
)

func TestDefaultPrunerPreventsSettlingOnlyIfItStoppedATrial(t *testing.T) {
	const objective = `{"name": "f", "program": "/functions/1/trial.py", "command": ["python", "${program}"], "method": "bayes", "run_cap": 1, ` +
		`"metric": {"name": "loss"}, "define_by_run": true, "early_terminate": {"type": "median"}}`
	for _, outcome := range []sweeps.Outcome{{Class: sweeps.ClassOK}, {Class: sweeps.ClassStopped}} {
		store := storetest.NewMem()
		if err := store.Commit(dispatch.Changes{
			Sweeps: []*sweeps.Sweep{{ID: "s1", Name: "f", Source: []byte(objective), State: sweeps.SweepFinished, Next: 1, Closed: true, Counts: sweeps.Counts{Finished: 1}}},
			Trials: []*sweeps.Trial{{TrialKey: sweeps.TrialKey{Sweep: "s1"}, ID: "0000000000000001", State: sweeps.TrialFinished, Attempt: 1, Outcome: outcome}},
		}); err != nil {
			t.Fatal(err)
		}
		c := coordinator.New(store, &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{Dispatch: dispatch.DefaultConfig()})
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- c.Run(ctx) }()
		<-c.Ready()
		pages := web.New(optionsFor(c))
		server := httptest.NewServer(pages)
		var got struct {
			CanSettle bool `json:"can_settle"`
		}
		status, body := call(t, server, http.MethodGet, "/api/sweeps/f", "", nil)
		if err := json.Unmarshal(body, &got); err != nil || status != http.StatusOK || got.CanSettle != (outcome.Class == sweeps.ClassOK) {
			t.Errorf("with a trial of class %s: status %d, %s", outcome.Class, status, body)
		}
		pages.Close()
		server.Close()
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}
