package analysis

import (
	"math"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// latencyTrial is a finished trial with a curve of latencies. One with fewer than three values was stopped early.
func latencyTrial(params sweeps.Params, acc float64, latencies ...float64) *sweeps.Trial {
	t := &sweeps.Trial{State: sweeps.TrialFinished, Params: params, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}
	t.Metrics = map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: acc})}
	for step, v := range latencies {
		t.Metrics["latency"] = t.Metrics["latency"].Add(sweeps.Point{Step: int64(step), Value: v})
	}
	if len(latencies) < 3 {
		t.Outcome.Class = sweeps.ClassStopped
	}
	return t
}

// readings returns the rows of trials as they are read from their records, from the coordinator's columns, and by a client.
func readings(t *testing.T, file *spec.Spec, trials []*sweeps.Trial) [3][]results.Row {
	t.Helper()
	var direct, received []results.Row
	objectives := results.ObjectivesOf(file)
	for i, trial := range trials {
		trial.Index = int64(i)
		direct = append(direct, results.FromTrial(trial, objectives, start0))
	}
	batches, err := results.TrialsOf(trials).ByColumn()
	if err != nil {
		t.Fatal(err)
	}
	all, err := results.NewDataset(results.Source{File: file, Batches: batches}, start0).Where("")
	if err != nil {
		t.Fatal(err)
	}
	stored, err := all.Read()
	if err != nil {
		t.Fatal(err)
	}
	err = all.Gather("", func(encoded []byte) error {
		b, err := columns.OpenBytes(encoded)
		if err != nil {
			return err
		}
		return results.EachRow(objectives, b, start0, func(c results.Cursor) bool {
			received = append(received, c.Row())
			return true
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return [3][]results.Row{direct, stored, received}
}

const latencyGrid = "method: grid\nmetric: {name: acc, goal: maximize}\n" + underTen

func TestAStoppedSeedCanMakeItsConfigurationInfeasible(t *testing.T) {
	for name, c := range map[string]struct {
		complete, stopped []float64 // the latencies of the seeds of x=1, which has the better accuracy
		infeasible        bool
	}{
		"it violates the constraint":         {[]float64{5, 5, 5}, []float64{15, 15}, true},
		"its latency is noisy":               {[]float64{5, 6, 4}, []float64{16, 15}, true},
		"it satisfies the constraint":        {[]float64{5, 5, 5}, []float64{5, 5}, false},
		"it has not reported the metric":     {[]float64{5, 5, 5}, nil, false},
		"the other seeds began in violation": {[]float64{20, 15, 5}, []float64{20, 15}, false},
	} {
		for _, keys := range []string{"repeat: 3\n", "repeat: 3\nsettle: true\n"} {
			file := rankedFile(t, latencyGrid+keys+"parameters: {x: {values: [0, 1]}}")
			seeds := []int64{0, 1, 2}
			if file.Settle != nil {
				seeds = append(seeds, 100_001)
			}
			var trials []*sweeps.Trial
			for _, seed := range seeds {
				own := latencyTrial(sweeps.Params{"x": int64(1), "seed": seed}, 0.9+0.01*math.Sin(float64(seed)), c.complete...)
				if seed == 2 {
					own = latencyTrial(own.Params, 0.3, c.stopped...)
				}
				trials = append(trials, own, latencyTrial(sweeps.Params{"x": int64(0), "seed": seed}, 0.8+0.01*math.Cos(float64(seed)), 5, 5, 5))
			}
			for _, added := range trials[6:] {
				added.Origin.Kind = sweeps.OriginSettled
			}
			for _, rows := range readings(t, file, trials) {
				if feasible := Rank(file, rows).root.feasible; (len(feasible) == 1) != c.infeasible {
					t.Errorf("%s, with %q: %d configurations are feasible", name, keys, len(feasible))
				}
			}
		}
	}
}

func TestStoppedConfigurationsAreTriedUnlessTheyAreInfeasible(t *testing.T) {
	file := rankedFile(t, latencyGrid+"parameters: {opt: {values: [a, b], role: compare}, x: {values: [0, 1, 2, 3]}}")
	for want, complete := range map[int][]float64{3: {5, 5, 5}, 4: {20, 15, 5}} {
		var trials []*sweeps.Trial
		for _, opt := range []string{"a", "b"} {
			for x, latencies := range [][]float64{complete, {5, 5}, nil, {15, 15}} {
				trials = append(trials, latencyTrial(sweeps.Params{"opt": opt, "x": int64(x)}, 0.9-0.1*float64(x), latencies...))
			}
		}
		if got := Conclude(file, readings(t, file, trials)[1]).Parts[0].tunedResult.configurations; got != want {
			t.Errorf("if the complete trial has the latencies %v, %d configurations count as tried, want %d", complete, got, want)
		}
	}
}

func TestADiscardedSeedExcusesNoViolation(t *testing.T) {
	file := rankedFile(t, latencyGrid+"repeat: 3\nparameters: {x: {values: [0]}}")
	var trials []*sweeps.Trial
	for seed, latencies := range [][]float64{{20, 15, 5}, {5, 5, 5}, {15, 15}} {
		trials = append(trials, latencyTrial(sweeps.Params{"x": int64(0), "seed": int64(seed)}, 0.9, latencies...))
	}
	for state, want := range map[sweeps.TrialState]bool{sweeps.TrialFinished: true, sweeps.TrialCancelled: false} {
		trials[0].State = state
		if got := Rank(file, readings(t, file, trials)[0]).Winner().Feasible; got != want {
			t.Errorf("if the seed that recovered is %s, the configuration is feasible: %t", state, got)
		}
	}
}

func TestAWinnerThatWasStoppedEarlyIsNotSignificantlyWorse(t *testing.T) {
	for rule, want := range map[string]PartVerdict{"median": PartUndecided, "plateau, patience: 2": PartWorse} {
		file := rankedFile(t, latencyGrid+"repeat: 3\nearly_terminate: {type: "+rule+"}\n"+
			"parameters: {opt: {values: [a, b], role: compare}, x: {values: [0, 1]}}")
		var trials []*sweeps.Trial
		for seed := range int64(3) {
			add := func(opt string, x int64, acc float64, latencies ...float64) {
				trials = append(trials, latencyTrial(sweeps.Params{"opt": opt, "x": x, "seed": seed}, acc+0.005*math.Sin(float64(len(trials))), latencies...))
			}
			add("a", 0, 0.8, 5, 5, 5)
			add("a", 1, 0.7, 5, 5, 5)
			add("b", 0, 0.9, 15, 15, 15)
			add("b", 1, 0.5, 5, 5)
		}
		c := Conclude(file, readings(t, file, trials)[1])
		if got := c.Parts[1].tunedResult.verdict; got != want {
			t.Errorf("with %s, b is %s, want %s", rule, got, want)
		}
		if table := tableText(t, c, results.Table, 0); strings.Contains(table, "winner stopped early") != (want == PartUndecided) {
			t.Errorf("with %s, the table is\n%s", rule, table)
		}
	}
}

func TestShortlistSkipsConfigurationsWithAnInfeasibleStoppedSeed(t *testing.T) {
	file := rankedFile(t, latencyGrid+"repeat: 2\nparameters: {x: {min: 0, max: 1199}}")
	const winner = 200
	for _, winnersSeeds := range [][2][]float64{{{5, 5, 5}, {5, 5, 5}}, {{20, 15, 5}, {20, 15}}} {
		var trials []*sweeps.Trial
		for x := range int64(1200) {
			seeds := winnersSeeds
			if x < winner {
				seeds = [2][]float64{{5, 5, 5}, {15, 15}}
			}
			for seed, latencies := range seeds {
				trial := latencyTrial(sweeps.Params{"x": x, "seed": int64(seed)}, 1-float64(x)/2000, latencies...)
				trial.Index, trials = int64(len(trials)), append(trials, trial)
			}
		}
		batches, err := results.TrialsOf(trials).ByColumn()
		if err != nil {
			t.Fatal(err)
		}
		short, err := results.NewDataset(results.Source{File: file, Batches: batches}, start0).Shortlist(nil)
		if err != nil || len(short) > len(trials)/5 {
			t.Fatalf("the shortlist has %d trials, %v", len(short), err)
		}
		if w := Rank(file, short).Winner(); w.Trial.Params["x"] != int64(winner) || !w.Feasible {
			t.Errorf("if the best feasible configuration has the latencies %v, the winner is %v", winnersSeeds, w.Trial.Params)
		}
	}
}

func TestATargetNeedsAllFolds(t *testing.T) {
	for _, method := range []string{"grid", "bayes", "random", "random\nunique: true"} {
		file := rankedFile(t, "method: "+method+"\nmetric: {name: acc, goal: maximize, target: 0.95}\n"+
			"parameters: {x: {values: [0, 1]}, fold: {values: [0, 1, 2], role: average}}")
		var trials []*sweeps.Trial
		for fold := range int64(3) {
			trials = append(trials, latencyTrial(sweeps.Params{"x": int64(0), "fold": fold}, 0.96, 5, 5, 5))
			if why := Rank(file, readings(t, file, trials)[1]).TargetReachedMessage(); (why != "") != (fold == 2) {
				t.Errorf("%s, after fold %d: %q", method, fold, why)
			}
		}
	}
}

func TestShortlistHasTheBestConfigurationWithoutADivergedSeed(t *testing.T) {
	file := rankedFile(t, latencyGrid+"repeat: 2\nparameters: {x: {min: 0, max: 1199}}")
	const stable = 200
	var trials []*sweeps.Trial
	for index := range int64(2400) {
		x, seed := index/2, index%2
		acc := 1 - float64(x)/2000
		if x < stable && seed == 1 {
			acc = math.NaN()
		}
		trials = append(trials, latencyTrial(sweeps.Params{"x": x, "seed": seed}, acc, 5, 5, 5))
		trials[index].Index = index
	}
	batches, err := results.TrialsOf(trials).ByColumn()
	if err != nil {
		t.Fatal(err)
	}
	short, err := results.NewDataset(results.Source{File: file, Batches: batches}, start0).Shortlist(nil)
	if err != nil || rowAt(short, 2*stable) == nil {
		t.Errorf("x=%d is not among the %d trials of the shortlist: %v", stable, len(short), err)
	}
}

func TestExclusionBySomeSeedsIsExplained(t *testing.T) {
	file := rankedFile(t, latencyGrid+"repeat: 2\nparameters: {x: {values: [0, 1]}}")
	for name, c := range map[string]struct {
		acc, latency [2]float64 // of the seeds of x=1
		explained    bool
	}{
		"better mean":       {[2]float64{0.79, 0.78}, [2]float64{5, 15}, true},
		"better trial":      {[2]float64{0.9, 0.1}, [2]float64{5, 15}, true},
		"worse":             {[2]float64{0.6, 0.5}, [2]float64{5, 15}, false},
		"all seeds violate": {[2]float64{0.9, 0.8}, [2]float64{15, 15}, false},
		"no seed violates":  {[2]float64{0.9, 0.1}, [2]float64{5, 5}, false},
	} {
		var trials []*sweeps.Trial
		for seed, latency := range c.latency {
			trials = append(trials,
				latencyTrial(sweeps.Params{"x": int64(0), "seed": int64(seed)}, 0.8-0.1*float64(seed), 5, 5, 5),
				latencyTrial(sweeps.Params{"x": int64(1), "seed": int64(seed)}, c.acc[seed], latency, latency, latency))
		}
		conclusion := Conclude(file, readings(t, file, trials)[0])
		said := strings.Join(conclusion.infeasibleSentences(conclusion.Configurations[0]), " ")
		if strings.HasSuffix(said, "constraint: trial 1.") != c.explained {
			t.Errorf("%s: got %q", name, said)
		}
	}
}
