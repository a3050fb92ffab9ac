package scrape

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// manyValues is the number of values on a line after which the costly searches for each value's phase and label are skipped.
const manyValues = 16

// printedLine is a line with what it says about all of its values.
type printedLine struct {
	text      string
	step      Step
	maxKind   Kind   // the best kind that its values can have; 0 until it is asked for
	partLabel string // which fold or class the values are of
}

// addByName finds the metrics whose names are on the line.
func (s *Scanner) addByName(text string, step Step) {
	line := printedLine{text: text, step: step}
	s.mayBeRedrawn = s.batches != "" || (s.bar == barOpen && step.Says != noStep)
	if step.Says == stepMentioned && (s.bar != barNone || s.mayBeRedrawn) {
		line.step.Says = stepLabeled // the bar of an epoch is drawn again and again
	}
	for i := range s.names {
		s.claimedCount = len(s.found)
		s.nameMatches = s.names[i].appendMatches(text, s.state.Section, s.nameMatches[:0])
		for _, p := range s.nameMatches {
			s.addValueAt(&s.names[i], &line, p)
		}
	}
	if len(s.found) > len(s.names) && slices.ContainsFunc(s.found, func(v Value) bool { return v.hasKindWord }) {
		s.found = preferBareNames(s.found)
	}
	slices.SortStableFunc(s.found, func(a, b Value) int { return cmp.Compare(a.At, b.At) })
}

// addValueAt adds the value of a metric whose name stands at a place of the line, if there is one.
func (s *Scanner) addValueAt(name *metricName, line *printedLine, match nameMatch) {
	if s.addHistoryValues(name, line, match) {
		return
	}
	v := Value{Metric: name.text, Line: line.text, Step: line.step}

	// The number precedes the name: 0.98 accuracy with a deviation of 0.02
	if at := NumberOffsetBeforeName(line.text, match.start, match.end); at >= 0 && !name.mayBeUnit && !match.lacksPhase && s.bar == barNone {
		v.At = at
		v.Kind = Other
		v.Form = Spaced | s.stream
		s.addValue(v, line.text[at:])
		return
	}

	// Locate the number after the name, also in lists such as "loss, acc: 0.3, 0.9" and "Loss/Acc: 0.3/0.9". Offset 0 means none.
	numberAt, form, between := locateValueAfterName(line.text, match)
	hasSeveralNumbers := numberAt > 0 && startsWithTwoNumbers(line.text[numberAt:])
	if hasSeveralNumbers || strings.HasPrefix(line.text[match.end:], ",") {
		if at := numberOffsetInParallelLists(line.text, match); at > 0 {
			numberAt, form, between = at, Named, ""
		}
	}
	slashedAt, namesAt := ValueInSlashedList(line.text, match.start, match.end)
	if slashedAt > 0 {
		numberAt, form, between = slashedAt, Named, ""
		match.start = namesAt
		match.kind = Whole
		if before := strings.TrimRight(line.text[:namesAt], " "); Phase(trailingName(before)) != 0 { // of Train Loss/Acc, also the second one is of the training
			between = trailingName(before)
			match.start = len(before)
		}
	}

	// The name is a unit: 215 kb/s
	if numberAt == 0 || (form == Spaced && name.mayBeUnit) {
		if at := numberOffsetBeforeUnit(line.text, name, match); at >= 0 {
			s.addValueBeforeUnit(name, v, at)
			return
		}
	}

	// Several numbers follow, each for another data split.
	if s.bar == barNone && len(s.found) < manyValues {
		if numbers := s.numbersWithPhases(line.text, match); len(numbers) > 0 {
			s.addPhasedNumbers(name, line, match, v, numbers)
			return
		}
	}

	if numberAt == 0 || (form != Assigned && s.bar == barPart) {
		return
	}
	text := line.text[numberAt:]
	if slashedAt > 0 {
		text = firstSlashedNumber(text)
	}
	v.At = numberAt
	s.addValueAfterName(name, line, match, v, form, between, text)
}

// addPhasedNumbers adds a value for each number whose data split fits the metric's name.
func (s *Scanner) addPhasedNumbers(name *metricName, line *printedLine, match nameMatch, v Value, numbers []phasedNumber) {
	for _, number := range numbers {
		if name.phase != 0 && number.kind != name.phase {
			continue
		}
		v.At, v.Form = number.at, Similar|s.stream
		if kind, label := s.kindFromPrecedingWord(line.text, match, Named); kind == Other { // the absolute error is not the squared one
			v.Label = label
		}
		s.classifyAndAdd(name, line, match, &v, number.kind, Whole, firstSlashedNumber(line.text[number.at:]))
	}
}

