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
	// surveyNames bounds the names that are found. Scripts may print hundreds of settings before their first metric.
	surveyNames = 300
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
}

// Survey finds all metrics in an output, with and without a rule, in the order in which they first appear. A long curve is a sample, which
// has its first and last points, and its value at a step. open is called twice for each stream. units has the unit in which to
// return a metric, and may be nil.
func Survey(rules []Rule, open func(stderr bool) io.Reader, step int64, units map[string]string) ([]Curve, error) {
	s := &survey{step: step, choice: &Choice{units: units}, rules: rules, places: map[string]int{}, printed: map[string]bool{}}
	var places []Place
	onStdout, epochs := 0, 0
	s.choice.onPoint = func(p protocol.Point, v *Value) {
		if len(rules) > 0 && p.Metric == rules[0].Name {
			places = append(places, v.place())
		}
	}
	for _, stream := range []Form{OnStdout, 0} {
		known, placed := len(s.curves), len(places)
		s.begun = false
		if err := s.read(stream, func() io.Reader { return open(stream != OnStdout) }); err != nil {
			return nil, err
		}
		for i := known; i < len(s.curves); i++ {
			s.curves[i].ValuesAfter = len(places) - placed
		}
		epochs = max(epochs, s.scanner.state.Epochs)
		if stream == OnStdout {
			onStdout = len(places)
		}
	}
	for i := range s.curves {
		c := &s.curves[i]
		c.Epochs = epochs
		c.Source, c.Startup = *s.choice.source(c.Metric), c.Startup && len(c.Points) == 1
		_, hasTestName := s.places[testPrefix+c.Metric]
		if !c.Startup {
			c.ValuesAfter = 0
		}
		c.Renamed = hasTestName && !s.printed[testPrefix+c.Metric] && c.Source.Kind == Test && !s.hasRule(c.Metric)
		if len(rules) > 0 && c.Metric == rules[0].Name {
			replaced := len(places) - len(c.Points)
			c.Places, c.OnStdout = places[replaced:], max(onStdout-replaced, 0)
		}
	}
	return withFinals(slices.DeleteFunc(s.curves, s.isDuplicate)), nil
}

