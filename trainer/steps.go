package trainer

import (
	"context"
	"fmt"

	"swath/trainer/data"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// Configuration is a trial's checked parameters.
type Configuration interface {
	// Miniature builds a small model with the same operations, for the self-check of a GPU.
	Miniature(nn.Device) (Miniature, error)
}

// Steps are the model-specific parts of an image trainer. C is its checked configuration, and M its model.
type Steps[C Configuration, M any] struct {
	// Configure checks parameters that [Decode] took. It opens no file.
	Configure func(Values) (C, error)
	// CheckData returns an error for each request that a dataset cannot meet.
	CheckData func(*C, data.Set) []error
	Open      func(ctx context.Context, c *C, dir string) (*data.Dataset, error)
	Model     func(nn.Device, C) (M, error)
	Train     func(context.Context, M, *data.Dataset, Recorder, Options) error
}

// BuildTrainer returns the trainer with these steps. t supplies its name, parameters and metrics.
func (s Steps[C, M]) BuildTrainer(t Trainer) Trainer {
	t.Validate = func(params map[string]any) error {
		_, err := s.Config(t, params)
		return err
	}
	t.CheckData = func(params map[string]any, set data.Set) error {
		c, err := s.Config(t, params)
		if err != nil {
			return err
		}
		return Join(s.CheckData(&c, set)...)
	}
	t.Run = func(ctx context.Context, session *protocol.Session) error {
		values, options, err := SetUpProcess(session, t.Name, t.Params)
		if err != nil {
			return err
		}
		config, err := s.Configure(values)
		if err != nil {
			return fmt.Errorf("%w: %w", protocol.ErrSpec, err)
		}
		d, err := s.Open(ctx, &config, session.DataDir)
		if err != nil {
			return err
		}
		options.LogDataset(d)
		open := func() error {
			return options.OpenDevice(values.String("device"), values.String("precision"), config.Miniature)
		}
		if err := options.waitForRoom(ctx, open); err != nil {
			return err
		}
		defer options.CloseDevice()
		m, err := s.Model(options.Device, config)
		if err != nil {
			return err
		}
		return s.Train(ctx, m, d, session, options)
	}
	return t
}

// Config checks a trial's parameters and returns their configuration. Whether the dataset has what they need may not be known without its
// files. That is checked again when training begins.
func (s Steps[C, M]) Config(t Trainer, params map[string]any) (c C, err error) {
	v, err := Decode(t.Name, t.Params, params)
	if err != nil {
		return c, err
	}
	return s.Configure(v)
}
