package main

import (
	"context"
	"encoding/json"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"

	bench "swath/bench/search"
	"swath/sweeps/search"
)

// space has LCBench's hyperparameters, in the order of the surrogate's inputs.
var space = search.Space{
	{Name: "batch_size", Low: 16, High: 512, Integer: true, Log: true},
	{Name: "learning_rate", Low: 1e-4, High: 0.1, Log: true},
	{Name: "momentum", Low: 0.1, High: 0.99},
	{Name: "weight_decay", Low: 1e-5, High: 0.1},
	{Name: "num_layers", Low: 1, High: 5, Integer: true},
	{Name: "max_units", Low: 64, High: 1024, Integer: true, Log: true},
	{Name: "max_dropout", High: 1},
}

// lcbench starts the surrogate, which ends with the context, and returns a problem for each task.
func lcbench(ctx context.Context, python, directory string, tasks []string) (problems []*bench.Problem, err error) {
	cmd := exec.CommandContext(ctx, python, "bench/search/stopping/lcbench.py", directory)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	requests, replies := json.NewEncoder(in), json.NewDecoder(out)
	for _, task := range tasks {
		problems = append(problems, &bench.Problem{Name: task, Space: space, Curve: func(p search.Point) (curve []float64) {
			err := requests.Encode(map[string]any{"task": task, "point": p})
			if err == nil {
				err = replies.Decode(&curve)
			}
			if err != nil {
				log.Fatalf("the surrogate failed on task %s: %v", task, err)
			}
			return curve
		}})
	}
	return problems, cmd.Start()
}

// randomResults returns the best and the median result of 200 random configurations.
func randomResults(p *bench.Problem) (best, typical float64) {
	results := make([]float64, 200)
	r := rand.New(rand.NewPCG(1, 1))
	for i := range results {
		point := p.Space.Random(r)
		for k, d := range p.Space {
			if !d.Log && !d.Integer { // uniformly, not on the scale of swath's models
				point[k] = d.Low + r.Float64()*(d.High-d.Low)
			}
		}
		results[i] = slices.Min(p.Curve(point))
	}
	slices.Sort(results)
	return results[0], results[len(results)/2]
}
