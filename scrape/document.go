package scrape

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/trainer/protocol"
)

// document is a JSON document or a Python dictionary that is being printed over several lines. It is read when it ends, because the
// label or the epoch of a record may follow its values.
type document struct {
	Syntax syntax   `json:"syntax,omitzero"`
	Lines  []string `json:"lines,omitempty"`
	Size   int      `json:"size,omitempty"`
}

// maxDocument bounds the size of a document in bytes. A longer one is read up to there, and line by line afterward.
const maxDocument = 4 << 20

// documentStart matches the beginning of an object, or of an array of objects.
var documentStart = regexp.MustCompile(`(?:\[\s*)?\{\s*(?:["'\d]|$)|\[\s*$`)

// mayOpenDocument reports whether a line may begin a document that continues on the next line. It is fast, because it runs for every line.
func mayOpenDocument(line []byte) bool {
	if len(line) == 0 || strings.IndexByte("{[, m", line[len(line)-1]) < 0 { // an escape sequence ends with m
		return false
	}
	return bytes.IndexByte(line, '{') >= 0 || bytes.HasSuffix(bytes.TrimRight(PlainText(line), " "), []byte("["))
}

// readDocumentLine reads a line of a document that has several. It returns how much of the line's plain text precedes the document, and -1
// if the line does not belong to one. A line that does not fit ends the document.
func (s *Scanner) readDocumentLine(line []byte) (before int) {
	d := &s.state.Document
	if d.Syntax.Open == "" && !mayOpenDocument(line) {
		return -1
	}
	text := string(PlainText(line))
	if d.Syntax.Open != "" {
		end, ok := d.Syntax.advance(text)
		ok = ok && d.Size < maxDocument
		if ok && end > 0 {
			d.Lines = append(d.Lines, text[:end])
			d.Size += end
		}
		if !ok || d.Syntax.Open == "" {
			root := parseDocument(strings.Join(d.Lines, "\n"))
			*d = document{}
			s.addDocumentValues(&root, s.readStepAndPhases(""), s.state.Phase, false)
			tagDocumentValues(&root, s.found)
		}
		if ok {
			return 0
		}
	}
	if at := documentStart.FindStringIndex(text); at != nil {
		var x syntax
		if _, ok := x.advance(text[at[0]:]); ok && x.Open != "" {
			*d = document{x, []string{text[at[0]:]}, len(text)}
			return at[0]
		}
	}
	return -1
}

// readInlineDocument reads a document with nested objects on a single line. Its values replace those that were found by name alone, if the
// name has several values there or is a path.
func (s *Scanner) readInlineDocument(line string, step Step) {
	if strings.Count(line, "{") < 2 {
		return
	}
	at := documentStart.FindStringIndex(line)
	if at == nil {
		return
	}
	var x syntax
	if end, ok := x.advance(line[at[0]:]); ok && x.Open == "" {
		root := parseDocument(line[at[0] : at[0]+end])
		byName := slices.Clone(s.found)
		s.found = s.found[:0]
		s.addDocumentValues(&root, step, s.phaseAt(at[0]), true)
		byName = slices.DeleteFunc(byName, func(v Value) bool {
			return slices.ContainsFunc(s.found, func(other Value) bool { return other.Metric == v.Metric })
		})
		s.found = append(byName, s.found...)
	}
}

// field is a scalar or a list of scalars in a document.
type field struct {
	path []segment // the last segment is its key
	text string
	// phase is that of its record, and record is its place in a list of epochs.
	phase  Kind
	record recordPosition
}

// recordPosition is the place of a record in the training. The zero value is for records that have none.
type recordPosition struct {
	epoch   float64
	step    Step
	isKnown bool
}

// name returns the full name of a field.
func (f *field) name() string { return strings.Join(f.segments(), ".") }

func (f *field) segments() (texts []string) {
	for _, s := range f.path {
		if !s.optional {
			texts = append(texts, s.text)
		}
	}
	return texts
}

