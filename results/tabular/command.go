package tabular

import (
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// CleanCommand is [Clean] for a shell command whose special characters are in single quotes. It writes those that a terminal cannot
// show as $'\n', so that the command passes the same values.
func CleanCommand(command string) string {
	var b strings.Builder
	for char := range strings.SplitSeq(command, "") {
		if !isClean(char) {
			char = "'$'" + strings.Trim(strconv.QuoteToASCII(char), `"`) + "''"
		}
		b.WriteString(char)
	}
	return b.String()
}

var (
	// trialCommand matches the lines in which explain and plan print a trial's command.
	trialCommand = lazyregexp.New(`^(  command: (cd|mkdir)|trial \d+ runs:) `)
	// shellWord matches an argument, with the spaces before it.
	shellWord = lazyregexp.New(` *(?:'[^']*'|\\.|\S)+`)
)

// wrapCommand breaks a shell command between its arguments, with a backslash at each break.
func wrapCommand(command string, width int) (lines []string) {
	const continuation = ` \`
	current := ""
	for _, word := range shellWord().FindAllString(command, -1) {
		if Width(current+word+continuation) > width {
			lines = append(lines, current+continuation)
			current = "   "
		}
		current += word
	}
	return append(lines, current)
}
