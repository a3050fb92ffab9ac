package boltstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// restoredKey is the key of the time at which the home was last restored from a backup, in the bucket meta of state.db. Of two homes with
// the same identity, the one that was restored later takes over.
var restoredKey = []byte("restored")

// lastRestoreTime returns when the home was last restored, in ms since 1970; 0 if never.
func (f *boltFile) lastRestoreTime() (at int64, err error) {
	err = f.view(func(tx *bbolt.Tx) error {
		if v := tx.Bucket(metaBucket).Get(restoredKey); len(v) == 8 {
			at = int64(binary.BigEndian.Uint64(v))
		}
		return nil
	})
	return at, err
}

// markRestored notes in a state.db, which is not yet in its place, that a user restored it from a backup of that time.
func markRestored(path, by string, backup time.Time) error {
	f, err := openBolt(path, Options{LockTimeout: defaultLockTimeout})
	if err != nil {
		return err
	}
	before, err := f.lastRestoreTime()
	if err == nil {
		now := time.Now()
		gap := max(0, now.Sub(backup)).Round(time.Second)
		err = f.update(func(tx *bbolt.Tx) error {
			at := max(now.UnixMilli(), before+1) // clocks differ
			if err := tx.Bucket(metaBucket).Put(restoredKey, binary.BigEndian.AppendUint64(nil, uint64(at))); err != nil {
				return err
			}
			return putAuditEntries(tx, []sweeps.AuditEntry{{At: now, By: by, Command: "restore", Detail: fmt.Sprintf(
				"from the backup of %s; submissions and changes of the following %s are missing", backup.Local().Format(time.DateTime), gap)}})
		})
	}
	return errors.Join(err, f.close())
}
