package analysis

import (
	"swath/sweeps/spec"
)

// Labelled returns the summary with the labels and units of the sweep file in its sentences and numbers. Fields that name a parameter
// or a metric keep the name.
func (c *Conclusion) Labelled(labels spec.Labels) *Conclusion {
	if len(labels) == 0 || c.lead == "" {
		return c
	}
	out := *c
	out.namer.labels = labels
	if c.Parts != nil {
		out.Parts = nil
		for _, part := range c.Parts {
			out.Parts = append(out.Parts, part.Labelled(labels))
		}
		out.joinParts()
		return &out
	}
	times := func(name string, numbers ...*NullFloat) {
		_, factor := labels.Of(name)
		for _, v := range numbers {
			*v *= NullFloat(factor)
		}
	}
	copies := map[*Configuration]*Configuration{}
	for _, list := range []*[]*Configuration{&out.Configurations, &out.Tradeoffs, &out.compared, &out.moving} {
		all := make([]*Configuration, len(*list))
		for i, s := range *list {
			if copies[s] == nil {
				again := *s
				times(c.Metric, &again.Mean, &again.CI, &again.Behind, &again.BehindCI)
				again.Goals = map[string]NullFloat{}
				for name, v := range s.Goals {
					times(name, &v)
					again.Goals[name] = v
				}
				if s.Name != "" {
					out.setNames(&again)
				}
				copies[s] = &again
			}
			all[i] = copies[s]
		}
		*list = all
	}
	out.Effects = make([]Effect, len(c.Effects))
	for i, e := range c.Effects {
		times(c.Metric, &e.Difference, &e.CI)
		e.Levels = append([]Level{}, e.Levels...)
		for j := range e.Levels {
			times(c.Metric, &e.Levels[j].Mean, &e.Levels[j].Best)
		}
		e.Sentence = out.told(&e)
		out.Effects[i] = e
	}
	out.listOthers()
	out.say()
	return &out
}
