package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// warmStart returns the sweeps that warm-start a search. Sweeps that were removed are left out.
func (c *Coordinator) warmStart(sw *sweeps.Sweep, file *spec.Spec) (sources []spec.Source, err error) {
	for _, name := range file.WarmStart {
		other, err := c.store.Sweep(name)
		if isNotFound(err) || err == nil && other.ID == sw.ID {
			continue
		}
		if err != nil {
			return nil, err
		}
		source := spec.Source{Name: other.Name}
		if source.Trials, err = c.trialCache.trials(other.ID, c.rows); err != nil {
			return nil, err
		}
		if l, err := c.specs.get(other); err == nil && file.RunsLike(l.spec) && c.reuseKeyOf(sw) == c.reuseKeyOf(other) {
			source.Same = func(t *sweeps.Trial) bool { return sweeps.SameCode(t.Code(), sw.Code.Version) }
		}
		sources = append(sources, source)
	}
	return sources, nil
}

func (c *Coordinator) reuseKeyOf(sw *sweeps.Sweep) string {
	if sw.ReuseKey == "" {
		return c.oldReuseKey(sw.ID)
	}
	return sw.ReuseKey
}

// describeEarlier says how many earlier trials are results and hints, and why.
func describeEarlier(n spec.Earlier) string {
	text := fmt.Sprintf("earlier trials give the search %s (not repeated) and %s", plural.Count(n.Results, "result"), plural.Count(n.Hints, "hint"))
	if n.Hints == 0 {
		return text
	}
	const most = 4
	differences := slices.Clone(n.Differences[:min(len(n.Differences), most)])
	if len(n.Differences) > most {
		differences = append(differences, "other parameters")
	}
	if n.OtherProgram {
		differences = append(differences, "the program, its data or its environment")
	}
	return text + " (may run again); hints differ in " + strings.Join(differences, ", ")
}
