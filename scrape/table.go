package scrape

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// table is a table that is being printed: what its headings say, and where they stand.
type table struct {
	Headings []Cell `json:"headings,omitempty"`
	// Lined says that lines separate the columns: | loss | acc |.
	Lined bool `json:"lined,omitempty"`
	// Commas says that commas separate them.
	Commas bool `json:"commas,omitempty"`
	// HasSteps says that a column has steps. Such a table grows while the program trains, and other
	// lines may stand between its rows. Any other table ends with its last row.
	HasSteps bool `json:"steps,omitempty"`
	// Indent is the length of the text that a logger puts before each line: INFO: or [12:30].
	Indent int `json:"indent,omitempty"`
	// HasRows says that there was a row. Before the first one, headings may continue on another line.
	HasRows bool `json:"begun,omitempty"`
	// PreviousRow has the cells of the last row, and Margin its words before the first heading. The next row may repeat their labels.
	PreviousRow []string `json:"above,omitempty"`
	Margin      []Cell   `json:"margin,omitempty"`
	// Gaps has, for each metric, the path of a cell that lacks its number. In another trial, that cell may be the one that is recorded.
	Gaps map[string][]string `json:"gaps,omitempty"`
	// EarlierValues has the values so far, ordered by step, unless the table is Unsortable: see [table.sortByStep].
	EarlierValues []earlierValue `json:"earlier,omitempty"`
	Unsortable    bool           `json:"unsortable,omitempty"`
}

// Cell is a cell of a table, such as the heading of a column. From and To are its place on the line, in characters.
type Cell struct {
	Text string `json:"text"`
	From int    `json:"from,omitempty"`
	To   int    `json:"to,omitempty"`
	at   int    // where it begins, in bytes
}

// maxColumns bounds the number of headings of a table, and maxRow the length of its lines.
const (
	maxColumns = 64
	maxRow     = 4 << 10
)

// lineMarks separate the columns of a table with lines, and ruleMarks are what its rules consist of.
const (
	lineMarks = "|│┃║"
	ruleMarks = lineMarks + " \t-=+:#─━═┄┈╌┌┬┐├┼┤└┴┘┏┳┓┣╋┫┗┻┛╔╦╗╠╬╣╚╩╝╒╤╕╞╪╡╘╧╛┡╇┩╭╮╰╯╓╥╖╟╫╢╙╨╜┢╈┪╶╴╺╸"
)

// boxDrawing is the first byte of the characters that draw lines, such as │.
const boxDrawing = 0xe2

// readTableLine reads a line of a table. It reports whether the line belongs to one, as a row, as the
// headings or as a rule.
func (s *Scanner) readTableLine(line string, step Step) bool {
	t := &s.state.Table
	if len(line) > maxRow || (len(t.Headings) == 0 && strings.IndexByte(line, '=') >= 0) {
		return false
	}
	isRule := line == "" || (strings.IndexByte(ruleMarks, line[0]) >= 0 && strings.TrimLeft(line, ruleMarks) == "")
	if isRule {
		return len(t.Headings) > 0
	}

	// Blank out a logger's prefix, so that the cells keep their positions.
	inner := trimTableBorders(line)
	indent := max(strings.LastIndex(inner, ": "), strings.LastIndex(inner, "] ")) + len(": ")
	if indent < len(": ") || (indent != t.Indent && standaloneNumber.MatchString(inner[indent:])) {
		indent = 0
	}
	inner = strings.Repeat(" ", indent) + inner[indent:]
	if len(t.Headings) > 0 && !t.HasRows && !hasDigit(inner) {
		if strings.HasPrefix(strings.TrimSpace(inner), "(") {
			return true // units below the headings
		}
		if !t.Lined && utf8.RuneCountInString(strings.TrimRight(inner, " ")) < t.Headings[0].From {
			return true // the headings of the labels, as pandas prints them
		}
	}

	// A row with missing numbers may look like headings, so it is tried first.
	newTable, mayHaveMetrics := s.parseHeadings(inner)
	newTable.Indent = indent
	if len(t.Headings) > 0 {
		if cells, label, is := t.parseRow(inner); !is && t.isRowWithoutNumbers(cells, mayHaveMetrics) {
			return s.readTableRow(line, inner, cells, label, step)
		}
	}

	continuesHeadings := newTable.Lined && t.Lined && !t.HasRows && len(newTable.Headings) == len(t.Headings) && !standaloneNumber.MatchString(inner)
	if continuesHeadings || mayHaveMetrics {
		for i := 0; continuesHeadings && i < len(t.Headings); i++ {
			newTable.Headings[i].Text = strings.TrimSpace(t.Headings[i].Text + " " + newTable.Headings[i].Text)
		}
		newTable.HasSteps = newTable.HasSteps || (continuesHeadings && t.HasSteps)
		*t = newTable
		return true
	}
	if len(newTable.Headings) > 2 { // another table begins, whose rows may have the names
		*t = newTable
		if newTable.HasSteps || s.isDiscovery || slices.ContainsFunc(newTable.Headings, func(h Cell) bool { return nameWithValue.MatchString(h.Text) }) {
			*t = table{}
		}
		return false
	}
	if len(t.Headings) == 0 {
		return false
	}
	cells, label, is := t.parseRow(inner)
	if !is {
		if !t.HasSteps {
			*t = table{}
		}
		return false
	}
	return s.readTableRow(line, inner, cells, label, step)
}

