package exec

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// End is how an attempt ended and when; Began is zero if the attempt never began, or if its
// beginning is not known.
type End struct {
	sweeps.Outcome
	Began time.Time `json:"began,omitzero"`
	Ended time.Time `json:"ended,omitzero"`
}

// endFile is the file that says how the attempt of a directory ended. It exists if the end
// may not have been reported, for example because the agent died.
func endFile(attemptDir string) string { return filepath.Join(attemptDir, "ended.json") }

// SaveEnd writes durably how an attempt ended. An end that was saved before stays: an
// attempt ends only once.
func SaveEnd(attemptDir string, end End) error {
	if _, err := LoadEnd(attemptDir); err == nil {
		return nil
	}
	b, err := json.Marshal(end)
	if err == nil {
		err = fileio.ReplaceDurably(endFile(attemptDir), append(b, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write the attempt's end: %w", err)
	}
	return nil
}

// LoadEnd returns how the attempt of a directory ended; an error that wraps
// fs.ErrNotExist says that no end was saved.
func LoadEnd(attemptDir string) (End, error) {
	b, err := os.ReadFile(endFile(attemptDir))
	if err != nil {
		return End{}, err
	}
	var end End
	if err := json.Unmarshal(b, &end); err != nil {
		return End{}, fmt.Errorf("%w: %s is truncated: %w", fs.ErrNotExist, endFile(attemptDir), err)
	}
	return end, nil
}
