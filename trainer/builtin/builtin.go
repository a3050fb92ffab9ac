// Package builtin is the registry of the trainers that ship inside the swath binary.
//
// A sweep file names a trainer with "trainer: NAME". Only this package knows all
// trainers, and the rest of swath reaches them only through it. To add a trainer, add it
// to the list in [allTrainers].
package builtin

import (
	"slices"

	"swath/trainer"
	"swath/trainer/dcgan"
	"swath/trainer/vit"
)

// Trainer is a built-in training program.
type Trainer = trainer.Trainer

// Param is one hyperparameter of a trainer.
type Param = trainer.Param

// Metric is something that a trainer reports.
type Metric = trainer.Metric

// allTrainers returns the built-in trainers, by name.
func allTrainers() []Trainer {
	return []Trainer{
		dcgan.Trainer(),
		vit.Trainer(),
	}
}

// Lookup returns the trainer of that name, and whether there is one.
func Lookup(name string) (Trainer, bool) {
	trainers := allTrainers()
	i := slices.IndexFunc(trainers, func(t Trainer) bool { return t.Name == name })
	if i < 0 {
		return Trainer{}, false
	}
	return trainers[i], true
}

// Names returns the names of the built-in trainers, sorted.
func Names() []string {
	var names []string
	for _, t := range allTrainers() {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return names
}