// readTableRow reads a row of the current table, and reports whether it has a value. inner is the line without what surrounds the cells.
func (s *Scanner) readTableRow(line, inner string, cells []Cell, label string, step Step) bool {
	t := &s.state.Table
	t.HasRows = true
	if isEmpty := func(c Cell) bool { return c.Text == "" }; !t.HasSteps && s.isMetric(label) && slices.ContainsFunc(cells, isEmpty) {
		return false // the row has one value, that of its name: accuracy   0.91   200
	}
	stepColumns := 0
	for i, h := range t.Headings {
		if isStepName(h.Text) {
			if n, _, ok := stepAfter(cells[i].Text); ok {
				step = Step{N: n, Says: stepLabeled}
				stepColumns++
			}
		}
	}

	row := t.labelRow(inner, cells, label)
	rowStart := len(s.found)
	s.claimedCount = 0
	for i := range s.names {
		s.addRowValue(&s.names[i], &row, Value{Step: step, Line: line, Form: Column | s.stream})
	}
	if stepColumns == 1 {
		s.found = append(s.found[:rowStart], t.sortByStep(s.found[rowStart:])...)
	}
	return len(s.found) > rowStart
}

// mayBeHeadings reports whether a line without lines between its cells may begin a table. It is fast, because it runs for every line.
func mayBeHeadings(line []byte) bool {
	if bytes.IndexByte(line, '=') >= 0 || bytes.IndexByte(line, ':') >= 0 || bytes.IndexByte(line, '.') >= 0 {
		return false
	}
	if bytes.Contains(line, []byte("  ")) || bytes.ContainsAny(line, "\t|") {
		return true
	}
	return bytes.IndexByte(line, ',') >= 0 && bytes.IndexByte(line, ' ') < 0 // CSV
}

// standaloneNumber matches a number that is no part of a name such as AP50.
var standaloneNumber = regexp.MustCompile(`(?:^|\W)\d`)

// barBehind matches a progress bar behind the headings or behind a row.
var barBehind = regexp.MustCompile(`[ :]*\d+%(?:\|[█-▏ #]*\|| ━).*`)

// squareUnit matches a unit in square brackets behind a heading: Mean [ms].
var squareUnit = regexp.MustCompile(`(\pL )\[([\pL%/]{1,6})\]`)

// trimTableBorders returns a line without the marks at its ends, and without a progress bar behind it: mAP50-95): 100%|███
func trimTableBorders(line string) string {
	if strings.Contains(line, "%") {
		line = barBehind.ReplaceAllString(line, "")
	}
	line = asciiBars.Replace(line)
	if strings.HasPrefix(strings.TrimLeft(line, " "), "|") {
		line = strings.Replace(strings.TrimSuffix(strings.TrimRight(line, " "), "|"), "|", " ", 1)
		if strings.Contains(line, "]") {
			line = squareUnit.ReplaceAllString(line, "$1($2)")
		}
	}
	return line
}

// isFoldHeading reports whether a heading names one of several folds.
func isFoldHeading(heading string) bool {
	label, _ := leadingPartLabel(heading)
	return isFoldLabel(label)
}

// meanOfFolds returns the mean of a row that has a column for each fold, and where the first of these cells begins; -1 for any other row.
func meanOfFolds(headings, cells []Cell) (mean float64, at int) {
	folds := 0
	for i, h := range slices.Backward(headings) {
		if isFoldHeading(h.Text) {
			number, _, r := readValue(cells[i].Text, new(decimalMark))
			if r != validNumber {
				return 0, -1
			}
			mean += number
			at = cells[i].at
			folds++
		}
	}
	if folds < 2 {
		return 0, -1
	}
	return mean / float64(folds), at
}

