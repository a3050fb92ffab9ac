package vit

import (
	"cmp"
	"fmt"
	"slices"
)

const (
	// maxEmbedDim bounds embed_dim, whether it is given or derived from patch_size.
	maxEmbedDim = 65536
	// maxMemory is the largest estimated memory in bytes with which a training is
	// accepted. Machines that train without GPUs have less. Below the limit, a training
	// may still be too large for its machine.
	maxMemory = 1 << 38
)

// memoryPart is something in a training that needs memory.
type memoryPart struct {
	param       string // the parameter with the greatest influence on it
	description string
	numbers     float64
	remedy      string // what to reduce
}

// weightMemoryParts returns the parts of the model that hold weights.
func (c *Config) weightMemoryParts() []memoryPart {
	e := float64(c.EmbedDim)
	m := float64(c.MLPDim)
	layers := float64(c.ClassTokenLayer)
	pixels := float64(c.PatchSize * c.PatchSize * c.Channels)
	dimParam := "embed_dim"
	if c.EmbedDim == c.defaultEmbedDim() {
		dimParam = "patch_size"
	}
	return []memoryPart{
		{"patch_size", "the embedding of patches and positions", (pixels + float64(c.Tokens()) + 2) * e, "patch_size or embed_dim"},
		{dimParam, fmt.Sprintf("attention in %d encoder layers", c.ClassTokenLayer), layers * (4*e*e + 8*e), "embed_dim, or fewer encoder_layers"},
		{"mlp_dim", fmt.Sprintf("the MLPs of %d encoder layers", c.ClassTokenLayer), layers * (2*e*m + m + e), "mlp_dim or embed_dim, or fewer encoder_layers"},
		{"classes", "the head", e*float64(c.Classes) + float64(c.Classes) + 2*e, "number of classes or embed_dim"},
	}
}

// activationMemoryPart returns a lower bound of what a batch keeps in memory for the backward pass:
// its images and the results of the layers.
func (c *Config) activationMemoryPart() memoryPart {
	e := float64(c.EmbedDim)
	m := float64(c.MLPDim)
	layers := float64(c.ClassTokenLayer)
	image := float64(c.Channels * c.ImageSize * c.ImageSize)
	// The last layer computes only keys and values for every token.
	token := (layers-1)*(6*e+2*m) + 3*e
	return memoryPart{"batch_size", fmt.Sprintf("a batch of %d images of %d tokens", c.BatchSize, c.Tokens()), float64(c.BatchSize) * (image + float64(c.Tokens())*token), "batch_size"}
}

// checkFitsInMemory returns an error for a training that could not fit into memory. It
// underestimates: a training that passes may still be too large for its machine.
func (c *Config) checkFitsInMemory() error {
	if c.EmbedDim > maxEmbedDim {
		return fmt.Errorf("patch_size: %d makes the default embed_dim, which is patch_size * patch_size * channels * 5, %d and more than %d (use a smaller patch_size, or set embed_dim)",
			c.PatchSize, c.EmbedDim, maxEmbedDim)
	}
	parts := c.weightMemoryParts()
	copies := 4.0 // the weight, its gradient, and Adam's two moments
	if c.Optimizer == "sgd" {
		copies = 3
	}
	for i := range parts {
		parts[i].numbers *= copies
	}
	parts = append(parts, c.activationMemoryPart())
	totalBytes := 0.0
	for _, p := range parts {
		totalBytes += 4 * p.numbers
	}
	if totalBytes <= maxMemory {
		return nil
	}
	largest := slices.MaxFunc(parts, func(a, b memoryPart) int { return cmp.Compare(a.numbers, b.numbers) })
	return fmt.Errorf("%s: training would take at least %s of memory, %s of it for %s, and more than %s is refused (use a smaller %s)", largest.param,
		formatGiB(totalBytes), formatGiB(4*largest.numbers), largest.description, formatGiB(maxMemory), largest.remedy)
}

// formatGiB formats a number of bytes in GiB.
func formatGiB(bytes float64) string { return fmt.Sprintf("%.0f GiB", bytes/(1<<30)) }
