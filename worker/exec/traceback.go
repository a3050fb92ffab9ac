package exec

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

const traceback = "Traceback (most recent call last):"

// raised is an exception with its traceback.
type raised struct {
	from, at, end int  // the traceback, the line that names the exception, and the end of its message
	chained       bool // it was caused by the exception before, or raised while that was handled
	nonFatal      bool // the program did not die of it
}

// chains reports whether a line says that the next exception follows from the one before.
func chains(line string) bool {
	return strings.HasPrefix(line, "During handling of the above exception") || strings.HasPrefix(line, "The above exception was the direct cause")
}

// pythonException finds the exception that ended a Python program. If exceptions were raised while
// others were handled, the last one counts. The cause's text has the whole chain, as the first
// exception led to the last.
func pythonException(lines []string) (cause, bool) {
	all := exceptions(lines)
	died := -1
	for i, r := range all {
		if !r.nonFatal || died < 0 || all[died].nonFatal {
			died = i
		}
	}
	if died < 0 {
		return cause{}, false
	}
	r := all[died]
	said := lines[r.at:r.end]
	if last := lastOwnLine(said); last > 0 && plainError().MatchString(said[last]) {
		return cause{}, false // the program continued after that exception, and ended for another reason
	}
	if launcherFailed().MatchString(said[0]) {
		if c, ok := errorIn(lines[:r.from]); ok {
			return c, true // what the launched program said
		}
	}
	var text []string
	for i := died; ; i-- {
		for _, line := range lines[all[i].at:all[i].end] {
			if !indented(line) {
				text = append(text, line)
			}
		}
		if !all[i].chained {
			break
		}
	}
	line := whole(said, 0)
	if i := quotedException(said); i > 0 {
		line = whole(said, i)
	}
	if name, _, speaks := strings.Cut(said[0], ":"); !speaks {
		line += sourceOf(lines[r.from:r.at])
	} else if slices.ContainsFunc(said, childFailed().MatchString) { // the message is a compiler's output
		if c, ok := errorIn(said[1:]); ok {
			line = oneLine(name + ": " + c.line)
		}
	}
	return cause{line, strings.Join(text, "\n")}, true
}

// quotedException returns the index of the exception that a message quotes with its traceback, as notebooks print it; 0 for
// none.
func quotedException(said []string) int {
	found, name := 0, ""
	for i, line := range said {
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
func exceptions(lines []string) (all []raised) {
	for i, line := range lines {
		if strings.TrimPrefix(line, "Original ") != traceback { // PyTorch quotes the exception of a data loader's process
			continue
		}
		before := lines[max(0, i-1)]
		r := raised{
			from: i, at: i + 1, end: len(lines),
			chained:  len(all) > 0 && chains(before),
			nonFatal: strings.HasPrefix(before, "Exception ignored in") || strings.HasPrefix(before, "Exception in thread"),
		}
		flat := r.at < len(lines) && strings.HasPrefix(lines[r.at], "File ") // some launchers take the indentation away
		isFrame := func(line string) bool { return indented(line) || (flat && !exception().MatchString(line)) }
		for r.at < len(lines) && isFrame(lines[r.at]) {
			r.at++
		}
		if r.at == len(lines) {
			break // it was cut off
		}
		r.nonFatal = r.nonFatal || launcherFailed().MatchString(lines[r.at])
		if len(all) > 0 {
			all[len(all)-1].end = i
		}
		all = append(all, r)
	}
	return all
}

// sourceOf returns the assertion that failed, for an exception that says nothing itself.
func sourceOf(frames []string) string {
	for _, line := range slices.Backward(frames) {
		if source := assertion().FindString(line); source != "" {
			return oneLine(": " + source)
		}
	}
	return ""
}

func indented(line string) bool { return line[0] == ' ' || line[0] == '\t' }

var (
	assertion = lazyregexp.New(`\bassert\b.*`)
	// launcherFailed matches the exceptions by which a launcher of processes reports that one of
	// them failed.
	launcherFailed = lazyregexp.New(`^[\w.]*(ChildFailedError|CalledProcessError|ProcessExitedException)\b|See root cause above`)
	// plainError matches an error that was printed without a traceback.
	plainError = lazyregexp.New(`^(?:[\w./-]+: )?(?i:fatal|error)(?::| )`)
)
