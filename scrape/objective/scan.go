package objective

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"swath/scrape"
)

// This file finds the readings in the output of one trial. A reading is a position at which a number is printed with the name. For
// acc, the line "val acc: 0.91 best: 0.93" has two: slot 1, and slot 2, which has a name of its own.

// A readingKey names a reading: which of the numbers that are printed with the name. It holds no number of a single trial.
type readingKey struct {
	words        string // around the name, without numbers: they tell readings with one name apart
	split        scrape.Kind
	name         nameMatch
	slot         int8   // the position of the number behind the name, or the column; 4 for the number before the name
	foreign      bool   // the number has a name of its own
	onPartialBar bool   // on a progress bar that is not full
	part         string // the fold, episode or other repetition that has the value; empty if it has none
}

// splitRanks orders the data splits from the best to the worst. Most values do not say of which data they are.
var splitRanks = map[scrape.Kind]float64{scrape.Validation: 0, scrape.Test: 1, 0: 2, scrape.Training: 3}

// splitIn returns the data split that the tokens name last; 0 if they name none.
func splitIn(ts []token) scrape.Kind {
	for _, t := range slices.Backward(ts) {
		if data := scrape.Phase(t.text); data != 0 {
			return data
		}
	}
	return 0
}

// nameMatch is how the name is printed. The order is that of the likeness.
type nameMatch uint8

const (
	exactName   nameMatch = iota // as asked
	sameWords                    // the same words in other letters
	partialName                  // abbreviated, or a part of a longer name
)

// series is what is kept of a reading in one trial.
type series struct {
	count                          int
	sum                            float64
	last, min, max                 float64
	lastLineNumber                 int    // the line of the last value
	rises, falls                   bool   // it has never decreased; it has never increased
	line                           string // of the last value
	nameStart, nameEnd, valueStart int    // where the name begins and ends there, and where the number begins
}

func (s *series) add(v float64, line int) {
	s.count++
	if s.count == 1 {
		s.min = v
		s.max = v
		s.last = v
		s.rises = true
		s.falls = true
	}
	s.rises, s.falls = s.rises && v >= s.last, s.falls && v <= s.last
	s.last = v
	s.lastLineNumber = line
	s.sum += v
	if !math.IsNaN(v) {
		s.min, s.max = min(s.min, v), max(s.max, v)
	}
}

// scanner finds the readings in one trial's output.
type scanner struct {
	found map[readingKey]*series
	lines int

	words          []string    // of the name, without the data that it asks for
	askedName      string      // the name as asked
	askedSplit     scrape.Kind // that the name asks for
	askedSplitWord string      // the name's word for that data
	nameIsUnit     bool        // the name is a unit, such as ops/sec
	text           string      // of the line
	tokens         []token     // of the line
	bar            bool        // the line shows a progress bar that is not full
	numberCount    int         // on the line
	firstRowLabel  string      // the thing, such as a class, of the first line with the name
	isOtherRow     bool        // the line is about another thing
	titleSplit     scrape.Kind // that the latest title names
	table          table
	part           string            // that the latest title names, such as fold
	parts          map[string]string // the first number after each word such as fold; empty once another number has followed it
	epoch          int64             // the latest one, plus one
	passes         scrape.Passes
	barSplit       scrape.Kind // of the line's progress bar

	sawName      bool // the name is printed
	readsUnnamed bool // reads lines without words instead
}

// repetitions are the words for what has a value of its own, and whose mean is the result. Only an evaluation has several episodes.
var repetitions = []string{"fold", "repetition", "repeat", "run", "split", "seed", "episode"}

// trackRepetition returns the word of the repetition that some words name, as in fold 2.
func (s *scanner) trackRepetition(ts []token) string {
	for i, t := range ts {
		if i+1 < len(ts) && ts[i+1].number && slices.Contains(repetitions, t.text) && (t.text != "episode" || splitIn(ts[:i]) > 0) {
			if first, has := s.parts[t.text]; !has {
				s.parts[t.text] = ts[i+1].text
			} else if first != ts[i+1].text {
				s.parts[t.text] = ""
			}
			return t.text
		}
	}
	return ""
}

// table is what is remembered of the headings that have the name.
type table struct {
	headings    []scrape.Cell
	nameColumns []int // the headings that are the name
	names       []nameMatch
	rowCount    int // how many lines ago it began
}

// rateDenominators are the words after the slash that make a name a unit, as in ops/sec.
var rateDenominators = []string{"s", "sec", "second", "seconds", "op", "step", "it", "query", "token", "byte"}

