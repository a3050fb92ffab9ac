package analysis

import (
	"swath/sweeps/spec"
)

// WithLabels returns the summary with the labels and units of the sweep file in its sentences and numbers. Fields that name a parameter
// or a metric keep the name.
func (c *Conclusion) WithLabels(labels spec.Labels) *Conclusion {
	if len(labels) == 0 || c.leadSentence == "" {
		return c
	}
	out := *c
	out.namer.labels = labels
	if c.Parts != nil {
		out.Parts = nil
		for _, part := range c.Parts {
			out.Parts = append(out.Parts, part.WithLabels(labels))
		}
		out.joinParts()
		return &out
	}
	rescale := func(name string, numbers ...*NullFloat) {
		_, factor := labels.Of(name)
		for _, v := range numbers {
			*v *= NullFloat(factor)
		}
	}

	// The lists share their configurations, so they must share the scaled copies too.
	copies := map[*Configuration]*Configuration{}
	for _, list := range []*[]*Configuration{&out.Configurations, &out.ParetoFront, &out.feasible, &out.mayOvertake} {
		all := make([]*Configuration, len(*list))
		for i, s := range *list {
			if copies[s] == nil {
				scaled := *s
				rescale(c.Metric, &scaled.Mean, &scaled.CI, &scaled.Gap, &scaled.GapCI)
				if s.fresh != nil {
					scaled.fresh = new(*s.fresh)
					rescale(c.Metric, &scaled.fresh.Value, &scaled.fresh.CI)
				}
				scaled.Goals = map[string]NullFloat{}
				for name, v := range s.Goals {
					rescale(name, &v)
					scaled.Goals[name] = v
				}
				if s.Name != "" {
					out.setNames(&scaled)
				}
				copies[s] = &scaled
			}
			all[i] = copies[s]
		}
		*list = all
	}

	out.Effects = make([]Effect, len(c.Effects))
	for i, e := range c.Effects {
		rescale(c.Metric, &e.Difference, &e.CI)
		e.Levels = append([]Level{}, e.Levels...)
		for j := range e.Levels {
			rescale(c.Metric, &e.Levels[j].Mean, &e.Levels[j].Best)
		}
		e.Sentence = out.effectSentence(&e)
		out.Effects[i] = e
	}
	out.setOtherMetrics()
	out.composeText()
	return &out
}
