package scrape

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/internal/lazyregexp"
	"swath/trainer/protocol"
)

// Everything is the name of a rule that finds all metrics that a program prints with a name: loss=0.3, Val Loss: 0.35,
// loss 0.3 acc 0.9, and the columns of tables.
const Everything = "*"

// MaxDiscovered bounds the metrics of a stream that are found without a rule of their own. Scripts may print hundreds of settings before
// their first metric.
const MaxDiscovered = 300

// labeledValue matches a name of up to four words, perhaps with its unit or its data in brackets, the sign or the space behind it, and the beginning of a
// value.
var labeledValue = regexp.MustCompile(`(?:^|[^\w./@%-])([A-Za-z][\w./@%-]*(?: [A-Za-z][\w./@%-]*){0,3})(?: \([A-Za-z][^()]{0,30}\))?(["'\x60*]*\s*[=:]\s*["'\x60*]*| +)(?:[-+.\d\[]|(?i:nan|inf|tensor|array|np\.|<tf))`)

// phraseHead matches the first word of a phrase that says of what it is: Accuracy of the network on the 10000 test images, and the squared error (MSE) on
// the test set
var phraseHead = regexp.MustCompile(`(?:^|[,;:|([{>-])\s*((?:[A-Za-z]\w* )?[A-Za-z]\w*)\)? (?:of|on|over|for|after) [^,;:|([{>=]*$`)

// logLevel is the pattern of the level with which a logger begins a message.
const logLevel = `\b(?:DEBUG|INFO|WARNING)`

// atStep matches a phrase that says when a value was measured: Loss after epoch 3 is 0.5. It may follow a log level.
var atStep = regexp.MustCompile(`(?:^|[,;:|([{>-]|` + logLevel + ` )\s*((?:[A-Za-z]\w* )?[A-Za-z]\w*) (?:after|at|in|for|on) [A-Za-z][\w ]*\d+(?:/\d+)?(?:\s*[:=]| is| was)\s*[-+.\d]`)

// connectingWords are words that stand around a name in a sentence, as in: finished with reward 3, and the accuracy is 0.9.
var connectingWords = regexp.MustCompile(`(?i)^(?:(?:the|a|an|with|and|in|to|took|takes|seconds?|secs?|s|ms|min|minutes|finished|completed)(?: |$))+|(?:^| )(?:is|was|are)$`)

// discoverNames finds the names on a line that have no rule. They have a scanner of their own, so that they change nothing in
// how the other metrics are read.
func (s *Scanner) discoverNames(line []byte) {
	text := string(PlainText(line))
	if isExceptionLine(text) || s.discoverTable(text) {
		return
	}
	for _, m := range labeledValue.FindAllStringSubmatchIndex(text, -1) {
		labelStart, labelEnd := m[2], m[3]
		delimiter := text[m[4]:m[5]]
		value := text[m[5]:]
		from, to := nameSpanInLabel(text, labelStart, labelEnd, delimiter)
		before := text[:from]
		for _, name := range expandSlashedLabel(text[from:to], value) {
			if delimiter[0] == ' ' {
				name = connectingWords.ReplaceAllString(connectingWords.ReplaceAllString(name, ""), "")
			}
			name = s.unknownMetricName(name)
			if name == "" || endsInsideCall(before) {
				continue
			}
			marks := s.state.DecimalMark
			_, end, status := readValue(value, &marks)
			isTime := status == validNumber && (strings.HasPrefix(value[end:], ":") || strings.HasPrefix(value[end:], "it [")) // 12:30, or Validating: 3it [00:01
			aligned := len(delimiter) > 1 && strings.TrimSpace(before) == ""                                                   // a row of a table, with the number in its column
			inSentence := false
			if hasNoSign := strings.TrimSpace(delimiter) == ""; hasNoSign {
				inSentence = !strings.Contains(value[:end], ".") || aligned || (!endsPhrase(before) && !isAmongPairs(text, from))
			}
			if status != validNumber || isTime || inSentence {
				break
			}
			s.addDiscoveredName(name)
		}
	}
	if !slices.ContainsFunc([]string{" after ", " at ", " in ", " for ", " on "}, func(word string) bool { return strings.Contains(text, word) }) {
		return // most lines stop here, before the slow expression
	}
	for _, m := range atStep.FindAllStringSubmatch(text, -1) {
		s.addDiscoveredName(s.unknownMetricName(connectingWords.ReplaceAllString(m[1], "")))
	}
}

