package scrape

import (
	"bytes"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/trainer/protocol"
)

// Step is the step that a line gives its metrics. The zero Step is for lines that say nothing.
type Step struct {
	N    int64      `json:"n,omitempty"`
	Says stepSyntax `json:"says,omitempty"`
	// Reached is the line's epoch plus one if that epoch is no step, because it may have a fraction; otherwise 0.
	Reached float64 `json:"reached,omitempty"`
	// LineEpoch is as in [protocol.Point].
	LineEpoch float64 `json:"line_epoch,omitempty"`
}

// StepAt returns the step of a value that was recorded with its step.
func StepAt(n int64) Step { return Step{N: n, Says: stepAssigned} }

// stepSyntax is how a line gives a step, from vague to clear.
type stepSyntax int

const (
	noStep        stepSyntax = iota
	stepMentioned            // Epoch 3/10: the metric has at least this step
	stepLabeled              // epoch: 3
	stepAssigned             // epoch=3
)

// mayHaveEpoch reports whether a line may have an epoch. Lines without a metric and without an
// epoch need no further reading.
func mayHaveEpoch(line []byte) bool {
	return bytes.Contains(line, []byte("poch")) || bytes.Contains(line, []byte("POCH"))
}

// stepLabels are the words that stand before a step, the best first. The last one may be a length: episode steps: 200.
var stepLabels = []string{"step", "epoch", "global_step", "global step", "iteration", "iter", "round", "episode", "steps"}

// readStepAndPhases returns the step on the line. It remembers the epoch on the line for later lines, and for this one the words that
// say of what its values are.
func (s *Scanner) readStepAndPhases(line string) Step {
	state := &s.state
	s.phases, s.partOffsets = s.phases[:0], s.partOffsets[:0]
	best := Step{}
	rank := len(stepLabels) // the index in stepLabels of the label of best
	epoch := int64(-1)      // the first one on the line that can be a step; -1 for none
	hasEpoch := false       // also for one with a fraction or in quotes, which is no step
	exactEpoch := 0.0       // the line's exact epoch plus one; 0 for none
	for start, end := nextWord(line, 0); start < end; start, end = nextWord(line, end) {
		kind := phaseAnnouncedByWord(line, start, end)
		if kind == 0 && len(s.phases) > 0 {
			kind = s.nextPhase(line, start, end)
		}
		if kind != 0 {
			s.phases = append(s.phases, phase{start, kind})
		}
		isCounter := end < len(line) && line[end] == '/' && isDigit(line[start])
		if strings.IndexByte("bcfBCF", line[start]) >= 0 || isCounter { // the initials of numberedPart
			s.partOffsets = append(s.partOffsets, start)
		}
		i := stepLabelAt(line, start)
		if i < 0 {
			continue
		}
		if stepLabels[i] == "epoch" && state.Epochless && resumeWords.MatchString(line[:start]) {
			continue
		}
		n, how, ok := stepAfter(line[start+len(stepLabels[i]):])
		if stepLabels[i] == "epoch" {
			hasEpoch = hasEpoch || how > noStep || quotedNumber.MatchString(line[start+len("epoch"):])
			isRate := strings.HasSuffix(line[:start], "/") || strings.HasSuffix(line[:start], "per ") // time/epoch: 12.5
			if state.recordEpoch(line[start+len(stepLabels[i]):]) && exactEpoch == 0 && !isRate {
				exactEpoch = state.ExactEpoch
			}
			// If some epochs have fractions, the integral ones are not steps either.
			state.Fractions = state.Fractions || (!ok && how > noStep)
			if state.Fractions {
				continue
			}
			if ok && epoch < 0 {
				epoch = n
			}
		}
		isClearer := how > best.Says || (how == best.Says && i < rank)
		if ok && isClearer {
			best, rank = Step{N: n, Says: how}, i
		}
	}
	if epoch >= 0 && !state.Fractions {
		state.Epoch = epoch + 1
	}
	if isTimeStepHeading(line) {
		state.Epoch = max(state.Epoch, 1) + 1
	}
	if i := strings.Index(line, ".py:"); i > 0 { // logging_writer.py:48] [200] loss=0.5
		_, line, _ = strings.Cut(line[i:], "] ")
	}
	if n, is := bracketedRound(line); is && best.Says == noStep {
		best = Step{N: n, Says: stepMentioned}
	}
	s.lineHasStep = best.Says != noStep || hasEpoch
	if s.lineHasStep {
		state.BlockHasSteps = true
		state.Phase = 0 // no line of a block about an evaluation has a step of its own
	}

	// The line's own step wins. Otherwise, its values get the latest epoch.
	if best.Says > stepMentioned || (best.Says == stepMentioned && epoch < 0) {
		if rank < len(stepLabels) && stepLabels[rank] != "epoch" {
			best.LineEpoch = exactEpoch
		}
		return best
	}
	if epoch >= 0 && !state.Fractions {
		exactEpoch = 0
	}
	if state.Epoch > 0 {
		return Step{N: state.Epoch - 1, Says: stepMentioned, Reached: exactEpoch}
	}
	return Step{Reached: exactEpoch}
}

// resumeWords matches the words with which a program says where it resumes. If its values have had no epoch, they do not get one from such
// a line. An uninterrupted run does not print it, and a step changes both how values are numbered and which of them count.
var resumeWords = regexp.MustCompile(`(?i)\b(?:resum\w+|restor\w+|(?:re)?load(?:ed|ing)?|continu\w+|(?:re)?start\w* (?:\w+ )?(?:from|at))\b`)

