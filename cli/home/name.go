package home

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

// LoadOrCreateName returns the name of this home on other machines. It keeps apart the workers that a user starts for several
// homes.
func LoadOrCreateName(file string) (string, error) {
	if text, err := os.ReadFile(file); err == nil {
		return strings.TrimSpace(string(text)), nil
	}
	var b [5]byte
	_, _ = rand.Read(b[:]) // it never fails
	name := sweeps.EncodeBase32(b[:])
	if err := fileio.Replace(file, []byte(name+"\n")); err != nil {
		return "", fmt.Errorf("%w: save the name of this home: %w", sweeps.ErrStorage, err)
	}
	return name, nil
}
