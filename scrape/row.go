package scrape

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// tableRow is a row of a table.
type tableRow struct {
	cells  []Cell    // one for each heading
	labels []segment // the texts that tell the row apart from others, including those that it repeats from above
	index  string    // its first label or its number, as printed
}

// missingMarks are the texts in place of a number that a row does not have.
var missingMarks = []string{"N/A", "n/a", "NA", "null", "-"}

func isLabel(cell string) bool {
	return strings.ContainsFunc(cell, unicode.IsLetter) && !isNumber(cell) && !slices.Contains(missingMarks, cell)
}

// labelRow returns a row with its labels. If the row has a label of its own, empty cells before it repeat the labels above them.
func (t *table) labelRow(line string, cells []Cell, index string) tableRow {
	r := tableRow{cells: cells, index: index}
	add := func(text string, first bool) {
		first = first && !t.HasSteps
		if isLabel(text) || (first && strings.ContainsFunc(text, unicode.IsLetter)) { // 7B
			r.labels = append(r.labels, segment{text: text})
		} else if first && hasDigit(text) && !strings.Contains(text, ".") { // a class or a rank
			r.labels = append(r.labels, segment{text, true})
		}
	}
	var margin []Cell // the words before the first heading
	if t.splitDelimitedRow(line) == nil {
		margin = slices.DeleteFunc(wordCells(line), func(w Cell) bool { return w.To > t.Headings[0].From || w.Text == cells[0].Text })
	}
	if len(margin) > 0 {
		if i := slices.IndexFunc(t.Margin, func(w Cell) bool { return w.From == margin[0].From }); i > 0 {
			margin = slices.Concat(t.Margin[:i], margin)
		}
	}
	for _, c := range joinAdjacentWords(margin) {
		add(c.Text, true)
	}
	texts := make([]string, len(cells))
	repeats := len(t.PreviousRow) == len(cells) && len(margin) == 0 && slices.ContainsFunc(cells, func(c Cell) bool { return isLabel(c.Text) })
	for i, c := range cells {
		repeats = repeats && c.Text == ""
		if repeats {
			c.Text = t.PreviousRow[i]
		}
		texts[i] = c.Text
		add(c.Text, i == 0 && len(margin) == 0)
	}
	t.Margin = margin
	t.PreviousRow = texts
	return r
}

// isMissing reports whether a cell says that the row has no number there.
func (r *tableRow) isMissing(column int) bool {
	return slices.Contains(missingMarks, r.cells[column].Text)
}

// isRowWithoutNumbers reports whether cells without a number are a row nevertheless, and not the headings of another table. Such a row names a
// group, or has marks in place of its numbers. named says that the cells have the name of a metric, as headings do.
func (t *table) isRowWithoutNumbers(cells []Cell, named bool) bool {
	if len(cells) < 2 || len(cells) != len(t.Headings) {
		return false
	}
	for i, c := range cells {
		namesGroup := !named && t.Lined && c.Text == "" && t.Headings[i].Text != "" && cells[0].Text != ""
		if slices.Contains(missingMarks, c.Text) || namesGroup {
			return true
		}
	}
	return false
}

// names returns the labels that a full name has.
func (r *tableRow) names() (texts []string) {
	for _, s := range r.labels {
		if !s.optional {
			texts = append(texts, s.text)
		}
	}
	return texts
}

// classifyByLabels sets the kind and the label of a value from the labels of its row that the metric's name leaves out.
func (s *Scanner) classifyByLabels(v *Value, omitted []string) {
	kind := Whole
	if s.state.Table.HasSteps {
		kind = cmp.Or(lastPhase(omitted), Whole)
		v.hasLooseLabel = true // a label may be a status that changes from step to step
	} else if len(omitted) > 0 {
		kind = cmp.Or(kindIn(omitted[0]), lastPhase(omitted), Single)
	}
	v.Kind = combineKinds(kind, s.phaseAt(0), v.Step)
	v.Label = strings.Join(omitted, " ")
}

