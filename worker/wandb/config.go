package wandb

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"swath/sweeps"
)

// markKey is the entry of a run's configuration that identifies its attempt. The underscore hides it from scripts that iterate over wandb.config.
const markKey = "_swath"

// attemptMark identifies an attempt, and whether its client reports to the server. It may reach the user's account, so it hides the key.
func attemptMark(key string, served bool) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, key, served)))
}

// ClientConfigYAML returns the file from which a trial's client reads its parameters and its mark. Call it after [Server.Environ], which
// decides where the client reports.
func (s *Server) ClientConfigYAML(key string, params sweeps.Params) []byte {
	marked := sweeps.Params{markKey: attemptMark(key, s.findTrial(key) != nil)}
	maps.Copy(marked, params)
	return encodeConfig(marked)
}

func encodeConfig(params sweeps.Params) []byte {
	b := []byte{'{'}
	for i, name := range slices.Sorted(maps.Keys(params)) {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = appendYAML(b, name)
		b = append(b, `: {"value": `...)
		b = appendYAML(b, params[name])
		b = append(b, '}')
	}
	return append(b, "}\n"...)
}

// appendYAML appends a value as PyYAML reads it. That is JSON with two exceptions: PyYAML reads 1e-7
// as a text and only 1.0e-7 as a number. It also refuses some characters that JSON allows in strings.
func appendYAML(b []byte, v any) []byte {
	from := len(b)
	b = sweeps.AppendJSON(b, v)
	if !slices.ContainsFunc(b[from:], func(c byte) bool { return c == 'e' || c > '~' }) {
		return b // most values
	}
	text := string(b[from:])
	b = b[:from]
	quoted := false
	escaped := false
	hasDecimalPoint := false // in the current number
	last := rune(0)
	for _, r := range text {
		switch {
		case quoted && r > 0xffff:
			b = fmt.Appendf(b, `\U%08x`, r)
		case quoted && r > '~':
			b = fmt.Appendf(b, `\u%04x`, r)
		case !quoted && r == 'e' && last >= '0' && last <= '9' && !hasDecimalPoint:
			b = append(b, ".0e"...)
		default:
			b = append(b, byte(r))
		}
		switch {
		case escaped:
			escaped = false
		case quoted && r == '\\':
			escaped = true
		case r == '"':
			quoted = !quoted
		}
		if !quoted {
			hasDecimalPoint = r == '.' || (hasDecimalPoint && r != ',')
		}
		last = r
	}
	return b
}
