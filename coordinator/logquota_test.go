package coordinator_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"swath/coordinator"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// longLogs has 100 bytes of output, of which a sweep gives up 30.
type longLogs struct {
	storetest.MemLogs
	size      int64
	shortened []string
}

func (l *longLogs) Size(context.Context) (int64, error) { return l.size, nil }

func (l *longLogs) Shorten(id sweeps.SweepID, spared func(int64) bool) (int64, error) {
	l.shortened = append(l.shortened, fmt.Sprintf("%s %t %t", id, spared(0), spared(1)))
	return 30, nil
}

// The earliest sweeps that have ended lose output, as many as necessary, and failed trials keep theirs.
func TestShortenLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		for _, id := range []sweeps.SweepID{"c", "a", "b"} {
			old := elsewhere(id)
			old.Name = "old-" + string(id)
			if _, err := w.Import(t.Context(), old); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Hour)
		}
		w.submit("runs", 3, "")
		for quota, want := range map[int64][]string{100: nil, 99: {"c false true"}, 60: {"c false true", "a false true"}} {
			logs := &longLogs{size: 100}
			c := coordinator.New(w.store, w.metrics, logs, coordinator.Config{LogQuota: quota})
			if err := c.ShortenLogs(t.Context()); err != nil || !slices.Equal(logs.shortened, want) {
				t.Errorf("with a quota of %d, shortened are %v, %v; want %v", quota, logs.shortened, err, want)
			}
		}
	})
}
