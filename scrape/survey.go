package scrape

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"swath/trainer/protocol"
)

// Searching a line for unknown names costs many times as much as looking for the objective, and a long output repeats a few lines with
// other numbers. So a survey first counts the lines of each shape, and then parses only a sample of the frequent ones. Before each of these
// lines, the scanner sees the latest skipped line of every other shape, so that it has the context, such as the epoch printed above.

const (
	// sampledLines is about how many lines of a frequent shape are parsed.
	sampledLines = 1000
	// firstLines is how many lines of each shape are parsed without a gap, and searched for new names.
	firstLines = 20
	// maxShapes bounds the shapes that are told apart by all their letters. As many again are told apart by the words before numbers.
	maxShapes = 1024
)

// Curve is a metric that a survey has found.
type Curve struct {
	Metric string
	Points []protocol.Point
	Source Source
	// Startup says that the metric was printed once, and before any metric with a rule on its stream, so that it may be a setting.
	Startup bool
	// ValuesAfter is how many values of the first rule's metric follow such a metric there. If they are a curve, training had not begun.
	ValuesAfter int
	// Renamed says that another curve has the same values, under a name that says that they are of the test data.
	Renamed bool
	// Final says that its only point is the value after another metric's curve.
	Final bool
	// Epochs is how many epochs the script has printed, on the stream that has more.
	Epochs int
	// Places are those of the points, if the metric is that of the first rule.
	Places []Place
	// OnStdout says how many of them are on standard output. The others follow.
	OnStdout int
	// TooManyNames says that its stream has more than [MaxDiscovered] names.
	TooManyNames bool
}

// Survey finds all metrics in an output, with and without a rule, in the order in which they first appear. A long curve is a sample, which
// has its first and last points, and its value at a step. open is called twice for each stream. units has the unit in which to
// return a metric, and may be nil.
func Survey(rules []Rule, open func(stderr bool) io.Reader, step int64, units map[string]string) ([]Curve, error) {
	s := &survey{step: step, choice: &Choice{units: units}, rules: rules, curveIndex: map[string]int{}, printedMetrics: map[string]bool{}}
	var places []Place
	onStdout := 0
	epochs := 0
	s.choice.onPoint = func(p protocol.Point, v *Value) {
		if len(rules) > 0 && p.Metric == rules[0].Name {
			places = append(places, v.place())
		}
	}
	for _, stream := range []Form{OnStdout, 0} {
		earlierCurves := len(s.curves)
		earlierPlaces := len(places)
		s.hasRuleValue = false
		if err := s.readStream(stream, func() io.Reader { return open(stream != OnStdout) }); err != nil {
			return nil, err
		}
		for i := earlierCurves; i < len(s.curves); i++ {
			s.curves[i].ValuesAfter = len(places) - earlierPlaces
			s.curves[i].TooManyNames = s.scanner.state.TooManyNames
		}
		epochs = max(epochs, s.scanner.state.Epochs)
		if stream == OnStdout {
			onStdout = len(places)
		}
	}
	for i := range s.curves {
		c := &s.curves[i]
		c.Epochs = epochs
		c.Source = *s.choice.source(c.Metric)
		c.Startup = c.Startup && len(c.Points) == 1
		_, hasTestName := s.curveIndex[testPrefix+c.Metric]
		if !c.Startup {
			c.ValuesAfter = 0
		}
		c.Renamed = hasTestName && !s.printedMetrics[testPrefix+c.Metric] && c.Source.Kind == Test && !s.hasRule(c.Metric)
		if len(rules) > 0 && c.Metric == rules[0].Name {
			replaced := len(places) - len(c.Points)
			c.Places = places[replaced:]
			c.OnStdout = max(onStdout-replaced, 0)
		}
	}
	return withFinals(slices.DeleteFunc(s.curves, s.isDuplicate)), nil
}

