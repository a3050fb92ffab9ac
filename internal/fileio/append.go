package fileio

import (
	"errors"
	"os"
)

// Append adds data to a file, which it creates if necessary. It writes in one call, because another process may append there too.
func Append(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}
