package scrape

import (
	"bytes"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/internal/datasplit"
)

// metricName is a metric that is looked for by its name.
type metricName struct {
	text           string
	words          []string    // of text, as normalizeWord returns them
	keywords       []string    // those that tell the name apart
	suffixes       [][]byte    // a line with the name contains one of these
	digits         string      // that end the name in every spelling; they tell acc_17 from hundreds of similar names quickly
	lastPartOffset int         // offset of the last part of a name such as rollout/reward; 0 if the name has one part
	mayBeUnit      bool        // it may be the unit behind a number, as ns/op and tokens per second
	phase          Kind        // that the first word means, as val does in val_loss; 0 if it means none
	withoutPhase   *metricName // the name without its first word; nil if phase is 0
	withPhaseLast  *metricName // the name with its first word at the end, as loss_val for val_loss; nil if phase is 0
}

func newMetricName(text string) metricName {
	n := metricName{text: text}
	for from := 0; from < len(text); {
		start, end := nextCamelPart(text, from)
		if start == end {
			break
		}
		n.words = append(n.words, normalizeWord(text[start:end]))
		from = end
	}
	n.digits = strings.TrimSuffix(text[len(strings.TrimRight(text, "0123456789")):], "2") // R²
	n.keywords = distinctiveWords(text)
	// A line without the end of the last word cannot have the metric. The tail leaves out the
	// first letter, which may be a capital.
	if len(n.words) > 0 {
		tail := strings.TrimSuffix(n.words[len(n.words)-1], "g") // avg is average, too
		_, size := utf8.DecodeRuneInString(tail)
		tail = tail[size:]
		n.suffixes = [][]byte{[]byte(tail), []byte(strings.ToUpper(tail))}
		if exact := text[max(0, len(text)-len(tail)):]; exact != tail && exact != strings.ToUpper(tail) { // EpRet
			n.suffixes = append(n.suffixes, []byte(exact))
		}
		if before, is := strings.CutSuffix(tail, "2"); is { // R²
			n.suffixes = append(n.suffixes, []byte(before+"²"))
		}
		if before := strings.TrimRight(tail, "0123456789"); before != tail { // acc1, Acc@1, Acc-1
			n.suffixes = append(n.suffixes, []byte("@"+tail[len(before):]), []byte("-"+tail[len(before):]))
		}
		if m := len(tail) - 1; m > 0 && m < 3 { // IoU, mIoU
			n.suffixes = append(n.suffixes, []byte(tail[m-1:m]+strings.ToUpper(tail[m:])))
		}
	}
	n.lastPartOffset = strings.LastIndexByte(text, '/') + 1
	n.mayBeUnit = n.lastPartOffset > 0 || slices.Contains(n.words, "per")
	if len(n.words) > 1 {
		n.phase = Phase(n.words[0])
		if n.phase != 0 {
			rest := newMetricName(strings.Join(n.words[1:], "_"))
			n.withoutPhase = &rest
			n.withPhaseLast = &metricName{text: rest.text + "_" + n.words[0], words: append(slices.Clone(n.words[1:]), n.words[0])}
		}
	}
	return n
}

// mayMatch reports whether the line may have the metric. It is fast, because it runs for every
// line.
func (n *metricName) mayMatch(line []byte) bool {
	for _, tail := range n.suffixes {
		if bytes.Contains(line, tail) {
			return true
		}
	}
	return false
}

// hasPhaseSynonymIn reports whether a text names the metric's phase only with another word, such as eval for val. A program that prints
// both words means different data by them.
func (n *metricName) hasPhaseSynonymIn(text string) (has bool) {
	for word := range wordsIn(text[max(0, len(text)-maxExcerpt):]) {
		if normalizeWord(word) == n.words[0] {
			return false
		}
		has = has || Phase(word) == n.phase
	}
	return has
}

// nextWord returns the next word, a run of letters and digits, at or behind an offset.
func nextWord(s string, from int) (start, end int) {
	start = skipRun(s, from, false)
	return start, skipRun(s, start, true)
}

// wordsIn returns the words of a text one by one.
func wordsIn(text string) iter.Seq[string] {
	return strings.FieldsFuncSeq(text, func(r rune) bool { return !isWordRune(r) })
}