// addValueAfterName gives the value at v.At its form, label and phase, and adds it unless the words around it rule it out.
// between has the words between the name and the number, and text begins with the number.
func (s *Scanner) addValueAfterName(name *metricName, line *printedLine, match nameMatch, v Value, form Form, between, text string) {
	if match.lacksPhase && cmp.Or(phaseIn(between), s.phaseAt(match.start)) != name.phase {
		return // before the searches of the line, because manyValues counts only the values that are added
	}
	kind, label := s.kindFromPrecedingWord(line.text, match, form)
	if kind == 0 || (form == Spaced && !isStandaloneValue(text)) {
		return
	}
	if s.bar == barLive && initialWords[label] {
		return
	}

	v.Form = form | s.stream
	v.Label = label
	v.hasKindWord = kind >= Mean
	if match.isSimilar || (name.mayBeUnit && form == Named) { // frame P: kb/s: 376 is less than 215 kb/s
		v.Form = min(form, Similar) | s.stream
	}
	if match.lacksPhase && name.hasPhaseSynonymIn(line.text[:v.At]) {
		v.Form = Synonym | s.stream
	}
	if kind == Whole && line.text[match.end] == '@' {
		kind = Other // mAP@0.5 is not mAP
	}

	// The words before the number may name its data split or its unit. Any others become its label.
	phase := phaseIn(between)
	if _, baseUnit := splitUnitPrefix(strings.TrimSpace(between)); between != "" && (baseUnit == "s" || baseUnit == "B/s" || baseUnit == "b/s") {
		v.Unit, between = strings.TrimSpace(between), "" // bw (KiB/s): 376
	}
	if phase == 0 {
		phase = s.phaseAt(match.start)
		if match.lacksPhase && (len(s.phases) == 0 || s.phases[0].at >= match.start) && s.bar == barNone {
			v.isGuess = s.state.markTitled(name.text)
		}
		v.Label = cmp.Or(strings.TrimSpace(label+" "+between), s.batches)
		if v.Label == "" && phase == 0 && line.step.Says <= stepMentioned && len(s.found) < manyValues {
			if over := meanOver.FindStringSubmatch(text[:min(len(text), maxExcerpt/2)]); over != nil {
				v.Label = over[1]
			} else if row := RowLabel(line.text[:v.At]); row != "" {
				v.Label = row
				kind = min(kind, Single)
			} else {
				v.Label = subjectOf(line.text[:match.start])
				v.hasLooseLabel = v.Label != ""
			}
		}
	}
	s.classifyAndAdd(name, line, match, &v, phase, kind, text)
}

// addValueBeforeUnit adds the number at an offset of the value's line, whose unit is the metric's name: 215 kb/s.
func (s *Scanner) addValueBeforeUnit(n *metricName, v Value, at int) {
	v.At = at
	v.Kind, v.Form = Whole, Spaced|s.stream
	v.hasLooseLabel = !n.mayBeUnit
	v.Label = subjectOf(v.Line[:at]) + strings.Repeat("'", len(s.found)-s.claimedCount)
	if s.bar == barLive {
		v.Kind = Running
	} else if !n.mayBeUnit {
		v.Kind = Other // 75166 bytes
	}
	s.addValue(v, v.Line[at:])
}

// rowLabel matches the word before the first of several names with values: LOC: precision: 94%; recall: 96%
var rowLabel = regexp.MustCompile(`(?:^|\s)(\pL[\w-]*): +\pL[\w-]*(?:[:=] *| +)(?:[\d.]|$)`)

// RowLabel returns the word with which a line says that its values are of one of several things, such as a class; empty if it does not.
func RowLabel(line string) string {
	if row := rowLabel.FindStringSubmatch(line); row != nil && isDistinctive(normalizeWord(row[1])) {
		return row[1]
	}
	return ""
}

