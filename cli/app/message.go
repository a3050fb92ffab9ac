package app

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Message is a warning or an error in JSON output.
type Message struct {
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
	Kind    string `json:"kind,omitempty"`  // stable, unlike the text; empty if the message has none
	Level   string `json:"level,omitempty"` // of a warning about a sweep
}

// KindError is an error with a stable kind, which the error event of --json has.
type KindError struct {
	Kind string
	Err  error
}

func (e *KindError) Error() string { return e.Err.Error() }
func (e *KindError) Unwrap() error { return e.Err }

// ParseMessage splits a text of the form "problem\nhint: fix", or its one-line form.
func ParseMessage(text string) Message {
	problem, hint, _ := strings.Cut(sweeps.BreakMessageIntoLines(text), "\nhint: ")
	return Message{Message: problem, Hint: strings.ReplaceAll(hint, "\nhint: ", "\n")}
}

// messageQueue are the warnings that are not in the JSON output yet.
type messageQueue struct {
	mu      sync.Mutex
	pending []Message
	stream  func(Message) // if set, it gets the warnings instead of pending
	notes   *[]Message    // receives the other messages while [App.PrintRows] runs
}

// PrintWrapped prints prose on standard output, and ends the line. Like all messages, it is wrapped on a terminal. A log gets whole lines, for grep.
func (a *App) PrintWrapped(format string, args ...any) {
	console.PrintWrapped(a.Stdout, format, args...)
}

// Note prints a message for the user on standard error. For a warning, use [App.Warn].
func (a *App) Note(format string, args ...any) {
	text := a.formatMessage(fmt.Sprintf(format, args...))
	console.PrintWrapped(a.Stderr, "%s", text)
	if !a.JSON {
		return
	}
	a.warnings.mu.Lock()
	defer a.warnings.mu.Unlock()
	if notes := a.warnings.notes; notes != nil {
		*notes = append(*notes, ParseMessage(strings.TrimPrefix(text, "note: ")))
	}
}

// PrintWarning prints a warning about a sweep as [App.Warn] does, and adds its kind to the JSON output. prefix precedes its text.
func (a *App) PrintWarning(prefix string, w sweeps.Warning) {
	a.printMessage(w.Label() + ": " + prefix + w.String())
	a.addJSONWarning(string(w.Kind), w.Kind.Level().String(), prefix+w.String())
}

// PrintFileWarning prints a warning about a place in the sweep file, and adds its kind to the JSON output.
func (a *App) PrintFileWarning(w *spec.FileError) {
	position := a.ErrorPosition(w)
	a.printMessage(position + ": warning: " + w.Message)
	a.addJSONWarning(w.Kind, "", position+": "+w.Message)
}

// WarningMessage returns the JSON form of a warning about a sweep.
func (a *App) WarningMessage(w sweeps.Warning) Message {
	m := ParseMessage(a.WithConnFlags(w.String()))
	m.Kind, m.Level = string(w.Kind), w.Kind.Level().String()
	return m
}

func (a *App) formatMessage(text string) string {
	return console.Sanitize(a.WithConnFlags(sweeps.BreakMessageIntoLines(text)))
}

func (a *App) printMessage(text string) { console.PrintWrapped(a.Stderr, "%s", a.formatMessage(text)) }

func (a *App) addJSONWarning(kind, level, text string) {
	if !a.JSON {
		return
	}
	a.warnings.mu.Lock()
	defer a.warnings.mu.Unlock()
	m := ParseMessage(a.formatMessage(text))
	m.Kind, m.Level = kind, level
	if a.warnings.stream != nil {
		a.warnings.stream(m)
	} else {
		a.warnings.pending = append(a.warnings.pending, m)
	}
}

// Warn prints a warning on standard error. The text has the form "problem\nhint: fix", like the text of an error. With --json, the
// warning is also added to the next object that [App.PrintJSON] prints.
func (a *App) Warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	a.printMessage("warning: " + text)
	a.addJSONWarning("", "", text)
}

// StreamWarnings passes the warnings so far, and all later ones, to emit. It is for commands that print events with --json.
// emit must not print a warning.
func (a *App) StreamWarnings(emit func(Message)) {
	a.warnings.mu.Lock()
	defer a.warnings.mu.Unlock()
	a.warnings.stream = emit
	if emit == nil {
		return
	}
	for _, m := range a.warnings.pending {
		emit(m)
	}
	a.warnings.pending = nil
}

// AddJSONFlag adds --json, which sets a.JSON.
func (a *App) AddJSONFlag(f *pflag.FlagSet, usage string) { f.BoolVar(&a.JSON, "json", false, usage) }

// PrintJSON prints a value as one line of JSON. An object also gets the key "warnings" if there were any since the last object. A
// line of their own would break scripts that expect one object, or one line per item.
func (a *App) PrintJSON(v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if body, isObject := bytes.CutSuffix(line, []byte("}")); isObject {
		if pending := a.takeWarnings(); len(pending) > 0 {
			list, err := json.Marshal(pending)
			if err != nil {
				return err
			}
			if len(body) > 1 {
				body = append(body, ',')
			}
			line = fmt.Appendf(body, `"warnings":%s}`, list)
		}
	}
	_, err = a.Stdout.Write(append(line, '\n'))
	return err
}

func (a *App) takeWarnings() []Message {
	a.warnings.mu.Lock()
	defer a.warnings.mu.Unlock()
	pending := a.warnings.pending
	a.warnings.pending = nil
	return pending
}

// PrintJSONLines prints a line of JSON for each item of a list.
func PrintJSONLines[T, J any](a *App, list []T, convert func(T) J) error {
	for _, x := range list {
		if err := a.PrintJSON(convert(x)); err != nil {
			return err
		}
	}
	return nil
}