// numberedStep matches a key that names a step.
var numberedStep = regexp.MustCompile(`(?i)^(?:epoch|step|iter|iteration|round)[ _-]?(\d+)$`)

// walkFields visits the fields below a node. f describes the node.
func walkFields(n *node, f field, visit func(field)) {
	below := func(segments ...segment) field {
		child := f
		child.path = append(slices.Clip(f.path), segments...)
		return child
	}
	switch {
	case n.isScalar():
		f.text = n.text
		visit(f)
	case n.kind == '[' && !slices.ContainsFunc(n.children, func(c node) bool { return !c.isScalar() }):
		texts := make([]string, len(n.children))
		for i, c := range n.children {
			texts[i] = c.text
		}
		f.text = "[" + strings.Join(texts, ", ") + "]"
		if len(f.path) > 0 {
			visit(f)
		}
	case n.kind == '[':
		records := recordPositions(n, f.path)
		keys, distinct := labelKeys(n, records)
		for i := range n.children {
			child := below(segment{strconv.Itoa(i), distinct || records[i].isKnown})
			if records[i].isKnown {
				child.record = records[i]
			}
			for _, key := range keys {
				child.path = append(child.path, segment{n.children[i].label(key), !distinct})
			}
			walkFields(&n.children[i], child, visit)
		}
	default:
		var labels []segment
		for _, c := range n.children {
			if label := c.asLabel(); label != "" && len(labels) < maxLabels {
				labels = append(labels, segment{label, true})
				f.phase = cmp.Or(Phase(label), f.phase)
			}
		}
		for i := range n.children {
			c := &n.children[i]
			child := below(segment{text: c.key})
			if c.isScalar() {
				child = below(append(slices.Clip(labels), segment{text: c.key})...)
			} else if m := numberedStep.FindStringSubmatch(c.key); m != nil {
				step, _ := readStep(m[1])
				child.path[len(f.path)].optional = true
				child.record = recordPosition{step: Step{N: step, Says: stepLabeled}, isKnown: true}
			}
			if !c.isScalar() {
				child.phase = cmp.Or(phaseOfSegment(c.key), f.phase)
			}
			walkFields(c, child, visit)
		}
	}
}

// maxLabels bounds how many strings of an object can select its values.
const maxLabels = 4

// asLabel returns the text of a string that can be a part of a name; empty for any other node.
func (n *node) asLabel() string {
	if n.kind != '"' || len(n.text) > 48 || !isLabel(n.text) {
		return ""
	}
	return n.text
}

// label returns the label of an object under a key; empty if it has none.
func (n *node) label(key string) string {
	if i := slices.IndexFunc(n.children, func(c node) bool { return c.key == key }); i >= 0 {
		return n.children[i].asLabel()
	}
	return ""
}

// recordPositions returns the place of each record of a list in the training. In a history without steps, the order is the place.
func recordPositions(list *node, path []segment) []recordPosition {
	isHistory := slices.ContainsFunc(path, func(s segment) bool { return strings.Contains(strings.ToLower(s.text), "history") })
	records := make([]recordPosition, len(list.children))
	for i, child := range list.children {
		r := recordPosition{isKnown: isHistory}
		rank := len(stepLabels) - 1 // the last label may be a length
		for _, c := range child.children {
			at := slices.Index(stepLabels[:len(stepLabels)-1], strings.ToLower(c.key))
			if at < 0 {
				continue
			}
			number, ok := protocol.ParseNumber(c.text)
			r.isKnown = r.isKnown || ok
			if ok && stepLabels[at] == "epoch" {
				r.epoch = number
			}
			if n, integral := protocol.Integral(number); ok && integral && at < rank {
				r.step = Step{N: n, Says: stepLabeled}
				rank = at
			}
		}
		records[i] = r
	}
	return records
}

