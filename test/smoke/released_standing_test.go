//go:build unix

package smoke_test

import (
	"bytes"
	"testing"

	"swath/test/harness"
)

// A trial that a release did not rank stays unranked after the migration, although its loss would win. A sweep whose model became private,
// and one that was continued, keep their ranking too.
func TestReleasedHomeKeepsWinnersAndUnrankedTrials(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "discarded", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		before := harness.ReadStateDB(t, home)
		swath("pause", "resting") // any change migrates the home
		if bytes.Equal(before, harness.ReadStateDB(t, home)) {
			t.Fatal("the home was not written")
		}

		for _, sweep := range []struct{ name, winner, ranking string }{
			{"discarded", "1", "1,finished,0.2\n2,finished,0.3\n0,cancelled,\n"},
			{"overtrained", "0", "0,finished,65\n1,cancelled,\n"},
			{"behind", "2", "2,finished,0.9\n0,failed,0.1\n1,finished,0.5\n"},
			{"pruned", "0", "0,finished,0.2\n1,finished,0.9\n"},
			{"separated", "2", "2,finished,0.51\n0,finished,0.52\n1,finished,0.53\n"},
			{"widened", "3", "3,finished,0.17\n0,finished,0.77\n4,finished,0.79\n5,finished,0.81\n2,finished,0.82\n1,finished,0.97\n"},
		} {
			swath("best", sweep.name, "--json").WantStdout(t, `"best_trial":`+sweep.winner+",")
			swath("results", sweep.name, "--columns", "index,state,loss", "--format", "csv").WantStdout(t, "loss\n"+sweep.ranking)
		}

		swath("results", "spoiled", "--columns", "index,state,loss", "--format", "csv").WantStdout(t, "loss\n0,finished,0.51\n1,cancelled,\n")
		harness.RunInProcess(t, "best", "spoiled", "--json", "--home", home).Want(t, 2).WantStdout(t, `"kind":"no-winner"`, `"kind":"spoiled"`)

		swath("discard", "discarded/0", "--undo")
		swath("best", "discarded", "--json").WantStdout(t, `"best_trial":0,`)
	})
}