func isStepName(heading string) bool {
	heading = strings.ToLower(heading)
	return heading == "#" || heading == "epochs" || slices.Contains(stepLabels, heading)
}

// Cells returns what may be the cells of a line.
func Cells(line string) []Cell {
	cells, _, _ := cellsOf(trimTableBorders(line))
	return cells
}

// cellsOf returns what may be the cells of a line, and its words if no marks stand between the cells. isSingleSpaced says that single spaces stand
// between the cells, or between the words of a sentence.
func cellsOf(line string) (cells, words []Cell, isSingleSpaced bool) {
	cells = splitCells(line)
	if cells == nil {
		words = wordCells(line)
		cells = joinAdjacentWords(words)
		if len(cells) == 1 {
			return words, words, true
		}
	}
	return cells, words, false
}

// parseHeadings returns the table that begins with the line. It has no headings if the line cannot begin one. mayHaveMetrics says that
// a heading has a metric's name (epoch | loss), or that the headings suggest such names in the rows (metric | train | test).
func (s *Scanner) parseHeadings(line string) (t table, mayHaveMetrics bool) {
	if alone := trimTitleFrame(line); s.isMetric(alone) { // a table of one column
		return table{Headings: []Cell{{Text: alone}}}, true
	}
	if strings.ContainsAny(line, "={}[]") || strings.Contains(line, ": ") || strings.HasSuffix(line, ":") {
		return t, false
	}
	t.Lined = strings.ContainsAny(line, lineMarks)
	t.Commas = cellDelimiter(line) == ","
	cells, words, isSingleSpaced := cellsOf(line)
	if len(cells) > maxColumns || slices.ContainsFunc(cells, func(h Cell) bool { return nameWithNonFinite.MatchString(h.Text) }) {
		return t, false
	}

	headingCount := 0
	valueColumnCount := 0 // headings such as train, value or fold 1
	for _, h := range cells {
		if h.Text == "" {
			continue
		}
		namesMetric := s.isMetric(h.Text)
		if !namesMetric && isUnlikeHeading(h.Text, cells, t.Lined, isSingleSpaced) {
			return t, false
		}
		mayHaveMetrics = mayHaveMetrics || namesMetric
		headingCount++
		namesKind := !hasDigit(h.Text) && kindIn(h.Text) != 0
		if namesKind || strings.EqualFold(h.Text, "value") || isFoldHeading(h.Text) {
			valueColumnCount++
		}
		isSolverTime := headingCount == 1 && strings.EqualFold(h.Text, "time")
		t.HasSteps = t.HasSteps || isStepName(h.Text) || isSolverTime
		for i := range s.names {
			if !mayHaveMetrics && !isSingleSpaced {
				mayHaveMetrics = s.names[i].hasWordsOf(h.Text) || s.names[i].endsWith(h.Text)
			}
		}
	}

	isMetric := func(h Cell) bool { return s.isMetric(h.Text) }
	isValue := func(h Cell) bool { return isNumber(h.Text) }
	if !mayHaveMetrics && headingCount > 1 && slices.ContainsFunc(words, isMetric) && !slices.ContainsFunc(words, isValue) {
		cells, mayHaveMetrics = words, true // some of the headings have single spaces between them
	}
	if slices.ContainsFunc(cells, func(h Cell) bool { return nameWithValue.MatchString(h.Text) }) {
		valueColumnCount = 0
	}
	hasClearColumns := t.Lined || (headingCount > 2 && !isSingleSpaced)
	rowsMayHaveNames := valueColumnCount > 1 || (valueColumnCount > 0 && hasClearColumns)
	mayHaveMetrics = headingCount > 1 && (mayHaveMetrics || rowsMayHaveNames)
	if mayHaveMetrics || !isSingleSpaced {
		t.Headings = cells
	}
	return t, mayHaveMetrics
}

// isUnlikeHeading reports whether the text of one of a line's cells is a number, several cells, or a part of a sentence.
func isUnlikeHeading(text string, cells []Cell, isLined, isSingleSpaced bool) bool {
	isNumeric := isDigit((strings.TrimLeft(text, "(") + " ")[0]) || isNumber(text)
	isQuantile := strings.HasSuffix(text, "%") && !isSingleSpaced && (!isLined || hasThreeNames(cells))
	isSentence := isSingleSpaced && strings.ContainsAny(text, ",;")
	return (isNumeric && !isQuantile) || strings.Contains(text, "  ") || isSentence
}

