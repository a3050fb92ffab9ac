// Stopping compares early-stopping methods at equal numbers of epochs, on crossing learning curves.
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
	python    = flag.String("python", "python3", "a Python with optuna")
	methods   = flag.String("methods", "bayes-full,bayes-stop,bayes-guard,asha,asha-guard,optuna-median,optuna-hyperband,optuna-halving,optuna-asha", "the methods")
	seeds     = flag.Int("seeds", 4, "searches per method")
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
	const fullRuns = 20
	isOptuna := func(name string) bool { return strings.HasPrefix(name, "optuna-") }
	var rival *bench.Rival
	if slices.ContainsFunc(names, isOptuna) {
		if rival, err = bench.StartRival(ctx, []string{*python, "bench/search/optuna_rival.py"}); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, rival.Close()) }()
	}
	fmt.Printf("best accuracy after the epochs of %d full training runs: mean of %d searches ± 2 standard errors\n", fullRuns, *seeds)
	p := bench.CrossingCurvesProblem()
	for _, name := range names {
		accuracies := make([]float64, *seeds)
		for i := range accuracies {
			var lowest []float64
			if seed := *firstSeed + uint64(i); isOptuna(name) {
				lowest, err = rival.Run(p, name, fullRuns, 1, seed)
			} else {
				lowest, err = bench.RunWithEpochBudget(p, name, fullRuns, seed)
			}
			if err != nil {
				return err
			}
			accuracies[i] = 1 - lowest[fullRuns-1]
		}
		mean, deviation := stat.MeanStdDev(accuracies, nil)
		fmt.Printf("%-18s %.4f ± %.4f\n", name, mean, 2*deviation/math.Sqrt(float64(*seeds)))
	}
	return nil
}
