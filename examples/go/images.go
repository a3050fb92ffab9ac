package main

import (
	"math/rand/v2"

	"gorgonia.org/tensor"
)

const (
	side      = 12 // of an image, in pixels
	batchSize = 50
	classes   = 4
)

// directions has the direction of each class's line: horizontal, vertical, and the two diagonals.
var directions = [classes]struct{ x, y int }{{1, 0}, {0, 1}, {1, 1}, {-1, 1}}

// batch has one row for each image.
type batch struct {
	images  *tensor.Dense
	targets *tensor.Dense // the labels, one-hot
	labels  []int
}

// drawBatches draws noisy images of a line, which wraps around the edges. Replace it with your dataset.
func drawBatches(count int, split uint64) []batch {
	rng := rand.New(rand.NewPCG(split, 0)) // all trials get the same images
	batches := make([]batch, count)
	for i := range batches {
		pixels, targets, labels := make([]float64, batchSize*side*side), make([]float64, batchSize*classes), make([]int, batchSize)
		for j := range labels {
			labels[j] = rng.IntN(classes)
			targets[j*classes+labels[j]] = 1
			drawLine(pixels[j*side*side:(j+1)*side*side], labels[j], rng)
		}
		batches[i] = batch{
			images:  tensor.New(tensor.WithShape(batchSize, side*side), tensor.WithBacking(pixels)),
			targets: tensor.New(tensor.WithShape(batchSize, classes), tensor.WithBacking(targets)),
			labels:  labels,
		}
	}
	return batches
}

func drawLine(image []float64, class int, rng *rand.Rand) {
	for i := range image {
		image[i] = 0.4 * rng.NormFloat64()
	}
	x, y := rng.IntN(side), rng.IntN(side)
	for range side {
		image[y*side+x]++
		x = (x + directions[class].x + side) % side
		y = (y + directions[class].y) % side
	}
}
