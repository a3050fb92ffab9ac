package wire

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"swath/internal/testutil"
	"swath/sweeps"
)

// Trials with long texts are divided into messages that gRPC takes, and none is lost.
func TestImportOfLongTexts(t *testing.T) {
	testutil.E2E(t)
	in := sweeps.ImportedSweep{Trials: make([]sweeps.ImportedTrial, 40)}
	for i := range in.Trials {
		in.Trials[i].State = sweeps.TrialFinished
		in.Trials[i].Params = sweeps.Params{"prompt": strings.Repeat("a", 2<<20), "i": int64(i)}
	}
	next := int64(0)
	for m := range importMessages(in) {
		if size := proto.Size(m); size > MaxMessage/4 {
			t.Errorf("a message has %d bytes", size)
		}
		trials, err := ImportedTrialsFromProto(m.GetTrials())
		if err != nil {
			t.Fatal(err)
		}
		for _, trial := range trials {
			if trial.Params["i"] != next {
				t.Errorf("trial %v comes as number %d", trial.Params["i"], next)
			}
			next++
		}
	}
	if next != 40 {
		t.Errorf("%d of 40 trials arrive", next)
	}
}
