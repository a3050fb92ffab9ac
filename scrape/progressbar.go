package scrape

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

// barKind is the kind of progress bar that a line shows.
type barKind int

const (
	barNone barKind = iota
	barLive         // drawn again and again, with the values so far
	barPart         // for a part of an epoch, with values of that part
	barOpen         // a live one that does not know its end: 10it [00:01, 8.1it/s, loss=0.3]
)

// isAllDigits reports whether a text has nothing but digits.
func isAllDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// classifyBar returns the kind of progress bar on a line. Keras writes 100/100 ━━━ 2s - loss: 0.3 for the whole epoch, and a
// line like it for each part that is done. For a whole epoch, total is the number of its batches.
func classifyBar(line string) (kind barKind, total string) {
	done, rest, _ := strings.Cut(strings.TrimLeft(line, " "), "/")
	total, behind, _ := strings.Cut(rest, " ")
	hasCount := isAllDigits(done) && (isAllDigits(total) || total == "Unknown") && strings.IndexAny(strings.TrimLeft(behind, " "), "━[-") == 0
	if !hasCount {
		done, total, hasCount = trailingBarCount(line)
	}
	if hasCount {
		if len(done) < len(total) || (len(done) == len(total) && done < total) { // Keras may end with 27/26
			return barPart, ""
		}
		return barNone, total
	}
	if strings.Contains(line, "%|") || strings.Contains(line, "━") {
		return barLive, ""
	}
	if strings.Contains(line, "%]") && strings.HasPrefix(strings.TrimLeft(line, " [0123456789."), "%]") { // [ 45%]
		return barLive, ""
	}
	if before, _, is := strings.Cut(line, "it ["); is && hasDigit(before[max(0, len(before)-1):]) {
		return barOpen, ""
	}
	return barNone, ""
}

// trailingBarCount returns the count of a bar that prints it after its values: [==>...] Loss: 0.3 3/8
func trailingBarCount(line string) (done, total string, ok bool) {
	line = strings.TrimSpace(line)
	if !strings.HasPrefix(line, "[=") && !strings.HasPrefix(line, "[>") {
		return "", "", false
	}
	done, total, _ = strings.Cut(line[strings.LastIndexByte(line, ' ')+1:], "/")
	return done, total, isAllDigits(done) && isAllDigits(total)
}

// Passes tells apart the bars of an epoch that have their count at the end. Such bars have no label: the first is the training, and
// a later one is the evaluation. The value is the last epoch that had a full bar, plus one.
type Passes int64

// Phase returns [Test] if a line shows the bar of an evaluation, and otherwise 0. epoch is the current epoch plus one; 0 for none.
func (p *Passes) Phase(line string, epoch int64) Kind {
	done, all, is := trailingBarCount(line)
	switch {
	case !is || epoch == 0: // no such bar, or no epoch that it could belong to
	case *p == Passes(epoch):
		return Test
	case done == all:
		*p = Passes(epoch)
	}
	return 0
}

// hasPartialValues reports whether the values on a line stand on a progress bar and are not final yet. On a bar that counts
// batches, the values are final when the bar is full. On a bar that counts epochs, the final values of an epoch are the
// first ones that the bar shows with the next count.
func (s *Scanner) hasPartialValues(line string) bool {
	if s.bar != barLive {
		return s.bar != barNone
	}
	done, total := barProgress(line)
	if done == total {
		return false
	}
	if !epochBar.MatchString(line) {
		return true
	}
	count := done + "/" + total
	isRepeatedCount := count == s.state.LastBarCount || done == "0"
	s.state.LastBarCount = count
	return isRepeatedCount
}

var (
	barCount   = regexp.MustCompile(`^.*[|━\]] *(?:\S+ )?(\d+)/(\d+)\b`)
	barPercent = regexp.MustCompile(`(?:^|[^=.\d])(\d+)%`)
	// epochBar matches a bar whose label says that it counts epochs (Epochs: 30%|), or whose unit does (2.5s/epoch). In
	// contrast, Epoch 3: 30%| is a bar over the batches of an epoch.
	epochBar = regexp.MustCompile(`(?i)epochs?[ :]*(?:\d+%\||━)|epochs?/s|/epoch`)
)

// barProgress returns the count of a bar, such as 45 and 100. A bar that shows none is taken for full.
func barProgress(line string) (done, total string) {
	if m := barCount.FindStringSubmatch(line); m != nil {
		return m[1], m[2]
	}
	if m := barPercent.FindStringSubmatch(line); m != nil {
		return m[1], "100"
	}
	return "", ""
}

// barStatus matches what a progress bar says about itself: its share, its count, its times and its speed.
var barStatus = regexp.MustCompile(`\d+%(?:\|[^|]*\|| [━─╸╺]+)(?: *[\d.]+\w*/[\d.]+\w*)?(?:[ \[<,]*(?:[\d:?]*[:?][\d:?]*|[\d.?]+ ?\w*/\w+|[\d.]+s\b))*`)

