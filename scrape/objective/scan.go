package objective

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"swath/scrape"
)

// A key names a reading: which of the numbers that are printed with the name. It holds no number of a single trial.
type key struct {
	words   string // around the name, without numbers: they tell readings with one name apart
	data    scrape.Kind
	name    spelling
	slot    int8   // the how manieth number behind the name, or the column; 4 for the number before the name
	foreign bool   // the number has a name of its own
	bar     bool   // on a progress bar that is not full
	part    string // the fold, episode or other repetition that has the value; empty if it has none
}

// worth says how much data is worth, from the best to the worst. Most values do not say of which data they are.
var worth = map[scrape.Kind]float64{scrape.Validation: 0, scrape.Test: 1, 0: 2, scrape.Training: 3}

// dataIn returns of which data the last of some words says that a value is; 0 if none does.
func dataIn(ts []token) scrape.Kind {
	for _, t := range slices.Backward(ts) {
		if data := scrape.Phase(t.text); data != 0 {
			return data
		}
	}
	return 0
}

// spelling is how the name is printed. The order is that of the likeness.
type spelling uint8

const (
	exact  spelling = iota // as asked
	same                   // the same words in other letters
	longer                 // abbreviated, or a part of a longer name
)

// series is what is kept of a reading in one trial.
type series struct {
	n               int
	sum             float64
	last, min, max  float64
	at              int // the line of the last value
	rises, falls    bool
	line            string // of the last value
	from, to, value int    // where the name begins and ends there, and where the number begins
}

func (s *series) add(v float64, line int) {
	s.n++
	if s.n == 1 {
		s.min = v
		s.max = v
		s.last = v
		s.rises = true
		s.falls = true
	}
	s.rises, s.falls = s.rises && v >= s.last, s.falls && v <= s.last
	s.last = v
	s.at = line
	s.sum = s.sum + v
	if !math.IsNaN(v) {
		s.min, s.max = min(s.min, v), max(s.max, v)
	}
}

// scanner finds the readings in one trial's output.
type scanner struct {
	found map[key]*series
	lines int

	words   []string    // of the name, without the data that it asks for
	exact   string      // the name as asked
	data    scrape.Kind // that the name asks for
	split   string      // the name's word for that data
	unit    bool        // the name is a unit, such as ops/sec
	text    string      // of the line
	ts      []token     // of the line
	bar     bool        // the line shows a progress bar that is not full
	numbers int         // on the line
	about   string      // the thing, such as a class, of the first line with the name
	other   bool        // the line is about another thing
	title   scrape.Kind // that the latest title names
	table   table
	part    string            // that the latest title names, such as fold
	parts   map[string]string // by their word, the numbers of the repetitions
	epoch   int64             // the latest one, plus one
	passes  scrape.Passes
	pass    scrape.Kind // of the line's progress bar

	named    bool // the name is printed
	nameless bool // reads lines without words instead
}

// repetitions are the words for what has a value of its own, and whose mean is the result. Only an evaluation has several episodes.
var repetitions = []string{"fold", "repetition", "repeat", "run", "split", "seed", "episode"}

