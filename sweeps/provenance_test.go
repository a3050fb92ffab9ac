package sweeps

import (
	"fmt"
	"testing"
	"time"
)

func TestFollowRemembersAttempts(t *testing.T) {
	began := time.Unix(1_700_000_000, 0)
	tr := &Trial{}
	end := func(class Class, started bool) {
		tr.BeginAttempt()
		tr.Run, tr.WorkerName = &Provenance{ID: fmt.Sprint(tr.Attempt)}, "w"
		tr.Started, tr.Ended = time.Time{}, began.Add(time.Minute)
		if started {
			tr.Started = began
		}
		tr.Outcome = Outcome{Class: class}
	}
	end(ClassExit, true)
	end(ClassPreempted, false) // given back
	end(ClassLost, false)
	copied := *tr
	end(ClassOK, true)
	if len(tr.Past) != 2 {
		t.Fatalf("the past attempts are %+v, want two", tr.Past)
	}
	if tr.Past[0].Attempt != 1 || tr.Past[1].Attempt != 3 {
		t.Errorf("the past attempts are %d and %d, want 1 and 3", tr.Past[0].Attempt, tr.Past[1].Attempt)
	}
	if tr.Past[0].Run.ID != "1" || tr.Run.ID != "4" {
		t.Errorf("the first and current runs are %q and %q, want 1 and 4", tr.Past[0].Run.ID, tr.Run.ID)
	}
	copied.BeginAttempt()
	if copied.Past[1].Attempt != 3 || tr.Past[1].Run.ID != "3" {
		t.Error("copies share what comes later")
	}
	for range 2 * maxPastAttempts {
		end(ClassPreempted, true)
	}
	if n := len(tr.Past); n != maxPastAttempts || tr.Past[n-1].Attempt != tr.Attempt-1 {
		t.Errorf("it remembers %d attempts, the last %d of %d", n, tr.Past[n-1].Attempt, tr.Attempt)
	}
}

func TestRecordCodeVersion(t *testing.T) {
	s := &Sweep{}
	for i, want := range []bool{false, true, false, true} {
		if got := s.RecordCodeVersion([]string{"", "a", "a", "b"}[i]); got != want {
			t.Errorf("the version at %d is new: %t", i, got)
		}
	}
	named := &Sweep{Code: Code{Version: "aa a.yaml:1 b.yaml:2"}}
	for _, code := range []string{"aa a.yaml:1", "aa b.yaml:2", "aa b.yaml:3"} {
		named.RecordCodeVersion(code)
	}
	if len(named.CodeVersions) != 2 {
		t.Errorf("an edited file and two others are the versions %q", named.CodeVersions)
	}
	for i := range 2 * maxCodeVersions {
		s.RecordCodeVersion(fmt.Sprint(i))
	}
	if len(s.CodeVersions) != maxCodeVersions {
		t.Errorf("a sweep remembers %d versions", len(s.CodeVersions))
	}
}

func TestSameCode(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"aa", "aa", true}, {"aa", "bb", false}, {"", "aa", true}, {"aa a.yaml:1 b.yaml:2", "aa b.yaml:2", true},
		{"aa a.yaml:1 b.yaml:2", "aa b.yaml:3", false}, {"aa a.yaml:1", "bb b.yaml:1", false}, {"aa a.yaml:1", "aa b.yaml:2", true}, {"aa", "aa a.yaml:1", true},
	} {
		if SameCode(c.a, c.b) != c.same || SameCode(c.b, c.a) != c.same {
			t.Errorf("%q and %q are not compared as %t", c.a, c.b, c.same)
		}
	}
}

func TestIdentifyTellsRunsApart(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range []Provenance{
		{Command: []string{"a", "b"}}, {Command: []string{"a b"}}, {Command: []string{"a"}, Program: "b"}, {Command: []string{"a"}, Dirty: true},
		{Command: []string{"a"}, GPUs: []string{"b"}}, {Command: []string{"a"}, Host: "b"}, {Command: []string{"a"}, Commit: "b"},
	} {
		if r.ComputeID(); r.ID == "" || seen[r.ID] {
			t.Errorf("%+v is taken for another", r)
		}
		seen[r.ID] = true
	}
}
