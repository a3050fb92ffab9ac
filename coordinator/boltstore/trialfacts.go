package boltstore

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	storev1 "swath/proto/swath/store/v1"
	"swath/sweeps"
)

// outcomesOf lists a trial's outcomes in the order of TrialFacts.outcomes.
func outcomesOf(t *sweeps.Trial) []*sweeps.Outcome {
	list := []*sweeps.Outcome{&t.Outcome}
	for i := range t.Past {
		list = append(list, &t.Past[i].Outcome)
	}
	for i := range t.Machines {
		list = append(list, &t.Machines[i].Outcome)
	}
	return list
}

// appendFacts encodes the protobuf message at the end of a trial's record, behind its length.
func appendFacts(b []byte, t *sweeps.Trial) []byte {
	facts := &storev1.TrialFacts{Unranked: string(t.Unranked), PreviousUnranked: string(t.PreviousUnranked), StopKind: string(t.Pruning.Kind)}
	var outcomes []*storev1.OutcomeFacts
	for _, o := range outcomesOf(t) {
		f := &storev1.OutcomeFacts{Cause: string(o.Cause), NamesRetry: o.NamesRetry, OutputUnsent: o.OutputUnsent}
		outcomes = append(outcomes, f)
		if proto.Size(f) > 0 {
			facts.Outcomes = slices.Clip(outcomes)
		}
	}
	encoded, _ := proto.Marshal(facts) // only invalid UTF-8 could fail, and the strings are constants, or have passed the API
	return appendString(b, string(encoded))
}

// decodeFacts sets the fields of a trial that the message at the end of its record has.
func decodeFacts(encoded []byte, t *sweeps.Trial) error {
	if len(encoded) == 0 {
		return nil
	}
	var facts storev1.TrialFacts
	if err := proto.Unmarshal(encoded, &facts); err != nil {
		return fmt.Errorf("%w: %w", errCorrupt, err)
	}
	t.Unranked, t.PreviousUnranked = sweeps.Unranked(facts.Unranked), sweeps.Unranked(facts.PreviousUnranked)
	t.Pruning.Kind = sweeps.StopKind(facts.StopKind)
	outcomes := outcomesOf(t)
	for i, f := range facts.Outcomes[:min(len(facts.Outcomes), len(outcomes))] {
		o := outcomes[i]
		o.Cause, o.NamesRetry, o.OutputUnsent = sweeps.Cause(f.Cause), f.NamesRetry, f.OutputUnsent
	}
	return nil
}
