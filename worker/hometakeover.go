package worker

import (
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// TakeOverHome makes the directories under root available to this machine's agents, with the attempts that are left in them. The caller must
// know that no other machine uses root. A container that restarts under a new host name needs this to report its earlier attempts.
func TakeOverHome(root string) error {
	files, _ := fs.Glob(os.DirFS(root), "worker/*/"+machineFile) // the only error is a malformed pattern
	for _, file := range files {
		if err := fileio.Disown(filepath.Join(root, file)); err != nil {
			return homeError(root, err)
		}
	}
	return nil
}
