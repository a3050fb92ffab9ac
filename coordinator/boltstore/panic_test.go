package boltstore

import (
	"errors"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"swath/internal/panics"
	"swath/sweeps"
)

// A bug in the code that a transaction calls must not tell the user to restore a sound file from a backup.
func TestOnlyPanicsOfTheStoreMeanDamage(t *testing.T) {
	f := openHome(t, t.TempDir(), Options{}).State.(*stateStore).f
	err := f.view(func(*bbolt.Tx) error { panic("a corrupt page") })
	if !errors.Is(err, sweeps.ErrStorage) || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("a panic of the store gives %v", err)
	}
	var missing *sweeps.Counts
	p := panics.Catch(func() {
		err = f.view(func(*bbolt.Tx) error { missing.Add(sweeps.TrialFinished, 1, 1); return nil })
	})
	if p == nil || !strings.Contains(string(p.Stack), "Counts).Add") {
		t.Errorf("a panic of another package gives the error %v and the panic %v", err, p)
	}
}