// quotedNumber matches what follows the key of a number that is printed as a string: {'epoch': '0.25'}.
var quotedNumber = regexp.MustCompile(`^['"]: ?['"]\d`)

// stepLabelAt returns the index in stepLabels of the label that begins at a word; -1 for none.
func stepLabelAt(line string, start int) int {
	switch line[start] | 0x20 {
	case 's', 'e', 'g', 'i', 'r': // the initials of stepLabels
	default:
		return -1
	}
	if endsInName(line[:start]) || strings.EqualFold(trailingName(strings.TrimRight(line[:start], " ")), bestLabel) { // Best epoch: 8
		return -1
	}
	for i, label := range stepLabels {
		end := start + len(label)
		if end > len(line) || !strings.EqualFold(line[start:end], label) {
			continue
		}
		if r, _ := utf8.DecodeRuneInString(line[end:]); !unicode.IsLetter(r) && r != '_' {
			return i
		}
	}
	return -1
}

// stepAfter returns the step behind a label, and how it is given. For a number that is not a
// step, ok is false and how is not noStep.
func stepAfter(rest string) (n int64, how stepSyntax, ok bool) {
	v, how := numberAfter(rest)
	n, ok = protocol.Integral(v)
	return n, how, ok && how > noStep
}

// numberAfter returns the number behind a label, and how it is given; noStep if there is none.
func numberAfter(rest string) (v float64, how stepSyntax) {
	how = stepMentioned
	rest = strings.TrimLeft(rest, " \t'\"")
	switch {
	case strings.HasPrefix(rest, "="):
		how, rest = stepAssigned, rest[1:]
	case strings.HasPrefix(rest, ":"), strings.HasPrefix(rest, "|"): // | Epoch | 3 |
		how, rest = stepLabeled, rest[1:]
	case strings.HasPrefix(rest, "("): // Epoch(val) [3]
		_, rest, _ = strings.Cut(rest, ")")
	}
	rest = strings.TrimLeft(rest, " \t[#(")
	v, end, r := readNumber(rest, new(decimalMark))
	tail := rest[end:]
	unit, _, _ := strings.Cut(tail, " ")
	if r != validNumber || (!endsNumber(tail) && !strings.HasPrefix(tail, "/")) || isTimeUnit(unit) { // Step: 19ms
		return 0, noStep
	}
	return v, how
}

// isTimeStepHeading reports whether a line is the heading of a simulation's time step, such as Time = 0.005.
func isTimeStepHeading(line string) bool {
	rest, is := strings.CutPrefix(line, "Time = ")
	return is && isNumber(strings.TrimSpace(rest))
}

// bracketedRound returns the round in brackets with which XGBoost and its like begin a line: [10].
func bracketedRound(line string) (n int64, is bool) {
	inner, is := strings.CutPrefix(strings.TrimLeft(line, " "), "[")
	if !is {
		return 0, false
	}
	inner, _, closed := strings.Cut(inner, "]")
	n, is = readStep(inner)
	return n, is && closed
}

// readStep parses the whole of s as a step.
func readStep(s string) (int64, bool) {
	v, n, r := readNumber(s, new(decimalMark))
	if r != validNumber || n != len(s) {
		return 0, false
	}
	return protocol.Integral(v)
}

// numberedPart matches a word that names one of several things, and its number: Fold 1, batch 3/10.
var numberedPart = regexp.MustCompile(`^(?i)(batch(?:_?i?dx?|_?index|es)?|benchmark|class|cross.validation|cv|fold)\W{0,3}(\d+)(?:[^.\w]|$)`)

// batchOrFoldKind returns the best kind that the value at an offset of a line can have. It is lower on a line about a part of an
// epoch or of the data: a batch, a fold, a class. The label names the fold or the class. An evaluation that has counted all
// its batches is whole, unless each value is a batch's, with the mean so far behind it.
func (s *Scanner) batchOrFoldKind(line string, from int, phase Kind, step Step) (kind Kind, label string) {
	part := Part
	if phase > Whole {
		part = TestedPart
	}
	for _, start := range s.partOffsets {
		if done, rest, _ := strings.Cut(line[start:], "/"); isDigit(line[start]) {
			at, end := nextWord(rest, 0)
			before := strings.TrimRight(line[:start], " ")
			label := strings.TrimRight(before, "[( :")
			inBrackets := strings.HasSuffix(before, "[") || strings.HasSuffix(before, "(")
			mayCountBatches := inBrackets || strings.HasPrefix(rest[end:], " batches")
			if !mayCountBatches || strings.EqualFold(label[max(0, len(label)-len("epoch")):], "epoch") {
				continue // the count of epochs, or another one
			}
			hasRunningMean := skipToRunningMean(line[from:]) != line[from:]
			isWithinEpoch := step.Says != noStep && (done != rest[at:end] || phase <= Whole)
			if hasRunningMean || isWithinEpoch {
				return part, ""
			}
		} else if label, batch := leadingPartLabel(line[start:]); batch && step.Says != noStep {
			return part, ""
		} else if label != "" {
			return Single, label
		}
	}
	return Reported, ""
}

// leadingPartLabel returns the thing that a text begins with if it is one of several that have a result of their own, such as fold 1.
// It reports whether the thing is a batch instead.
func leadingPartLabel(text string) (label string, batch bool) {
	if text == "" || strings.IndexByte("bcfBCF", text[0]) < 0 {
		return "", false
	}
	m := numberedPart.FindStringSubmatch(text)
	batch = m != nil && len(m[1]) >= len("batch") && strings.EqualFold(m[1][:len("batch")], "batch")
	if m == nil || batch {
		return "", batch
	}
	return strings.ToLower(m[1]) + " " + m[2], false
}
