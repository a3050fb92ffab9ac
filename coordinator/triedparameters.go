package coordinator

import (
	"swath/sweeps"
	"swath/sweeps/spec"
)

// TriedParameters describes the parameters of a sweep's trials; see [spec.TriedParameters]. Pages ask after every change, so it reads
// only the latest trials. Those that a user added follow the trials of the file.
func (c *Coordinator) TriedParameters(sw *sweeps.Sweep, file *spec.Spec) (list []spec.ParameterInfo, err error) {
	const latest = 1000
	list = spec.TriedParameters(sw, file, func(yield func(int64, sweeps.Params) bool) {
		err = c.store.Trials(sw.ID, max(sw.Next-latest, 0), func(t *sweeps.Trial) bool { return yield(t.Index, t.Params) })
	})
	return list, err
}
