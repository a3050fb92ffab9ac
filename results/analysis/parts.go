package analysis

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
)

// Each returns the summary for each value of the separate parameters, or c itself if there are none.
func (c *Conclusion) Each() []*Conclusion {
	if c.Parts != nil {
		return c.Parts
	}
	return []*Conclusion{c}
}

// Rows returns the trials that are summarized.
func (c *Conclusion) Rows() []results.Row { return c.rows }

// concludeParts summarizes each value of the separate parameters on its own.
func (c *Conclusion) concludeParts() {
	for _, ranking := range c.ranking.parts {
		part := newConclusion(ranking, c.namer)
		part.Label, part.For = c.namer.partName(part.rows[0].Params, c.roles)
		part.conclude()
		c.Parts = append(c.Parts, part)
	}
	if c.tabulates() {
		c.compareParts()
	}
	c.joinParts()
}

// joinParts collects the results of the parts.
func (c *Conclusion) joinParts() {
	c.Configurations = nil
	c.Tradeoffs = nil
	c.compared = nil
	for _, part := range c.Parts {
		for _, s := range part.Configurations {
			copied := *s // the copy's name includes the separate parameters
			c.Configurations = append(c.Configurations, &copied)
			if slices.Contains(part.Tradeoffs, s) {
				c.Tradeoffs = append(c.Tradeoffs, &copied)
			}
		}
		c.peaks, c.Adaptive = c.peaks || part.peaks, c.Adaptive || part.Adaptive
	}
	c.Names, c.Count = append([]string{}, c.varying()...), len(c.Configurations)
	c.nameListed()
	c.collectEffects()
	if len(withResult(c.Configurations)) > 0 {
		c.Table = c.tabulate()
		c.say()
	}
}

// collectEffects collects the effects of the parts. A parameter is unclear if no part shows anything about it.
func (c *Conclusion) collectEffects() {
	if c.Parts == nil {
		return
	}
	c.Effects, c.Unclear = []Effect{}, nil
	for _, part := range c.Parts[:min(len(c.Parts), mostParts)] {
		for _, e := range part.Effects {
			e.For = part.For
			e.Sentence = part.told(&e)
			c.Effects = append(c.Effects, e)
		}
		for _, name := range part.Unclear {
			if !slices.Contains(c.Unclear, name) {
				c.Unclear = append(c.Unclear, name)
			}
		}
	}
	c.Unclear = slices.DeleteFunc(c.Unclear, func(name string) bool {
		return slices.ContainsFunc(c.Effects, func(e Effect) bool { return e.Parameter == name && e.Sentence != "" })
	})
}

// mostParts limits the parts that the text covers.
const mostParts = 12

// partSentences names the Pareto front of each part.
func (c *Conclusion) partSentences() (said []string) {
	single := false
	for _, part := range c.Parts[:min(len(c.Parts), mostParts)] {
		if part.lead == "" {
			said = append(said, part.prefixed("No trial has a result."))
			continue
		}
		said = append(said, part.prefixed(part.lead))
		for _, remark := range part.remarks {
			if remark == oneSeed {
				single = true
			} else {
				said = append(said, remark)
			}
		}
	}
	if more := len(c.Parts) - mostParts; more > 0 {
		said = append(said, fmt.Sprintf("%d more values of %s are not shown.", more, strings.Join(c.Separate(), ", ")))
	}
	if single {
		said = append(said, oneSeed)
	}
	return said
}

// prefixed returns a sentence about a part with the name of the part: "For dataset=mnist, no trial has a result."
func (c *Conclusion) prefixed(sentence string) string {
	return "For " + c.Label + ", " + strings.ToLower(sentence[:1]) + sentence[1:]
}

// partNotes returns the notes of the parts. A note that several parts share is said once, and the table has the edges of ranges.
func (c *Conclusion) partNotes() (said []string) {
	type note struct {
		part *Conclusion
		text string
	}
	var all []note
	for _, part := range c.Parts {
		for _, text := range part.Notes {
			if c.Table == nil || text != part.edges() {
				all = append(all, note{part, text})
			}
		}
	}
	groups := groupBy(all, func(n note) string { return n.text })
	for _, same := range groups[:min(len(groups), mostParts)] {
		if len(same) == len(c.Parts) {
			said = append(said, same[0].text)
			continue
		}
		names := make([]string, len(same))
		for i, n := range same {
			names[i] = n.part.Label
		}
		said = append(said, (&Conclusion{Label: abridged(names)}).prefixed(same[0].text))
	}
	if more := len(groups) - mostParts; more > 0 {
		said = append(said, fmt.Sprintf("The parts have %s, which `--json` lists.", plural.Count(more, "more note")))
	}
	return said
}

// abridged lists the first few items, and counts the others.
func abridged(items []string) string {
	const shown = 3
	if len(items) <= shown+1 {
		return strings.Join(items, "; ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], "; "), len(items)-shown)
}

// MainEffects returns the sentences about effects, unless there are parts and so many sentences that they would bury the table.
func (c *Conclusion) MainEffects() []string {
	const most = 4
	if told := c.Told(); c.Table == nil || (len(told) <= most && c.Compared() == nil) {
		return told
	}
	return nil
}
