package analysis

import (
	"slices"

	"swath/results"
	"swath/results/tabular"
	"swath/sweeps/spec"
)

// Labelled returns the summary with the labels and units of the sweep file in its sentences and numbers. Fields that name a parameter
// or a metric keep the name.
func (c *Conclusion) Labelled(labels spec.Labels) *Conclusion {
	if len(labels) == 0 || c.lead == "" {
		return c
	}
	out := *c
	out.labels = labels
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
	copies := map[*Setting]*Setting{}
	for _, list := range []*[]*Setting{&out.Settings, &out.Tradeoffs, &out.compared, &out.moving} {
		all := make([]*Setting, len(*list))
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

// called is what sentences call a parameter or a metric.
func (c *Conclusion) called(name string) string {
	text, _ := c.labels.Of(name)
	return text
}

// mostValue limits the width of a value in a sentence.
const mostValue = 60

// shortValues returns a short form of each long string among the listed values of the trials. It shows where similar strings differ.
func shortValues(file *spec.Spec, rows []results.Row) map[string]string {
	short := map[string]string{}
	for _, p := range file.Space.Parameters() {
		if p.Size < 2 || len(p.Text) <= mostValue {
			continue
		}
		var long, clean []string
		for i := range rows {
			v, _ := rows[i].Params.Get(p.Name)
			if text, _ := v.(string); len(text) > mostValue && short[text] == "" {
				long, short[text] = append(long, text), text
			}
		}
		slices.Sort(long)
		for _, text := range long {
			clean = append(clean, tabular.Clean(text))
		}
		for i, label := range tabular.ShortenAll(clean, mostValue) {
			short[long[i]] = label
		}
	}
	return short
}

// shortened returns a parameter's value for a sentence, in which a long string has a short form.
func (c *Conclusion) shortened(v any) any {
	if text, _ := v.(string); c.roles.short[text] != "" {
		return c.roles.short[text]
	}
	return v
}
