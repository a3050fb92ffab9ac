package scrape

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/trainer/protocol"
)

// Everything is the name of a rule that finds all metrics that a program prints with a name: loss=0.3, Val Loss: 0.35,
// loss 0.3 acc 0.9, and the columns of tables.
const Everything = "*"

// maxDiscovered bounds the metrics that are found without a rule of their own.
const maxDiscovered = 100

// withLabel matches a name of up to four words, perhaps with its unit or its data in brackets, the sign or the space behind it, and the beginning of a
// value.
var withLabel = regexp.MustCompile(`(?:^|[^\w./@%-])([A-Za-z][\w./@%-]*(?: [A-Za-z][\w./@%-]*){0,3})(?: \([A-Za-z][^()]{0,30}\))?(["'\x60*]*\s*[=:]\s*["'\x60*]*| +)(?:[-+.\d\[]|(?i:nan|inf|tensor|array|np\.|<tf))`)

// head matches the first word of a phrase that says of what it is: Accuracy of the network on the 10000 test images, and the squared error (MSE) on
// the test set
var head = regexp.MustCompile(`(?:^|[,;:|([{>-])\s*((?:[A-Za-z]\w* )?[A-Za-z]\w*)\)? (?:of|on|over|for|after) [^,;:|([{>=]*$`)

// atStep matches a phrase that says when a value was measured: Loss after epoch 3 is 0.5.
var atStep = regexp.MustCompile(`(?:^|[,;:|([{>-])\s*((?:[A-Za-z]\w* )?[A-Za-z]\w*) (?:after|at|in|for|on) [A-Za-z][\w ]*\d+(?:/\d+)?(?:\s*[:=]| is| was)\s*[-+.\d]`)

// connecting are words that stand around a name in a sentence, as in: finished with reward 3, and the accuracy is 0.9.
var connecting = regexp.MustCompile(`(?i)^(?:(?:the|a|an|with|and|in|to|took|takes|seconds?|secs?|s|ms|min|minutes|finished|completed)(?: |$))+|(?:^| )(?:is|was|are)$`)

// discover finds the names on a line that have no rule. They have a scanner of their own, so that they change nothing in
// how the other metrics are read.
func (s *Scanner) discover(line []byte) {
	text := string(PlainText(line))
	if raises(text) || s.discoverTable(text) {
		return
	}
	for _, m := range withLabel.FindAllStringSubmatchIndex(text, -1) {
		sign, value := text[m[4]], text[m[5]:]
		from := m[2]
		if (sign != ':' && sign != ' ') || strings.TrimSpace(text[m[4]:m[5]]) == "=" { // only the last word is the name
			from += strings.LastIndexByte(text[m[2]:m[3]], ' ') + 1
		}
		from += strings.LastIndex(text[from:m[3]], "..") + 1
		for from < m[3] && text[from] == '.' { // Evaluating...epoch:20
			from++
		}
		to := m[3]
		if sign == ':' && !isStep(text[from:to]) {
			if of := head.FindStringSubmatchIndex(text[:to]); of != nil && of[2] < from && !quantifiers[strings.ToLower(text[of[2]:of[3]])] {
				from, to = of[2], of[3] // the label is longer than a name
			}
		}
		rest := text[:from]
		for _, name := range listedIn(text[from:to], value) {
			if sign == ' ' {
				name = connecting.ReplaceAllString(connecting.ReplaceAllString(name, ""), "")
			}
			name = s.newName(name)
			if name == "" || inCall(rest) {
				continue
			}
			marks := s.state.Marks
			_, end, r := readValue(value, &marks)
			isTime := r == whole && (strings.HasPrefix(value[end:], ":") || strings.HasPrefix(value[end:], "it [")) // 12:30, or Validating: 3it [00:01
			aligned := m[5]-m[4] > 1 && strings.TrimSpace(rest) == ""                                               // a row of a table, with the number in its column
			inSentence := false
			if hasNoSign := strings.TrimSpace(text[m[4]:m[5]]) == ""; hasNoSign {
				inSentence = !strings.Contains(value[:end], ".") || aligned || (!endsPhrase(rest) && !inPairs(text, from))
			}
			if r != whole || isTime || inSentence {
				break
			}
			s.find(name)
		}
	}
	if !slices.ContainsFunc([]string{" after ", " at ", " in ", " for ", " on "}, func(word string) bool { return strings.Contains(text, word) }) {
		return // most lines stop here, before the slow expression
	}
	for _, m := range atStep.FindAllStringSubmatch(text, -1) {
		s.find(s.newName(connecting.ReplaceAllString(m[1], "")))
	}
}