// withFinals adds a curve for the last final value of each name, unless the script prints that name itself.
func withFinals(curves []Curve) []Curve {
	for _, c := range curves {
		for _, f := range slices.Backward(c.Source.FinalValues(c.Metric)) {
			if !slices.ContainsFunc(curves, func(other Curve) bool { return other.Metric == f.Metric }) {
				curves = append(curves, Curve{Metric: f.Metric, Points: []protocol.Point{f.Point}, Source: Source{Unit: c.Source.Unit}, Final: true})
			}
		}
	}
	return curves
}

// isDuplicate reports whether a curve only repeats the test values that a rule records under their printed name.
func (s *survey) isDuplicate(c Curve) bool {
	name := strings.TrimPrefix(c.Metric, testPrefix)
	return !s.printedMetrics[c.Metric] && s.hasRule(name) && s.choice.source(name).Kind == Test
}

func (s *survey) hasRule(metric string) bool {
	return slices.ContainsFunc(s.rules, func(r Rule) bool { return r.Name == metric })
}

type survey struct {
	rules          []Rule
	step           int64
	choice         *Choice
	curves         []Curve
	curveIndex     map[string]int  // in curves
	printedMetrics map[string]bool // the metrics with a value that is no renamed copy
	hasRuleValue   bool            // a metric with a rule has a value on the current stream

	// Of the current stream:
	scanner       *Scanner
	shapes        map[uint64]*lineShape
	list          []*lineShape // in the order of their first lines
	skippedShapes []*lineShape // those with skipped lines
	holder        *lineShape   // of the previous parsed line, whose values may be held back
	heldBack      heldValues
}

// lineShape is a class of lines that differ only in their numbers.
type lineShape struct {
	index            uint16 // in the list
	total, seenLines int
	skippedLines     int    // lines since the last one that the scanner saw
	latest           []byte // of them
	number           int    // of that line in the stream

	metrics    []string // that the last parsed line had points of
	lastStep   int64    // of the first of them
	lastSeen   int
	isNearStep bool // the step to keep may come before the next sample
}

func (sh *lineShape) stride() int { return (sh.total + sampledLines - 1) / sampledLines }

// isLatestLineSampled reports whether the latest line is in the sample.
func (sh *lineShape) isLatestLineSampled() bool {
	return sh.seenLines <= firstLines || sh.seenLines >= sh.total || sh.isNearStep || sh.seenLines%sh.stride() == 0
}

func (s *survey) readStream(stream Form, open func() io.Reader) (err error) {
	if s.scanner, err = NewScanner(append(slices.Clip(s.rules), Rule{Name: Everything}), stream); err != nil {
		return err
	}
	s.shapes = map[uint64]*lineShape{}
	s.list = nil
	s.holder = &lineShape{}

	// The first pass counts the lines of each shape.
	var shapes []uint16 // of each line, as indices in s.list
	err = eachLine(open(), func(line []byte, _, _ int64) {
		sh := s.shapeOf(line)
		sh.total++
		shapes = append(shapes, sh.index)
	})
	if err != nil || len(shapes) == 0 {
		return err
	}

	// The second pass parses the sample.
	number := 0
	err = eachLine(open(), func(line []byte, start, end int64) {
		if number == len(shapes) { // the output has grown
			return
		}
		sh := s.list[shapes[number]]
		number++
		sh.seenLines++
		if sh.isLatestLineSampled() {
			s.replaySkipped(sh)
			s.parse(sh, line, start, end)
			return
		}
		if sh.skippedLines == 0 {
			s.skippedShapes = append(s.skippedShapes, sh)
		}
		sh.latest = append(sh.latest[:0], line...)
		sh.number = number
		sh.skippedLines++
	})
	s.recordValues(s.holder, s.heldBack)
	s.heldBack = nil
	return err
}

// shapeOf returns the shape of a line, and adds it if there is room.
func (s *survey) shapeOf(line []byte) *lineShape {
	key := shapeKey(s.shapes, line)
	sh := s.shapes[key]
	if sh == nil {
		sh = &lineShape{index: uint16(len(s.list))}
		s.shapes[key] = sh
		s.list = append(s.list, sh)
	}
	return sh
}