// labelKeys returns the keys of the labels that tell the records of a list apart, and reports whether they tell all of them apart.
// Records of different steps need no label.
func labelKeys(list *node, records []recordPosition) (keys []string, distinct bool) {
	countGroups := func(keys []string) int {
		type identity struct {
			recordPosition
			labels string
		}
		seen := map[identity]bool{}
		for i := range list.children {
			id := identity{recordPosition: records[i]}
			for _, key := range keys {
				id.labels += list.children[i].label(key) + "\n"
			}
			seen[id] = true
		}
		return len(seen)
	}
	groups := countGroups(nil)
	candidates := []string{"name"}
	for _, c := range list.children[0].children {
		candidates = append(candidates, c.key)
	}
	for _, key := range candidates {
		if groups == len(records) || len(keys) == maxLabels || slices.ContainsFunc(list.children, func(c node) bool { return c.label(key) == "" }) {
			continue
		}
		if more := countGroups(append(keys, key)); more > groups {
			keys = append(keys, key)
			groups = more
		}
	}
	return keys, groups == len(records) && (keys != nil || len(records) == 1)
}

// fieldValue is a value of a document.
type fieldValue struct {
	Value
	field
	fit    pathFit
	exact  bool // the metric's name is the field's full name
	absent bool // the field has no number, but may have one in another trial
	byPath bool // the key alone does not have the metric's name
}

// addDocumentValues adds the values of a document, which has a step and a phase from what precedes it.
func (s *Scanner) addDocumentValues(root *node, step Step, phase Kind, inline bool) {
	// Each field is scanned like a line of its own, so the real line's state is saved and restored.
	found := slices.Clone(s.found)
	saved := s.state
	phases := s.phases
	parts := s.partOffsets
	bar := s.bar
	batches := s.batches
	mayBeRedrawn := s.mayBeRedrawn
	s.phases = nil
	s.partOffsets = nil
	s.bar = barNone
	s.batches = ""
	if own := recordPositions(&node{children: []node{*root}}, nil)[0]; own.step.Says != noStep && !inline {
		step = own.step
	}
	matches := map[string][]fieldValue{}
	var metrics []string // in the order in which they are printed
	walkFields(root, field{phase: phase}, func(f field) {
		isInlineList := inline && strings.Contains(f.text, ",")
		if len(f.segments()) == 0 || isInlineList {
			return
		}
		at := step
		if f.record.isKnown {
			at = f.record.step
		}
		for _, v := range s.fieldValues(f, at) {
			if matches[v.Metric] == nil {
				metrics = append(metrics, v.Metric)
			}
			matches[v.Metric] = append(matches[v.Metric], v)
		}
	})

	saved.DecimalMark, saved.AmbiguousLine = s.state.DecimalMark, s.state.AmbiguousLine
	s.found = found
	s.state = saved
	s.phases = phases
	s.partOffsets = parts
	s.bar = bar
	s.batches = batches
	s.mayBeRedrawn = mayBeRedrawn
	for _, metric := range metrics {
		if all := matches[metric]; len(all) > 1 || !inline || all[0].byPath || all[0].record.isKnown {
			s.found = append(s.found, bestFieldValues(all)...)
		}
	}
}

