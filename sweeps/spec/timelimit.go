package spec

import (
	"fmt"

	"swath/sweeps"
)

// WithTimeLimit returns a sweep file with another time_limit. text is written as in a sweep file.
func WithTimeLimit(source []byte, text string) ([]byte, error) {
	d := &decoder{}
	limit := d.decodeDuration(parseNode(text), "--time-limit")
	if len(d.errs) > 0 {
		return nil, fmt.Errorf("%w: %s", sweeps.ErrInvalid, d.errs[0].Message)
	}
	return withTopLevelKey(source, "time_limit", limit.String()), nil
}

// OutOfTime reports whether a sweep with this file has ended because it used up its time limit.
func (s *Spec) OutOfTime(sw *sweeps.Sweep) bool {
	return sw.State == sweeps.SweepCancelled && s.TimeLimit > 0 && sw.RunTime >= s.TimeLimit
}