// addCell adds the value in a cell of a row.
func (s *Scanner) addCell(r *tableRow, column int, v Value) {
	headings := s.state.Table.Headings
	v.At = r.cells[column].at
	v.Unit = cmp.Or(timeUnitIn(headings[column].Text), timeUnitIn(headings[0].Text))
	if t := &s.state.Table; v.Kind == Single && v.path != nil && !v.isAveraged && !v.keepsLast {
		if r.isMissing(column) && t.Gaps[v.Metric] == nil {
			t.Gaps = maps.Clone(t.Gaps) // positions share it
			if t.Gaps == nil {
				t.Gaps = map[string][]string{}
			}
			t.Gaps[v.Metric] = v.path
		} else if gap := t.Gaps[v.Metric]; gap != nil {
			v.rivals = append(v.rivals, gap)
		}
	}
	s.addValue(v, r.cells[column].Text)
}

// addRowValue adds the metric's value in a row. The name may be that of a column, of a label, or of both together.
func (s *Scanner) addRowValue(n *metricName, r *tableRow, v Value) {
	v.Metric = n.text
	if !s.addByColumn(n, r, v) && !s.addByRowAndColumn(n, r, v) {
		s.addByRowLabel(n, r, v)
	}
}

// addByColumn adds the values under headings that are the metric's name, and reports whether there is such a heading.
func (s *Scanner) addByColumn(n *metricName, r *tableRow, v Value) bool {
	labels := r.names()
	s.classifyByLabels(&v, labels)
	if labels == nil && r.index != "" && !s.state.Table.HasSteps {
		v.Kind = Single
		v.Label = strings.Trim(r.index, "0123456789.,%/ ") // rows that are numbered are one series
	}
	labelSuffix := ""
	for i, h := range slices.Backward(s.state.Table.Headings) {
		kind := n.kindUnderHeading(h.Text)
		if kind == 0 {
			continue
		}
		v := v
		if kind != Whole && (kind < v.Kind || v.Kind >= Whole) {
			v.Kind = kind
		}
		v.Label += labelSuffix
		if labels != nil {
			v.path = append(slices.Clip(labels), h.Text)
		}
		s.addCell(r, i, v)
		labelSuffix = " (" + strconv.Itoa(i+1) + ")" // a further column with the same name
	}
	return labelSuffix != ""
}

// addByRowAndColumn adds the value whose labels and column make up the metric's name, and reports whether there is one. The column may come
// first. The name may also be a paraphrase, as macro_f1 is of macro avg and f1-score.
func (s *Scanner) addByRowAndColumn(n *metricName, r *tableRow, v Value) bool {
	if len(n.words) < 2 || len(r.labels) == 0 {
		return false
	}
	if alone, _ := n.matchPath(r.labels, false); alone != noFit {
		return false
	}
	before := len(s.found)
	for i, h := range slices.Backward(s.state.Table.Headings) {
		column := []segment{{text: h.Text}}
		v := v
		how, omitted := n.matchPath(slices.Concat(r.labels, column), true)
		reversed := how == noFit
		if reversed {
			how, omitted = n.matchPath(slices.Concat(column, r.labels), false)
		}
		switch {
		case how != noFit:
			s.classifyByLabels(&v, omitted)
			if reversed && s.state.Table.hasColumn(r.index) {
				v.Kind = Training // in a confusion matrix, another cell has the name in the usual order
			}
		case n.matchesRowAndColumn(r.index, h.Text):
			s.classifyByLabels(&v, nil)
		default:
			continue
		}
		v.path = append(r.names(), h.Text)
		s.addCell(r, i, v)
	}
	return len(s.found) > before
}

func (t *table) hasColumn(heading string) bool {
	return slices.ContainsFunc(t.Headings, func(h Cell) bool { return h.Text == heading })
}