// classifyAndAdd adds a value whose phase is known, with the kind that its line and its block give it. The text begins with its number.
func (s *Scanner) classifyAndAdd(n *metricName, line *printedLine, p nameMatch, v *Value, phase, kind Kind, text string) {
	if p.lacksPhase && phase != n.phase {
		return
	}
	if kind == Other && phase != 0 { // the kind says nothing of the data
		v.Label = phaseNames[phase] + v.Label
	}
	switch {
	case (s.bar == barLive || s.bar == barOpen) && v.Form != Assigned|OnStdout:
		v.Kind = Running
	case n.phase != 0: // the name itself says of which data the value is
		v.Kind = min(kind, Whole)
	default:
		v.Kind = combineKinds(kind, phase, line.step)
	}
	if v.Kind > TestedPart {
		if line.maxKind == 0 {
			line.maxKind, line.partLabel = s.batchOrFoldKind(line.text, v.At, phase, line.step)
		}
		isSummary := kind == Mean || s.state.readFoldSummary(text)
		isOfBatch := line.maxKind == Part || line.maxKind == TestedPart
		mayBeOfFold := !isSummary || line.partLabel != ""
		v.isOnFoldCurve = mayBeOfFold && s.isOnFoldCurve(v, line.partLabel)
		if line.maxKind < v.Kind && (isOfBatch || !v.isOnFoldCurve) {
			v.Kind, v.Label = line.maxKind, cmp.Or(line.partLabel, v.Label)
		}
		if !isSummary && !v.isOnFoldCurve {
			s.labelByBlock(v)
		}
	}
	if v.Kind == Part || v.Kind == TestedPart {
		mean := skipToRunningMean(text)
		awaitsLastBatch := len(mean) < len(text) && line.step.Says == noStep
		s.mayBeRedrawn = s.mayBeRedrawn || awaitsLastBatch // only the mean of the last batch counts
		text = mean
	}
	s.addValue(*v, text)
}

// combineKinds returns the kind of a value, from the kind that the words around the metric's name say and the phase
// that the line or its block says.
func combineKinds(kind, phase Kind, step Step) Kind {
	switch {
	case phase != 0 && (kind == Whole || kind == Mean):
		return phase
	case kind == Mean && step.Says != noStep: // of an epoch
		return Whole
	}
	return kind
}

// preferBareNames returns the values without those whose kind is a word before the name, if the line has the
// name alone, too: in Loss: 0.3, Val Loss: 0.4 the first one is loss.
func preferBareNames(found []Value) []Value {
	var alone []string // the metrics whose names stand alone
	for i := range found {
		if v := &found[i]; v.Kind == Whole && !v.hasKindWord && !slices.Contains(alone, v.Metric) {
			alone = append(alone, v.Metric)
		}
	}
	return slices.DeleteFunc(found, func(v Value) bool { return v.hasKindWord && slices.Contains(alone, v.Metric) })
}

// withoutSpacedThousands joins the groups of digits in the number that a text begins with.
func withoutSpacedThousands(text string) string {
	if strings.IndexByte(text[:min(len(text), 4)], ' ') <= 0 {
		return text
	}
	grouped := spacedThousands.FindString(text)
	if grouped == "" {
		return text
	}
	return strings.ReplaceAll(grouped[:len(grouped)-2], " ", "") + text[len(grouped)-2:]
}

// addValue adds a value if the text begins with its number, unless a longer name has claimed the number. The text is the rest of
// the line, or a cell of a table.
func (s *Scanner) addValue(v Value, text string) {
	for i := range s.found[:s.claimedCount] {
		if s.found[i].At == v.At {
			return
		}
	}
	text = withoutSpacedThousands(text)
	number, end, status := readValue(text, &s.state.DecimalMark)
	if status == noNumber && v.Label == bestLabel && strings.HasPrefix(text, "-") { // a solver has found no solution, only bounds
		number, status = math.NaN(), validNumber
	}
	if status == ambiguousNumber {
		s.learnDecimalMark(v.Line)
		number, end, status = readValue(text, &s.state.DecimalMark)
		if status == ambiguousNumber {
			s.state.recordAmbiguousLine(v.Line)
		}
	}
	if status != validNumber {
		return
	}
	if isSolverInfinity(number) {
		number = math.NaN()
	}
	unitFromName := v.Unit
	v.Number, v.Unit = readUnit(number, text, end)
	v.Unit = cmp.Or(v.Unit, unitFromName)
	v.keepsLast, v.isAveraged = slices.Contains(s.lastMetrics, v.Metric), slices.Contains(s.meanMetrics, v.Metric)
	s.found = append(s.found, v)
}

// spacedThousands matches a number with spaces between its thousands, and the beginning of its unit: 32 106 bytes
var spacedThousands = regexp.MustCompile(`^\d{1,3}(?: \d{3})+ [A-Za-z]`)

// isSolverInfinity reports whether a solver uses a number as infinity, because it has found no solution: 1e+50.
func isSolverInfinity(number float64) bool {
	size := math.Abs(number)
	return size >= 1e20 && size == math.Pow10(int(math.Round(math.Log10(size))))
}

