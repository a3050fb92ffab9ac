package boltstore

import (
	"path/filepath"

	"go.etcd.io/bbolt"
)

// DatabaseSizes returns the size of each of the home's files up to its last page in use, by name.
// Free pages before that page count; space that the file has reserved behind it does not.
func (s *Stores) DatabaseSizes() (map[string]int64, error) {
	sizes := map[string]int64{}
	for _, f := range s.files {
		err := f.view(func(tx *bbolt.Tx) error {
			sizes[filepath.Base(f.path)] = tx.Size()
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return sizes, nil
}