func newScanner(name string) *scanner {
	s := &scanner{found: map[readingKey]*series{}, parts: map[string]string{}, askedName: name, titleSplit: 0}
	for _, t := range tokenize(name, nil) {
		if data := scrape.Phase(t.text); data != 0 && s.askedSplit == 0 && len(name) > len(t.text) {
			s.askedSplit, s.askedSplitWord = data, t.text
			continue
		}
		s.words = append(s.words, t.text)
	}
	if len(s.words) == 0 {
		s.words = []string{strings.ToLower(name)}
		s.askedSplit = 0
	}
	_, per, isRatio := strings.Cut(strings.ToLower(name), "/")
	s.nameIsUnit = isRatio && slices.Contains(rateDenominators, per)
	return s
}

// synonyms maps words that mean the same, and are no beginnings of each other, to one of them.
var synonyms = map[string]string{"average": "mean", "avg": "mean", "ave": "mean", "mean": "mean", "s": "s", "sec": "s", "second": "s", "seconds": "s"}

// matchWord compares a word of the name with a printed one. It reports whether they may mean the same.
func matchWord(asked, printed string) (nameMatch, bool) {
	if asked == printed {
		return sameWords, true
	}
	if word, is := synonyms[asked]; is && synonyms[printed] == word {
		return partialName, true
	}
	short, long := asked, printed
	if len(short) > len(long) {
		short, long = long, short
	}
	if len(short) < 3 {
		return 0, false
	}
	return partialName, strings.HasPrefix(long, short) && (!isDigit(long[len(short)]) || len(asked) < len(printed)) // acc and accuracy; ndcg and ndcg@10
}

// findName returns the next place of the name from a token on; -1 if there is none.
func (s *scanner) findName(text string, ts []token, i int) (from, to int, how nameMatch) {
next:
	for from = i; from+len(s.words) <= len(ts); from++ {
		how = sameWords
		to = from + len(s.words)
		for j, w := range s.words {
			h, like := matchWord(w, ts[from+j].text)
			if !like {
				continue next
			}
			how = max(how, h)
		}
		// The name may be a part of a longer one, such as Y-PSNR.
		if from > 0 && ts[from-1].end == ts[from].start-1 && !ts[from-1].number && strings.IndexByte("_-/.@", text[ts[from].start-1]) >= 0 {
			how = partialName
		}
		if from > 0 && s.askedSplit != 0 && splitIn(ts[from-1:from]) == s.askedSplit {
			if _, like := matchWord(s.askedSplitWord, ts[from-1].text); !like { // Eval loss for val_loss
				how = partialName
			}
		}
		// The data split is a part of the exact name: eval_loss is not a longer name than the one that was asked for.
		before, isExact := strings.CutSuffix(text[:ts[to-1].end], s.askedName)
		beginsName := before == "" || strings.IndexByte(" \t'\"([{|,", before[len(before)-1]) >= 0
		if isExact && (how == sameWords || (s.askedSplit != 0 && beginsName)) {
			how = exactName
		}
		return from, to, how
	}
	if i == 0 {
		from = findScatteredName(s.words, ts)
		return from, from + 1, partialName
	}
	return -1, -1, 0
}

// findScatteredName returns the place of the name's last word if other things stand between the words: shear mean: 0.13 max: 0.45 for shear max.
func findScatteredName(words []string, ts []token) int {
	i := 0
	for at, t := range ts {
		if t.text == words[i] {
			i++
			if i == len(words) {
				return at
			}
		}
	}
	return -1
}

// readLine reads a line.
func (s *scanner) readLine(line string) {
	s.lines++
	s.text = line
	s.tokens = tokenize(line, s.tokens)
	if from, to := scrape.BarSpan(line); to > 0 && !s.nameIsUnit {
		s.tokens = slices.DeleteFunc(s.tokens, func(t token) bool { return t.start >= from && t.start < to })
	}
	s.numberCount = 0
	for i, t := range s.tokens {
		if t.number {
			s.numberCount++
			if i > 0 && s.tokens[i-1].text == "epoch" {
				s.epoch = int64(t.value) + 1
			}
		}
	}
	s.barSplit = s.passes.Phase(line, s.epoch)
	if len(s.tokens) == 0 {
		return
	}
	if s.readsUnnamed {
		if s.numberCount == len(s.tokens) {
			s.recordUnnamedNumbers()
		}
		return
	}
	row := scrape.RowLabel(line)
	if len(s.found) == 0 {
		s.firstRowLabel = row
	}
	s.bar = s.numberCount > 0 && scrape.HasUnfinishedBar(line)
	s.isOtherRow = row != "" && row != s.firstRowLabel && !strings.EqualFold(row, s.askedName)
	named, found := false, false
	for i := 0; ; {
		from, to, how := s.findName(line, s.tokens, i)
		if from < 0 {
			break
		}
		named = true
		s.sawName = true
		i = to
		found = s.recordNumbersAround(from, to, how) || found
	}
	plain := strings.TrimSpace(line)
	isTitle := len(s.tokens) <= 8 && s.numberCount <= 2 && !found && !strings.Contains(line, "=") && !(s.numberCount > 0 && strings.Contains(line, ": "))
	switch {
	case found: // the name has its numbers on this line, so no table is needed
	case named && (s.numberCount == 0 || areInDifferentCells(plain, 0, len(plain))): // (44.8% saved) is no heading
		s.recordHeadings()
	case s.table.headings != nil && s.numberCount > 0:
		s.recordRow()
	case s.table.rowCount > 0 && (areInDifferentCells(plain, 0, len(plain)) || strings.HasSuffix(plain, ":")):
		s.table = table{} // the headings of another one
	}
	if isTitle {
		s.titleSplit = cmp.Or(splitIn(s.tokens), s.titleSplit)
		s.part = cmp.Or(s.trackRepetition(s.tokens), s.part)
	}
}

