package analysis

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
)

// A part is the trials that share their values of the separate parameters (such as dataset=mnist) and of the compared parameters
// (such as optimizer=lion). Each part has its own ranking and winner.

// PartsOrSelf returns the summary for each value of the separate parameters, or c itself if there are none.
func (c *Conclusion) PartsOrSelf() []*Conclusion {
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
		part.Label, part.PartName = c.namer.partName(part.rows[0].Params, c.roles)
		part.conclude()
		c.Parts = append(c.Parts, part)
	}
	if c.hasSingleObjective() {
		c.compareParts()
	}
	c.joinParts()
}

// joinParts collects the results of the parts.
func (c *Conclusion) joinParts() {
	c.Configurations = nil
	c.ParetoFront = nil
	c.feasible = nil
	for _, part := range c.Parts {
		for _, s := range part.Configurations {
			copied := *s // the copy's name includes the separate parameters
			c.Configurations = append(c.Configurations, &copied)
			if slices.Contains(part.ParetoFront, s) {
				c.ParetoFront = append(c.ParetoFront, &copied)
			}
		}
		c.bestDiffersFromLast = c.bestDiffersFromLast || part.bestDiffersFromLast
		c.Adaptive = c.Adaptive || part.Adaptive
	}
	c.VaryingParams = append([]string{}, c.findVaryingParams()...)
	c.Count = len(c.Configurations)
	c.nameListedConfigurations()
	c.mergeEffectsOfParts()
	if len(withResult(c.Configurations)) > 0 {
		c.Table = c.buildPartsTable()
		c.composeText()
	}
}

// mergeEffectsOfParts collects the effects of the parts. A parameter for which no part shows an effect is unclear, unless
// all parts exclude one.
func (c *Conclusion) mergeEffectsOfParts() {
	if c.Parts == nil {
		return
	}
	c.Effects = []Effect{}
	var names []string
	for _, part := range c.Parts[:min(len(c.Parts), maxParts)] {
		for _, e := range part.Effects {
			e.PartName = part.PartName
			e.Sentence = part.effectSentence(&e)
			c.Effects = append(c.Effects, e)
		}
		for _, name := range slices.Concat(part.UnclearParams, part.NoEffectParams) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	c.UnclearParams, c.NoEffectParams = nil, nil
	for _, name := range names {
		mayHaveEffect := func(part *Conclusion) bool {
			return slices.Contains(part.VaryingParams, name) && !slices.Contains(part.NoEffectParams, name)
		}
		switch {
		case slices.ContainsFunc(c.Effects, func(e Effect) bool { return e.Parameter == name && e.Sentence != "" }):
		case slices.ContainsFunc(c.Parts, mayHaveEffect):
			c.UnclearParams = append(c.UnclearParams, name)
		default:
			c.NoEffectParams = append(c.NoEffectParams, name)
		}
	}
}

// maxParts limits the parts that the text covers.
const maxParts = 12

// partSentences names the Pareto front of each part.
func (c *Conclusion) partSentences() (sentences []string) {
	hasOneSeedRemark := false
	for _, part := range c.Parts[:min(len(c.Parts), maxParts)] {
		if part.leadSentence == "" {
			sentences = append(sentences, part.withPartPrefix("No trial has a result."))
			continue
		}
		sentences = append(sentences, part.withPartPrefix(part.leadSentence))
		for _, remark := range part.remarks {
			if remark == oneSeedSentence {
				hasOneSeedRemark = true
			} else {
				sentences = append(sentences, remark)
			}
		}
	}
	if more := len(c.Parts) - maxParts; more > 0 {
		sentences = append(sentences, fmt.Sprintf("%d more values of %s are not shown.", more, strings.Join(c.PartParams(), ", ")))
	}
	if hasOneSeedRemark {
		sentences = append(sentences, oneSeedSentence)
	}
	return sentences
}

// withPartPrefix returns a sentence about a part with the name of the part: "For dataset=mnist, no trial has a result."
func (c *Conclusion) withPartPrefix(sentence string) string {
	return "For " + c.Label + ", " + strings.ToLower(sentence[:1]) + sentence[1:]
}

// addPartNotes adds the notes of the parts. A note that several parts share is said once, and the table has the edges of ranges.
func (c *Conclusion) addPartNotes() {
	type note struct {
		part *Conclusion
		text string
	}
	var all []note
	for _, part := range c.Parts {
		for _, text := range part.Notes {
			if c.Table == nil || text != part.rangeEdgesNote() {
				all = append(all, note{part, text})
			}
		}
	}
	groups := groupBy(all, func(n note) string { return n.text })
	for _, same := range groups[:min(len(groups), maxParts)] {
		text := same[0].text
		if len(same) != len(c.Parts) {
			names := make([]string, len(same))
			for i, n := range same {
				names[i] = n.part.Label
			}
			text = (&Conclusion{Label: joinFirstFew(names)}).withPartPrefix(text)
		}
		c.Notes = append(c.Notes, text)
		if slices.Contains(same[0].part.lastValueNotes, same[0].text) {
			c.lastValueNotes = append(c.lastValueNotes, text)
		}
	}
	if more := len(groups) - maxParts; more > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("The parts have %s, which `--json` lists.", plural.Count(more, "more note")))
	}
}

// joinFirstFew lists the first few items, and counts the others.
func joinFirstFew(items []string) string {
	const shown = 3
	if len(items) <= shown+1 {
		return strings.Join(items, "; ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], "; "), len(items)-shown)
}

// MainEffectSentences returns the sentences about effects, unless there are parts and so many sentences that they would bury the table.
func (c *Conclusion) MainEffectSentences() []string {
	const maxSentences = 4
	if sentences := c.EffectSentences(); c.Table == nil || (len(sentences) <= maxSentences && c.ComparedParams() == nil) {
		return sentences
	}
	return nil
}