// meanOver matches the words in brackets behind a number that say over what it is a mean: 2.1 [ms] (mean, across all requests).
var meanOver = regexp.MustCompile(`^[^(]* \(((?:mean|average|avg)\b[^)\d]*)\)`)

// runningMean matches the value of a batch with the mean so far behind it: 0.91 (0.85).
var runningMean = regexp.MustCompile(`^[^\s(]+ *\( *([-+.\deE]+)\)`)

// skipToRunningMean returns the text from the mean in brackets on that stands behind the value of a batch. It returns the whole text if
// there is none.
func skipToRunningMean(text string) string {
	if m := runningMean.FindStringSubmatchIndex(text[:min(len(text), 64)]); m != nil {
		return text[m[2]:]
	}
	return text
}

// qualifierPhrase matches words between a name and its value that say of what the value is: Accuracy on the test set: 0.9. They
// begin with a preposition or stand in brackets. A formula may follow: residuals (STDFIT) = sqrt(WSSR/ndf) : 0.07.
var qualifierPhrase = regexp.MustCompile(`^((?:(?i:on|of|for|over|in|after|at|with|score|value|no|en|sur|auf)\b|\)|@(?:[\d.]+:[\d.]+)?|\([^()]*\)|\[[^\[\]]*\])` +
	`(?:[^()\[\],;|{]|\([^()]*\)|\[[^\[\]]*\]){0,100}?)(?:[:=]| is )\s*([-+.\d'"\[]|[\w.]+(?:[:=] *\d|ensor\(|rray\(|loat\d*\()|(?i:nan|inf)\b)`)

// copula matches a word in place of a mark: accuracy is 0.9, accuracy is: 0.9
var copula = regexp.MustCompile(`^is(?: ?: ?| )`)

// settingBefore matches the value of a setting that stands before the metric's: 15: 94.5%
var settingBefore = regexp.MustCompile(`^\d[\d.,]*(?:: +| *= *)(?:\b|[-+.])`)

// locateValueAfterName returns the offset of the value behind a name, and the form in which it is printed. It
// returns 0 if no value can follow. Words may stand between the name and the value.
func locateValueAfterName(line string, p nameMatch) (from int, form Form, between string) {
	rest := line[p.end:]
	if dots := strings.TrimLeft(rest, " "); strings.HasPrefix(dots, "...") { // Objective......: 0.3
		rest = strings.TrimLeft(dots, ".")
	}
	bare := strings.TrimLeft(rest, "'\"`*")
	after := strings.TrimLeft(bare, " \t")
	if p.isSimilar && strings.HasPrefix(after, ".") { // Val. Acc.: 0.9
		after = strings.TrimLeft(after[1:], " ")
	}
	if after == "" {
		return 0, 0, ""
	}
	form = Named
	if mark, size := utf8.DecodeRuneInString(after); strings.ContainsRune("=:→≈~"+lineMarks, mark) {
		after = after[size:]
		if mark == '=' && len(bare) == len(rest) {
			form = Assigned
		}
		after = strings.TrimPrefix(after, ">") // loss => 0.3
	} else if is := copula.FindString(after); is != "" {
		after = after[len(is):]
	} else if of, is := strings.CutPrefix(after, "of "); is && of != "" && isDigit(of[0]) { // an accuracy of 0.93
		form, after = Spaced, of
	} else if words := qualifierPhrase.FindStringSubmatch(after); words != nil {
		between, after = words[1], after[len(words[0])-len(words[2]):]
		if setting := settingBefore.FindString(after); setting != "" { // Accuracy @ depth=15: 94.5%
			between, after = between+"="+strings.TrimRight(setting, ":= "), after[len(setting):]
		}
		form, between = Similar, strings.Trim(stepPhrase.ReplaceAllString(between, ""), " )(")
	} else if len(after) == len(bare) || len(bare) < len(rest) {
		return 0, 0, ""
	} else {
		form = Spaced
	}
	return len(line) - len(skipToMean(strings.TrimLeft(after, " \t"))), form, between
}

// stepPhrase matches words that explain when a value was measured, and not what it is: MRR at step 100: 0.3
var stepPhrase = regexp.MustCompile(`(?i)\b(?:at |after |in )?(?:epoch|step|iteration|iter|round|episode) *#?\d+|\b(?:at|after) \d+ (?:epoch|step|iteration|batche?|round|episode)s?\b`)

