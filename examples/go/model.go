package main

import (
	"fmt"
	"math"
	"slices"

	G "gorgonia.org/gorgonia"
	"gorgonia.org/tensor"
)

// model is a perceptron with one hidden layer.
//
// A resumed trial must equal a plain run. So the model uses neither Gorgonia's Adam, whose state cannot be saved, nor its initializers
// and dropout, which are seeded by the clock.
type model struct {
	images, targets *G.Node
	weights         G.Nodes
	scores, loss    G.Value // of the latest batch
	machine         G.VM
	solver          G.Solver
}

func newModel(p params) (*model, error) {
	graph, rng := G.NewGraph(), p.random(0)
	newWeights := func(name string, inputs, outputs int) *G.Node {
		values := make([]float64, inputs*outputs)
		for i := range values {
			values[i] = rng.NormFloat64() / math.Sqrt(float64(inputs))
		}
		return G.NewMatrix(graph, tensor.Float64, G.WithName(name), G.WithValue(tensor.New(tensor.WithShape(inputs, outputs), tensor.WithBacking(values))))
	}
	m := &model{
		images:  G.NewMatrix(graph, tensor.Float64, G.WithName("images"), G.WithShape(batchSize, side*side)),
		targets: G.NewMatrix(graph, tensor.Float64, G.WithName("targets"), G.WithShape(batchSize, classes)),
		weights: G.Nodes{newWeights("hidden", side*side, p.Hidden), newWeights("output", p.Hidden, classes)},
		solver:  G.NewVanillaSolver(G.WithLearnRate(p.LearningRate)),
	}
	hidden := G.Must(G.Rectify(G.Must(G.Mul(m.images, m.weights[0]))))
	probabilities := G.Must(G.SoftMax(G.Must(G.Mul(hidden, m.weights[1]))))
	likelihoods := G.Must(G.Sum(G.Must(G.HadamardProd(probabilities, m.targets)), 1))
	loss := G.Must(G.Neg(G.Must(G.Mean(G.Must(G.Log(likelihoods))))))
	G.Read(probabilities, &m.scores)
	G.Read(loss, &m.loss)
	if _, err := G.Grad(loss, m.weights...); err != nil {
		return nil, fmt.Errorf("differentiate the loss: %w", err)
	}
	m.machine = G.NewTapeMachine(graph)
	return m, nil
}

// run computes the scores, the loss and the gradients of a batch.
func (m *model) run(b batch) error {
	m.machine.Reset()
	if err := G.Let(m.images, b.images); err != nil {
		return err
	}
	if err := G.Let(m.targets, b.targets); err != nil {
		return err
	}
	return m.machine.RunAll()
}

// step updates the weights, and returns the batch's loss.
func (m *model) step(b batch) (float64, error) {
	if err := m.run(b); err != nil {
		return 0, err
	}
	return m.loss.Data().(float64), m.solver.Step(G.NodesToValueGrads(m.weights))
}

// accuracy returns the fraction of images whose label has the highest score.
func (m *model) accuracy(batches []batch) (float64, error) {
	correct := 0
	for _, b := range batches {
		if err := m.run(b); err != nil {
			return 0, err
		}
		scores := m.scores.Data().([]float64)
		for i, label := range b.labels {
			row := scores[i*classes : (i+1)*classes]
			if slices.Index(row, slices.Max(row)) == label {
				correct++
			}
		}
	}
	return float64(correct) / float64(len(batches)*batchSize), nil
}
