package scrape

import (
	"regexp"
	"slices"
	"strings"
)

// A program may print one record for each task or model: {"task": "sums", "acc": 0.4}, or task=sums acc=0.4. Such records are like the
// rows of a table. A single line does not show whether its text fields name a row or are constant settings, so a value only carries
// them as tags, and the source compares them from record to record.

// tag is a text field that may say what a record is about.
type tag struct {
	Key  string `json:"key"`
	Text string `json:"text"`
}

// maxTags bounds the tags of a record.
const maxTags = 12

// flatRecord has the fields of a record.
type flatRecord struct {
	tags    []tag
	numbers []numberField
	hasStep bool // it has its own step, so it is a point of a curve whatever its tags are
}

type numberField struct {
	key, text string
	at        int
}

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

var (
	// counterKeys are the last words of keys that say how far the training has come.
	counterKeys = setOf("step steps epoch iter iteration it round episode generation gen update updates batch timestep timesteps checkpoint ckpt")
	// incidentalKeys are the last words of keys whose text changes along a curve.
	incidentalKeys = setOf("time timestamp ts date datetime asctime at eta elapsed duration path file filename dir out output url " +
		"severity levelname logger caller thread phase stage status state event msg message note text comment reason sample prompt prediction")
	// incidentalTexts are truth values, log levels and phases.
	incidentalTexts = setOf("true false yes no none null nan inf trace debug info notice warn warning err critical fatal warmup pretrain finetune cooldown")
	// incidentalForm matches quantities, times, paths, file names, hashes and sentences.
	incidentalForm = regexp.MustCompile(`^[-+]?\d*\.\d|^(?:\d+(?:[dhms]|ms|[KMG]i?B) ?)+$|\d:\d\d|^\d{4}-?\d\d-?\d\d|^[/.~]|\\|/.*/|\.[a-z][a-z\d]+$|^[\da-f-]{12,}$|[.!?]$|(?: .*){4}`)
	// numberedText matches a text that names a step.
	numberedText = regexp.MustCompile(`(?i)(?:^|[^a-z])(?:epoch|step|iter|iteration|round|checkpoint|ckpt)[ _=-]?\d`)
)

// add adds a field. The text is as printed, and begins at an offset of the line. Only fields of the record itself can be tags.
func (r *flatRecord) add(key, text string, at int, nested bool) {
	lastKeyWord := ""
	for start, end := nextCamelPart(key, 0); start < end; start, end = nextCamelPart(key, end) {
		lastKeyWord = key[start:end]
	}
	lastKeyWord = strings.ToLower(lastKeyWord)
	bare := strings.Trim(text, `"'`)
	switch {
	case bare == "": // neither a number nor a tag
	case len(bare) >= len("2026-03-01T12:30") && isDigit(bare[0]) && strings.Contains(bare, ":"): // a timestamp skips the slow checks
	case counterKeys[lastKeyWord] && hasDigit(bare):
		r.hasStep = true
	case !isLabel(bare), strings.Contains(text, "(") && bare == text: // tensor(0.4)
		r.numbers = append(r.numbers, numberField{key, text, at})
	case hasDigit(bare) && numberedText.MatchString(bare):
		r.hasStep = true
	case nested, len(r.tags) == maxTags, len(bare) > 64, incidentalKeys[lastKeyWord], incidentalTexts[normalizeWord(bare)], phaseOfSegment(bare) != 0: // no tag
	case !strings.ContainsAny(bare, `0123456789/.~\!? `) || !incidentalForm.MatchString(bare):
		r.tags = append(r.tags, tag{key, bare})
	}
}

// hasTextField reports whether a line may have a field with a text. It is fast, because it runs for every line with a metric.
func hasTextField(line string) bool {
	for i := 1; i+2 < len(line); i++ {
		switch next := line[i+1]; line[i] {
		case '=':
			if next > '9' || isQuote(next) {
				return true
			}
		case ':':
			if isQuote(line[i-1]) && (isQuote(next) || isQuote(line[i+2])) {
				return true
			}
		}
	}
	return false
}

func isQuote(c byte) bool { return c == '"' || c == '\'' }

