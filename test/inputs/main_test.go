//go:build linux && system

// Package inputs_test changes code and data at random while a sweep runs, and compares swath's warnings with what the trials really
// read. Trials wait at gates, so a seed fixes when each event happens. The files are:
//
//	scenario_test.go  the random events, and the situations that are left out
//	session_test.go   the project, its script, and the processes
//	oracle_test.go    the comparison
package inputs_test

import (
	"flag"
	"fmt"
	"testing"

	"swath/test/harness"
)

var (
	firstSeed = flag.Uint64("inputs.first", 0, "random edits: the first seed")
	seedCount = flag.Uint64("inputs.count", 12, "random edits: how many seeds to run")
)

func TestMain(m *testing.M) { harness.Main(m, "127.0.0.1:27433", "SWATH_HTTP=off") }

func TestWarningsMatchWhatTrialsRead(t *testing.T) {
	for i := range *seedCount {
		seed := *firstSeed + i
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			scenario := drawScenario(seed)
			t.Logf("%+v\nrepeat with: go test -tags system ./test/inputs -inputs.first %d -inputs.count 1", scenario, seed)
			s := newSession(t, scenario)
			s.play()
			s.checkWarnings()
		})
	}
}