// discoverTable finds the names above the numbers of a table, when its first row is printed. It reports whether the line is such a row.
func (s *Scanner) discoverTable(line string) bool {
	above := &s.state.Above
	if strings.Contains(line, "|") && hasDigit(line) { // | ep_rew_mean | 21.3 |
		if cells := split(onlyCells(line)); len(cells) == 2 && isNumber(cells[1].Text) && !isNumber(lastName(cells[0].Text)) {
			s.find(s.newName(cells[0].Text))
			return true
		}
	}
	if t := &s.rest.state.Table; len(*above)+len(t.Headings) > 0 && hasDigit(line) {
		inner := onlyCells(line)
		if t.namesRow(s, inner) {
			return true
		}
		if *above != "" {
			heads, _ := s.rest.headings(onlyCells(*above))
			cells, _, isRow := heads.row(inner)
			named := isRow && heads.namesValue(s, inner, cells)
			for i, h := range heads.Headings {
				if isRow && !named && isNumber(cells[i].Text) {
					s.find(s.newName(strings.Trim(h.Text, " ():#")))
				}
			}
			if isRow {
				s.rest.byRules([]byte(*above)) // the scanner did not know it for headings
				*above = ""
				return true
			}
		}
	}
	switch {
	case strings.Trim(line, ruleMarks) == "":
	case len(line) > maxRow, !strings.Contains(line, "  ") && !strings.ContainsAny(line, "\t|,"):
		*above = ""
	default:
		*above = ""
		if t, _ := s.rest.headings(onlyCells(line)); len(t.Headings) > 1 {
			*above = line
		}
	}
	return false
}

// namesRow finds the name of a row that has a value of its own, and not one in each column: accuracy   0.91   200.
func (t *table) namesRow(s *Scanner, line string) bool {
	if t.Steps || len(t.Headings) < 2 {
		return false
	}
	cells, label, isRow := t.row(line)
	if isRow && t.namesValue(s, line, cells) {
		return true
	}
	numbers := 0
	for _, c := range cells {
		if isNumber(c.Text) {
			numbers++
		}
	}
	if !isRow || label == "" || !isLetter(label[0]) || 2*numbers > len(t.Headings) {
		return false
	}
	s.find(s.newName(label))
	return true
}

// namesValue finds the name of a row whose labels say what its column Value has: sums/acc. It reports whether the row is such a one.
func (t *table) namesValue(s *Scanner, line string, cells []Cell) bool {
	if !slices.ContainsFunc(t.Headings, func(h Cell) bool { return strings.EqualFold(h.Text, "value") }) {
		return false
	}
	next := *t // the row has not been read yet
	row := next.labelled(line, cells, "")
	labels := row.names()
	if len(labels) < 2 {
		return false
	}
	s.find(s.newName(strings.TrimLeft(labels[0], "- ") + "/" + labels[len(labels)-1]))
	return true
}

// newName returns the name of a metric for words on a line; empty if it can be none, or is known.
func (s *Scanner) newName(words string) string {
	name := words
	isPlainWord := len(name) > 1 && strings.Trim(name[1:], "abcdefghijklmnopqrstuvwxyz") == ""
	if strings.Contains(name, " ") || isPlainWord {
		name = strings.ToLower(strings.ReplaceAll(name, " ", "_"))
	}
	if !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return "" // it is no text
	}
	if name == "" || len(s.rest.state.Names) >= s.room || len(name) > protocol.MaxName/4 || isStep(name) || s.rest.knows(name) || s.knows(name) {
		return ""
	}
	return name
}

// find gives a metric a rule from this line on. An empty name is none.
func (s *Scanner) find(name string) {
	if name == "" {
		return
	}
	if rest := &s.rest.state; len(rest.Names) == 0 { // without a name, it has not followed the epochs
		rest.Epoch = s.state.Epoch
		rest.Fractions = s.state.Fractions
		rest.Reached = s.state.Reached
	}
	s.rest.state.Names = append(slices.Clip(s.rest.state.Names), name) // positions share the list
	s.rest.addName(name)
}

