package scrape

import (
	"slices"
	"strings"
)

// A number in a table or a document has a path: the labels of its row and its column, or the keys that lead to it. A metric's name
// selects numbers by some segments of their paths, in order. Separators do not matter, so sums/acc_norm equals sums.acc_norm.

// segment is a part of a path.
type segment struct {
	text string
	// optional says that a full name does not need the segment, such as the column Value, or the index of a record that has a name.
	optional bool
}

// pathFit says how well a name matches a path.
type pathFit int

const (
	noFit      pathFit = iota
	partialFit         // the name leaves out some segments
	fullFit
)

// maxSegments bounds the length of a path that is matched.
const maxSegments = 32

// matchPath reports how well the name matches a path, and returns the segments that it leaves out. If needsLast is set, the name must
// end with the last segment.
func (n *metricName) matchPath(path []segment, needsLast bool) (how pathFit, omitted []string) {
	if len(path) > maxSegments || len(n.words) == 0 {
		return noFit, nil
	}

	// Backtrack over the segments that could spell the name's words in order. Failed attempts are remembered, which bounds the time.
	type attempt struct{ word, segment int }
	var failed []attempt
	var used [maxSegments]bool
	var match func(word, from int) bool
	match = func(word, from int) bool {
		if word == len(n.words) {
			return !needsLast || from == len(path)
		}
		if slices.Contains(failed, attempt{word, from}) {
			return false
		}
		for i := from; i < len(path); i++ {
			if length := countMatchingWords(n.words[word:], path[i].text); length > 0 && match(word+length, i+1) {
				used[i] = true
				return true
			}
		}
		failed = append(failed, attempt{word, from})
		return false
	}
	if !match(0, 0) {
		return noFit, nil
	}
	for i, s := range path {
		if !used[i] && !s.optional {
			omitted = append(omitted, s.text)
		}
	}
	if omitted != nil {
		return partialFit, omitted
	}
	return fullFit, nil
}

// countMatchingWords returns how many of the first words of a name a segment consists of; 0 if it has other words. A name may leave out a
// unit in brackets, and the word score.
func countMatchingWords(words []string, text string) (length int) {
	for at := 0; ; length++ {
		start, end := nextCamelPart(text, at)
		if start == end {
			return length
		}
		if word := normalizeWord(text[start:end]); length == len(words) || word != words[length] {
			endsInScore := word == "score" && end == len(text)
			if endsInScore || text[at:] == text[len(withoutUnit(text)):] {
				return length
			}
			return 0
		}
		at = end
	}
}

// endsWith reports whether a segment is the end of the name, and not all of it.
func (n *metricName) endsWith(text string) bool {
	for i := 1; i < len(n.words); i++ {
		if countMatchingWords(n.words[i:], text) == len(n.words)-i {
			return true
		}
	}
	return false
}

// withoutUnit returns a heading without the unit in brackets at its end: Latency (us).
func withoutUnit(heading string) string {
	if at := strings.IndexByte(heading, '('); at > 0 && strings.HasSuffix(heading, ")") && !hasDigit(heading[at:]) {
		return strings.TrimSpace(heading[:at])
	}
	return heading
}

// isValueKey reports whether a heading or a key only says that it has the value of its row or record, which a label names.
func isValueKey(text string) bool {
	return strings.EqualFold(text, "value") || strings.EqualFold(text, "score") || strings.EqualFold(text, "result")
}

// phaseOfSegment returns the phase that a segment names, as test_set does. A task such as sst2_dev names none.
func phaseOfSegment(text string) (phase Kind) {
	for word := range wordsIn(text) {
		word = normalizeWord(word)
		if kind := Phase(word); kind != 0 {
			phase = kind
		} else if !fillerWords[word] {
			return 0
		}
	}
	return phase
}

// lastPhase returns the phase that the last of several segments names; 0 if none does.
func lastPhase(texts []string) Kind {
	for _, text := range slices.Backward(texts) {
		if phase := phaseOfSegment(text); phase != 0 {
			return phase
		}
	}
	return 0
}

// maxRivals bounds the paths that a source remembers beside its own.
const maxRivals = 15

// recordRivals remembers the paths of other values that the metric's name matches as well as those of the series. counts says that
// the value is a point.
func (s *Source) recordRivals(v *Value, counts bool) {
	isAmongRecords := v.entry != nil && s.Entry != nil && s.Entry.Several
	if s.Path == nil || v.path == nil || isAmongRecords || v.compareRank(s.Kind, s.Form) != 0 {
		return
	}
	rivals := v.rivals
	switch {
	case !counts && kindIn(s.Label) == Mean && kindIn(v.Label) == Mean: // the first average stands for the whole table
	case !counts, v.Step.Says == noStep && !slices.EqualFunc(v.path, s.Path, equalButForDigits):
		rivals = append([][]string{v.path}, rivals...)
	}
	for _, path := range rivals {
		s.addRival(path)
	}
}

func (s *Source) addRival(path []string) {
	same := func(other []string) bool { return slices.Equal(other, path) }
	if len(s.Rivals) < maxRivals && !same(s.Path) && !slices.ContainsFunc(s.Rivals, same) {
		s.Rivals = append(slices.Clip(s.Rivals), path) // positions share the list
	}
}

// equalButForDigits reports whether two segments are the same in a series of evaluations, as checkpoint-100 and checkpoint-200 are.
func equalButForDigits(a, b string) bool {
	return strings.TrimRight(a, "0123456789") == strings.TrimRight(b, "0123456789")
}

// MatchingNames returns a name for each value of a table or a document that the metric's name matches, the recorded one first. It returns
// nothing if the metric is not read from such a structure.
func (s Source) MatchingNames(metric string) (names []string) {
	if s.Path == nil {
		return nil
	}
	paths := append([][]string{s.Path}, s.Rivals...)
	n := newMetricName(metric)
	needless := func(text string) bool { // all paths have it, and the metric's name does not
		words := newMetricName(text).words
		return len(paths) > 1 && len(words) > 0 && !slices.Contains(n.words, words[0]) && text != s.Path[len(s.Path)-1] &&
			!slices.ContainsFunc(paths, func(path []string) bool { return !slices.Contains(path, text) })
	}
	for _, path := range paths {
		names = append(names, strings.Join(slices.DeleteFunc(slices.Clone(path), needless), "/"))
	}
	return names
}
