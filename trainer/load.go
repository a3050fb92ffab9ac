package trainer

import (
	"fmt"
	"slices"
	"strconv"

	"swath/trainer/checkpoint"
)

// ReadCheckpoint reads the latest checkpoint in a directory, which t must have saved, and returns it with the trial's parameters.
func (t Trainer) ReadCheckpoint(dir string) (*checkpoint.Checkpoint, map[string]any, error) {
	c, err := checkpoint.ReadLatest(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("%w\nhint: pass the directory DIR of `swath checkpoints get SWEEP/best --out DIR`, for a sweep of %s", err, t.Name)
	}
	if c.Identity.Trainer != t.Name {
		return nil, nil, fmt.Errorf("%s has a checkpoint of %s, not of %s", dir, c.Identity.Trainer, t.Name)
	}
	params := map[string]any{}
	for name, text := range c.Identity.Params {
		if name == "images" { // the fingerprint of the dataset
			continue
		}
		i := slices.IndexFunc(t.Params, func(p Param) bool { return p.Name == name })
		if i < 0 {
			return nil, nil, fmt.Errorf("%s has the unknown hyperparameter %s\nhint: use the swath release that trained the model", dir, name)
		}
		if params[name], err = t.Params[i].parse(text); err != nil {
			return nil, nil, fmt.Errorf("%s: %s: %w", dir, name, err)
		}
	}
	return c, params, nil
}

// parse converts the text of a checkpoint's identity to the parameter's type.
func (p *Param) parse(text string) (any, error) {
	switch p.Default.(type) {
	case bool:
		return strconv.ParseBool(text)
	case int:
		n, err := strconv.ParseUint(text, 10, 64) // a negative seed is stored as unsigned
		return int64(n), err
	case float64:
		return strconv.ParseFloat(text, 64)
	}
	return text, nil
}