// nameSpanInLabel returns where the metric's name is, given the words before a value and the delimiter that follows them.
func nameSpanInLabel(text string, labelStart, labelEnd int, delimiter string) (from, to int) {
	sign := delimiter[0]
	from = labelStart
	if (sign != ':' && sign != ' ') || strings.TrimSpace(delimiter) == "=" { // only the last word is the name
		from += strings.LastIndexByte(text[labelStart:labelEnd], ' ') + 1
	}
	from += strings.LastIndex(text[from:labelEnd], "..") + 1
	for from < labelEnd && text[from] == '.' { // Evaluating...epoch:20
		from++
	}
	to = labelEnd
	if sign == ':' && !isStepName(text[from:to]) {
		start := max(0, strings.LastIndexAny(text[:to], ",;:|([{>")) // a phrase has none of these, and the line may be long
		phrase := text[start:to]
		if of := phraseHead.FindStringSubmatchIndex(phrase); of != nil && start+of[2] < from && !quantifiers[strings.ToLower(phrase[of[2]:of[3]])] {
			from, to = start+of[2], start+of[3] // the label is longer than a name
		}
	}
	return from, to
}

// discoverTable finds the names above the numbers of a table, when its first row is printed. It reports whether the line is such a row.
func (s *Scanner) discoverTable(line string) bool {
	headingLine := &s.state.HeadingLine
	if strings.Contains(line, "|") && hasDigit(line) { // | ep_rew_mean | 21.3 |
		if cells := splitCells(trimTableBorders(line)); len(cells) == 2 && isNumber(cells[1].Text) && !isNumber(trailingName(cells[0].Text)) {
			s.addDiscoveredName(s.unknownMetricName(cells[0].Text))
			return true
		}
	}
	if t := &s.discovery.state.Table; len(*headingLine)+len(t.Headings) > 0 && hasDigit(line) {
		inner := trimTableBorders(line)
		if t.discoverRowName(s, inner) {
			return true
		}
		if *headingLine != "" {
			heads, _ := s.discovery.parseHeadings(trimTableBorders(*headingLine))
			cells, _, isRow := heads.parseRow(inner)
			named := isRow && heads.discoverValueName(s, inner, cells)
			for i, h := range heads.Headings {
				if isRow && !named && isNumber(cells[i].Text) {
					s.addDiscoveredName(s.unknownMetricName(strings.Trim(h.Text, " ():#")))
				}
			}
			if isRow {
				s.discovery.findByRules([]byte(*headingLine)) // the scanner did not know it for headings
				*headingLine = ""
				return true
			}
		}
	}
	switch {
	case strings.Trim(line, ruleMarks) == "": // a rule may separate the headings from the first row
	case len(line) > maxRow, !strings.Contains(line, "  ") && !strings.ContainsAny(line, "\t|,"):
		*headingLine = ""
	default:
		*headingLine = ""
		if t, _ := s.discovery.parseHeadings(trimTableBorders(line)); len(t.Headings) > 1 {
			*headingLine = line
		}
	}
	return false
}

// discoverRowName finds the name of a row that has a value of its own, and not one in each column: accuracy   0.91   200.
func (t *table) discoverRowName(s *Scanner, line string) bool {
	if t.HasSteps || len(t.Headings) < 2 {
		return false
	}
	cells, label, isRow := t.parseRow(line)
	if isRow && t.discoverValueName(s, line, cells) {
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
	s.addDiscoveredName(s.unknownMetricName(label))
	return true
}

// discoverValueName finds the name of a row whose labels say what its column Value has: sums/acc. It reports whether the row is such a one.
func (t *table) discoverValueName(s *Scanner, line string, cells []Cell) bool {
	if !slices.ContainsFunc(t.Headings, func(h Cell) bool { return strings.EqualFold(h.Text, "value") }) {
		return false
	}
	next := *t // the row has not been read yet
	row := next.labelRow(line, cells, "")
	labels := row.names()
	if len(labels) < 2 {
		return false
	}
	s.addDiscoveredName(s.unknownMetricName(strings.TrimLeft(labels[0], "- ") + "/" + labels[len(labels)-1]))
	return true
}

// unknownMetricName returns the name of a metric for words on a line; empty if it can be none, or is known.
func (s *Scanner) unknownMetricName(words string) string {
	name := words
	isPlainWord := len(name) > 1 && strings.Trim(name[1:], "abcdefghijklmnopqrstuvwxyz") == ""
	if strings.Contains(name, " ") || isPlainWord {
		name = strings.ToLower(strings.ReplaceAll(name, " ", "_"))
	}
	if !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return "" // it is no text
	}
	if name == "" || s.state.TooManyNames || len(name) > protocol.MaxName/4 || isStepName(name) || s.discovery.hasName(name) || s.hasName(name) {
		return ""
	}
	return name
}