// nameWithNonFinite matches a name with a value that has no digits, which only looks like a heading.
var nameWithNonFinite = regexp.MustCompile(`^\pL.* -?(?:nan|NaN|inf)$`)

// nameWithValue matches a name with its value, which only looks like a heading: End of training | test loss 21.18.
var nameWithValue = regexp.MustCompile(`^\pL.* -?\d+\.\d+$`)

// hasThreeNames reports whether at least three headings are names. Then others may be quantiles: Stat | 2.5% | 50% | Avg | Max.
func hasThreeNames(cells []Cell) bool {
	return len(slices.DeleteFunc(slices.Clone(cells), func(h Cell) bool { return h.Text == "" || isNumber(h.Text) })) >= 3
}

// parseRow returns the cell under each heading, and the text that tells the row apart from others: that before
// the first heading, or else the first one that is no number. It reports whether the line is a row of the
// table. Each number must stand under a heading of its own, or the line must have as many words as the
// table has columns.
func (t *table) parseRow(line string) (cells []Cell, label string, isRow bool) {
	cells = t.splitDelimitedRow(line)
	if cells == nil && len(t.Headings) == 1 {
		cells = wordCells(trimRIndex(line))
	} else if cells == nil {
		cells = wordCells(line)
		if !t.HasSteps || len(cells) != len(t.Headings) {
			cells, label = t.alignToHeadings(cells)
		}
	}
	if len(cells) != len(t.Headings) {
		return nil, "", false
	}
	filled := 0
	numbers := 0
	aligned := true
	for i, c := range cells {
		aligned = aligned && (c.Text == "" || c.From == t.Headings[i].From || c.To == t.Headings[i].To)
		switch {
		case c.Text == "":
			continue
		case isNumber(c.Text):
			numbers++
		case label == "":
			label = c.Text
		}
		filled++
	}
	if numbers == 0 || t.Lined || 2*numbers >= filled {
		return cells, label, numbers > 0
	}
	return cells, label, len(cells) > 2 && (aligned || t.splitDelimitedRow(line) != nil)
}

// alignToHeadings returns the cell under each heading, and the words before the first heading. It returns no cells if a word stands
// under two headings, or two numbers under one.
func (t *table) alignToHeadings(words []Cell) (cells []Cell, before string) {
	cells = make([]Cell, len(t.Headings))
	for _, w := range words {
		under := -1
		for i, h := range t.Headings {
			if h.Text == "" || w.From >= h.To || w.To <= h.From {
				continue
			}
			under = i
		}
		switch {
		case under < 0 && w.To <= t.Headings[0].From:
			before = strings.TrimSpace(before + " " + w.Text)
		case under < 0 && isNumber(w.Text) && w.From < t.Headings[len(t.Headings)-1].To:
			return nil, ""
		case under < 0: // behind the row, or a word
		case cells[under].Text == "":
			cells[under] = w
		case !isNumber(cells[under].Text) || !isNumber(w.Text):
			cells[under].Text += " " + w.Text
		case strings.Contains(t.Headings[under].Text, " "):
			cells[under].Text = "-" // the heading is two, with a single space between them
		default:
			return nil, ""
		}
	}
	return cells, before
}

func isNumber(cell string) bool {
	_, _, r := readValue(cell, new(decimalMark))
	return r == validNumber
}

// asciiBars replaces the lines between columns by a mark. The text keeps its length.
var asciiBars = strings.NewReplacer("│", "  |", "┃", "  |", "║", "  |")

// cellDelimiter returns what separates the cells of a line: lines, tabs, or commas if it has no spaces. It is empty for any other line.
func cellDelimiter(line string) string {
	switch rest := strings.TrimLeft(line, " \t"); {
	case strings.Contains(rest, "|") && !strings.Contains(rest, "\t|\t"):
		return "|"
	case strings.Contains(rest, "\t"):
		return "\t"
	case strings.Contains(rest, ",") && !strings.Contains(rest, " "):
		return ","
	}
	return ""
}

// splitCells returns the cells of a line that has marks between them, and nil for any other line.
func splitCells(line string) []Cell { return splitCellsAt(line, cellDelimiter(line)) }