// BarSpan returns the part of a line in which a progress bar describes its own progress. Both offsets are 0 if there is none.
func BarSpan(line string) (from, to int) {
	if strings.Contains(line, "%") {
		if at := barStatus.FindStringIndex(line); at != nil {
			return at[0], at[1]
		}
	}
	return 0, 0
}

// HasUnfinishedBar reports whether a line shows a progress bar that is not full.
func HasUnfinishedBar(line string) bool {
	kind, _ := classifyBar(line)
	done, all := barProgress(line)
	return kind == barPart || (kind != barNone && done != all)
}

// heldValues are the values of a bar that may be drawn again.
type heldValues []Value

func isBlank(line []byte) bool { return len(bytes.Trim(line, " \b")) == 0 }

// releaseFinal returns the values that are final: those of an earlier line that have become final, and those on this line. A bar
// over the batches of an epoch may be drawn twice when it is full, with and without the validation. A bar that does not
// know its end is drawn again and again. Their values are held back until another line follows, so that each epoch counts
// once.
func (h *heldValues) releaseFinal(line *lineResult) (before, now []Value) {
	values := line.values
	if (len(*h) == 0 && !line.Redrawn) || line.Blank {
		return nil, values
	}
	before, *h = *h, nil
	if line.Text && len(before) > 0 && before[0].Kind == Unnamed {
		before = nil // it is not all that is printed
	}
	if !line.Redrawn || len(values) == 0 {
		return before, values
	}
	before = slices.DeleteFunc(before, func(b Value) bool { // the same bar shows the value again
		return slices.ContainsFunc(values, func(v Value) bool { return v.Metric == b.Metric && v.Label == b.Label && v.Step == b.Step })
	})
	*h = slices.Clone(values)
	return before, nil
}

// sanityCheck matches the label of an evaluation that only tests the code before the training, and laterEpoch an epoch after epoch 0.
var (
	sanityCheck = regexp.MustCompile(`(?i)\bsanity[ _-]?(?:check|val)`)
	laterEpoch  = regexp.MustCompile(`(?i)\bepoch\W{0,3}0*[1-9]`)
)

// inSanityCheck reports whether a line belongs to a sanity check: the line says so, or the last progress bar did.
func (p *scanState) inSanityCheck(line []byte) bool {
	isMentioned := (bytes.Contains(line, []byte("anity")) || bytes.Contains(line, []byte("ANITY"))) && sanityCheck.Match(line)
	if !isMentioned && !p.InSanityCheck {
		return false
	}
	if kind, _ := classifyBar(string(line)); kind != barNone {
		p.InSanityCheck = isMentioned
	} else if laterEpoch.Match(line) {
		p.InSanityCheck = false
	}
	return isMentioned || p.InSanityCheck
}

// WithoutSanityCheck returns a program's output without the lines of a sanity check, whose values are those of the untrained model.
func WithoutSanityCheck(text string) string {
	var p scanState
	var kept strings.Builder
	for line := range strings.Lines(text) {
		if !p.inSanityCheck([]byte(line)) {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

// logPrefix matches the level or the time with which a logger's messages begin.
var logPrefix = regexp.MustCompile(logLevel + `\b|\d\d:\d\d:\d\d`)

// messageOffsetAfterBar returns where a message begins that continues the line of a tqdm bar; 0 if there is none. A bar has no line ending, so
// whatever is printed next to the same stream follows it.
func messageOffsetAfterBar(line []byte) int {
	at := bytes.Index(line, []byte("%|"))
	if at < 0 {
		at = bytes.Index(line, []byte("it ["))
		if at < 1 || !isDigit(line[at-1]) {
			return 0
		}
	}

	// Skip the brackets with the times: [00:01<00:09, 8.1it/s]
	open := bytes.Index(line[at:], []byte(" ["))
	at += open + len(" [")
	if open < 0 || at+2 >= len(line) || !isDigit(line[at]) || bytes.IndexByte(line[at:min(at+4, len(line))], ':') < 0 {
		return 0
	}
	for depth := 1; depth > 0; at++ {
		switch {
		case at == len(line):
			return 0
		case line[at] == '[' && line[at-1] != '\x1b':
			depth++
		case line[at] == ']':
			depth--
		}
	}
	// A custom format may have values after the bracket, following a space or a comma. But tqdm also pads a shorter bar with spaces.
	rest := PlainText(line[at:])
	continuesBar := len(rest) == 0 || (strings.IndexByte(" \t,;:|)", rest[0]) >= 0 && !logPrefix.Match(rest))
	if continuesBar {
		return 0
	}
	return at
}

// BreakLinesAfterBars returns a program's output with a line break between a progress bar and a message that follows it, as a [Reader] sees it.
func BreakLinesAfterBars(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if at := messageOffsetAfterBar([]byte(strings.TrimSuffix(line, "\n"))); at > 0 {
			line = line[:at] + "\n" + line[at:]
		}
		b.WriteString(line)
	}
	return b.String()
}
