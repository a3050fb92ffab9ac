package coordinator_test

import (
	"context"
	"fmt"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

func TestFailingWritesAreAWarning(t *testing.T) {
	bubble(t, func(w *world) {
		var failure error
		c := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{},
			coordinator.Config{Dispatch: dispatch.DefaultConfig(), WriteError: func() error { return failure }})
		ctx, cancel := context.WithCancel(w.Context())
		defer cancel()
		go func() { _ = c.Run(ctx) }() // it ends with ctx
		<-c.Ready()
		if _, err := c.Submit(ctx, submission("s", 3, "")); err != nil {
			t.Fatal(err)
		}
		shown := func() sweeps.Warnings {
			st, err := c.Sweep("s")
			if err != nil {
				t.Fatal(err)
			}
			return st.AllWarnings.AtLeastLevel(sweeps.LevelWarning)
		}
		for hint, want := range map[string]string{"; hint: free some": "free some", "": "check the free space and your quota on that disk"} {
			failure = fmt.Errorf("%w: write /h/logs: disk quota exceeded%s", sweeps.ErrStorage, hint)
			const problem = "the coordinator cannot write to its home directory: write /h/logs: disk quota exceeded"
			if got := shown(); len(got) != 1 || got[0].Kind != sweeps.WarnStorage || got[0].Problem != problem || got[0].Fix != want {
				t.Errorf("got %#v", got)
			}
		}
		failure = nil
		if got := shown(); len(got) != 0 {
			t.Errorf("after a successful write: %v", got)
		}
	})
}
