package sweeps

import (
	"fmt"
	"strings"
)

// MessageLines formats a message for a terminal. Messages are stored, sent and logged as one line, "problem; hint: fix", which may
// have more hints and, after "; warning: ", another problem. Each of these parts gets its own line.
func MessageLines(message string) string { return messageBreaks.Replace(message) }

var messageBreaks = strings.NewReplacer("; hint: ", "\nhint: ", "; warning: ", "\nwarning: ")

// Hint is a worker's message about a trial that has ended: a problem and its fix. Code must check the kind, never the text.
type Hint struct {
	Kind HintKind // empty if there is no hint
	Text string
}

// HintKind says what a hint is about.
type HintKind string

// The kinds of hints.
const (
	// HintRemark is a hint of no other kind.
	HintRemark HintKind = "remark"
	// HintDoubt says that the program printed several values that may be the objective's, and how to choose another one.
	HintDoubt HintKind = "doubt"
	// HintPattern says that the objective has no value, and which entry in the sweep file finds one in the output.
	HintPattern HintKind = "pattern"
	// HintUnread says that the program goes on without a parameter, so that trials may be alike.
	HintUnread HintKind = "unread"
	// HintShared says that trials write or read the same file.
	HintShared HintKind = "shared"
	// HintOutput says that the final checkpoint of a finished trial did not reach the coordinator.
	HintOutput HintKind = "output"
)

// Remark returns a hint of no special kind; none if there is no text.
func Remark(text string) Hint {
	if text == "" {
		return Hint{}
	}
	return Hint{HintRemark, text}
}

// Hintf returns a hint with a formatted text.
func Hintf(kind HintKind, format string, args ...any) Hint {
	return Hint{kind, fmt.Sprintf(format, args...)}
}

// About returns the hint as one of a sweep: it names the trial.
func (h Hint) About(trial int64) Hint {
	if h.Text != "" {
		h.Text = fmt.Sprintf("trial %d: %s", trial, h.Text)
	}
	return h
}

// String returns the hint as records keep it: its kind in brackets, and its text.
func (h Hint) String() string {
	if h.Text == "" {
		return ""
	}
	return "[" + string(h.Kind) + "] " + h.Text
}

// ParseHint is the inverse of String. It also reads the text alone, as released versions write it. Only their words tell the kind.
func ParseHint(s string) Hint {
	kind, text, is := strings.Cut(strings.TrimPrefix(s, "["), "] ")
	switch {
	case is && s[0] == '[':
		return Hint{HintKind(kind), text}
	case s == "":
		return Hint{}
	case strings.Contains(s, "in doubt"):
		return Hint{HintDoubt, s}
	case strings.Contains(s, "seems not to read"):
		return Hint{HintUnread, s}
	case strings.Contains(s, "metrics: ["):
		return Hint{HintPattern, s}
	}
	return Hint{HintRemark, s}
}

// MarshalText implements [encoding.TextMarshaler].
func (h Hint) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (h *Hint) UnmarshalText(b []byte) error {
	*h = ParseHint(string(b))
	return nil
}
