package sweeps

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestResultsThatReadOtherContentAreOutdated(t *testing.T) {
	t.Parallel()
	// Each word is the digest that a trial has read of one file, the oldest first. A star says that it changed meanwhile, and a dash that it was not read.
	for reads, want := range map[string]string{
		"a a a":      "[]",
		"a a* b":     "[0 1]",
		"a* b b":     "[0]",
		"a - b":      "[0]",
		"a b a":      "[1]",
		"a* b* c*":   "[]",
		"a output b": "[]",
	} {
		var states []CodeState
		for i, word := range strings.Fields(reads) {
			s := CodeState{Use: StateResult, Trial: int64(i), Completed: true}
			digest, hasChanged := strings.CutSuffix(word, "*")
			if word != "-" {
				s.Reads = &SourceText{Files: []SourceFile{{Path: "table.csv", Digest: digest, Role: map[bool]FileRole{false: FileRead, true: FileReadWhileWritten}[hasChanged]}}}
			}
			states = slices.Insert(states, 0, s)
		}
		if got := fmt.Sprint(CompareCode(states).Inputs.Trials); got != want {
			t.Errorf("%s: the outdated trials are %s, want %s", reads, got, want)
		}
	}
}