// splitDelimitedRow returns the cells of a row that has marks between them. Below headings with commas, the cells may have spaces.
func (t *table) splitDelimitedRow(line string) []Cell {
	if t.Commas && strings.Count(line, ",") == len(t.Headings)-1 && !strings.ContainsAny(line, "=:") {
		return splitCellsAt(line, ",")
	}
	return splitCells(line)
}

func splitCellsAt(line, mark string) (cells []Cell) {
	if mark == "" {
		return nil
	}
	rest := strings.TrimLeft(line, " \t")
	aligned := strings.Contains(rest, "\t|\t") // one or more tabs stand between any two cells
	at := len(line) - len(rest)
	for cell := range strings.SplitSeq(strings.TrimRight(rest, " \t"), mark) {
		if text := strings.TrimSpace(cell); text != "" || !aligned {
			if mark == "," {
				text = strings.Trim(text, `"`)
			}
			start := at + strings.Index(cell, text)
			cells = append(cells, Cell{Text: text, From: start, To: start + utf8.RuneCountInString(text), at: start})
		}
		at += len(cell) + len(mark)
	}
	return cells
}

// wordCells splits a line at spaces. A unit of time belongs to the number before it: 17636 ns.
func wordCells(line string) []Cell {
	var words []Cell
	column, from, start := 0, 0, -1
	for i, r := range line + " " {
		switch {
		case r != ' ' && start < 0:
			start, from = i, column
		case r == ' ' && start >= 0:
			text := line[start:i]
			if n := len(words); n > 0 && from-words[n-1].To == 1 && isTimeUnit(text) && isNumber(words[n-1].Text) {
				words[n-1].Text, words[n-1].To = words[n-1].Text+" "+text, column
			} else {
				words = append(words, Cell{text, from, column, start})
			}
			start = -1
		}
		column++
	}
	return words
}

// joinAdjacentWords joins the words that have a single space between them, because a heading may have several words.
func joinAdjacentWords(words []Cell) (joined []Cell) {
	for _, w := range words {
		if n := len(joined); n > 0 && w.From-joined[n-1].To == 1 {
			joined[n-1].Text, joined[n-1].To = joined[n-1].Text+" "+w.Text, w.To
		} else {
			joined = append(joined, w)
		}
	}
	return joined
}

// matchesHeading reports whether a heading is the metric's name, or similar to it.
func (n *metricName) matchesHeading(heading string) bool {
	if heading == n.text {
		return true
	}
	return len(heading) <= 2*len(n.text)+8 && len(n.words) > 0 && heading != "" && n.matchSimilarAt(heading, 0) == len(heading)
}

// kindUnderHeading returns the kind of the metric's values under a heading: Whole if it is the metric's name, or what
// the word before the name says, as in Validation Accuracy. It returns 0 if the metric is not there.
func (n *metricName) kindUnderHeading(heading string) Kind {
	heading = strings.Trim(withoutUnit(heading), "()")
	if n.matchesHeading(heading) {
		return Whole
	}
	first, rest, is := strings.Cut(heading, " ")
	if is && n.phase == 0 && n.matchesHeading(rest) {
		return Phase(first)
	}
	return 0
}

// hasWordsOf reports whether all distinctive words of a text are words of the metric's name, and not the whole name.
func (n *metricName) hasWordsOf(text string) bool {
	if len(n.keywords) < 2 || len(text) > 64 {
		return false
	}
	words := distinctiveWords(text)
	return len(words) > 0 && len(words) < len(n.keywords) &&
		!slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(n.keywords, word) })
}

// matchesRowAndColumn reports whether a row and a column have the distinctive words of the metric's name between them, and no others.
func (n *metricName) matchesRowAndColumn(row, column string) bool {
	return n.hasWordsOf(row) && n.hasWordsOf(column) && slices.Equal(distinctiveWords(row+" "+column), n.keywords)
}

// updateSection remembers the section of a table that the line begins. Stable-Baselines writes |
// rollout/ | | and then | ep_rew_mean | 21.5 |.
func (p *scanState) updateSection(line string) {
	first, rest, ok := strings.Cut(strings.TrimPrefix(line, "|"), "|")
	if !ok || line[0] != '|' {
		p.Section = ""
		return
	}
	first = strings.TrimSpace(first)
	if strings.HasSuffix(first, "/") && strings.Trim(rest, " |") == "" {
		p.Section = first
	}
}
