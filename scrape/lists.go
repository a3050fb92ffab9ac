package scrape

import (
	"regexp"
	"strings"
)

// startsWithTwoNumbers reports whether another number follows the one that a text begins with. It is fast, because it runs for every value.
func startsWithTwoNumbers(text string) bool {
	end := 0
	for end < len(text) && (isDigit(text[end]) || strings.IndexByte(".([-", text[end]) >= 0) {
		end++
	}
	next := end
	for next < len(text) && strings.IndexByte("%/, -", text[next]) >= 0 {
		next++
	}
	return next > end && next < len(text) && isDigit(text[next])
}

// Names and numbers may stand in two lists: precision, recall, F1: (0.87, 0.84, 0.85). These patterns match the names before one of
// them, and what follows it.
var (
	namesBefore = regexp.MustCompile(`(?:[A-Za-z]\w*(?:, ?|-))+$`)
	listsBehind = regexp.MustCompile(`^((?:, ?[A-Za-z]\w*)*)(?: ?[:=] ?| )[(\[]?((?:\d+\.\d+%?(?:, ?|/| +))+\d+\.\d+)`)
	separators  = regexp.MustCompile(`, ?|/| +|-`)
)

// numberOffsetInParallelLists returns where the number of a name begins if both stand in such lists; 0 if they do not.
func numberOffsetInParallelLists(line string, p nameMatch) (from int) {
	m := listsBehind.FindStringSubmatchIndex(line[p.end:])
	if m == nil {
		return 0
	}
	laterNames := line[p.end:][m[2]:m[3]]
	gaps := separators.FindAllStringIndex(line[p.end:][m[4]:m[5]], -1)
	index := len(gaps) - strings.Count(laterNames, ",") // how many numbers stand before that of the name
	if index < 0 || index > len(separators.FindAllString(namesBefore.FindString(line[:p.start]), -1)) {
		return 0
	}
	from = p.end + m[4]
	if index > 0 {
		from += gaps[index-1][1]
	}
	return from
}

// slashedNumbers matches several numbers with slashes between them.
const slashedNumbers = `[-+]?\d[\d.e+-]*%?(?: ?/ ?[-+]?\d[\d.e+-]*%?)+`

// The last two patterns match the names in a list with slashes before one of them, and what follows it: acc/loss: 0.93/0.21.
var (
	numbersInSlashes = regexp.MustCompile(`^` + slashedNumbers)
	slashesBefore    = regexp.MustCompile(`(?:[A-Za-z]\w*/)+$`)
	slashesBehind    = regexp.MustCompile(`^((?:/[A-Za-z]\w*)*)(?: ?[:=] ?| )[(\[]?(` + slashedNumbers + `)`)
)

// firstSlashedNumber returns the text of a number in a list without the numbers behind it: 45/50 is no quotient there.
func firstSlashedNumber(text string) string {
	if !numbersInSlashes.MatchString(text) {
		return text
	}
	return text[:strings.IndexByte(text, '/')]
}

// expandSlashedLabel returns the names that a label lists for the numbers behind it: test_loss and test_acc for Test Loss/Acc, or train_acc and val_acc for
// Train/Val acc. It returns any other label as it is.
func expandSlashedLabel(label, numbers string) (names []string) {
	count := 0
	if strings.Contains(label, "/") {
		count = strings.Count(numbersInSlashes.FindString(numbers), "/")
	}
	for word := range strings.FieldsSeq(label) {
		parts := strings.Split(word, "/")
		phases := 0
		for _, part := range parts {
			if Phase(part) != 0 {
				phases++
			}
		}
		if count > 0 && count == len(parts)-1 && (phases == 0 || phases == len(parts)) {
			for _, part := range parts {
				names = append(names, strings.Replace(label, word, part, 1))
			}
			return names
		}
	}
	return []string{label}
}

// ValueInSlashedList returns where the number of a name begins if names and numbers stand in such lists, and where the names begin. It returns 0 if they do
// not. In train/acc, a slash is between the data and the name.
func ValueInSlashedList(line string, start, end int) (numberAt, namesAt int) {
	if !strings.HasPrefix(line[end:], "/") && !strings.HasSuffix(line[:start], "/") {
		return 0, 0
	}
	before := slashesBefore.FindString(line[:start])
	m := slashesBehind.FindStringSubmatchIndex(line[end:])
	if m == nil || phaseIn(before+line[end:][m[2]:m[3]]) != 0 {
		return 0, 0
	}
	index := strings.Count(before, "/")
	numbers := strings.Split(line[end:][m[4]:m[5]], "/")
	if index+strings.Count(line[end:][m[2]:m[3]], "/")+1 != len(numbers) {
		return 0, 0
	}
	numberAt = end + m[4] + len(strings.Join(numbers[:index], "/")) + min(index, 1)
	return numberAt + len(line[numberAt:]) - len(strings.TrimLeft(line[numberAt:], " ")), start - len(before)
}

// phasedNumber is where a number begins that has its phase beside it, and the phase.
type phasedNumber struct {
	at   int
	kind Kind
}

