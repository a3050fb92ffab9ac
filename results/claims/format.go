package claims

import (
	"fmt"
	"math"

	"swath/internal/plural"
	"swath/results"
	"swath/results/analysis"
)

// formatEstimate formats an estimate with its interval, rounded to two digits of the uncertainty and at most five of the value. A difference has a sign.
func formatEstimate(e analysis.Estimate, half float64, difference bool) string {
	if e.N == 0 {
		return "not measured"
	}
	decimals, _ := results.Decimals(math.Abs(e.Value) / 100)
	if half > 0 {
		decimals, _ = results.Decimals(max(half, math.Abs(e.Value)/1000, 1e-9))
	}
	number := func(v float64) string {
		if difference {
			return fmt.Sprintf("%+.*f", decimals, v)
		}
		return fmt.Sprintf("%.*f", decimals, v)
	}
	if !(half > 0) {
		return fmt.Sprintf("%s (%s)", number(e.Value), plural.Count(e.N, e.Unit))
	}
	return fmt.Sprintf("%s (95%% CI %s to %s, %s)", number(e.Value), number(e.Value-half), number(e.Value+half), plural.Count(e.N, e.Unit))
}
