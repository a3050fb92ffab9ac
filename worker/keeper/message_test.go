package keeper

import (
	"bytes"
	"encoding/gob"
	"testing"

	"swath/sweeps"
)

// A keeper of a released version keeps running its trials when the agent is updated. Its outcomes had strings where current ones have
// records.
func TestOutcomesOfReleasedKeepers(t *testing.T) {
	type released struct {
		Class                                sweeps.Class
		ExitCode                             int
		Message, Note, Logger, Unit, Subject string
	}
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(released{Class: sweeps.ClassExit, ExitCode: 3, Message: "m", Note: "n"}); err != nil {
		t.Fatal(err)
	}
	var got sweeps.Outcome
	if err := gob.NewDecoder(&b).Decode(&got); err != nil || got != (sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 3, Message: "m"}) {
		t.Errorf("the outcome is %+v, error %v", got, err)
	}
}
