package exec

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/scrape"
)

// messageLines returns the lines of a program's output that are neither blank nor a rule such as -----, without what launchers and
// libraries draw around messages: prefixes of processes, and frames. A framed traceback gets the form of
// Python's own.
func messageLines(text string) []string {
	const longest = 4 << 10 // of a line: some messages quote a whole tensor
	lines := strings.FieldsFunc(string(scrape.PlainText([]byte(text))), func(r rune) bool { return r == '\n' || r == '\r' })
	isGroup := strings.Contains(text, "Exception Group Traceback")
	for i, line := range lines {
		lines[i] = processPrefix().ReplaceAllString(truncateMiddle(line, longest), "")
		if isGroup {
			lines[i] = groupMember().ReplaceAllString(lines[i], "")
		}
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.Trim(line, " \t-=*#%~_") == "" })
	if !strings.Contains(text, "╭") {
		return lines
	}
	return stripRichFrames(lines)
}

var (
	// processPrefix matches what launchers of several processes put before each line: [rank0]:, (train pid=12), [1/start (pid 12)], [1,0]<stderr>:
	processPrefix = lazyregexp.New(`^(?:\[rank\d+\]:|\([^()]*\bpid=\d+[^()]*\)|[-\d:. ]*\[[^\[\]]*\(pid \d+\)\]|\[\d+,\d+\]<std\w+>:) ?`)
	// groupMember matches what Python draws before the lines of an exception group, and between its members.
	groupMember = lazyregexp.New(`^ +(?:\| ?|\+-[-+ \d]*$)+`)
	frameTop    = lazyregexp.New(`^\s*╭─+ (.*?) ─*(?:╮|$)`)
)

// stripRichFrames returns lines without the frames that rich draws. A message in a frame becomes one line that
// begins with the frame's title. The text behind a framed traceback becomes one line, too, because rich
// wraps it. For example, this becomes "Error: No such option: --lr":
//
//	╭─ Error ──────────────╮
//	│ No such option: --lr │
//	╰──────────────────────╯
func stripRichFrames(lines []string) []string {
	var out []string
	const (
		outside = iota
		inMessage
		inTraceback
		afterTraceback
	)
	state := outside
	for _, line := range lines {
		trimmed := strings.TrimSpace(line)
		top := frameTop().FindStringSubmatch(line)
		switch {
		case top != nil && strings.HasPrefix(top[1], strings.TrimSuffix(tracebackHeader, ":")):
			out = append(out, tracebackHeader)
			state = inTraceback
		case top != nil:
			out = append(out, top[1]+":")
			state = inMessage
		case strings.HasPrefix(trimmed, "╰") && state == inTraceback:
			state = afterTraceback
		case strings.HasPrefix(trimmed, "╰"):
			state = outside
		case state == inMessage:
			out[len(out)-1] += " " + frameContent(trimmed)
		case state == inTraceback:
			out = append(out, "  "+frameContent(trimmed))
		case state == afterTraceback && !isIndented(out[len(out)-1]) && !isExceptionChainLine(line) && !afterError().MatchString(line):
			out[len(out)-1] = strings.TrimRight(out[len(out)-1], " ") + " " + trimmed
		default:
			out = append(out, line)
			if isExceptionChainLine(line) {
				state = outside
			}
		}
	}
	return out
}

func frameContent(line string) string { return strings.TrimSpace(strings.Trim(line, "│")) }
