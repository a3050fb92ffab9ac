package sweeps

import (
	"cmp"
	"fmt"
)

// Generation is the time of one coordinator over its records. A restore on another machine begins another one. Of two coordinators with the same
// records, the one with the lower term was replaced.
type Generation struct {
	Term  int64  `json:"term"`  // when the records were last restored from a backup, in ms since 1970; 0 if never
	Where string `json:"where"` // the coordinator's address
}

// Check returns an error if a later coordinator is known.
func (r Generation) Check(known Generation) error {
	if known.Term <= r.Term {
		return nil
	}
	return fmt.Errorf("%w: the coordinator at %s was replaced by the one at %s, which goes on with its sweeps from a backup: stop the first one, and use the second one", ErrConflict, cmp.Or(r.Where, "this address"), known.Where)
}