var (
	leadingNamedNumber = regexp.MustCompile(`^[A-Za-z]+[:=] *\d`)
	meanLabel          = regexp.MustCompile(`(?i)\b(?:mean|average|avg|overall|total|all)[:=]`)
)

// skipToMean returns the text from the mean on if the text is a list that has one: R:0.64 G:0.63 All:0.63, or min=3, avg=5. It
// returns any other text as it is.
func skipToMean(text string) string {
	if text != "" && isLetter(text[0]) && leadingNamedNumber.MatchString(text) {
		if mean := meanLabel.FindStringIndex(text); mean != nil {
			return strings.TrimLeft(text[mean[1]:], " ")
		}
	}
	return text
}

// beforeUnit matches a number right before its unit, perhaps with its deviation, a percent sign or a word between them:
// 4.505 ± 0.120 us/op, 99% aligned, 96% overall alignment, 120 effective words/s.
var beforeUnit = regexp.MustCompile(`(?:^|[\s(\[,])([-+]?\.?\d[\d.,]*(?:[eE][-+]?\d+)?)(?:%| *±.*)?( [a-z]+)? {0,2}$`)

// numberOffsetBeforeUnit returns where the number begins of which a metric such as ns/op is the unit; -1 if there is none.
func numberOffsetBeforeUnit(line string, n *metricName, p nameMatch) (from int) {
	start, end := nextWord(line, p.end)
	precedesWord := start == p.end+1 && end > start && line[p.end] == ' '
	beginsPhrase := (!n.mayBeUnit || n.phase != 0) && precedesWord
	if p.start == 0 || beginsPhrase {
		return -1
	}
	const reach = 48 // how far a unit may be from the beginning of its number
	from = max(0, p.start-reach)
	if m := beforeUnit.FindStringSubmatchIndex(line[from:p.start]); m != nil && (m[4] < 0 || n.mayBeUnit || meanWords[strings.TrimSpace(line[from:][m[4]:m[5]])]) {
		return from + m[2]
	}
	return -1
}

var (
	// unnamedFraction matches the end of a text with a fraction or a percentage that no name claims.
	unnamedFraction = regexp.MustCompile(`(?i)(?:^|[,;]|\b(?:achieve[sd]|reache[sd]|got|has|with|and) ) *(-?\d*\.\d+%?|\d+%) $`)
	// otherQuantity matches the text behind a name if its numbers belong to something else: a deviation, a sentence without
	// a colon or an equals sign, or further numbers with their names behind them.
	otherQuantity = regexp.MustCompile(`(?i)^ (?:[^\d:=]*\b(?:std|stdev|sd|deviation|variance)\b|(?:with|and|after|in|over)\b[^:=]*$|(?:\d*\.\d+%? \pL\S* ?)+$)`)
)

// NumberOffsetBeforeName returns where the value begins if it stands before the name from start to end, although numbers may follow: 0.98 accuracy
// with a standard deviation of 0.02. It returns -1 otherwise.
func NumberOffsetBeforeName(line string, start, end int) int {
	followsNumber := start >= 2 && line[start-1] == ' ' && (isDigit(line[start-2]) || line[start-2] == '%')
	if !followsNumber || !strings.HasPrefix(line[end:], " ") || len(line) > maxRow {
		return -1
	}
	if !otherQuantity.MatchString(line[end:]) {
		return -1
	}
	if m := unnamedFraction.FindStringSubmatchIndex(line[:start]); m != nil {
		return m[2]
	}
	return -1
}

// afterValue matches what follows a value among others: a separator, or the next name with its number. Other words make it a sentence,
// as in "loss nan detected".
var afterValue = regexp.MustCompile(`(?i)^(?:\s*(?:[,;|)(/-]|$)|\t|  |(?: [\pL][\w/@.-]*){1,2}[:= ] *[-+]?(?:\.?\d|nan\b|inf\b))`)

// isStandaloneValue reports whether the number that s begins with is a value rather than a count of
// something. A value has a fraction, is not finite, or only punctuation or a gap follows it.
func isStandaloneValue(s string) bool {
	end := strings.IndexAny(s, " \t,;|)")
	if end < 0 {
		return true
	}
	if isNonFinite(s[:end]) {
		return afterValue.MatchString(s[end:])
	}
	endsInPunctuation := s[end] != ' ' && s[end] != '\t'
	return strings.ContainsAny(s[:end], ".e%") || endsInPunctuation || strings.HasPrefix(s[end:], "  ") || strings.TrimSpace(s[end:]) == ""
}
