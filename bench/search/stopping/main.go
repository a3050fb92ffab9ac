// Stopping compares early-stopping methods at equal numbers of epochs: on crossing learning curves, or with -lcbench on LCBench.
// Run it from the root of the repository. docs/benchmarks.md has the commands and results.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	bench "swath/bench/search"
)

var (
	directory = flag.String("lcbench", "", "a directory with model.onnx and encoding.json of YAHPO Gym's lcbench; without it, the problem is crossing curves")
	python    = flag.String("python", "python3", "a Python with optuna and onnxruntime")
	tasks     = flag.String("tasks", "167168,189873,189906,3945,7593,126025,167200,168330", "the OpenML tasks of LCBench")
	methods   = flag.String("methods", "bayes-full,bayes-stop,bayes-guard,asha,asha-guard,optuna-median,optuna-hyperband,optuna-halving,optuna-asha", "the methods")
	seeds     = flag.Int("seeds", 4, "searches per method and task")
	firstSeed = flag.Uint64("first-seed", 1000, "the seed of the first search")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(strings.Split(*methods, ",")); err != nil {
		log.Fatal(err)
	}
}

func run(names []string) (err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	problems, trainings, measure := []*bench.Problem{bench.Crossing()}, 20, "best accuracy"
	if *directory != "" {
		trainings, measure = 10, "regret"
		if problems, err = lcbench(ctx, *python, *directory, strings.Split(*tasks, ",")); err != nil {
			return err
		}
	}
	isOptuna := func(name string) bool { return strings.HasPrefix(name, "optuna-") }
	var rival *bench.Rival
	if slices.ContainsFunc(names, isOptuna) {
		if rival, err = bench.StartRival(ctx, []string{*python, "bench/search/optuna_rival.py"}); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, rival.Close()) }()
	}
	scores := make([][]float64, len(names))
	for k, p := range problems {
		losses := make([][]float64, len(names))
		for m, name := range names {
			for i := range *seeds {
				var lowest []float64
				if seed := *firstSeed + uint64(i*len(problems)+k); isOptuna(name) {
					lowest, err = rival.Run(p, name, trainings, 1, seed)
				} else {
					lowest, err = bench.RunEpochs(p, name, trainings, seed)
				}
				if err != nil {
					return err
				}
				losses[m] = append(losses[m], lowest[trainings-1])
			}
			log.Printf("%s %s %.4f", p.Name, name, losses[m])
		}
		score := func(loss float64) float64 { return 1 - loss }
		if *directory != "" {
			best, typical := randomResults(p)
			best = min(best, slices.Min(slices.Concat(losses...)))
			log.Printf("%s best, typical [%.4f %.4f]", p.Name, best, typical)
			score = func(loss float64) float64 { return (loss - best) / (typical - best) }
		}
		for m := range names {
			for _, loss := range losses[m] {
				scores[m] = append(scores[m], score(loss))
			}
		}
	}
	fmt.Printf("%s after the epochs of %d full training runs: mean of %d searches ± 2 standard errors\n", measure, trainings, len(scores[0]))
	for m, name := range names {
		mean, deviation := stat.MeanStdDev(scores[m], nil)
		fmt.Printf("%-18s %.4f ± %.4f\n", name, mean, 2*deviation/math.Sqrt(float64(len(scores[m]))))
	}
	return nil
}
