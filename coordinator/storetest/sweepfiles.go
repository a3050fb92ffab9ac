package storetest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/sweeps"
)

// PutSweepFiles implements coordinator.Store.
func (m *Mem) PutSweepFiles(f sweeps.SweepFiles) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.files = append(slices.DeleteFunc(m.files, func(old sweeps.SweepFiles) bool { return old.Sweep == f.Sweep }), f.Clone())
	slices.SortFunc(m.files, func(a, b sweeps.SweepFiles) int { return strings.Compare(string(a.Sweep), string(b.Sweep)) })
	return nil
}

// SweepFiles implements coordinator.Store.
func (m *Mem) SweepFiles() (list []sweeps.SweepFiles, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, f := range m.files {
		list = append(list, f.Clone())
	}
	return list, nil
}

func testSweepFiles(t *testing.T, s coordinator.Store) {
	when := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	a := sweeps.SweepFiles{Sweep: "a", CheckpointsFreed: when, ArtifactsFreed: when.Add(time.Hour)}
	b := sweeps.SweepFiles{
		Sweep: "b",
		UnsentCheckpoints: []sweeps.UnsentCheckpoint{{
			Ref:   sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "b", Index: 3}, Attempt: 2},
			Trial: "t", Worker: "w", WorkerName: "gpu1", Path: "/data/模型", Temporary: true, Running: true, Complete: true,
			Step: 7, Value: new(0.5), Size: 1 << 40, Reason: "the disk is full",
		}},
		Evictions: []sweeps.Eviction{{Index: 1, Digest: "d", Reason: "the quota"}},
	}
	for _, f := range []sweeps.SweepFiles{{Sweep: "b", ArtifactsFreed: when}, b, a} {
		if err := s.PutSweepFiles(f); err != nil {
			t.Fatal(err)
		}
	}
	got, err := s.SweepFiles()
	if diff := cmp.Diff([]sweeps.SweepFiles{a, b}, got); err != nil || diff != "" {
		t.Errorf("error %v, records (-want +got):\n%s", err, diff)
	}
}