// distinctiveWords returns the words of a text that tell it apart from others, in order.
func distinctiveWords(text string) (words []string) {
	for word := range wordsIn(text) {
		word = normalizeWord(word)
		if !meanWords[word] && !fillerWords[word] {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return words
}

// NextWord returns where the next word or number begins at or behind an offset, and where it ends. If there is none, both are equal.
func NextWord(s string, from int) (start, end int) { return nextCamelPart(s, from) }

// nextCamelPart is like nextWord, but a word in camel case has several parts: val and Acc in valAcc.
func nextCamelPart(s string, from int) (start, end int) {
	start, end = nextWord(s, from)
	for i := start + 2; i < end; i++ {
		if 'A' <= s[i] && s[i] <= 'Z' && isLower(s[i-1]) && isLower(s[i-2]) {
			return start, i
		}
	}
	return start, end
}

func isLower(c byte) bool { return 'a' <= c && c <= 'z' }

// skipRun returns the end of the run of word characters that begins at an offset. If word is false,
// the run is of other characters.
func skipRun(s string, at int, word bool) int {
	for at < len(s) {
		c := s[at]
		if c < utf8.RuneSelf {
			if (isLetter(c) || isDigit(c)) != word {
				return at
			}
			at++
			continue
		}
		r, size := utf8.DecodeRuneInString(s[at:])
		if (c != boxDrawing && isWordRune(r)) != word { // a bar has many of these
			return at
		}
		at += size
	}
	return at
}

func isWordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// shortWords maps words to the short forms that programs print as well.
var shortWords = func() map[string]string {
	words := map[string]string{
		"accuracy": "acc", "average": "avg", "adjusted": "adj", "error": "err", "precision": "prec", "perplexity": "ppl", "map": "ap",
		"objective": "obj", "fb1": "f1",
	}
	maps.Insert(words, datasplit.Spellings())
	return words
}()

// normalizeWord returns the form in which words are compared.
func normalizeWord(word string) string {
	word = strings.ToLower(word)
	if short, is := shortWords[word]; is {
		return short
	}
	return word
}

// matchSimilarAt returns the end of the metric's name if its words stand at an offset of the line. Case
// does not matter, and a single separator, spaces, " @", or the dot and the space behind an abbreviation, may stand
// between the words. It returns 0 if other words stand there.
func (n *metricName) matchSimilarAt(line string, at int) (end int) {
	for _, word := range n.words {
		start, stop := nextCamelPart(line, at)
		gap := line[at:start]
		isApart := len(gap) > 1 && gap != " @" && strings.Trim(strings.TrimPrefix(gap, "."), " ") != ""
		if start == stop || isApart {
			return 0
		}
		printed := line[start:stop]
		if len(printed) > 2 && printed[0] == 'm' && word[0] != 'm' && 'A' <= printed[1] && printed[1] <= 'Z' {
			printed = printed[1:] // the mean: mIoU
		}
		for _, square := range []string{"^2", "²"} {
			if strings.HasPrefix(line[stop:], square) {
				printed, stop = printed+"2", stop+len(square)
			}
		}
		_, end := nextWord(line, stop)
		hasSuffix := end > stop+1 && strings.IndexByte("@-", line[stop]) >= 0
		if hasSuffix && isDigit(word[len(word)-1]) && word == normalizeWord(printed)+line[stop+1:end] {
			printed, stop = word, end // Acc@1 for acc1
		}
		hasOtherInitial := printed[0] < utf8.RuneSelf && printed[0]|0x20 != word[0]|0x20
		if len(printed) > 2*len(word)+8 || hasOtherInitial || normalizeWord(printed) != word {
			return 0
		}
		at = stop
	}
	if r, _ := utf8.DecodeRuneInString(line[at:]); isWordRune(r) {
		return 0 // a part of a longer word
	}
	return skipScoreSuffix(line, at)
}

// skipScoreSuffix returns the end of a name with the word that may follow it: f1-score, or f1_score.
func skipScoreSuffix(line string, at int) int {
	if end := at + len("-score"); end <= len(line) && (line[at] == '-' || line[at] == '_') && strings.EqualFold(line[at+1:end], "score") {
		return end
	}
	return at
}

// nameMatch is where a metric's name stands on a line.
type nameMatch struct {
	start, end int
	isSimilar  bool // the name is not exactly the metric's
	lacksPhase bool // only the name without its phase: the line or its block must say val for val_loss
	kind       Kind // Whole, or a lower kind if the name is a part of another one
}

// appendMatches returns the places of the metric's name on the line, from left to right, behind the places so far. In a table's
// section, such as rollout/, the rows have the name without the section.
func (n *metricName) appendMatches(line, section string, all []nameMatch) []nameMatch {
	earlierCount := len(all)
	if n.text == "" || !strings.Contains(line, n.digits) {
		return all
	}
	if n.lastPartOffset > 0 && section == n.text[:n.lastPartOffset] {
		last := newMetricName(n.text[n.lastPartOffset:])
		all = last.appendMatches(line, "", all)
		if len(all) > earlierCount {
			return all
		}
	}
	add := func(start, end int, similar bool) {
		kind := Whole
		if endsInName(line[:start]) && !(n.mayBeUnit && isDigit(line[start-1])) { // unlike 336.5MB/s
			kind = kindFromNamespace(line[:start])
		}
		if kind != 0 {
			all = append(all, nameMatch{start: start, end: end, isSimilar: similar, kind: kind})
		}
	}

	// The exact name takes precedence over similar ones.
	for from := 0; ; {
		i := strings.Index(line[from:], n.text)
		if i < 0 {
			break
		}
		start := from + i
		from = start + len(n.text)
		if r, _ := utf8.DecodeRuneInString(line[from:]); !isWordRune(r) && r != '_' {
			add(start, skipScoreSuffix(line, from), false)
		}
	}
	if len(all) > earlierCount || len(n.words) == 0 {
		return all
	}
	for start, end := nextWord(line, 0); start < end; start, end = nextWord(line, end) {
		stop := n.matchSimilarAt(line, start)
		if strings.HasPrefix(line[stop:], "/") {
			if at, _ := ValueInSlashedList(line, start, stop); at == 0 {
				continue
			}
		}
		if stop > 0 && !strings.HasPrefix(line[stop:], "_") {
			add(start, stop, true)
			end = stop
		}
	}
	if len(all) == earlierCount && n.phase != 0 { // loss_val for val_loss, or else loss
		all = n.withPhaseLast.appendMatches(line, "", all)
		lacksPhase := len(all) == earlierCount
		if lacksPhase {
			all = n.withoutPhase.appendMatches(line, "", all)
		}
		for i := range all[earlierCount:] {
			all[earlierCount+i].isSimilar = true
			all[earlierCount+i].lacksPhase = lacksPhase
			all[earlierCount+i].kind = Whole
		}
	}
	return all
}
