package checkpoint

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Checkpoint is the state of a training after some step.
type Checkpoint struct {
	Identity Identity
	// Step is the number of optimiser steps done. A directory holds at most one checkpoint of a step.
	Step int64
	// State is any further state of the trainer, such as counters, sums and the position in the data. It is one
	// JSON value.
	State json.RawMessage
	// Reports are the metrics reported so far, in order. The next attempt reports them again, because its report
	// replaces the earlier one's.
	Reports []Report
	// Tensors have distinct names.
	Tensors []Tensor
	// Dataset is set for classifiers, except by releases up to 59db5252. Resuming does not need it.
	Dataset *Dataset
}

// Dataset has what another program needs to classify images with the weights.
type Dataset struct {
	// Classes are the names of the model's first outputs. The model may have more outputs than the dataset has classes.
	Classes []string `json:"classes"`
	// Mean and Std have a value for each channel. The model's input is (pixel/255 - mean) / std, where a std below 1e-6 counts as 1.
	Mean []float64 `json:"mean"`
	Std  []float64 `json:"std"`
}

// Identity says which training a checkpoint belongs to.
type Identity struct {
	Trainer string `json:"trainer"`
	// Params are the parameters that decide the results, as text. Parameters that may change between attempts,
	// such as the number of threads, are left out.
	Params map[string]string `json:"params"`
}

// Report is one report of metrics.
type Report struct {
	Step    int64
	Metrics map[string]float64
}

// Tensor is a named array of numbers.
type Tensor struct {
	Name  string
	Shape []int // all sizes positive; empty for a single number
	Data  []float32
}

// Tensor returns the elements of the tensor with a name. It fails if there is none, or if the tensor has another
// size.
func (c *Checkpoint) Tensor(name string, size int) ([]float32, error) {
	for _, t := range c.Tensors {
		if t.Name != name {
			continue
		}
		if len(t.Data) != size {
			return nil, fmt.Errorf("the checkpoint's tensor %s has %d elements, but the model's has %d", name, len(t.Data), size)
		}
		return t.Data, nil
	}
	return nil, fmt.Errorf("the checkpoint has no tensor %s", name)
}

// MismatchError says that a checkpoint belongs to another training.
type MismatchError struct {
	Path string // of the file
	Want Identity
	Have Identity // the checkpoint's
}

func (e *MismatchError) Error() string {
	where := "the checkpoint"
	if e.Path != "" {
		where += " " + e.Path
	}
	var differ []string
	if e.Have.Trainer != e.Want.Trainer {
		differ = append(differ, fmt.Sprintf("it was saved by trainer %q, not %q", e.Have.Trainer, e.Want.Trainer))
	} else {
		names := maps.Clone(e.Want.Params)
		maps.Copy(names, e.Have.Params)
		for _, name := range slices.Sorted(maps.Keys(names)) {
			have, inHave := e.Have.Params[name]
			want, inWant := e.Want.Params[name]
			switch {
			case !inHave:
				differ = append(differ, fmt.Sprintf("it has no parameter %s, which is %s here", name, want))
			case !inWant:
				differ = append(differ, fmt.Sprintf("it has %s = %s, which this trainer does not support", name, have))
			case have != want:
				differ = append(differ, fmt.Sprintf("its %s is %s, but the trial's is %s", name, have, want))
			}
		}
	}
	return fmt.Sprintf("%s belongs to another training run: %s; hint: use its parameters, or an empty checkpoint directory", where, strings.Join(differ, ", "))
}

// withoutParams returns the identity without some of its parameters.
func (i Identity) withoutParams(params []string) Identity {
	if len(params) > 0 {
		i.Params = maps.Clone(i.Params)
		maps.DeleteFunc(i.Params, func(name, _ string) bool { return slices.Contains(params, name) })
	}
	return i
}

func (i Identity) equal(j Identity) bool {
	return i.Trainer == j.Trainer && maps.Equal(i.Params, j.Params)
}

// elementCount returns the number of elements of a shape. It returns -1 if a size is not positive, or the product is
// impossibly large.
func elementCount(shape []int) int {
	n := 1
	for _, s := range shape {
		if s <= 0 || n > maxElements/s {
			return -1
		}
		n *= s
	}
	return n
}

// HasState reports whether the checkpoint has the state of a training, and not only the weights of a model.
func (c *Checkpoint) HasState() bool { return len(c.State) > 0 && string(c.State) != "null" }
