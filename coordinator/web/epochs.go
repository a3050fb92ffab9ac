package web

import (
	"context"
	"fmt"

	"swath/coordinator"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Steps are stored without a unit, so the page takes their name from the script's output.
var (
	// numberedEpoch matches "Epoch 3/10" and "epoch=3", but not a fraction such as "epoch: 0.5".
	numberedEpoch = lazyregexp.New(`(?i)\bepoch['"]?[ :=\[#]*\d+([^\d.]|\.\D|$)`)
	// numberedStep matches "step 100" and "iter=5".
	numberedStep = lazyregexp.New(`(?i)(step|iter|iteration|round|episode)s?['"]?[ :=\[#]*\d`)
)

// stepsAreEpochs reports whether the steps of the objective are epochs.
func stepsAreEpochs(ctx context.Context, c *coordinator.Coordinator, id sweeps.SweepID, file *spec.Spec, from *sweeps.MetricSource) bool {
	switch {
	case file.Trainer != "":
		return file.Trainer == "vit" // dcgan reports every few batches
	case from == nil || from.Line == "" || numberedStep().MatchString(from.Line):
		return false
	case numberedEpoch().MatchString(from.Line):
		return true
	}
	// A line without a step belongs to the epoch that an earlier line has announced.
	const maxBytes = 64 << 10
	found := false
	read := 0
	_ = c.ReadLog(ctx, fmt.Sprintf("%s/%d", id, from.Trial), 0, 0, false, func(_ int, _ string, data []byte) bool { // without output, steps keep their name
		found = numberedEpoch().Match(data)
		read += len(data)
		return !found && read < maxBytes
	})
	return found
}