// partOf returns the word of the repetition that some words name, as in fold 2.
func (s *scanner) partOf(ts []token) string {
	for i, t := range ts {
		if i+1 < len(ts) && ts[i+1].number && slices.Contains(repetitions, t.text) && (t.text != "episode" || dataIn(ts[:i]) > 0) {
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
	head  []scrape.Cell
	mine  []int // the headings that are the name
	names []spelling
	below int // how many lines ago it began
}

// unitName matches names that are units.
var perTime = []string{"s", "sec", "second", "seconds", "op", "step", "it", "query", "token", "byte"}

func newScanner(name string) *scanner {
	s := &scanner{found: map[key]*series{}, parts: map[string]string{}, exact: name, title: 0}
	for _, t := range tokens(name, nil) {
		if data := scrape.Phase(t.text); data != 0 && s.data == 0 && len(name) > len(t.text) {
			s.data, s.split = data, t.text
			continue
		}
		s.words = append(s.words, t.text)
	}
	if len(s.words) == 0 {
		s.words, s.data = []string{strings.ToLower(name)}, 0
	}
	_, per, isRatio := strings.Cut(strings.ToLower(name), "/")
	s.unit = isRatio && slices.Contains(perTime, per)
	return s
}

// synonyms maps words that mean the same, and are no beginnings of each other, to one of them.
var synonyms = map[string]string{"average": "mean", "avg": "mean", "ave": "mean", "mean": "mean", "s": "s", "sec": "s", "second": "s", "seconds": "s"}

// compare compares a word of the name with a printed one. It reports whether they may mean the same.
func compare(asked, printed string) (spelling, bool) {
	if asked == printed {
		return same, true
	}
	if word, is := synonyms[asked]; is && synonyms[printed] == word {
		return longer, true
	}
	short, long := asked, printed
	if len(short) > len(long) {
		short, long = long, short
	}
	if len(short) < 3 {
		return 0, false
	}
	return longer, strings.HasPrefix(long, short) && (!isDigit(long[len(short)]) || len(asked) < len(printed)) // acc and accuracy; ndcg and ndcg@10
}

// find returns the next place of the name from a token on; -1 if there is none.
func (s *scanner) find(text string, ts []token, i int) (from, to int, how spelling) {
next:
	for from = i; from+len(s.words) <= len(ts); from++ {
		how, to = same, from+len(s.words)
		for j, w := range s.words {
			h, like := compare(w, ts[from+j].text)
			if !like {
				continue next
			}
			how = max(how, h)
		}
		// The name may be a part of a longer one, such as Y-PSNR.
		if from > 0 && ts[from-1].end == ts[from].start-1 && !ts[from-1].number && strings.IndexByte("_-/.@", text[ts[from].start-1]) >= 0 {
			how = longer
		}
		if from > 0 && s.data != 0 && dataIn(ts[from-1:from]) == s.data {
			if _, like := compare(s.split, ts[from-1].text); !like { // Eval loss for val_loss
				how = longer
			}
		}
		// The data split is a part of the exact name: eval_loss is not a longer name than the one that was asked for.
		before, isExact := strings.CutSuffix(text[:ts[to-1].end], s.exact)
		beginsName := before == "" || strings.IndexByte(" \t'\"([{|,", before[len(before)-1]) >= 0
		if isExact && (how == same || (s.data != 0 && beginsName)) {
			how = exact
		}
		return from, to, how
	}
	if i == 0 {
		from = scattered(s.words, ts)
		return from, from + 1, longer
	}
	return -1, -1, 0
}

// scattered returns the place of the name's last word if other things stand between the words: shear mean: 0.13 max: 0.45 for shear max.
func scattered(words []string, ts []token) int {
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

// read reads a line.
func (s *scanner) read(line string) {
	s.lines++
	s.text, s.ts = line, tokens(line, s.ts)
	if from, to := scrape.BarOn(line); to > 0 && !s.unit {
		s.ts = slices.DeleteFunc(s.ts, func(t token) bool { return t.start >= from && t.start < to })
	}
	s.numbers = 0
	for i, t := range s.ts {
		if t.number {
			s.numbers++
			if i > 0 && s.ts[i-1].text == "epoch" {
				s.epoch = int64(t.value) + 1
			}
		}
	}
	s.pass = s.passes.Phase(line, s.epoch)
	if len(s.ts) == 0 {
		return
	}
	if s.nameless {
		if s.numbers == len(s.ts) {
			s.unnamed()
		}
		return
	}
	row := scrape.RowOn(line)
	if len(s.found) == 0 {
		s.about = row
	}
	s.bar, s.other = s.numbers > 0 && scrape.Partial(line), row != "" && row != s.about && !strings.EqualFold(row, s.exact)
	named, found := false, false
	for i := 0; ; {
		from, to, how := s.find(line, s.ts, i)
		if from < 0 {
			break
		}
		named = true
		s.named = true
		i = to
		found = s.around(from, to, how) || found
	}
	plain := strings.TrimSpace(line)
	isTitle := len(s.ts) <= 8 && s.numbers <= 2 && !found && !strings.Contains(line, "=") && !(s.numbers > 0 && strings.Contains(line, ": "))
	switch {
	case found:
	case named && (s.numbers == 0 || apart(plain, 0, len(plain))): // (44.8% saved) is no heading
		s.headings()
	case s.table.head != nil && s.numbers > 0:
		s.row()
	case s.table.below > 0 && (apart(plain, 0, len(plain)) || strings.HasSuffix(plain, ":")):
		s.table = table{} // the headings of another one
	}
	if isTitle {
		s.title, s.part = cmp.Or(dataIn(s.ts), s.title), cmp.Or(s.partOf(s.ts), s.part)
	}
}

// around keeps the numbers around the name. It reports whether there is one.
func (s *scanner) around(from, to int, how spelling) (found bool) {
	const most = 3 // numbers behind the name
	ts := s.ts
	behindValue := from > 0 && ts[from-1].number && s.text[ts[from-1].end:ts[from].start] == " " // 75 MP/s [74, 76]
	if !behindValue && scrape.IsList(s.text[ts[to-1].end:]) {
		return true // no single element is the result
	}
	words := ""
	for i, n := from-1, 0; i >= 0 && n < 2 && !ts[i].number; i-- {
		if dataIn(ts[i:i+1]) == 0 {
			words = ts[i].text + " " + words
			n++
		}
	}
	if from > 2 && !ts[0].number && dataIn(ts[:1]) == 0 {
		words = strings.TrimRight(ts[0].text, "0123456789") + " " + words
	}
	of := dataIn(ts[:from])
	part := cmp.Or(s.partOf(ts[:from]), s.part)
	k := key{words: words, data: cmp.Or(of, s.title, s.pass), name: how, slot: most + 1, bar: s.bar, part: part}
	if s.unit && from > 0 && ts[from-1].number && ts[from].start-ts[from-1].end <= 1 { // 20667 ops/sec
		s.keep(k, from-1, from, to)
		return true
	}
	var each []scrape.Kind // of the numbers, in their order: accuracy (train/val): 0.93/0.84
	first := scrape.PhasesBefore(s.text, ts[from].start, ts[to-1].end)
	for i := range ts[:from] {
		if ts[i].start >= first {
			each = append(each, dataIn(ts[i:i+1]))
		}
	}
	between := ""
	own := false
	near := false
	listed, _ := scrape.InSlashes(s.text, ts[from].start, ts[to-1].end)
	behind := s.text[ts[to-1].end:]
	endsItem := from > 0 && ts[from-1].number && strings.HasPrefix(behind, ",")         // 78.07% saved, 102400 in
	isStringValue := strings.HasPrefix(behind, `",`) || strings.HasPrefix(behind, "',") // {"metric": "fid", "seconds": 101}
	ends := scrape.NumberBefore(s.text, ts[from].start, ts[to-1].end) >= 0 || endsItem || isStringValue
	for i, slot := to, int8(0); i < len(ts) && slot < most; i++ {
		t := ts[i]
		if !t.number {
			if d := dataIn(ts[i : i+1]); d != 0 && (of == 0 || slot > 0 || i == to || dataIn(ts[i-1:i]) != 0) { // MSE train: 0.03, test: 0.12
				of = d
				if slot == 0 {
					each = append(each, d)
				}
				continue
			}
			between += " " + t.text
			if slot > 0 && s.text[t.start-1] != '/' && !strings.HasPrefix(s.text[t.end:], "/") { // unlike 13 us/op 76000 ops/sec
				own = true
			}
			continue
		}
		if slot > 0 && isErrorBar(s.text, ts[i-1]) {
			continue
		}
		slot++
		k := key{words: words + "|" + between, data: cmp.Or(of, s.title, s.pass), name: how, slot: slot, bar: s.bar, part: part}
		if len(each) > 1 && int(slot) <= len(each) {
			k.data = each[slot-1]
		}
		if slot == 1 {
			near = !apart(s.text, ts[to-1].end, t.start)
		} else if near && apart(s.text, ts[i-1].end, t.start) {
			own = true
		}
		isOtherListItem := listed > 0 && (t.end <= listed || t.start > listed+1)
		k.foreign = own || (slot == 1 && ends) || s.other || isOtherListItem
		s.keep(k, i, from, to)
		found = true
		between = ""
		own = false
	}
	if before := slices.IndexFunc(ts[:from], func(t token) bool { return t.number }); from > 0 && ts[from-1].number {
		next := to
		for next < len(ts)-1 && dataIn(ts[next:next+1]) != 0 { // acc_val
			next++
		}
		k.foreign = found && ts[next].number && !ends
		if !k.foreign || !isAssigned(s.text, ts[from-1]) || !isAssigned(s.text, ts[next]) { // unlike loss: 1.3 acc: 0.4
			s.keep(k, from-1, from, to)
		}
		found = true
	} else if before >= 0 && !found && s.numbers == 1 { // 0.87 = Validation score (accuracy)
		s.keep(k, before, from, to)
		found = true
	}
	return found
}

// unnamed keeps the fractions without a unit on a line that has no words: [1m 20s (500 25%) 2.7313]
func (s *scanner) unnamed() {
	for i, t := range s.ts {
		if strings.Contains(t.text, ".") && isDigit(t.text[len(t.text)-1]) {
			s.keep(key{words: strings.Repeat("#", len(s.ts)), name: longer, slot: int8(min(i, 100))}, i, i, i+1)
		}
	}
}

// headings remembers a line that has the name and no number for it.
func (s *scanner) headings() {
	t, buf := table{head: scrape.Cells(s.text)}, []token(nil)
	for i, c := range t.head {
		buf = tokens(c.Text, buf)
		from, _, how := s.find(c.Text, buf, 0)
		if from < 0 || len(buf) > len(s.words)+3 {
			continue
		}
		t.mine, t.names = append(t.mine, i), append(t.names, how)
	}
	if t.mine != nil {
		s.table = t
	}
}

// row keeps the numbers below the name.
func (s *scanner) row() {
	t := &s.table
	t.below++
	single := len(t.head) == 1
	row := scrape.Cells(s.text)
	columns := len(row)
	if s.numbers == len(s.ts) && !strings.ContainsAny(s.text, "|\t│┃") { // with single spaces between them, several columns are one cell
		columns = max(columns, s.numbers)
	}
	isTooFar := single && t.below > 8
	isTooNarrow := !single && columns < max(2, len(t.head)-1)
	if isTooFar || isTooNarrow {
		return
	}
	inCells := columns == len(row) && columns == len(t.head) // or else the place tells the column
	words := ""
	for _, t := range s.ts {
		if !t.number && dataIn([]token{t}) == 0 && len(words) < 60 {
			words += t.text + " "
		}
	}
	for k, i := range t.mine {
		h := t.head[i]
		hit, near := -1, 4
		for j, n := range s.ts {
			d := min(abs(n.end-h.To), abs(n.start-h.From))
			if inCells && n.start >= row[i].From-1 && n.end <= row[i].To {
				d = 0
			} else if n.start < h.To && n.end > h.From {
				d = min(d, 1)
			}
			if n.number && d < near {
				near, hit = d, j
			}
		}
		if hit >= 0 {
			s.keep(key{words: words + "^" + strings.ToLower(h.Text), data: cmp.Or(dataIn(tokens(h.Text, nil)), s.title), name: t.names[k], slot: int8(k), bar: s.bar, part: s.part}, hit, 0, len(s.ts))
		}
	}
}

func abs(i int) int { return max(i, -i) }

// keep adds the number at a token to a reading. Its name stands from a token to another one.
func (s *scanner) keep(k key, number, from, to int) {
	const most = 200
	r := s.found[k]
	if r == nil {
		if len(s.found) >= most {
			return
		}
		r = &series{}
		s.found[k] = r
	}
	r.line = s.text
	r.from = s.ts[from].start
	r.to = s.ts[to-1].end
	r.value = s.ts[number].start
	r.add(s.ts[number].value, s.lines)
}
