//go:build e2e && linux

package e2e_test

import (
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// unrankedSweeps has a sweep for each reason why a trial is not ranked. That trial has the best value, and the sweep has the reason's name.
var unrankedSweeps = []struct {
	name, slots string
	winner      string
	finished    []string // the trials that a user can discard
}{
	{"discarded", "1", "1", []string{"1", "2"}},
	{"overtrained", "1", "0", []string{"0"}},
	{"spoiled", "1", "0", []string{"0"}},
	{"behind", "2", "2", []string{"1", "2"}},
	{"pruned", "1", "0", []string{"0", "1"}},
}

var bestTrial = regexp.MustCompile(`"best_trial":(\d+)`)

// Invariant 2: no command that only rewrites or copies results changes which trials are ranked, in a new home or in that of a release.
func TestNoCommandRanksAnUnrankedTrial(t *testing.T) {
	t.Parallel()
	for i, sweep := range unrankedSweeps {
		check := func(t *testing.T, home string) {
			p := editedProject{t: t, home: home}
			standings := func(name string) (winner, table string) {
				t.Helper()
				best := harness.RunInProcess(t, "best", name, "--json", "--home", home)
				if match := bestTrial.FindStringSubmatch(best.Out); match != nil {
					winner = match[1]
				}
				return winner, p.swath("results", name, "--columns", "index,state,loss,best.loss", "--format", "csv").Out
			}
			winner, table := standings(sweep.name)
			if isWithheld := sweep.name == "spoiled"; (isWithheld && winner != "") || (!isWithheld && winner != sweep.winner) {
				t.Fatalf("the winner is %q, with\n%s", winner, table)
			}

			commands := [][]string{{"reread"}, {"pattern"}, {"restart"}}
			for _, index := range sweep.finished {
				commands = append(commands, []string{"discard", index})
			}
			if sweep.name != "spoiled" { // its cancellation would end the trials that wait
				commands = append(commands, []string{"rerun", sweep.finished[0]})
			}
			for _, format := range []string{"csv", "parquet", "directory"} {
				commands = append(commands, []string{"export", format})
			}
			random := rand.New(rand.NewPCG(uint64(i), uint64(len(t.Name()))))
			random.Shuffle(len(commands), func(a, b int) { commands[a], commands[b] = commands[b], commands[a] })
			for _, command := range commands {
				switch command[0] {
				case "reread":
					p.swath("reread", sweep.name)
				case "pattern":
					if sweep.name != "overtrained" { // it prints no values
						p.swath("reread", sweep.name, "--metrics", "loss=loss=([0-9.]+)")
					}
				case "restart":
					coordinator, _ := harness.StartCoordinator(t, home)
					coordinator.Kill()
				case "discard":
					p.swath("discard", sweep.name+"/"+command[1])
					p.swath("reread", sweep.name)
					p.swath("discard", sweep.name+"/"+command[1], "--undo")
				case "rerun": // no worker takes the trial
					coordinator, _ := harness.StartCoordinator(t, home)
					p.swath("discard", sweep.name+"/"+command[1])
					p.swath("rerun", sweep.name+"/"+command[1])
					p.swath("cancel", sweep.name)
					p.swath("discard", sweep.name+"/"+command[1], "--undo")
					coordinator.Stop()
				case "export":
					to, copyName := filepath.Join(t.TempDir(), "trials."+command[1]), "from-"+command[1]
					if command[1] == "directory" {
						p.swath("export", sweep.name, "--format", "parquet", "-o", to)
					} else {
						p.swath("export", sweep.name, "-o", to)
					}
					p.swath("import", to, "--name", copyName)
					for _, index := range sweep.finished {
						p.swath("discard", copyName+"/"+index)
						p.swath("discard", copyName+"/"+index, "--undo")
					}
					if got, table := standings(copyName); got != sweep.winner && got != winner {
						t.Errorf("the import of %s has the winner %q, with\n%s", command[1], got, table)
					}
				}
				if gotWinner, gotTable := standings(sweep.name); gotWinner != winner || gotTable != table {
					t.Fatalf("after %v of %v, the winner is %q, with\n%s\nwant %q, with\n%s", command, commands, gotWinner, gotTable, winner, table)
				}
			}
		}

		t.Run(sweep.name+"/released", func(t *testing.T) {
			t.Parallel()
			check(t, harness.UnpackHome(t, filepath.Join(harness.ReleasedDir, "53458fa8", "home.tar.gz")))
		})
		t.Run(sweep.name+"/new", func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join(harness.ReleasedDir, "sweeps", sweep.name+".yaml"))
			if err != nil {
				t.Fatal(err)
			}
			// The script of behind keeps a mark in the user's home, and that of spoiled its model outside the project.
			source := strings.ReplaceAll(string(text), "../outside", t.TempDir()) + "env: {HOME: " + t.TempDir() + "}\n"
			file := sweepIn(t, map[string]string{"s.yaml": source})
			home := t.TempDir()
			t.Log(harness.RunInProcess(t, "run", file, "--slots", sweep.slots, "--home", home).Transcript()) // some of these sweeps fail or pause
			if sweep.name == "discarded" {
				editedProject{t: t, home: home}.swath("discard", "discarded/0")
			}
			check(t, home)
		})
	}
}

