package exec

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

const tracebackHeader = "Traceback (most recent call last):"

// raisedException is an exception with its traceback:
//
//	Traceback (most recent call last):       <- start
//	  File "train.py", line 3, in <module>
//	    main()
//	ValueError: unknown optimizer            <- nameLine
//	Choose adam or sgd.
//
// Its message is all lines from nameLine to end, so it includes whatever the program printed afterwards.
type raisedException struct {
	start    int  // the index of the traceback's first line
	nameLine int  // of the line that names the exception
	end      int  // of the next traceback, or the number of lines
	chained  bool // it was caused by the exception before, or raised while that was handled
	isCaused bool // of those two, the first holds
	nonFatal bool // the program did not die of it
}

const directCauseLine = "The above exception was the direct cause"

// isExceptionChainLine reports whether a line says that the next exception follows from the one before.
func isExceptionChainLine(line string) bool {
	return strings.HasPrefix(line, "During handling of the above exception") || strings.HasPrefix(line, directCauseLine)
}

// pythonException finds the exception that ended a Python program. If exceptions were raised while
// others were handled, the last one counts. The cause's text has the whole chain, as the first
// exception led to the last.
func pythonException(lines []string) (cause, bool) {
	all := findTracebacks(lines)
	if len(all) == 0 {
		return cause{}, false
	}
	fatal := lastFatalIndex(all)
	raised := all[fatal]
	message := lines[raised.nameLine:raised.end]
	if last := lastProgramLine(message); last > 0 && plainError().MatchString(message[last]) {
		return cause{}, false // the program continued after that exception, and ended for another reason
	}
	if launcherFailed().MatchString(message[0]) {
		if c, ok := lastErrorIn(lines[:raised.start]); ok {
			return c, true // what the launched program said
		}
	}
	return cause{line: raised.summaryLine(lines), text: chainMessages(lines, all[:fatal+1]), origins: directCauses(lines, all[:fatal+1])}, true
}

// directCauses returns the first lines of the last exception and of its direct causes. An exception that was only being handled is none:
// a script that falls back after a network error may then fail for its own reasons.
func directCauses(lines []string, all []raisedException) (causes []string) {
	for _, raised := range slices.Backward(all) {
		causes = append(causes, lines[raised.nameLine])
		if !raised.isCaused {
			break
		}
	}
	return causes
}

// lastFatalIndex returns the index of the last exception that may have ended the program, or else that of the last one.
func lastFatalIndex(all []raisedException) int {
	for i, raised := range slices.Backward(all) {
		if !raised.nonFatal {
			return i
		}
	}
	return len(all) - 1
}

// chainMessages joins the message of the last exception with those of the exceptions that led to it, without indented lines.
func chainMessages(lines []string, all []raisedException) string {
	var text []string
	for _, raised := range slices.Backward(all) {
		for _, line := range lines[raised.nameLine:raised.end] {
			if !isIndented(line) {
				text = append(text, line)
			}
		}
		if !raised.chained {
			break
		}
	}
	return strings.Join(text, "\n")
}

// summaryLine returns the one line that best explains the exception.
func (r raisedException) summaryLine(lines []string) string {
	message := lines[r.nameLine:r.end]
	line := lineWithContinuation(message, 0)
	if i := quotedExceptionIndex(message); i > 0 {
		line = lineWithContinuation(message, i)
	}
	if name, _, hasMessage := strings.Cut(message[0], ":"); !hasMessage {
		line += failedAssertion(lines[r.start:r.nameLine])
	} else if slices.ContainsFunc(message, childFailed().MatchString) { // the message is a compiler's output
		if c, ok := lastErrorIn(message[1:]); ok {
			line = oneLine(name + ": " + c.line)
		}
	}
	return line
}

// quotedExceptionIndex returns the index of the exception that a message quotes with its traceback, as notebooks print it; 0 for
// none. In this example, it is the last line:
//
//	CellExecutionError: An error occurred while executing the following cell:
//	KeyError                  Traceback (most recent call last)
//	KeyError: 'lr'
func quotedExceptionIndex(message []string) int {
	found, name := 0, ""
	for i, line := range message {
		if title, is := strings.CutSuffix(line, " "+strings.TrimSuffix(tracebackHeader, ":")); is {
			name = strings.TrimSpace(title)
		}
		if name != "" && strings.HasPrefix(line, name+":") {
			found = i
		}
	}
	return found
}

// findTracebacks finds all tracebacks.
func findTracebacks(lines []string) (all []raisedException) {
	for i, line := range lines {
		if strings.TrimPrefix(line, "Original ") != tracebackHeader { // PyTorch quotes the exception of a data loader's process
			continue
		}
		previousLine := lines[max(0, i-1)]
		raised := raisedException{
			start: i, nameLine: i + 1, end: len(lines),
			chained:  len(all) > 0 && isExceptionChainLine(previousLine),
			isCaused: strings.HasPrefix(previousLine, directCauseLine),
			nonFatal: strings.HasPrefix(previousLine, "Exception ignored in") || strings.HasPrefix(previousLine, "Exception in thread"),
		}

		isUnindented := raised.nameLine < len(lines) && strings.HasPrefix(lines[raised.nameLine], "File ") // some launchers take the indentation away
		isFrame := func(line string) bool { return isIndented(line) || (isUnindented && !exception().MatchString(line)) }
		for raised.nameLine < len(lines) && isFrame(lines[raised.nameLine]) {
			raised.nameLine++
		}
		if raised.nameLine == len(lines) {
			break // it was cut off
		}
		raised.nonFatal = raised.nonFatal || launcherFailed().MatchString(lines[raised.nameLine])

		if len(all) > 0 {
			all[len(all)-1].end = i
		}
		all = append(all, raised)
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