// PhaseListStart returns where several phases begin that stand before a name or begin it: Train/Val accuracy. It returns the name's end if there are
// fewer.
func PhaseListStart(line string, start, end int) (from int) {
	from = start
	n := 0
	for {
		before := strings.TrimRight(line[:from], " /,&|")
		word := trailingName(before)
		if word == "" || Phase(word) == 0 {
			break
		}
		from = len(before) - len(word)
		n++
	}
	if n == 1 {
		if _, stop := nextWord(line, start); Phase(line[start:stop]) != 0 {
			n++
		}
	}
	if n < 2 {
		return end
	}
	return from
}

// numbersWithPhases returns the numbers of a name that has several, each with its phase: 0.9 (train), 0.8 (test), or train: 0.9, test: 0.8. It
// returns nothing unless each number has a phase.
func (s *Scanner) numbersWithPhases(line string, p nameMatch) []phasedNumber {
	const gap = 8 // characters between two words
	phases, numbers := 0, 0
	listed := 0 // how many phases precede the first number
	for at := PhaseListStart(line, p.start, p.end); ; {
		start, end := nextWord(line, at)
		word := normalizeWord(line[start:end])
		kind := Phase(word)
		switch {
		case kind == 0 && start >= p.start && start < p.end: // the metric's name
			end = p.end
		case start == end, start-at > gap, kind == 0 && !phaseConnectors[word] && !isDigit(line[start]): // the list ends
			if phases < 2 || phases != numbers {
				return nil
			}
			return s.phasedNumbers[:phases]
		case phases == len(s.phasedNumbers) && kind != 0, numbers == len(s.phasedNumbers) && isDigit(line[start]): // too many
			return nil
		case isDigit(line[start]):
			for start > at && strings.IndexByte("-+.", line[start-1]) >= 0 {
				start--
			}
			_, length, r := readNumber(line[start:], new(decimalMark))
			if r != validNumber {
				return nil
			}
			if numbers == 0 {
				listed = phases
			}
			s.phasedNumbers[numbers].at = start
			end = start + length
			numbers++
			if listed > 1 && numbers == listed {
				return s.phasedNumbers[:phases]
			}
		case kind != 0:
			s.phasedNumbers[phases].kind = kind
			phases++
		}
		at = end
	}
}

// phaseConnectors are words that may stand between a number and its phase.
var phaseConnectors = setOf("on the set data split for and in")

// element matches a number in a list, perhaps as np.float64(0.3).
const element = `(?:[\w.]+\()?(?:[-+]?\.?\d[\d.]*(?:[eE][-+]?\d+)?|nan|NaN|-?inf)\)?`

var (
	// listBehind matches the beginning of a list or an array of several numbers behind a name.
	listBehind = regexp.MustCompile(`^['"]?(?: ?[:=,])? *(?:[\w.]+\()?\[ *` + element + `(?:, *| +)` + element + `[ ,\]]`)
	// listOfKey matches a whole list behind the key of a dictionary.
	listOfKey = regexp.MustCompile(`^['"][:,] ?\[(` + element + `(?:, ?` + element + `)+)\]`)
	// historyMarker matches what shows that the lists of a dictionary have a value for each epoch: a list of losses or epochs, or a
	// dictionary for each data split. foldMarker matches what shows that they do not.
	historyMarker = regexp.MustCompile(`(?i)history|(?:loss|epoch)\w*['"][:,] ?\[|['"](?:train|val|eval)\w*['"]: ?(?:OrderedDict|\{)`)
	foldMarker    = regexp.MustCompile(`(?i)fold|class(?:es)?(?:\b|_)|\bcv|seed`)
)

// IsList reports whether the text behind a name begins with a list of several numbers. No single one of them is the name's value.
func IsList(behind string) bool { return listBehind.MatchString(behind) }

// addHistoryValues adds the curve of a metric if its name is a key in the printed history of a training, and reports whether it is:
// {'loss': [1.5, 1.2], 'val_loss': [1.4, 1.3]}. Any other list may have a value for each class or fold, and is not read.
func (s *Scanner) addHistoryValues(n *metricName, line *printedLine, p nameMatch) bool {
	rest := line.text[p.end:]
	if line.step.Says > stepMentioned || !strings.Contains(rest[:min(len(rest), len("': ["))], "[") {
		return false
	}
	m := listOfKey.FindStringSubmatchIndex(rest)
	if m == nil || !historyMarker.MatchString(line.text) || foldMarker.MatchString(line.text) {
		return false
	}
	kind, label := s.kindFromPrecedingWord(line.text, p, Named)
	if kind == 0 {
		return true
	}
	form := Named
	at := p.end + m[2]
	if p.isSimilar {
		form = Similar
	}
	for i, number := range strings.Split(rest[m[2]:m[3]], ",") {
		v := Value{Metric: n.text, Line: line.text, At: at, Step: StepAt(int64(i + 1)), Form: form | s.stream, Label: label, restarts: i == 0}
		s.classifyAndAdd(n, line, p, &v, s.phaseAt(p.start), kind, strings.TrimSpace(number))
		at += len(number) + len(",")
	}
	return true
}