// shapeKey identifies the shape of a line, so that the known shapes remain bounded even if a script prints free text.
func shapeKey[V any](known map[uint64]V, line []byte) uint64 {
	key := hashLetters(line)
	if _, has := known[key]; has || len(known) < maxShapes {
		return key
	}
	key = hashLabels(line)
	if _, has := known[key]; has || len(known) < 2*maxShapes {
		return key
	}
	return 0
}

const hashPrime = 1099511628211 // of FNV

// hashLetters hashes the letters and brackets of a line, and whether it has a full progress bar.
func hashLetters(line []byte) uint64 {
	h := uint64(1)
	for _, c := range line {
		if 'A' <= c && c <= '}' {
			h = (h ^ uint64(c)) * hashPrime
		}
	}
	if bytes.Contains(line, []byte("100%")) {
		h++
	}
	return h
}

// hashLabels hashes the words of a line that a number follows.
func hashLabels(line []byte) uint64 {
	h := uint64(3)
	word := uint64(0)
	inWord := false
	for _, c := range line {
		switch {
		case isLetter(c) || c == '_':
			if !inWord {
				word = 0
			}
			word = (word ^ uint64(c)) * hashPrime
			inWord = true
		case !isDigit(c):
			inWord = false
		case !inWord && word != 0:
			h = (h ^ word) * hashPrime
			word = 0
		}
	}
	return h
}

// replaySkipped accounts for the skipped lines before a line of a shape.
func (s *survey) replaySkipped(next *lineShape) {
	slices.SortFunc(s.skippedShapes, func(a, b *lineShape) int { return cmp.Compare(a.number, b.number) })
	for _, sh := range s.skippedShapes {
		for _, metric := range sh.metrics { // steps that count values must count the skipped ones
			if _, has := s.choice.steps[metric]; has {
				s.choice.steps[metric] += int64(sh.skippedLines)
			}
		}
		sh.skippedLines = 0
		if sh != next {
			s.scanner.skipsDiscovery = true
			s.scanner.findValues(sh.latest) // its values lack their own context
		}
	}
	s.skippedShapes = s.skippedShapes[:0]
}

func (s *survey) parse(sh *lineShape, line []byte, start, end int64) {
	s.scanner.skipsDiscovery = sh.stride() > 1 && sh.seenLines > firstLines && sh.seenLines < sh.total
	f := s.scanner.scanLine(line, start, end)
	for i := range f.values { // a sample does not show how many values each epoch has
		f.values[i].mayBeDeferred = f.values[i].mayBeDeferred && sh.stride() == 1
	}
	earlier, now := s.heldBack.releaseFinal(&f)
	s.recordValues(s.holder, earlier)
	sh.metrics = sh.metrics[:0]
	sh.isNearStep = false
	s.holder = sh
	s.recordValues(sh, now)
}

// recordValues records the values of a line of a shape.
func (s *survey) recordValues(sh *lineShape, values []Value) {
	if len(values) == 0 {
		return
	}
	for i := range values {
		if !values[i].isRenamed {
			s.printedMetrics[values[i].Metric] = true
		}
	}
	points := s.choice.SelectPoints(values)
	for _, p := range points {
		s.hasRuleValue = s.hasRuleValue || s.hasRule(p.Metric)
	}
	for _, p := range points {
		at, known := s.curveIndex[p.Metric]
		if !known {
			at = len(s.curves)
			s.curves = append(s.curves, Curve{Metric: p.Metric, Startup: !s.hasRuleValue})
			s.curveIndex[p.Metric] = at
		}
		c := &s.curves[at]
		if p.Anew {
			c.Points = c.Points[:0]
			p.Anew = false
		}
		c.Points = append(c.Points, p)
		sh.metrics = append(sh.metrics, p.Metric)
	}
	if len(points) > 0 && sh.seenLines > sh.lastSeen {
		step := points[0].Step
		perLine := float64(step-sh.lastStep) / float64(sh.seenLines-sh.lastSeen)
		sh.isNearStep = step <= s.step && float64(s.step-step) <= 3*perLine*float64(sh.stride())
		sh.lastStep, sh.lastSeen = step, sh.seenLines
	}
}
