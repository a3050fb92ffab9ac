package outputpaths

import (
	"bytes"
	"os"

	"swath/sweeps/command"
)

// LooksLikeCredentials reports whether a file is small, and either is named like a key or a password, or has a private key.
func LooksLikeCredentials(path string) bool {
	const maxSize = 64 << 10
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxSize || IsModel(path) {
		return false
	}
	return command.IsNamedLikeCredentials(path) || bytes.Contains(readHead(path, 4096), []byte("PRIVATE KEY"))
}