// testPrefix begins the name of a metric's values on the test data.
const testPrefix = "test_"

// withTestNames adds each value on the test data again under a name that says so: test_acc for "[Test] acc: 0.9". Under the printed
// name, the validation values take precedence, so the test values would be lost.
func (s *Scanner) withTestNames(found []Value) []Value {
	if len(s.names)+len(s.patterns) == 0 { // an objective is yet to be proposed from the names, and test_acc would win over acc
		return found
	}
	for _, v := range found {
		if v.Kind != Test || phaseIn(v.Metric) != 0 {
			continue
		}
		v.Metric = testPrefix + v.Metric
		hasPattern := slices.ContainsFunc(s.patterns, func(p pattern) bool { return p.metric == v.Metric })
		if hasPattern || s.knows(v.Metric) || s.rest.knows(v.Metric) || len(v.Metric) > protocol.MaxName {
			continue
		}
		v.Kind, v.Form = Whole, min(v.Form, Similar|s.out) // as a rule for that name would read it
		v.last = false
		v.mean = false
		v.renamed = true
		found = append(found, v)
	}
	return found
}

// inCall reports whether a text ends within the brackets of a call. Programs print their settings like this, not their
// metrics: Namespace(lr=0.1, epochs=3).
func inCall(text string) bool {
	open := strings.LastIndexByte(text, '(')
	return open > 0 && isLetter(text[open-1]) && strings.IndexByte(text[open:], ')') < 0
}

var (
	// pairs matches names and numbers by turns, as print("epoch", epoch, "loss", loss) prints them. Brackets are hidden.
	pairs = regexp.MustCompile(`^\s*(?:[\d.:_]+\s+)*(?:[A-Za-z][\w./@%-]*(?: [A-Za-z][\w./@%-]*){0,3}\s+(?:[-+]?[\d.]+(?:e[-+]?\d+)?(?:/\d+)?%?|nan|inf|\w*_+)(?:\s+|$))+$`)
	// brackets match what may stand in them beside a number, and between what the parts of a line stand.
	brackets = regexp.MustCompile(`\([^()]*\)|\[[^\[\]]*\]`)
	between  = regexp.MustCompile(`[,;:|>]| - `)
)

// inPairs reports whether a name stands among other names, each with its number.
func inPairs(text string, at int) bool {
	text = brackets.ReplaceAllStringFunc(text, func(part string) string { return strings.Repeat("_", len(part)) })
	from, to := 0, len(text)
	for _, m := range between.FindAllStringIndex(text, -1) {
		if m[1] <= at {
			from = m[1]
		} else if m[0] >= at {
			to = min(to, m[0])
		}
	}
	return pairs.MatchString(text[from:to])
}

// endsPhrase reports whether a name may begin behind a text.
func endsPhrase(text string) bool {
	text = strings.TrimRight(text, " \t")
	return text == "" || strings.IndexByte(",;:|([{>-", text[len(text)-1]) >= 0
}

// knows reports whether a rule looks for a name, perhaps in another spelling.
func (s *Scanner) knows(text string) bool {
	words := newName(text).words
	return slices.ContainsFunc(s.names, func(n name) bool { return slices.Equal(n.words, words) })
}

// addName adds a rule for a name. If a longer name ends in a shorter one ("val loss" and "loss"), the longer one must be
// tried first.
func (s *Scanner) addName(text string) {
	n := newName(text)
	i := slices.IndexFunc(s.names, func(other name) bool { return len(other.text) < len(text) })
	if i < 0 {
		i = len(s.names)
	}
	s.names = slices.Insert(s.names, i, n)
}

// page returns the state that the lines so far leave for later ones.
func (s *Scanner) page() page {
	p := s.state
	if s.rest != nil {
		rest := s.rest.state
		p.Rest = &rest
	}
	return p
}

// resume sets the state that earlier lines left.
func (s *Scanner) resume(p page) {
	s.state = p
	s.state.Document.Lines = slices.Clip(p.Document.Lines) // positions share the list
	if s.rest == nil || p.Rest == nil {
		return
	}
	s.rest.resume(*p.Rest)
	for _, name := range p.Rest.Names {
		s.rest.addName(name)
	}
}
