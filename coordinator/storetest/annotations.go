package storetest

import (
	"maps"
	"slices"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// testAnnotations verifies that tags and notes add up, and go with their sweep.
func testAnnotations(t *testing.T, s coordinator.Store) {
	commit := func(c dispatch.Changes) {
		t.Helper()
		if err := s.Commit(c); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(id sweeps.SweepID, want map[int64]sweeps.Annotation) {
		t.Helper()
		got, err := s.Annotations(id)
		same := func(a, b sweeps.Annotation) bool { return a.Note == b.Note && slices.Equal(a.Tags, b.Tags) }
		if err != nil || !maps.EqualFunc(got, want, same) {
			t.Errorf("the annotations of %s are %v, %v, want %v", id, got, err, want)
		}
	}
	annotate := func(m ...sweeps.AnnotationChange) { t.Helper(); commit(dispatch.Changes{Annotations: m}) }
	commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "a", Name: "a", Created: baseTime}, {ID: "b", Name: "b", Created: baseTime}}})
	expect("a", nil)
	text, none := "the best", ""
	annotate(sweeps.AnnotationChange{Sweep: "a", Indices: []int64{3, 300}, Add: []string{"paper", "keep"}}, sweeps.AnnotationChange{Sweep: "a", Indices: []int64{3}, Note: &text})
	annotate(sweeps.AnnotationChange{Sweep: "b", Indices: []int64{0}, Add: []string{"keep"}}, sweeps.AnnotationChange{Sweep: "gone", Indices: []int64{0}, Add: []string{"keep"}})
	expect("a", map[int64]sweeps.Annotation{3: {Tags: []string{"keep", "paper"}, Note: text}, 300: {Tags: []string{"keep", "paper"}}})
	annotate(sweeps.AnnotationChange{Sweep: "a", Indices: []int64{3, 300}, Add: []string{"keep"}, Remove: []string{"paper"}})
	expect("a", map[int64]sweeps.Annotation{3: {Tags: []string{"keep"}, Note: text}, 300: {Tags: []string{"keep"}}})
	annotate(sweeps.AnnotationChange{Sweep: "a", Indices: []int64{3, 300}, Remove: []string{"keep"}, Note: &none})
	expect("a", nil)
	commit(dispatch.Changes{RemovedSweeps: []sweeps.SweepID{"b"}})
	expect("b", nil)
	if err := s.Purge("b"); err != nil {
		t.Fatal(err)
	}
	commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "b", Name: "b", Created: baseTime}}})
	expect("b", nil)
}
