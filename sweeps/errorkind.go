package sweeps

import (
	"strings"

	"swath/internal/lazyregexp"
)

// variableErrorParts matches what differs between occurrences of one error: addresses, ids, sizes, positions and durations.
var variableErrorParts = lazyregexp.New(`\b0x[0-9a-fA-F]+\b|\b[0-9a-f]{8,}\b|\d+(?:\.\d+)?(?:e[-+]?\d+)?`)

// exitCode matches the numbers that distinguish one error from another.
var exitCode = lazyregexp.New(`(?i)\b(?:exit code|signal|errno|status|error) -?\d+`)

// ErrorKind returns a key that is equal for messages of the same error, even if their numbers differ.
func ErrorKind(message string) string {
	key := variableErrorParts().ReplaceAllString(strings.TrimSuffix(message, CauseRecurring.Message()), "#")
	for _, code := range exitCode().FindAllString(message, -1) {
		key += "\x00" + code
	}
	return key
}
