package sweeps

import (
	"fmt"
	"strings"
)

// BreakMessageIntoLines formats a message for a terminal. Messages are stored, sent and logged as one line, "problem; hint: fix", which may
// have more hints and, after "; warning: ", another problem. Each of these parts gets its own line.
func BreakMessageIntoLines(message string) string { return messageBreaks.Replace(message) }

var messageBreaks = strings.NewReplacer("; hint: ", "\nhint: ", "; warning: ", "\nwarning: ")

// Hint is the most useful warning about an attempt, as its trial's record keeps it. Its kind says only what clears it; [Outcome] has the facts.
type Hint struct {
	Kind WarningKind // empty if there is no hint
	Text string      // "problem; hint: fix"
}

// RemarkHint returns a hint of no special kind; none if there is no text.
func RemarkHint(text string) Hint {
	if text == "" {
		return Hint{}
	}
	return Hint{WarnRemark, text}
}

// Hintf returns a hint with a formatted text.
func Hintf(kind WarningKind, format string, args ...any) Hint {
	return Hint{kind, fmt.Sprintf(format, args...)}
}

// EntryHint returns a fix that proposes entries for the sweep file. Each ends its line, so that spec.ParseHintEntries finds it.
func EntryHint(instruction string, entries ...string) string {
	return instruction + ": " + strings.Join(entries, "; hint: and: ")
}

// Warnings returns the warnings in a hint about a trial. In old records, a second one is joined to the text.
func (h Hint) Warnings(trial int64) (list Warnings) {
	kind := h.Kind
	for text := range strings.SplitSeq(h.Text, "; warning: ") {
		if text != "" {
			w := NewWarning(kind, text)
			w.Trial, kind = trial, WarnRemark
			list = append(list, w)
		}
	}
	return list
}

// Hint returns the first stored warning that is no predicate, and that a remedy clears.
func (l Warnings) Hint() Hint {
	for _, w := range l {
		if !w.Kind.IsPredicate() && w.Kind.Info().ClearedBy != 0 {
			return Hint{w.Kind, w.String()}
		}
	}
	return Hint{}
}

// String returns the hint as records keep it: its kind in brackets, and its text.
func (h Hint) String() string {
	if h.Text == "" {
		return ""
	}
	return "[" + string(h.Kind) + "] " + h.Text
}

// ParseHint is the inverse of String. It also reads the text alone, as old records have it. Only their words tell the kind.
func ParseHint(s string) Hint {
	kind, text, ok := strings.Cut(strings.TrimPrefix(s, "["), "] ")
	switch {
	case ok && s[0] == '[':
		return Hint{WarningKind(kind), text}
	case s == "":
		return Hint{}
		// Compatibility: needed for data of releases up to 72a3007f.
	case strings.Contains(s, "in doubt"):
		return Hint{WarnDoubt, s}
	case strings.Contains(s, "seems not to read"):
		return Hint{WarnUnread, s}
	case strings.Contains(s, "metrics: ["):
		return Hint{WarnPattern, s}
	}
	return Hint{WarnRemark, s}
}

// MarshalText implements [encoding.TextMarshaler].
func (h Hint) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (h *Hint) UnmarshalText(b []byte) error {
	*h = ParseHint(string(b))
	return nil
}
