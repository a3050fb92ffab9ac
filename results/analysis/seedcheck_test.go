package analysis

import (
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
)

var (
	checkSearches = flag.Int("check.searches", 1000, "simulate this many searches of each task, for the regret of a check")
	checkRecorded = flag.String("check.recorded", "", "a CSV `file` with a task, a configuration and the rewards of ten seeds in each row")
)

func (s *settlingSweep) addSeeds(total int, indices ...int64) int {
	s.t.Helper()
	list, err := PlanAddedSeeds(s.file, s.rows, sweeps.SeedRequest{Indices: indices, Total: total})
	if err != nil {
		s.t.Fatal(err)
	}
	for _, r := range list {
		s.add(s.plan.Repeat(int64(len(s.rows)), r))
	}
	return len(list)
}

func (s *settlingSweep) extend(index int64, changes ...string) {
	from := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: index}, Params: s.rows[index].Params}
	s.add(s.plan.Extend(int64(len(s.rows)), from, changes, nil))
}

// wantOrder checks the values of x in the ranking. A question mark follows those of unchecked configurations.
func (s *settlingSweep) wantOrder(want string) {
	s.t.Helper()
	reversed := slices.Clone(s.rows)
	slices.Reverse(reversed)
	for _, list := range [][]*Configuration{Conclude(s.file, s.rows).Configurations, Rank(s.file, reversed).root.configurations} {
		got := ""
		for _, configuration := range list {
			got += fmt.Sprint(" ", configuration.Params["x"])
			if configuration.Unchecked {
				got += "?"
			}
		}
		if got[1:] != want {
			s.t.Errorf("the ranking is%s, want %s", got, want)
		}
	}
}

func TestACheckEndsInAnAnswer(t *testing.T) {
	// The first seed gives a loss of x/100. The others give the configuration's true loss, with noise.
	search := func(t *testing.T, truth ...float64) *settlingSweep {
		return newSettlingSweep(t, "method: grid\nparameters: {x: {values: [0, 1, 2, 3, 4]}}").run(func(p sweeps.Params) float64 {
			x, seed := numberOf(p, "x"), numberOf(p, "seed")
			if seed == 0 {
				return x / 100
			}
			return truth[int(x)] + 0.2*math.Cos(math.Pi*(seed+x))
		})
	}
	t.Run("unchecked configurations stay behind", func(t *testing.T) {
		s := search(t, 0.3, 0.2, 0.25)
		check := Rank(s.file, s.rows).SuggestSeedCheck()
		if n := s.addSeeds(check.Seeds, check.Indices...); n != 12 || check.Trials != n || check.Best != 3 {
			t.Errorf("the check %+v added %d trials", check, n)
		}
		s.wantOrder("1 2 0 3? 4?")
		s.wantSummary("is x=1, with loss", "fewer seeds rank below the winner")
		if c := Conclude(s.file, s.rows); c.Ranking().SuggestSeedCheck() != nil || c.lastValueWinnerNote() != "" {
			t.Errorf("the checked ranking is still in doubt: %s", c.Answer)
		}
	})
	t.Run("one checked leader compares nothing", func(t *testing.T) {
		s := search(t, 0.3)
		s.addSeeds(5, 0)
		s.wantOrder("1 2 3 4 0")
	})
	t.Run("seeds do not promote poor configurations", func(t *testing.T) {
		s := search(t, 0.2, 0.3, 0, 0.22, 0.25)
		s.addSeeds(5, 3, 4)
		s.wantOrder("0 1 2 3 4")
		s.addSeeds(5, 0, 1)
		s.wantOrder("0 1 2? 3 4")
	})
	t.Run("a significantly better one wins, and is checked next", func(t *testing.T) {
		s := search(t, 2, 3, 0.2, 0.3, 0.1)
		s.addSeeds(5, 0, 1)
		s.wantOrder("2 3 4 0 1")
		s.addSeeds(5, Rank(s.file, s.rows).SuggestSeedCheck().Indices...)
		s.wantOrder("4 2 3 0 1")
	})
	t.Run("a later trial can win", func(t *testing.T) {
		s := search(t, 0.2, 0.3, 0, 0, 0.4)
		s.addSeeds(5, 0, 1)
		s.extend(0, "x=9")
		s.wantOrder("9 0 1 2? 3? 4?")
		s.wantSummary("The winner extends one selected trial")
		s.addSeeds(5, 4)
		s.wantOrder("9 0 1 2? 3? 4")
	})
	t.Run("a leader with a diverged seed loses", func(t *testing.T) {
		s := search(t, math.NaN(), 0.2)
		s.addSeeds(5, 0, 1)
		s.wantOrder("1 2? 3? 4? 0")
		s.wantSummary("The mean of x=0 is better, but cannot win, because it has only 1 of 5 trials (4 diverged).")
	})
	t.Run("failed seeds do not count against a leader", func(t *testing.T) {
		s := search(t, math.Inf(1), 0.2)
		s.addSeeds(5, 0, 1)
		s.wantOrder("0 1 2? 3? 4?")
	})
}

