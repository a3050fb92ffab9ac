package wire

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"swath/sweeps"
)

func TestAnOutcomeMayNameAFileInAnotherEncoding(t *testing.T) {
	const name = "m\xe9.pt"
	warnings := sweeps.Warnings{{Kind: sweeps.WarnSavedModel, Problem: name, Fix: name, Paths: []string{name}}}
	out := sweeps.Outcome{Message: name, Hint: sweeps.Hint{Text: name}, Resumption: &sweeps.Resumption{Warnings: warnings}}
	if _, err := proto.Marshal(OutcomeToProto(out)); err != nil {
		t.Error(err)
	}
}
