package boltstore

import (
	"crypto/rand"
	"encoding/hex"

	"go.etcd.io/bbolt"
)

// identityKey is the key of the home's unique name in the bucket meta of state.db. A copied
// or moved file keeps the name.
var identityKey = []byte("identity")

// loadOrCreateHomeID returns the home's unique name. A home of an earlier version has no name: it is
// given one now, unless it is opened read-only.
func (f *boltFile) loadOrCreateHomeID(readOnly bool) (id string, err error) {
	err = f.view(func(tx *bbolt.Tx) error {
		id = string(tx.Bucket(metaBucket).Get(identityKey))
		return nil
	})
	if err != nil || id != "" || readOnly {
		return id, err
	}
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", err
	}
	id = hex.EncodeToString(random[:])
	return id, f.update(func(tx *bbolt.Tx) error { return tx.Bucket(metaBucket).Put(identityKey, []byte(id)) })
}
