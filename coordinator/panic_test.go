package coordinator

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// emptyStore has no records, and accepts no other call.
type emptyStore struct{ Store }

func TestPanicInAQueryOfTheLoopFailsOnlyThatQuery(t *testing.T) {
	var log strings.Builder
	c := New(emptyStore{}, nil, nil, Config{Dispatch: dispatch.DefaultConfig(), Log: slog.New(slog.NewTextHandler(&log, nil))})
	var workers []sweeps.WorkerStatus
	answered := false
	batch := []request{
		{read: func(*dispatch.State) { _ = workers[0] }, reply: make(chan error, 1)},
		{read: func(*dispatch.State) { answered = true }, reply: make(chan error, 1)},
	}
	if _, err := c.processBatch(context.Background(), dispatch.New(c.cfg.Dispatch), batch); err != nil {
		t.Fatal(err)
	}
	if err := <-batch[0].reply; err == nil || !strings.Contains(err.Error(), "index out of range") {
		t.Errorf("the query that panicked returned %v", err)
	}
	if err := <-batch[1].reply; err != nil || !answered {
		t.Errorf("the next query returned %v, answered %t", err, answered)
	}
	if !strings.Contains(log.String(), "panic_test.go") {
		t.Errorf("the log has no stack:\n%s", &log)
	}
}