// addByRowLabel adds the value of a row whose labels have the metric's name.
func (s *Scanner) addByRowLabel(n *metricName, r *tableRow, v Value) {
	how, omitted := n.matchPath(r.labels, false)
	if i := slices.IndexFunc(r.names(), n.matchesRow); i >= 0 {
		omitted = slices.Delete(r.names(), i, i+1)
	} else if how == noFit {
		return
	}
	s.classifyByLabels(&v, omitted)
	headings := s.state.Table.Headings
	before := len(s.found)
	pathOfColumn := func(i int) []string { return append(r.names(), headings[i].Text) }
	var columns []int // that may have the value
	for i, h := range slices.Backward(headings) {
		v := v
		switch kind := kindIn(h.Text); {
		case !isNumber(r.cells[i].Text) && !r.isMissing(i), isStepName(h.Text): // a label or the step
		case isValueKey(h.Text):
			v.path = r.names()
			s.addCell(r, i, v)
		case kind != 0: // the column says of which data the value is
			v.Kind = kind
			v.path = pathOfColumn(i)
			s.addCell(r, i, v)
		case !r.isMissing(i) && !isAuxiliaryHeading(h.Text) && (i > 0 || r.cells[0].Text != r.labels[0].text):
			columns = slices.Insert(columns, 0, i)
		}
	}
	if mean, first := meanOfFolds(headings, r.cells); first >= 0 { // a printed mean is better
		v.At = first
		v.path = r.names()
		s.addValue(v, strconv.FormatFloat(mean, 'g', 12, 64))
	}
	if len(s.found) == before && len(columns) > 0 && r.hasLabelsFirst() {
		v.Form = Named | s.stream
		v.path = pathOfColumn(columns[0])
		for _, i := range columns[1:] {
			v.rivals = append(v.rivals, pathOfColumn(i))
		}
		s.addCell(r, columns[0], v)
	}
}

// hasLabelsFirst reports whether no label follows a number. Otherwise the line may be a sentence with numbers that happens to fit the columns.
func (r *tableRow) hasLabelsFirst() bool {
	first := slices.IndexFunc(r.cells[1:], func(c Cell) bool { return isNumber(c.Text) })
	return !slices.ContainsFunc(r.cells[first+1:], func(c Cell) bool { return isLabel(c.Text) || len(strings.Fields(c.Text)) > 3 })
}

// auxiliaryHeadings are the first words of headings whose numbers describe the value in another column.
var auxiliaryHeadings = []string{"", "std", "stdev", "stddev", "stderr", "sd", "se", "ci", "support", "count", "n", "version"}

func isAuxiliaryHeading(heading string) bool {
	start, end := nextWord(heading, 0)
	return slices.Contains(auxiliaryHeadings, strings.ToLower(heading[start:end]))
}

// matchesRow reports whether the label of a row is the metric's name, with or without a remark in brackets: RMSE (testset).
func (n *metricName) matchesRow(label string) bool {
	short, _, _ := strings.Cut(label, " (")
	return n.matchesHeading(short) || n.matchesHeading(label) || strings.EqualFold(label, n.text)
}

// earlierValue is a value in an earlier row of a table with steps.
type earlierValue struct {
	Metric string `json:"metric"`
	Step   int64  `json:"step"`
	Bits   uint64 `json:"bits"` // of the number, because JSON has no NaN
	Unit   string `json:"unit,omitempty"`
}

// maxEarlier bounds the values of a table that can be put in order. A list of the best epochs is short.
const maxEarlier = 200

// sortByStep returns the values of a row. If its step is before that of an earlier row, it returns the values of all rows, ordered by step.
// A table that repeats a step, as one of several runs does, stays in the order in which it is printed.
func (t *table) sortByStep(row []Value) []Value {
	if t.Unsortable {
		return row
	}
	var all []Value
	for _, v := range row {
		repeats := func(e earlierValue) bool { return e.Metric == v.Metric && e.Step == v.Step.N }
		if len(t.EarlierValues) == maxEarlier || slices.ContainsFunc(t.EarlierValues, repeats) {
			t.EarlierValues = nil
			t.Unsortable = true
			return row
		}
		at := slices.IndexFunc(t.EarlierValues, func(e earlierValue) bool { return e.Step > v.Step.N })
		late := at >= 0
		if !late {
			at = len(t.EarlierValues)
			all = append(all, v)
		}
		// Positions share the list.
		t.EarlierValues = slices.Insert(slices.Clip(t.EarlierValues), at, earlierValue{v.Metric, v.Step.N, math.Float64bits(v.Number), v.Unit})
		v.reorders = true
		for _, e := range t.EarlierValues {
			if late && e.Metric == v.Metric {
				v.Step.N = e.Step
				v.Number = math.Float64frombits(e.Bits)
				v.Unit = e.Unit
				all = append(all, v)
				v.reorders = false
			}
		}
	}
	return all
}