// recordNumbersAround keeps the numbers around the name. It reports whether there is one.
func (s *scanner) recordNumbersAround(from, to int, how nameMatch) (found bool) {
	const maxSlots = 3 // numbers behind the name
	tokens := s.tokens
	behindValue := from > 0 && tokens[from-1].number && s.text[tokens[from-1].end:tokens[from].start] == " " // 75 MP/s [74, 76]
	if !behindValue && scrape.IsList(s.text[tokens[to-1].end:]) {
		return true // no single element is the result
	}

	words := wordsBeforeName(tokens, from)
	split := splitIn(tokens[:from])
	part := cmp.Or(s.trackRepetition(tokens[:from]), s.part)
	k := readingKey{words: words, split: cmp.Or(split, s.titleSplit, s.barSplit), name: how, slot: maxSlots + 1, onPartialBar: s.bar, part: part}
	if s.nameIsUnit && from > 0 && tokens[from-1].number && tokens[from].start-tokens[from-1].end <= 1 { // 20667 ops/sec
		s.recordNumber(k, from-1, from, to)
		return true
	}
	var slotSplits []scrape.Kind // of the numbers, in their order: accuracy (train/val): 0.93/0.84
	first := scrape.PhaseListStart(s.text, tokens[from].start, tokens[to-1].end)
	for i := range tokens[:from] {
		if tokens[i].start >= first {
			slotSplits = append(slotSplits, splitIn(tokens[i:i+1]))
		}
	}

	// Each of the next numbers is a reading. It is foreign if another name, cell or list item claims it.
	between := ""
	hasOwnName := false
	firstIsInNameCell := false
	listItemAt, _ := scrape.ValueInSlashedList(s.text, tokens[from].start, tokens[to-1].end)
	behind := s.text[tokens[to-1].end:]
	endsItem := from > 0 && tokens[from-1].number && strings.HasPrefix(behind, ",")     // 78.07% saved, 102400 in
	isStringValue := strings.HasPrefix(behind, `",`) || strings.HasPrefix(behind, "',") // {"metric": "fid", "seconds": 101}
	endsPhrase := scrape.NumberOffsetBeforeName(s.text, tokens[from].start, tokens[to-1].end) >= 0 || endsItem || isStringValue
	for i, slot := to, int8(0); i < len(tokens) && slot < maxSlots; i++ {
		t := tokens[i]
		if !t.number {
			if d := splitIn(tokens[i : i+1]); d != 0 && (split == 0 || slot > 0 || i == to || splitIn(tokens[i-1:i]) != 0) { // MSE train: 0.03, test: 0.12
				split = d
				if slot == 0 {
					slotSplits = append(slotSplits, d)
				}
				continue
			}
			between += " " + t.text
			if slot > 0 && s.text[t.start-1] != '/' && !strings.HasPrefix(s.text[t.end:], "/") { // unlike 13 us/op 76000 ops/sec
				hasOwnName = true
			}
			continue
		}
		if slot > 0 && isErrorBar(s.text, tokens[i-1]) {
			continue
		}
		slot++
		k := readingKey{words: words + "|" + between, split: cmp.Or(split, s.titleSplit, s.barSplit), name: how, slot: slot, onPartialBar: s.bar, part: part}
		if len(slotSplits) > 1 && int(slot) <= len(slotSplits) {
			k.split = slotSplits[slot-1]
		}
		if slot == 1 {
			firstIsInNameCell = !areInDifferentCells(s.text, tokens[to-1].end, t.start)
		} else if firstIsInNameCell && areInDifferentCells(s.text, tokens[i-1].end, t.start) {
			hasOwnName = true
		}
		isOtherListItem := listItemAt > 0 && (t.end <= listItemAt || t.start > listItemAt+1)
		k.foreign = hasOwnName || (slot == 1 && endsPhrase) || s.isOtherRow || isOtherListItem
		s.recordNumber(k, i, from, to)
		found = true
		between = ""
		hasOwnName = false
	}

	// A number before the name is a reading too.
	if before := slices.IndexFunc(tokens[:from], func(t token) bool { return t.number }); from > 0 && tokens[from-1].number {
		next := to
		for next < len(tokens)-1 && splitIn(tokens[next:next+1]) != 0 { // acc_val
			next++
		}
		k.foreign = found && tokens[next].number && !endsPhrase
		if !k.foreign || !isAssigned(s.text, tokens[from-1]) || !isAssigned(s.text, tokens[next]) { // unlike loss: 1.3 acc: 0.4
			s.recordNumber(k, from-1, from, to)
		}
		found = true
	} else if before >= 0 && !found && s.numberCount == 1 { // 0.87 = Validation score (accuracy)
		s.recordNumber(k, before, from, to)
		found = true
	}
	return found
}