// withFinals adds a curve for the last final value of each name, unless the script prints that name itself.
func withFinals(curves []Curve) []Curve {
	for _, c := range curves {
		for _, f := range slices.Backward(c.Source.Finals(c.Metric)) {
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
	return !s.printed[c.Metric] && s.hasRule(name) && s.choice.source(name).Kind == Test
}

func (s *survey) hasRule(metric string) bool {
	return slices.ContainsFunc(s.rules, func(r Rule) bool { return r.Name == metric })
}

type survey struct {
	rules   []Rule
	step    int64
	choice  *Choice
	curves  []Curve
	places  map[string]int  // in curves
	printed map[string]bool // the metrics with a value that is no renamed copy
	begun   bool            // a metric with a rule has a value on the current stream

	// Of the current stream:
	scanner *Scanner
	shapes  map[uint64]*shape
	list    []*shape // in the order of their first lines
	waiting []*shape // those with skipped lines
	holder  *shape   // of the previous parsed line, whose values may be held back
	held    heldValues
}

// shape is a class of lines that differ only in their numbers.
type shape struct {
	index       uint16 // in the list
	total, seen int
	skipped     int    // lines since the last one that the scanner saw
	latest      []byte // of them
	number      int    // of that line in the stream

	metrics  []string // that the last parsed line had points of
	lastStep int64    // of the first of them
	lastSeen int
	near     bool // the step to keep may come before the next sample
}

func (sh *shape) stride() int { return (sh.total + sampledLines - 1) / sampledLines }

// isDue reports whether the latest line is in the sample.
func (sh *shape) isDue() bool {
	return sh.seen <= firstLines || sh.seen >= sh.total || sh.near || sh.seen%sh.stride() == 0
}

func (s *survey) read(stream Form, open func() io.Reader) (err error) {
	if s.scanner, err = NewScanner(append(slices.Clip(s.rules), Rule{Name: Everything}), stream); err != nil {
		return err
	}
	s.scanner.room = surveyNames
	s.shapes = map[uint64]*shape{}
	s.list = nil
	s.holder = &shape{}
	var shapes []uint16 // of each line, as indices in s.list
	err = eachLine(open(), func(line []byte, _, _ int64) {
		sh := s.shapeOf(line)
		sh.total, shapes = sh.total+1, append(shapes, sh.index)
	})
	if err != nil || len(shapes) == 0 {
		return err
	}
	number := 0
	err = eachLine(open(), func(line []byte, start, end int64) {
		if number == len(shapes) { // the output has grown
			return
		}
		sh := s.list[shapes[number]]
		number++
		sh.seen++
		if sh.isDue() {
			s.catchUp(sh)
			s.parse(sh, line, start, end)
			return
		}
		if sh.skipped == 0 {
			s.waiting = append(s.waiting, sh)
		}
		sh.latest = append(sh.latest[:0], line...)
		sh.number = number
		sh.skipped = sh.skipped + 1
	})
	s.take(s.holder, s.held)
	s.held = nil
	return err
}

// shapeOf returns the shape of a line, and adds it if there is room.
func (s *survey) shapeOf(line []byte) *shape {
	key := shapeKey(s.shapes, line)
	sh := s.shapes[key]
	if sh == nil {
		sh = &shape{index: uint16(len(s.list))}
		s.shapes[key], s.list = sh, append(s.list, sh)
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
			word, inWord = (word^uint64(c))*hashPrime, true
		case !isDigit(c):
			inWord = false
		case !inWord && word != 0:
			h, word = (h^word)*hashPrime, 0
		}
	}
	return h
}

// catchUp accounts for the skipped lines before a line of a shape.
func (s *survey) catchUp(next *shape) {
	slices.SortFunc(s.waiting, func(a, b *shape) int { return cmp.Compare(a.number, b.number) })
	for _, sh := range s.waiting {
		for _, metric := range sh.metrics { // steps that count values must count the skipped ones
			if _, has := s.choice.steps[metric]; has {
				s.choice.steps[metric] += int64(sh.skipped)
			}
		}
		sh.skipped = 0
		if sh != next {
			s.scanner.familiar = true
			s.scanner.read(sh.latest) // its values lack their own context
		}
	}
	s.waiting = s.waiting[:0]
}

func (s *survey) parse(sh *shape, line []byte, start, end int64) {
	s.scanner.familiar = sh.stride() > 1 && sh.seen > firstLines && sh.seen < sh.total
	f := s.scanner.finding(line, start, end)
	for i := range f.values { // a sample does not show how many values each epoch has
		f.values[i].mayWait = f.values[i].mayWait && sh.stride() == 1
	}
	earlier, now := s.held.settle(&f)
	s.take(s.holder, earlier)
	sh.metrics = sh.metrics[:0]
	sh.near = false
	s.holder = sh
	s.take(sh, now)
}

// take records the values of a line of a shape.
func (s *survey) take(sh *shape, values []Value) {
	if len(values) == 0 {
		return
	}
	for i := range values {
		if !values[i].renamed {
			s.printed[values[i].Metric] = true
		}
	}
	points := s.choice.Take(values)
	for _, p := range points {
		s.begun = s.begun || s.hasRule(p.Metric)
	}
	for _, p := range points {
		at, known := s.places[p.Metric]
		if !known {
			at, s.curves = len(s.curves), append(s.curves, Curve{Metric: p.Metric, Startup: !s.begun})
			s.places[p.Metric] = at
		}
		c := &s.curves[at]
		if p.Anew {
			c.Points, p.Anew = c.Points[:0], false
		}
		c.Points, sh.metrics = append(c.Points, p), append(sh.metrics, p.Metric)
	}
	if len(points) > 0 && sh.seen > sh.lastSeen {
		step := points[0].Step
		perLine := float64(step-sh.lastStep) / float64(sh.seen-sh.lastSeen)
		sh.near = step <= s.step && float64(s.step-step) <= 3*perLine*float64(sh.stride())
		sh.lastStep, sh.lastSeen = step, sh.seen
	}
}
