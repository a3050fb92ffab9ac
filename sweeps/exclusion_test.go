package sweeps

import (
	"strings"
	"testing"
)

func TestExclusionIsOnlyANoteOnceAllTrialsHaveFinished(t *testing.T) {
	cause := "cannot load the dataset: " + strings.Repeat("cannot download it: ", 20) + "no such host"
	s := &Sweep{Name: "s", State: SweepRunning, Counts: Counts{Finished: 19}}
	s.Exclusions = []Exclusion{{Name: "job-1", Host: "node7", Failures: 19, Error: cause + "; hint: fetch it", StartFailed: true}}
	w := s.RecordedWarnings()[0]
	for _, want := range []string{"worker job-1 on host node7", "after trials failed to start there", cause, "again later"} {
		if !strings.Contains(w.String(), want) {
			t.Errorf("got %q, want %q in it", w, want)
		}
	}

	s.State = SweepFinished
	w = s.RecordedWarnings()[0]
	if w.Kind.Level() != LevelNote || len(w.String()) > 160 || !strings.HasSuffix(w.String(), "no such host") {
		t.Errorf("got the %s %q, want a short note that ends with the cause", w.Kind.Level(), w)
	}
}

func TestBriefErrorKeepsWholeWords(t *testing.T) {
	got := BriefError("the setup of worker bad failed on node7 (pip install -r requirements.txt): exit code 1: mirror unreachable")
	if want := "the setup of worker bad failed … exit code 1: mirror unreachable"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