func TestStoppedSeedsMakeNoWinner(t *testing.T) {
	for stoppedLoss, want := range map[float64]string{9: "1 0", 1.5: "0 1"} {
		s := newSettlingSweep(t, "method: grid\nrepeat: 2\nparameters: {x: {values: [0, 1]}}").run(func(p sweeps.Params) float64 {
			return []float64{1, stoppedLoss, 2, 2.1}[int(2*numberOf(p, "x")+numberOf(p, "seed"))]
		})
		s.rows[1].Class = sweeps.ClassStopped
		s.wantOrder(want)
	}
}

func TestAddSeeds(t *testing.T) {
	loss := func(p sweeps.Params) float64 {
		return numberOf(p, "x") + numberOf(p, "fold")/7 + math.Sin(numberOf(p, "random_state")+numberOf(p, "x"))/9
	}
	const grid = "method: grid\nparameters: {x: {values: [0, 1]}, fold: {values: [0, 1]}"
	s := newSettlingSweep(t, grid+", random_state: {values: [0, 2]}}").run(loss)
	s.addSeeds(4, 0)
	var got []string
	for _, r := range s.rows[8:] {
		got = append(got, string(r.Params.JSON()))
	}
	want := []string{
		`{"fold":0,"random_state":1,"x":0}`, `{"fold":1,"random_state":1,"x":0}`, `{"fold":0,"random_state":3,"x":0}`, `{"fold":1,"random_state":3,"x":0}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("added %v", got)
	}
	for _, change := range []string{"random_state=7", "fold=1"} {
		if s.extend(0, change); s.rows[len(s.rows)-1].Origin != sweeps.OriginRepeated {
			t.Errorf("%s would continue from another run's checkpoint", change)
		}
	}
	if _, err := PlanAddedSeeds(s.file, s.rows, sweeps.SeedRequest{Indices: []int64{0}, Total: 1e8}); !errors.Is(err, sweeps.ErrInvalid) {
		t.Errorf("an absurd number gives %v", err)
	}

	s = newSettlingSweep(t, grid+"}").run(loss) // the script ignores the parameter seed
	before := Conclude(s.file, s.rows).Configurations[0].CI
	s.addSeeds(5, 0, 1)
	s.wantSummary("The added seeds only repeated earlier results")
	if c := Conclude(s.file, s.rows); c.Configurations[0].CI != before || c.Ranking().SuggestSeedCheck() != nil {
		t.Errorf("copies changed the interval from %v to %v, or are suggested again", before, c.Configurations[0].CI)
	}
}

func TestTrainingASettledWinnerLonger(t *testing.T) {
	for _, method := range []string{"method: grid", "method: random\nrun_cap: 4", "method: grid\nearly_terminate: {type: median}"} {
		rng := rand.New(rand.NewPCG(1, 2))
		s := newSettlingSweep(t, method+"\nsettle: {max_seeds: 5, within: 0.0001}\nparameters: {x: {min: 0, max: 3}, epochs: {value: 2}}").run(
			func(p sweeps.Params) float64 { return 9/numberOf(p, "epochs") + rng.Float64() })
		last := int64(len(s.rows))
		if most := min(MaxSettleTrials(s.file, 4), Rank(s.file, s.rows[:4]).MaxSettleTrials()); last-4 > most || most > 2*last {
			t.Errorf("%s: settling added %d trials, and announced at most %d", method, last-4, most)
		}
		s.extend(last-1, "epochs=20") // it inherits a fresh seed
		c := Conclude(s.file, s.rows)
		if w := c.Ranking().Winner(); w.Trial.Index != last || w.Score.Basis != BasisTrials || c.Ranking().DecideModelRetention([]int64{last - 1, last})[last] != Leads {
			t.Errorf("%s: trial %d wins, and not the longer one: %s", method, w.Trial.Index, c.Answer)
		}
		if next := NextSettleRound(s.file, s.rows); next != nil {
			t.Errorf("%s: one longer trial starts %d more", method, len(next))
		}
		listed := 0
		for _, configuration := range c.Configurations {
			listed += len(configuration.Trials) + len(configuration.OtherTrials)
		}
		if listed != len(s.rows) {
			t.Errorf("%s: %d of %d trials belong to a configuration", method, listed, len(s.rows))
		}
	}
}

func TestAUsersLargeSeedIsNotOfSettling(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nseed: 200001\nrepeat: 3\nsettle: true\nparameters: {x: {values: [0, 1]}}").run(func(p sweeps.Params) float64 {
		return numberOf(p, "x") + math.Sin(numberOf(p, "seed")*(2+numberOf(p, "x")))/100
	})
	s.wantSummary("Settled after 3 seeds", "from 3 fresh seeds")
}

// checkTask draws the losses of 30 configurations with ten seeds each.
type checkTask func(rng *rand.Rand) [][]float64

// checkRegret returns the regret of the winner after the suggested check, and that of the configuration with the best mean. The last three
// seeds are the truth. Regret is 0 for the configuration that is best over the other seven, and 1 for an average one.
func checkRegret(t *testing.T, tasks []checkTask) (checked, byMean float64) {
	sweep, rng := newSettlingSweep(t, "method: grid\nparameters: {x: {min: 0, max: 29}}"), rand.New(rand.NewPCG(1, 2))
	mean := func(values []float64) float64 { return MeanOf(values, "").Value }
	for _, task := range tasks {
		var own, plain, average float64
		for range *checkSearches {
			losses := task(rng)
			s := sweep.run(func(p sweeps.Params) float64 { return losses[int(numberOf(p, "x"))][int(numberOf(p, "seed"))] })
			s.addSeeds(checkSeeds, Rank(s.file, s.rows).TopTrials(checkBest)...)
			ranked := Rank(s.file, s.rows).root.configurations
			best, bestMean := losses[0], ranked[0]
			for i, seeds := range losses {
				if mean(seeds[:7]) < mean(best[:7]) {
					best = seeds
				}
				if ranked[i].Mean < bestMean.Mean {
					bestMean = ranked[i]
				}
			}
			regret := func(s *Configuration) float64 { return mean(losses[s.Trials[0]][7:]) - mean(best[7:]) }
			own, plain = own+regret(ranked[0]), plain+regret(bestMean)
			for _, s := range ranked {
				average += regret(s) / 30
			}
		}
		checked += own / average / float64(len(tasks))
		byMean += plain / average / float64(len(tasks))
	}
	t.Logf("%d tasks: the regret is %.3f, and %.3f if the best mean wins", len(tasks), checked, byMean)
	return checked, byMean
}

func TestRegretOfACheck(t *testing.T) {
	testutil.Slow(t)
	t.Run("flat optimum", func(t *testing.T) {
		var tasks []checkTask
		for _, noise := range []float64{0.1, 0.3, 1} {
			tasks = append(tasks, func(rng *rand.Rand) [][]float64 {
				losses := make([][]float64, 30)
				for i := range losses {
					distance := rng.ExpFloat64()
					for range 10 {
						losses[i] = append(losses[i], distance*distance+noise*rng.NormFloat64())
					}
				}
				return losses
			})
		}
		if checked, byMean := checkRegret(t, tasks); checked >= byMean/2 {
			t.Error("a check must halve the regret")
		}
	})
	if *checkRecorded != "" {
		t.Run("recorded seeds", func(t *testing.T) {
			if checked, byMean := checkRegret(t, recordedTasks(t, *checkRecorded)); checked > byMean {
				t.Error("a check must not add regret")
			}
		})
	}
}

func recordedTasks(t *testing.T, path string) (tasks []checkTask) {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	records, err := csv.NewReader(f).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, rows := range groupBy(records[1:], func(row []string) string { return row[0] }) {
		tasks = append(tasks, func(rng *rand.Rand) [][]float64 {
			losses := make([][]float64, 30)
			for i, row := range rng.Perm(len(rows))[:30] {
				for _, seed := range rng.Perm(10) {
					reward, err := strconv.ParseFloat(rows[row][2+seed], 64)
					if err != nil {
						t.Fatal(err)
					}
					losses[i] = append(losses[i], -reward)
				}
			}
			return losses
		})
	}
	return tasks
}

func TestShortlistHasTheCheckedLeaders(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	s := newSettlingSweep(t, "method: grid\nparameters: {x: {min: 0, max: 2999}}").run(func(sweeps.Params) float64 { return rng.Float64() })
	s.addSeeds(5, Rank(s.file, s.rows).TopTrials(3)...) // their means fall behind hundreds of single results
	short, err := RankDataset(datasetFor(s.file, s.rows))
	if w := short.Winner(); err != nil || w.Configuration.Count != 5 || w.Trial.Index != Rank(s.file, s.rows).Winner().Trial.Index {
		t.Errorf("the winner of the shortlist is %+v, %v", w.Configuration, err)
	}
}

func TestAnExtensionOfAllSeedsIsComparedOnThem(t *testing.T) {
	for _, gain := range []float64{0.01, -0.01} {
		s := newSettlingSweep(t, "method: random\nrun_cap: 9\nsettle: {max_seeds: 3}\nparameters: {x: {min: 0.0, max: 0.001}, epochs: {value: 1}}").run(
			func(p sweeps.Params) float64 {
				loss := math.Sin(numberOf(p, "seed")*numberOf(p, "x")*1e4)/10 - gain*numberOf(p, "epochs")
				if numberOf(p, "seed") > 200_000 { // the race's seeds were lucky
					loss++
				}
				return loss
			})
		before := int64(len(s.rows))
		for _, index := range Rank(s.file, s.rows).TopTrials(1) {
			s.extend(index, "epochs=2")
		}
		var stored []int64
		for _, r := range s.rows {
			stored = append(stored, r.Index)
		}
		ranking := Rank(s.file, s.rows)
		if wins := ranking.Winner().Trial.Index >= before; wins != (gain > 0) || ranking.DecideModelRetention(stored)[before] == Beaten {
			t.Errorf("with a gain of %v, the extension wins: %t; its model's verdict is %v", gain, wins, ranking.DecideModelRetention(stored)[before])
		}
	}
}

func TestATieIsNoRepeatedDefaultSeed(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nparameters: {x: {values: [0, 1]}}").run(func(p sweeps.Params) float64 {
		return numberOf(p, "x") + math.Mod(numberOf(p, "seed"), 2+numberOf(p, "x"))/10
	})
	s.addSeeds(3, 0, 1)
	if note := Conclude(s.file, s.rows).repeatedSeedNote(); note != "" {
		t.Error(note)
	}
}
