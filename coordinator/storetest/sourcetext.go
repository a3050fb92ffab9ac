package storetest

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// PutSourceText implements coordinator.Store.
func (m *Mem) PutSourceText(id sweeps.SweepID, text sweeps.SourceText) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s := m.sweeps[id]; s != nil {
		text.Files = slices.Clone(text.Files)
		s.texts = append(s.texts, text)
	}
	return nil
}

// SourceText implements coordinator.Store.
func (m *Mem) SourceText(id sweeps.SweepID, textID string) (sweeps.SourceText, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if s := m.sweeps[id]; s != nil {
		for _, text := range slices.Backward(s.texts) {
			if text.ID == textID {
				text.Files = slices.Clone(text.Files)
				return text, nil
			}
		}
	}
	return sweeps.SourceText{}, nil
}

func testSourceText(t *testing.T, s coordinator.Store) {
	shared := sweeps.SourceFile{Path: "model.py", Digest: "1", Text: "width = 1\n"}
	a := sweeps.SourceText{Version: "a", Files: []sweeps.SourceFile{shared, {Path: "big.py", Digest: "2", Omitted: true}}}
	b := sweeps.SourceText{Version: "b", Files: []sweeps.SourceFile{{Path: "train.py", Digest: "1", Text: "other\n"}, shared}}
	edited := sweeps.SourceText{ID: "edited", Files: a.Files}
	err := errors.Join(
		s.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "a", Name: "a", State: sweeps.SweepFinished}, {ID: "b", Name: "b", State: sweeps.SweepFinished}}}),
		s.PutSourceText("a", a), s.PutSourceText("b", a), s.PutSourceText("b", b), s.PutSourceText("unknown", a),
		s.PutSourceText("a", edited), s.PutSourceText("b", edited),
		s.Commit(dispatch.Changes{RemovedSweeps: []sweeps.SweepID{"a"}}), s.Purge("a"))
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[[2]string]sweeps.SourceText{{"a"}: {}, {"a", "edited"}: {}, {"b"}: b, {"b", "edited"}: edited, {"unknown"}: {}} {
		got, err := s.SourceText(sweeps.SweepID(id[0]), id[1])
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("the text of %s (-want +got), error %v:\n%s", id, err, diff)
		}
	}
}
