package dispatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// playAttempts runs the attempts of a trial without retries. An attempt is a list of the checkpoints that it saves, with ? behind a
// tentative one, and then how it ends. Instead of an attempt, "rerun" and "fresh" run the trial again. The result has the checkpoint that
// each attempt got, the trial's state, its checkpoints and the sweep's warnings.
func playAttempts(t *testing.T, attempts string) string {
	t.Helper()
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	var trial sweeps.Trial
	var sweep sweeps.Sweep
	step := func(e Event) {
		t.Helper()
		stepAssign(t, s, now, e)
		changes := s.TakeChanges()
		for _, changed := range changes.Trials {
			trial = *changed
		}
		for _, changed := range changes.Sweeps {
			sweep = *changed
		}
	}
	submit := submission("s", 1, Policy{})
	step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
	step(submit)
	var said []string
	code := "old"
	for attempt := range strings.SplitSeq(attempts, ", ") {
		if attempt == "rerun" || attempt == "fresh" {
			row, record := trial, sweep
			submit.Sweep = &record
			step(Rerun{Submit: submit, Trials: []*sweeps.Trial{&row}, Fresh: attempt == "fresh"})
			continue
		}
		if attempt == "edit" {
			code = "new"
			continue
		}
		from, ref := "-", latestAttemptRef(&trial)
		if i := trial.ResumePoint(); i >= 0 {
			from = trial.Checkpoints[i].Digest
		}
		said = append(said, from)
		step(AttemptStarted{Worker: "w", Ref: ref, Run: &sweeps.Provenance{ID: code, Code: code}})
		words := strings.Fields(attempt)
		for i, word := range words[:len(words)-1] {
			digest, tentative := strings.CutSuffix(word, "?")
			step(CheckpointSaved{Worker: "w", Ref: ref, Checkpoint: sweeps.Checkpoint{Step: int64(i), Digest: digest, Tentative: tentative}})
		}
		out := sweeps.Outcome{Class: sweeps.Class(words[len(words)-1])}
		if out.Class == "stalled" {
			out = sweeps.Outcome{Class: sweeps.ClassExit, Resumption: &sweeps.Resumption{Stalled: true}}
		}
		step(AttemptExited{Worker: "w", Ref: ref, Outcome: out})
	}
	said = append(said, fmt.Sprintf("| %s |", trial.State))
	for _, c := range trial.Checkpoints {
		said = append(said, c.Digest)
	}
	for _, w := range sweep.Warnings {
		said = append(said, string(w.Kind))
	}
	return strings.Join(said, " ")
}

func TestFallbackToAnEarlierCheckpoint(t *testing.T) {
	for attempts, want := range map[string]string{
		"a b? preempted, stalled, ok":                      "- b a | finished | fallback",
		"a b c preempted, stalled, d exit":                 "- c b | failed | d b fallback",
		"a? preempted, stalled, ok":                        "- a - | finished | fallback",
		"a b? c? d? lost, stalled, stalled, ok":            "- d c a | finished | fallback",
		"a b? preempted, stalled, preempted, ok":           "- b a a | finished | fallback",
		"a b preempted, exit":                              "- b | failed | b a",
		"a b preempted, c? stalled":                        "- b | failed | c b",
		"a b preempted, stalled, stalled, rerun, ok":       "- b a b | finished |", // the checkpoints were not to blame
		"a? preempted, stalled, stalled, rerun, preempted": "- a - a | running | a",
		"a b exit, edit, rerun, ok":                        "- b | finished | old-code",
		"a b exit, edit, fresh, ok":                        "- - | finished |",
	} {
		if got := playAttempts(t, attempts); got != want {
			t.Errorf("%s: got %q, want %q", attempts, got, want)
		}
	}
}
