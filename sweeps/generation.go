package sweeps

import (
	"cmp"
	"fmt"
)

// Generation identifies the coordinator that owns a set of records. Restoring the records from a backup starts a new generation.
// Of two coordinators with the same records, the one with the lower term has been replaced.
type Generation struct {
	Term    int64  `json:"term"`  // when the records were last restored from a backup, in ms since 1970; 0 if never
	Address string `json:"where"` // the coordinator's address
}

// CheckNotReplaced returns an error if the known generation has replaced g.
func (g Generation) CheckNotReplaced(known Generation) error {
	if known.Term <= g.Term {
		return nil
	}
	return fmt.Errorf("%w: the coordinator at %s was replaced by the one at %s, which was restored from its backup; hint: stop the first coordinator, and use the second", ErrConflict, cmp.Or(g.Address, "this address"), known.Address)
}
