//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// The script rejects one value of a grid, and one of two workers breaks after that value's trials.
func TestAnInvalidValueAndABrokenWorker(t *testing.T) {
	t.Parallel()
	l := newLab(t, "healthy", "breaking")
	laptop, healthy, breaking := l.laptop, l.servers[0], l.servers[1]
	head, _, _ := strings.Cut(strings.Replace(readmeFile(t), "method: bayes", "method: grid", 1), "parameters:")
	laptop.write("project/sweep.yaml", head+"parameters:\n  lr: {values: [1e-4, 0.0, 1e-2, 1e-1]}\n  width: {min: 8, max: 128, step: 2, distribution: log_uniform_values}\n"+
		"constraints: [duration_s <= 3600]\n") // without a measured time, no trial could win
	const firstInvalid, afterInvalid = 5, 10 // lr varies slowest
	breaking.write("breaks-at", strconv.Itoa(afterInvalid))
	laptop.ok("swath up healthy breaking --slots 1")

	// One worker is busy with its first trial, so the other fails several invalid trials in a row.
	must(t, os.WriteFile(healthy.path("allowed"), []byte("0"), 0o644))
	run := laptop.start("swath run sweep.yaml")
	testutil.WaitUntil(t, "three invalid trials on one worker", func() bool {
		return len(slices.DeleteFunc(logged("started", "lr-search", breaking), func(i int) bool { return i < firstInvalid })) >= 3
	})
	l.allow(allTrials)
	summary := run.Wait().Want(t, 1).WantStdout(t, "15 finished, 5 failed", "5 failed configurations have lr=0,")

	if started := logged("started", "lr-search", breaking); slices.Max(started) < afterInvalid {
		t.Errorf("the worker got no trial after the invalid ones: %v", started)
	}
	status := laptop.ok("swath status lr-search").WantStdout(t, "trial 5 and 4 more: ", "have lr=0,")
	for line := range strings.Lines(summary.Out + summary.Err + status.Out) {
		isBlame := strings.Contains(line, "excluded") || strings.Contains(line, "all on worker")
		if isBlame && !strings.Contains(line, "cannot read the dataset") {
			t.Errorf("a worker is blamed for the invalid value: %s", line)
		}
	}

	rows := harness.ParseRows(t, laptop.ok("swath results lr-search --format jsonl"))
	for _, r := range rows {
		if isValid := r.Params["lr"] != 0.0; isValid != (r.State == "finished") {
			t.Errorf("the trial with %v is %s", r.Params, r.State)
		}
	}
	laptop.ok("swath checkpoints get lr-search/best --out ~/best")
	var model map[string]any
	must(t, json.Unmarshal([]byte(laptop.read("best/model.json")), &model))
	if want := map[string]any{"width": 128.0, "lr": 1e-2}; !maps.Equal(rows[0].Params, want) || !maps.Equal(model, want) {
		t.Errorf("the winner has %v and its model has %v, want %v", rows[0].Params, model, want)
	}
}