// parseRecord returns the fields of the object on a line, or else its pairs.
func parseRecord(line string) (r flatRecord) {
	if len(line) > maxRow || !hasTextField(line) {
		return r
	}
	open := strings.IndexByte(line, '{')
	if open < 0 {
		return parseKeyValuePairs(line)
	}
	depth := 0
	key := ""
	previous := ""
	for at := open; ; {
		token, end, ok := nextToken(line, at)
		switch {
		case token == "" || !ok:
			return flatRecord{}
		case token == "{" || token == "[":
			depth++
		case token == "}" || token == "]":
			depth--
		case token == ":":
			key = strings.Trim(previous, `"'`)
		case previous == ":":
			r.add(key, token, end-len(token), depth > 1)
		}
		at = end
		previous = token
		if depth == 0 {
			if strings.Contains(line[end:], "{") { // a list of objects is a document
				return flatRecord{}
			}
			return r
		}
	}
}

// parseKeyValuePairs returns the fields that a line has as key=value.
func parseKeyValuePairs(line string) (r flatRecord) {
	for at := 0; ; {
		i := strings.IndexByte(line[at:], '=')
		if i < 0 {
			return r
		}
		key := line[at : at+i]
		key = key[strings.LastIndexAny(key, " \t,;:|([")+1:]
		at = at + i + 1
		length := strings.IndexAny(line[at:], " \t,;|")
		if length < 0 {
			length = len(line) - at
		}
		if length > 0 && isQuote(line[at]) {
			if closing := strings.IndexByte(line[at+1:], line[at]); closing >= 0 {
				length = closing + 2
			}
		}
		text := line[at : at+length]
		if !strings.Contains(text, "(") {
			text = strings.TrimRight(text, ")]:")
		}
		if key != "" {
			r.add(key, text, at, false)
		}
		at += length
	}
}

// readRecordLine finds the metrics on a line that may be a record. words is the line as names are looked for in it, and step is that of words.
func (s *Scanner) readRecordLine(line, words string, step Step) {
	var r flatRecord
	if s.bar == barNone {
		r = parseRecord(line)
	}
	if r.tags == nil {
		s.addByName(words, step)
		return
	}
	// The step may also stand before the fields: Epoch 3: task=sums acc=0.4.
	if !r.hasStep && step.Says >= stepMentioned {
		r.hasStep = step.Says > stepMentioned || s.state.Epoch == 0 || mayHaveEpoch([]byte(line))
	}

	// First find the names that include a tag, such as sums/acc, and then the others as on any line.
	allNames := s.names
	var fullNameValues []Value
	var shortNames []metricName
	for i := range allNames {
		s.addByFullName(&allNames[i], &r, line, step)
		if len(s.found) == 0 {
			shortNames = append(shortNames, allNames[i])
		}
		fullNameValues = append(fullNameValues, s.found...)
		s.found = s.found[:0]
	}
	s.names = shortNames // a full name must not take the number away from a short one
	s.addByName(words, step)
	s.names = allNames
	for i := range s.found {
		v := &s.found[i]
		at := slices.IndexFunc(r.numbers, func(f numberField) bool {
			if words != line { // the offsets differ
				return strings.HasPrefix(words[v.At:], f.text)
			}
			return f.at <= v.At && v.At < f.at+len(f.text)
		})
		if at >= 0 {
			r.tagValue(v, r.numbers[at].key)
		}
	}
	s.found = append(s.found, fullNameValues...)
}

// addByFullName adds the value that a name selects by a tag of the record and a key, as sums/acc does.
func (s *Scanner) addByFullName(n *metricName, r *flatRecord, line string, step Step) {
	path := make([]segment, len(r.tags), len(r.tags)+1)
	for i, t := range r.tags {
		path[i].text = t.Text
	}
	var matches []numberField
	for _, f := range r.numbers {
		how, omitted := noFit, []string(nil)
		if n.endsWith(f.key) {
			how, omitted = n.matchPath(append(path, segment{text: f.key}), true)
		} else if strings.EqualFold(f.key, "value") { // {"metric": "acc", "value": 0.4}
			how, omitted = n.matchPath(path, false)
		}
		if how != noFit && len(omitted) < len(path) {
			matches = append(matches, f)
		}
	}
	if len(matches) != 1 { // nested objects with the same key are a document
		return
	}
	f := matches[0]
	v := Value{Metric: n.text, Step: step, Kind: Whole, Form: Named | s.stream, Line: line, At: f.at}
	if n.phase == 0 {
		v.Kind = combineKinds(Whole, s.phaseAt(f.at), step)
	}
	r.tagValue(&v, f.key)
	s.claimedCount = 0
	s.addValue(v, f.text)
}