const twoMetrics = `name: s
method: grid
metric: {name: acc, goal: maximize}
parameters: {x: {values: [1, 2, 3]}}
command: [sh, -c, 'echo "acc=$1"; echo "real=0.$((10 - $1))"', sh, '${x}']
`

func TestEveryRereadReachesDiscardedTrialsAndTheHTTPAPI(t *testing.T) {
	t.Parallel()
	p := editedProject{t, sweepIn(t, map[string]string{"s.yaml": twoMetrics}), t.TempDir()}
	p.swath("run", p.file)
	dashboard := harness.ReserveAddress(t)
	harness.StartCoordinator(t, p.home, "--http", dashboard)
	wantWinner := func(index string) {
		t.Helper()
		p.swath("best", "s", "--json").WantStdout(t, `"best_trial":`+index+",")
		response, err := http.Get("http://" + dashboard + "/api/sweeps/s/best")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), `"best_trial":`+index+",") {
			t.Errorf("the HTTP API does not name trial %s: %s", index, body)
		}
	}
	p.swath("reread", "s", "--metrics", "real")
	wantWinner("2")
	p.swath("discard", "s/2")
	p.swath("reread", "s", "--metrics", "acc=real=([0-9.]+)")
	p.swath("discard", "s/2", "--undo")
	wantWinner("0")
}

func TestARerunOfADiscardedTrialEndsItsReuse(t *testing.T) {
	t.Parallel()
	p := editedProject{t, sweepIn(t, map[string]string{"s.yaml": twoMetrics}), t.TempDir()}
	p.swath("run", p.file)
	p.swath("run", p.file, "--name", "again", "--reuse")
	p.swath("discard", "again/0")
	p.swath("rerun", "again/0")
	p.swath("results", "again", "--columns", "index,reused_from", "--format", "csv").WantStdout(t, "\n0,\n", "\n1,s/1#1\n")
}

func TestAnImportRanksByTheLastValuesIfItsExportDid(t *testing.T) {
	t.Parallel()
	p := editedProject{t, sweepIn(t, map[string]string{"s.yaml": `name: s
method: grid
metric: {name: acc, goal: maximize, last: 1}
parameters: {x: {values: [1, 2]}}
command: [sh, -c, 'echo "step=1 acc=0.$((5 + $1))"; echo "step=2 acc=0.$((5 - $1))"', sh, '${x}']
`}), t.TempDir()}
	p.swath("run", p.file)
	exported := filepath.Join(t.TempDir(), "exported")
	p.swath("export", "s", "-o", exported)
	p.swath("import", exported, "--name", "copy")
	p.swath("best", "copy", "--json").WantStdout(t, `"best_trial":0,`)
}