// wordsBeforeName returns up to two words before the token at from, and the first word of a longer line. It leaves out data splits.
func wordsBeforeName(ts []token, from int) string {
	words := ""
	for i, n := from-1, 0; i >= 0 && n < 2 && !ts[i].number; i-- {
		if splitIn(ts[i:i+1]) == 0 {
			words = ts[i].text + " " + words
			n++
		}
	}
	if from > 2 && !ts[0].number && splitIn(ts[:1]) == 0 {
		words = strings.TrimRight(ts[0].text, "0123456789") + " " + words
	}
	return words
}

// recordUnnamedNumbers keeps the fractions without a unit on a line that has no words: [1m 20s (500 25%) 2.7313]
func (s *scanner) recordUnnamedNumbers() {
	for i, t := range s.tokens {
		if strings.Contains(t.text, ".") && isDigit(t.text[len(t.text)-1]) {
			s.recordNumber(readingKey{words: strings.Repeat("#", len(s.tokens)), name: partialName, slot: int8(min(i, 100))}, i, i, i+1)
		}
	}
}

// recordHeadings remembers a line that has the name and no number for it.
func (s *scanner) recordHeadings() {
	t := table{headings: scrape.Cells(s.text)}
	buf := []token(nil)
	for i, c := range t.headings {
		buf = tokenize(c.Text, buf)
		from, _, how := s.findName(c.Text, buf, 0)
		if from < 0 || len(buf) > len(s.words)+3 {
			continue
		}
		t.nameColumns = append(t.nameColumns, i)
		t.names = append(t.names, how)
	}
	if t.nameColumns != nil {
		s.table = t
	}
}

// recordRow keeps the numbers below the name.
func (s *scanner) recordRow() {
	t := &s.table
	t.rowCount++
	single := len(t.headings) == 1
	row := scrape.Cells(s.text)
	columns := len(row)
	if s.numberCount == len(s.tokens) && !strings.ContainsAny(s.text, "|\t│┃") { // with single spaces between them, several columns are one cell
		columns = max(columns, s.numberCount)
	}
	isTooFar := single && t.rowCount > 8
	isTooNarrow := !single && columns < max(2, len(t.headings)-1)
	if isTooFar || isTooNarrow {
		return
	}
	inCells := columns == len(row) && columns == len(t.headings) // or else the place tells the column
	words := ""
	for _, t := range s.tokens {
		if !t.number && splitIn([]token{t}) == 0 && len(words) < 60 {
			words += t.text + " "
		}
	}
	for k, i := range t.nameColumns {
		h := t.headings[i]

		// Take the number that is best aligned with the heading.
		nearestToken := -1
		nearestDistance := 4
		for j, n := range s.tokens {
			distance := min(abs(n.end-h.To), abs(n.start-h.From))
			if inCells && n.start >= row[i].From-1 && n.end <= row[i].To {
				distance = 0
			} else if n.start < h.To && n.end > h.From {
				distance = min(distance, 1)
			}
			if n.number && distance < nearestDistance {
				nearestDistance, nearestToken = distance, j
			}
		}
		if nearestToken >= 0 {
			s.recordNumber(readingKey{words: words + "^" + strings.ToLower(h.Text), split: cmp.Or(splitIn(tokenize(h.Text, nil)), s.titleSplit), name: t.names[k], slot: int8(k), onPartialBar: s.bar, part: s.part}, nearestToken, 0, len(s.tokens))
		}
	}
}

func abs(i int) int { return max(i, -i) }

// recordNumber adds the number at a token to a reading. Its name stands from a token to another one.
func (s *scanner) recordNumber(k readingKey, number, from, to int) {
	const maxReadings = 200
	r := s.found[k]
	if r == nil {
		if len(s.found) >= maxReadings {
			return
		}
		r = &series{}
		s.found[k] = r
	}
	r.line = s.text
	r.nameStart = s.tokens[from].start
	r.nameEnd = s.tokens[to-1].end
	r.valueStart = s.tokens[number].start
	r.add(s.tokens[number].value, s.lines)
}
