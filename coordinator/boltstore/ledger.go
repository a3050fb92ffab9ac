package boltstore

import (
	"encoding/json"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/internal/sharedstore"
)

// ledgerName is the file of the ledger in referenceDir. Backups leave it out.
const ledgerName = "ledger.json"

// savedLedger is a ledger with the directory that it was saved in.
type savedLedger struct {
	sharedstore.Ledger
	Dir string `json:"dir"`
	// Inode stays the same if the home is renamed, or opened from another machine. The device number does not.
	Inode uint64 `json:"inode"`
}

// Ledger implements files.ReferenceStore. The ledger is empty if it is unreadable, or if this home is a copy of the one that saved it.
func (r *referenceStore) Ledger() sharedstore.Ledger {
	var saved savedLedger
	inode, err := fileio.Inode(r.files.root)
	if err != nil || fileio.ReadJSON(filepath.Join(r.files.root, ledgerName), &saved) != nil || saved.Inode != inode || r.isCloneOf(saved) {
		return sharedstore.Ledger{}
	}
	return saved.Ledger
}

// isCloneOf reports whether the original is still in its place. A clone of a file system has the same inode numbers.
func (r *referenceStore) isCloneOf(saved savedLedger) bool {
	var original savedLedger
	here, errHere := os.Stat(r.files.root)
	there, errThere := os.Stat(saved.Dir)
	return errHere == nil && errThere == nil && !os.SameFile(here, there) &&
		fileio.ReadJSON(filepath.Join(saved.Dir, ledgerName), &original) == nil && original.Term == saved.Term
}

// SaveLedger implements files.ReferenceStore.
func (r *referenceStore) SaveLedger(l sharedstore.Ledger) error {
	return r.write(filepath.Join(r.files.root, ledgerName), func() ([]byte, error) {
		dir, err := filepath.Abs(r.files.root)
		if err != nil {
			return nil, err
		}
		inode, err := fileio.Inode(dir)
		if err != nil {
			return nil, err
		}
		return json.Marshal(savedLedger{l, dir, inode})
	})
}
