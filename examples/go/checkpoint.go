package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"

	"swath/trainer/protocol"
)

// checkpoint is all that a trial needs to resume.
type checkpoint struct {
	Epoch   int                  `json:"epoch"`
	Weights map[string][]float64 `json:"weights"` // by layer: a row for each input
}

// checkpointName differs for each epoch, because a checkpoint must not change once swath knows of it.
func checkpointName(epoch int) string { return fmt.Sprintf("epoch-%06d.json", epoch) }

func saveCheckpoint(session *protocol.Session, m *model, epoch int) error {
	c := checkpoint{Epoch: epoch, Weights: map[string][]float64{}}
	for _, w := range m.weights {
		c.Weights[w.Name()] = w.Value().Data().([]float64)
	}
	content, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(session.CheckpointDir, checkpointName(epoch)), content, 0o644); err != nil {
		return err
	}
	if err := session.Checkpoint(checkpointName(epoch), int64(epoch)); err != nil {
		return err
	}
	err = os.Remove(filepath.Join(session.CheckpointDir, checkpointName(epoch-1)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// loadCheckpoint restores the weights, and returns how many epochs they were trained for; 0 for a new trial.
func loadCheckpoint(session *protocol.Session, m *model) (epoch int, err error) {
	if !protocol.Attempted() {
		return 0, nil // without swath, the directory may be left from any earlier run
	}
	entries, err := os.ReadDir(session.CheckpointDir) // it is empty, or has only the checkpoint to resume from
	if err != nil || len(entries) == 0 {
		return 0, err
	}
	content, err := os.ReadFile(filepath.Join(session.CheckpointDir, entries[0].Name()))
	if err != nil {
		return 0, err
	}
	var c checkpoint
	if err := json.Unmarshal(content, &c); err != nil {
		return 0, err
	}
	for _, w := range m.weights {
		values, saved := w.Value().Data().([]float64), c.Weights[w.Name()]
		if len(saved) != len(values) {
			return 0, fmt.Errorf("%w: the layer %s has %d weights, but the model needs %d", protocol.ErrSpec, w.Name(), len(saved), len(values))
		}
		copy(values, saved)
	}
	log.Printf("resuming after epoch %d", c.Epoch)
	return c.Epoch, nil
}