// addDiscoveredName gives a metric a rule from this line on. An empty name is none.
func (s *Scanner) addDiscoveredName(name string) {
	if name == "" || passwordName().MatchString(name) {
		return
	}
	if len(s.discovery.state.Names) >= MaxDiscovered {
		s.state.TooManyNames = true
		return
	}
	if rest := &s.discovery.state; len(rest.Names) == 0 { // without a name, it has not followed the epochs
		rest.Epoch = s.state.Epoch
		rest.Fractions = s.state.Fractions
		rest.ExactEpoch = s.state.ExactEpoch
	}
	s.discovery.state.Names = append(slices.Clip(s.discovery.state.Names), name) // positions share the list
	s.discovery.addName(name)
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
		if hasPattern || s.hasName(v.Metric) || s.discovery.hasName(v.Metric) || len(v.Metric) > protocol.MaxName {
			continue
		}
		v.Kind, v.Form = Whole, min(v.Form, Similar|s.stream) // as a rule for that name would read it
		v.keepsLast = false
		v.isAveraged = false
		v.isRenamed = true
		found = append(found, v)
	}
	return found
}

// endsInsideCall reports whether a text ends within the brackets of a call. Programs print their settings like this, not their
// metrics: Namespace(lr=0.1, epochs=3).
func endsInsideCall(text string) bool {
	open := strings.LastIndexByte(text, '(')
	return open > 0 && isLetter(text[open-1]) && strings.IndexByte(text[open:], ')') < 0
}

var (
	// nameValuePairs matches names and numbers by turns, as print("epoch", epoch, "loss", loss) prints them. Brackets are hidden.
	nameValuePairs = regexp.MustCompile(`^\s*(?:[\d.:_]+\s+)*(?:[A-Za-z][\w./@%-]*(?: [A-Za-z][\w./@%-]*){0,3}\s+(?:[-+]?[\d.]+(?:e[-+]?\d+)?(?:/\d+)?%?|nan|inf|\w*_+)(?:\s+|$))+$`)
	// brackets match what may stand in them beside a number, and partSeparator what separates the parts of a line.
	brackets      = regexp.MustCompile(`\([^()]*\)|\[[^\[\]]*\]`)
	partSeparator = regexp.MustCompile(`[,;:|>]| - `)
)

// isAmongPairs reports whether a name stands among other names, each with its number.
func isAmongPairs(text string, at int) bool {
	text = brackets.ReplaceAllStringFunc(text, func(part string) string { return strings.Repeat("_", len(part)) })
	from, to := 0, len(text)
	for _, m := range partSeparator.FindAllStringIndex(text, -1) {
		if m[1] <= at {
			from = m[1]
		} else if m[0] >= at {
			to = min(to, m[0])
		}
	}
	return nameValuePairs.MatchString(text[from:to])
}

// endsPhrase reports whether a name may begin behind a text.
func endsPhrase(text string) bool {
	text = strings.TrimRight(text, " \t")
	return text == "" || strings.IndexByte(",;:|([{>-", text[len(text)-1]) >= 0
}

// hasName reports whether a rule looks for a name, perhaps in another spelling.
func (s *Scanner) hasName(text string) bool {
	words := newMetricName(text).words
	return slices.ContainsFunc(s.names, func(n metricName) bool { return slices.Equal(n.words, words) })
}

// addName adds a rule for a name. If a longer name ends in a shorter one ("val loss" and "loss"), the longer one must be
// tried first.
func (s *Scanner) addName(text string) {
	n := newMetricName(text)
	i := slices.IndexFunc(s.names, func(other metricName) bool { return len(other.text) < len(text) })
	if i < 0 {
		i = len(s.names)
	}
	s.names = slices.Insert(s.names, i, n)
}

// saveState returns the state that the lines so far leave for later ones.
func (s *Scanner) saveState() scanState {
	p := s.state
	if s.discovery != nil {
		rest := s.discovery.state
		p.Discovery = &rest
	}
	return p
}

// restoreState sets the state that earlier lines left.
func (s *Scanner) restoreState(p scanState) {
	s.state = p
	s.state.Document.Lines = slices.Clip(p.Document.Lines) // positions share the list
	if s.discovery == nil || p.Discovery == nil {
		return
	}
	s.discovery.restoreState(*p.Discovery)
	for _, name := range p.Discovery.Names {
		s.discovery.addName(name)
	}
}

// passwordName matches the names under which a script may print a password that is a number. Everybody gets the metrics of a sweep.
// It is narrower than the rule for the names of secrets, because num_token and pass are metrics.
var passwordName = lazyregexp.New(`(?i:passw(or)?d|passphrase|api_?key)$|^[A-Z_]*([A-Z_]PASS|_PWD?|TOKEN|SECRET)$`)