// tagValue gives a value the tags of its record.
func (r *flatRecord) tagValue(v *Value, key string) {
	if !r.hasStep && r.tags != nil {
		v.entry = &recordIdentity{Tags: r.tags, Key: key}
	}
}

// tagDocumentValues gives the values at the top level of a document the tags beside them.
func tagDocumentValues(root *node, values []Value) {
	var r flatRecord
	for _, c := range root.children {
		if root.kind == '{' && c.isScalar() {
			r.add(c.key, c.text, 0, false)
		}
	}
	for i := range values {
		v := &values[i]
		if v.rivals == nil && slices.ContainsFunc(r.numbers, func(f numberField) bool { return slices.Equal(v.path, []string{f.key}) }) {
			r.tagValue(v, v.path[0])
		}
	}
}

// recordIdentity identifies a value among those of several records. It is replaced and never changed, because positions share it.
type recordIdentity struct {
	Tags []tag  `json:"tags"`
	Key  string `json:"key"`
	Rank Rank   `json:"rank,omitempty"`
	Step int64  `json:"step,omitempty"`
	// Several says that a record with other tags has been printed for the same step.
	Several bool `json:"several,omitempty"`
}

func (e *recordIdentity) path() (path []string) {
	for _, t := range e.Tags {
		path = append(path, t.Text)
	}
	return append(path, e.Key)
}

// processKeys are words of keys whose text may change when a trial resumes.
var processKeys = setOf("host hostname node worker device gpu job pid run trial session attempt")

// withoutProcessTags returns the entry without the tags that describe a process, so that a resumed curve is no rival of its own beginning.
func (e *recordIdentity) withoutProcessTags() *recordIdentity {
	if e == nil {
		return nil
	}
	kept := *e
	kept.Tags = slices.DeleteFunc(slices.Clone(e.Tags), func(t tag) bool {
		return slices.ContainsFunc(newMetricName(t.Key).words, func(word string) bool { return processKeys[word] })
	})
	return &kept
}

// differsFrom reports whether two records have different texts under a key. total says that the entry's text is a word such as average.
func (e *recordIdentity) differsFrom(other *recordIdentity) (differs, total bool) {
	for _, t := range e.Tags {
		if i := slices.IndexFunc(other.Tags, func(o tag) bool { return o.Key == t.Key }); i >= 0 && !slices.Contains(other.Tags, t) {
			differs = true
			total = total || meanWords[normalizeWord(t.Text)]
		}
	}
	return differs, total
}

// admitRecord reports whether a value may be of the series in view of its record, and returns the entry that the source has afterward. The
// first record counts and the others are its rivals, unless one is their total. Tags that change from epoch to epoch are no rivals.
func (s *Source) admitRecord(v *Value) (admitted bool, kept *recordIdentity) {
	rank := rankOf(v.Kind, v.Form)
	isOutranked := v.compareRank(s.Kind, s.Form) < 0 || (s.Entry != nil && rank < s.Entry.Rank)
	if v.entry == nil || v.keepsLast || v.isAveraged || isOutranked {
		return true, s.Entry
	}
	own := &recordIdentity{Tags: v.entry.Tags, Key: v.entry.Key, Rank: rank, Step: v.Step.N}
	if s.Entry == nil || rank > s.Entry.Rank {
		return true, own
	}
	hasOtherStep := v.Step.N != s.Entry.Step || s.isFirstStep(v)
	if hasOtherStep && !s.Entry.Several {
		return true, own
	}
	differs, newIsTotal := own.differsFrom(s.Entry)
	if !differs {
		return true, s.Entry
	}
	_, firstIsTotal := s.Entry.differsFrom(own)
	if newIsTotal && !firstIsTotal && v.Kind == s.Kind {
		own.Several = true
		v.restarts = true
		return true, own
	}
	first := *s.Entry
	first.Several = true
	if !firstIsTotal && v.Kind == s.Kind { // otherwise neither record is in the series
		s.Path = first.path()
		s.addRival(own.path())
	}
	return false, &first
}
