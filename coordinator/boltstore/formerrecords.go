package boltstore

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"swath/sweeps"
)

// This file derives the fields that earlier versions of a trial's record lack.

// convertFormerFacts derives the fields of TrialFacts for a record before version 12, which has them as sentences and as missing values.
// Such a record does not tell a spoiled result from one that a user discarded.
// Compatibility: needed for data of releases up to 53458fa8.
func convertFormerFacts(t *sweeps.Trial) {
	for _, o := range outcomesOf(t) {
		o.ConvertFormerText()
	}
	if strings.HasPrefix(t.Pruning.Stop, "it is not ranked, because no trial was complete: ") {
		t.Pruning.Kind = sweeps.StopBehindRunningTrial
	} else if strings.HasPrefix(t.Pruning.Stop, "plateau: ") {
		t.Pruning.Kind = sweeps.StopAtPlateau
	}
	lacksBest := false
	for _, s := range t.Metrics {
		lacksBest = lacksBest || (math.IsNaN(s.Min) && !math.IsNaN(s.Last))
	}
	t.Unranked = t.UnrankedByStop(lacksBest || t.Suggested != "") // only a define-by-run trial has suggestions
	switch isEmptied := sweeps.WasEmptied(t.State, t.Outcome.Class, len(t.Metrics)); {
	case t.State == sweeps.TrialRunning: // its outcome is that of an earlier attempt
		t.Unranked = ""
	case isEmptied && t.Outcome.Has(sweeps.CauseOvertrained):
		t.SetUnranked(sweeps.UnrankedOvertrained)
	case isEmptied:
		t.SetUnranked(sweeps.UnrankedDiscarded)
	}
}

// wasLostToExpiredLease derives Silent for a record before version 4, from the message that was written when
// a lease expired. A running trial was not silent: its outcome is that of an earlier attempt.
// Compatibility: needed for data of releases up to 026a5fd.
func wasLostToExpiredLease(t *sweeps.Trial) bool {
	return t.State != sweeps.TrialRunning && t.Outcome.Class == sweeps.ClassLost &&
		(strings.Contains(t.Outcome.Message, " was silent for longer than its lease") ||
			strings.HasSuffix(t.Outcome.Message, " was not there to stop it"))
}

// parseLegacyOrigin derives Origin for a record before version 9, from the sentences that released versions wrote.
// Compatibility: needed for data of releases up to 1d76eb96.
func parseLegacyOrigin(why string) (o sweeps.TrialOrigin) {
	for _, wording := range []struct {
		prefix string
		kind   sweeps.OriginKind
	}{
		{"it continues training trial ", sweeps.OriginExtended}, {"it trains trial ", sweeps.OriginExtended},
		{"it repeats trial ", sweeps.OriginRepeated}, {"settling repeats trial ", sweeps.OriginSettled},
	} {
		if rest, found := strings.CutPrefix(why, wording.prefix); found {
			o.Kind = wording.kind
			_, _ = fmt.Sscanf(rest, "%d", &o.Parent) // each wording has it
		}
	}
	const inherits = ", from the checkpoint of step "
	if i := strings.LastIndex(why, inherits); o.Kind == sweeps.OriginExtended && i >= 0 {
		if step, err := strconv.ParseInt(why[i+len(inherits):], 10, 64); err == nil {
			o.Kind, o.Step = sweeps.OriginContinued, step
		}
	}
	return o
}