// fieldValues returns the values that a field has for the metrics. Its key is matched like a name on a line, and its path by segments.
func (s *Scanner) fieldValues(f field, step Step) (values []fieldValue) {
	key := f.path[len(f.path)-1].text
	absent := slices.Contains(missingMarks, f.text) || f.text == "None"
	if absent {
		f.text = "nan"
	}
	line := strconv.Quote(key) + ": " + f.text
	if !isValueKey(key) && !slices.ContainsFunc(s.names, func(n metricName) bool { return n.mayMatch([]byte(key)) }) {
		return nil
	}
	s.found = s.found[:0]
	s.state.Phase = f.phase
	s.state.TitledMetrics = nil
	if isNumber(f.text) || strings.HasPrefix(f.text, "[") {
		s.addByName(line, step)
	}
	s.claimedCount = 0
	segments := f.segments()
	for i := range s.names {
		n := &s.names[i]
		fit, omitted := n.matchPath(f.path, true)
		if fit == noFit && isValueKey(key) {
			fit, omitted = n.matchPath(f.path[:len(f.path)-1], false)
		}
		byPath := !slices.ContainsFunc(s.found, func(v Value) bool { return v.Metric == n.text })
		if byPath && fit != noFit {
			v := Value{Metric: n.text, Step: step, Kind: Whole, Form: Named | s.stream, Line: line}
			if n.phase == 0 {
				v.Kind = combineKinds(Whole, cmp.Or(lastPhase(omitted), f.phase), step)
			}
			s.addValue(v, f.text)
		}
		for _, v := range s.found {
			if v.Metric != n.text {
				continue
			}
			if v.Kind == Whole && len(omitted) > 0 && kindIn(omitted[len(omitted)-1]) == Mean {
				v.Kind = Mean
			}
			v.Line = f.name() + ": " + f.text
			v.At = 0
			v.path = []string{f.name()}
			values = append(values, fieldValue{Value: v, field: f, fit: fit, exact: len(segments) > 1 && f.name() == n.text, absent: absent, byPath: byPath})
		}
	}
	return values
}

// bestFieldValues returns the values of a document that are a metric's: those of one path, in the order of their steps. If several paths match
// equally well, it returns the values of the first, with the others as rivals.
func bestFieldValues(all []fieldValue) (values []Value) {
	compareFit := func(a, b fieldValue) int {
		if a.exact != b.exact {
			return cmp.Compare(boolToInt(a.exact), boolToInt(b.exact))
		}
		return cmp.Or(a.compareRank(b.Kind, b.Form), cmp.Compare(a.fit, b.fit))
	}
	absent := slices.DeleteFunc(slices.Clone(all), func(v fieldValue) bool { return !v.absent })
	all = slices.DeleteFunc(all, func(v fieldValue) bool { return v.absent })
	if len(all) == 0 {
		return nil
	}
	top := slices.MaxFunc(all, compareFit)
	all = slices.DeleteFunc(all, func(v fieldValue) bool { return compareFit(v, top) < 0 })

	// Of the best matches, the shortest path counts.
	first := slices.MinFunc(all, func(a, b fieldValue) int { return cmp.Compare(len(a.segments()), len(b.segments())) })
	name := first.name()
	parent := first.segments()
	parent = parent[:len(parent)-1]
	var rivals [][]string
	rivalsDiffer := false
	slices.SortStableFunc(all, func(a, b fieldValue) int {
		return cmp.Or(cmp.Compare(a.record.epoch, b.record.epoch), cmp.Compare(a.record.step.N, b.record.step.N))
	})
	for _, v := range all {
		other := v.segments()
		switch depth := len(parent); {
		case v.name() == name, v.isAveraged, v.keepsLast: // the rule says how several values count
			v.Label = first.Label
			if v.isAveraged {
				v.Label = ""
			}
			values = append(values, v.Value)
		case len(other) > depth+1 && slices.Equal(other[:depth], parent): // a breakdown of the value
		case v.Kind == Mean && depth > 0 && len(other) == depth+1 && slices.Equal(other[:depth-1], parent[:depth-1]): // another average
		default:
			rivals = append(rivals, v.Value.path)
			rivalsDiffer = rivalsDiffer || v.Number != first.Number
		}
	}
	for _, v := range absent {
		if compareFit(v, top) == 0 && len(v.segments()) == len(parent)+1 && v.name() != name && v.Kind != Mean && !v.isAveraged && !v.keepsLast {
			rivals = append(rivals, v.Value.path)
			rivalsDiffer = true
		}
	}
	if rivalsDiffer {
		slices.SortStableFunc(rivals, func(a, b []string) int { return strings.Count(a[0], ".") - strings.Count(b[0], ".") })
		values[0].rivals = rivals
	}
	values[0].reorders = len(values) > 1 && first.record.isKnown && !first.isAveraged
	return values
}

func boolToInt(is bool) int {
	if is {
		return 1
	}
	return 0
}
