package exec

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

const traceback = "Traceback (most recent call last):"

// raisedException is an exception with its traceback.
type raisedException struct {
	start, nameLine, end int  // the traceback, the line that names the exception, and the end of its message
	chained              bool // it was caused by the exception before, or raised while that was handled
	nonFatal             bool // the program did not die of it
}

// isExceptionChainLine reports whether a line says that the next exception follows from the one before.
func isExceptionChainLine(line string) bool {
	return strings.HasPrefix(line, "During handling of the above exception") || strings.HasPrefix(line, "The above exception was the direct cause")
}

// pythonException finds the exception that ended a Python program. If exceptions were raised while
// others were handled, the last one counts. The cause's text has the whole chain, as the first
// exception led to the last.
func pythonException(lines []string) (cause, bool) {
	all := exceptions(lines)
	fatal := -1
	for i, r := range all {
		if !r.nonFatal || fatal < 0 || all[fatal].nonFatal {
			fatal = i
		}
	}
	if fatal < 0 {
		return cause{}, false
	}
	r := all[fatal]
	message := lines[r.nameLine:r.end]
	if last := lastProgramLine(message); last > 0 && plainError().MatchString(message[last]) {
		return cause{}, false // the program continued after that exception, and ended for another reason
	}
	if launcherFailed().MatchString(message[0]) {
		if c, ok := lastErrorIn(lines[:r.start]); ok {
			return c, true // what the launched program said
		}
	}
	var text []string
	for i := fatal; ; i-- {
		for _, line := range lines[all[i].nameLine:all[i].end] {
			if !isIndented(line) {
				text = append(text, line)
			}
		}
		if !all[i].chained {
			break
		}
	}
	line := lineWithContinuation(message, 0)
	if i := quotedException(message); i > 0 {
		line = lineWithContinuation(message, i)
	}
	if name, _, hasMessage := strings.Cut(message[0], ":"); !hasMessage {
		line += failedAssertion(lines[r.start:r.nameLine])
	} else if slices.ContainsFunc(message, childFailed().MatchString) { // the message is a compiler's output
		if c, ok := lastErrorIn(message[1:]); ok {
			line = oneLine(name + ": " + c.line)
		}
	}
	return cause{line, strings.Join(text, "\n")}, true
}

// quotedException returns the index of the exception that a message quotes with its traceback, as notebooks print it; 0 for
// none.
func quotedException(message []string) int {
	found, name := 0, ""
	for i, line := range message {
		if title, is := strings.CutSuffix(line, " "+strings.TrimSuffix(traceback, ":")); is {
			name = strings.TrimSpace(title)
		}
		if name != "" && strings.HasPrefix(line, name+":") {
			found = i
		}
	}
	return found
}

// exceptions finds all tracebacks.
func exceptions(lines []string) (all []raisedException) {
	for i, line := range lines {
		if strings.TrimPrefix(line, "Original ") != traceback { // PyTorch quotes the exception of a data loader's process
			continue
		}
		before := lines[max(0, i-1)]
		r := raisedException{
			start: i, nameLine: i + 1, end: len(lines),
			chained:  len(all) > 0 && isExceptionChainLine(before),
			nonFatal: strings.HasPrefix(before, "Exception ignored in") || strings.HasPrefix(before, "Exception in thread"),
		}
		flat := r.nameLine < len(lines) && strings.HasPrefix(lines[r.nameLine], "File ") // some launchers take the indentation away
		isFrame := func(line string) bool { return isIndented(line) || (flat && !exception().MatchString(line)) }
		for r.nameLine < len(lines) && isFrame(lines[r.nameLine]) {
			r.nameLine++
		}
		if r.nameLine == len(lines) {
			break // it was cut off
		}
		r.nonFatal = r.nonFatal || launcherFailed().MatchString(lines[r.nameLine])
		if len(all) > 0 {
			all[len(all)-1].end = i
		}
		all = append(all, r)
	}
	return all
}

// failedAssertion returns the assertion that failed, for an exception that says nothing itself.
func failedAssertion(frames []string) string {
	for _, line := range slices.Backward(frames) {
		if source := assertion().FindString(line); source != "" {
			return oneLine(": " + source)
		}
	}
	return ""
}

func isIndented(line string) bool { return line[0] == ' ' || line[0] == '\t' }

var (
	assertion = lazyregexp.New(`\bassert\b.*`)
	// launcherFailed matches the exceptions by which a launcher of processes reports that one of
	// them failed.
	launcherFailed = lazyregexp.New(`^[\w.]*(ChildFailedError|CalledProcessError|ProcessExitedException)\b|See root cause above`)
	// plainError matches an error that was printed without a traceback.
	plainError = lazyregexp.New(`^(?:[\w./-]+: )?(?i:fatal|error)(?::| )`)
)
