package boltstore

import (
	"math"
	"slices"
	"testing"

	"swath/sweeps"
)

// asVersion11 converts the record of a trial whose TrialFacts are empty.
func asVersion11(t *sweeps.Trial) []byte {
	record := appendTrial(nil, t)
	return slices.Concat([]byte{11}, record[1:len(record)-1])
}

func TestStandingOfReleasedRecords(t *testing.T) {
	values := map[string]sweeps.Summary{"loss": {Count: 2, Last: 1, Min: 0.5, Max: 1}}
	withoutBest := map[string]sweeps.Summary{"loss": {Count: 2, Last: 1, Min: math.NaN(), Max: math.NaN()}}
	diverged := map[string]sweeps.Summary{"loss": {Count: 1, Last: math.NaN(), Min: math.NaN(), Max: math.NaN()}}
	ok, stopped := sweeps.Outcome{Class: sweeps.ClassOK}, sweeps.Outcome{Class: sweeps.ClassStopped}
	overtrained := sweeps.Outcome{Class: sweeps.ClassOK, Message: "got its checkpoint, and then seemed to train for the full length again"}
	behind := sweeps.Pruning{Stop: "it is not ranked, because no trial was complete: at step 3"}
	for name, c := range map[string]struct {
		trial sweeps.Trial
		want  sweeps.Unranked
	}{
		"finished":              {sweeps.Trial{State: sweeps.TrialFinished, Outcome: ok, Metrics: values}, ""},
		"stopped":               {sweeps.Trial{State: sweeps.TrialFinished, Outcome: stopped, Metrics: values}, ""},
		"stopped with NaN":      {sweeps.Trial{State: sweeps.TrialFinished, Outcome: stopped, Metrics: diverged}, ""},
		"a cancelled rerun":     {sweeps.Trial{State: sweeps.TrialCancelled, Outcome: ok, Metrics: values}, ""},
		"discarded":             {sweeps.Trial{State: sweeps.TrialCancelled, Outcome: ok}, sweeps.UnrankedDiscarded},
		"overtrained":           {sweeps.Trial{State: sweeps.TrialCancelled, Outcome: overtrained}, sweeps.UnrankedOvertrained},
		"overtrained, restored": {sweeps.Trial{State: sweeps.TrialFinished, Outcome: overtrained, Metrics: values}, ""},
		"behind":                {sweeps.Trial{State: sweeps.TrialFinished, Outcome: stopped, Metrics: withoutBest, Pruning: behind}, sweeps.UnrankedBehind},
		"pruned":                {sweeps.Trial{State: sweeps.TrialFinished, Outcome: stopped, Metrics: withoutBest}, sweeps.UnrankedPruned},
		"pruned, then reread":   {sweeps.Trial{State: sweeps.TrialFinished, Outcome: stopped, Metrics: values, Suggested: "{}"}, sweeps.UnrankedPruned},
	} {
		got, err := decodeTrial(sweeps.TrialKey{}, asVersion11(&c.trial))
		if err != nil || got.Unranked != c.want {
			t.Errorf("%s: got %+v, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestOnlyReleasedRecordsGetACauseFromTheirText(t *testing.T) {
	crash := func(message string) sweeps.Outcome { return sweeps.Outcome{Class: sweeps.ClassExit, Message: message} }
	preempted := func(message string, kind sweeps.WarningKind, hint string) sweeps.Outcome {
		return sweeps.Outcome{Class: sweeps.ClassPreempted, Message: message, Hint: sweeps.Hint{Kind: kind, Text: hint}}
	}
	for outcome, want := range map[sweeps.Outcome]sweeps.Cause{
		crash("exit code 1: ValueError"):        "",
		crash("exit code 130"):                  sweeps.CauseInterrupt,
		crash("exit code 1: KeyboardInterrupt"): sweeps.CauseInterrupt,
		crash("exit code 1: No space left on device (this error recurs, although other trials finish)"): sweeps.CauseRecurring,
		{Class: sweeps.ClassTimeout, Message: "it printed and reported nothing for 5m0s"}:               sweeps.CauseSilence,
		{Class: sweeps.ClassOOM, Hint: sweeps.Hint{Kind: sweeps.WarnGPUCrowded, Text: "crowded"}}:       sweeps.CauseCrowdedGPU,
		preempted("", sweeps.WarnTimeLimit, "it starts over, and fails if that happens again"):          sweeps.CauseJobLimit,
		preempted("", sweeps.WarnTimeLimit, "it starts over; new jobs request up to 2x"):                "",
		preempted("it used two whole jobs without progress: the limit", sweeps.WarnRemark, "give more"): sweeps.CauseTooLong,
	} {
		trial := &sweeps.Trial{Outcome: outcome, Past: []sweeps.PastAttempt{{Outcome: outcome}}}
		released, err := decodeTrial(sweeps.TrialKey{}, asVersion11(trial))
		if err != nil || released.Outcome.Cause != want || released.Past[0].Outcome.Cause != want {
			t.Errorf("%+v: got %+v, %v; want the cause %q", outcome, released, err, want)
		}
		if current, err := decodeTrial(sweeps.TrialKey{}, appendTrial(nil, trial)); err != nil || current.Outcome != outcome {
			t.Errorf("%+v: a current record has %+v, %v", outcome, current, err)
		}
	}
}
