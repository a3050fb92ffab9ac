package dcgan

import (
	"fmt"

	"swath/trainer"
)

// Load reads the latest checkpoint in a directory. The model computes on the CPU, in float32.
func Load(dir string) (*Model, error) {
	saved, params, err := Trainer().ReadCheckpoint(dir)
	if err != nil {
		return nil, err
	}
	c, err := NewConfig(params)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	m, err := NewModel(c)
	if err != nil {
		return nil, err
	}
	if err := trainer.RestoreWeights(saved, m.Params, nil); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return m, nil
}
