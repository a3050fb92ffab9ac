package cli

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"swath/cli/app"
	"swath/cli/console"
	"swath/results/tabular"
	"swath/sweeps/spec"
)

// errorEvent is the last line on standard output of a command that fails with --json.
type errorEvent struct {
	Event string `json:"event"`
	app.Message
	Parameters []string `json:"parameters,omitempty"` // those that a grid cannot enumerate
	ExitCode   int      `json:"exit_code"`
}

// reportError prints an error on standard error and, with --json, also on standard output.
func (a *invocation) reportError(err error, code int) {
	text, message := a.formatError(err)
	console.PrintWrapped(a.Stderr, "%s", text)
	if a.JSON {
		event := errorEvent{Event: "error", Message: message, ExitCode: code}
		event.Kind, event.Parameters = errorKind(err)
		_ = a.PrintJSON(event) // standard error has the message
	}
}

// errorKind returns the kind of an error, if it has one, and the parameters that it is about. Of several errors in a sweep file,
// the first with a kind counts.
func errorKind(err error) (kind string, parameters []string) {
	if e := (*app.KindError)(nil); errors.As(err, &e) {
		return e.Kind, nil
	}
	for _, e := range fileErrors(err) {
		kind = cmp.Or(kind, e.Kind)
		if e.Kind == kind && e.Parameter != "" {
			parameters = append(parameters, e.Parameter)
		}
	}
	return kind, parameters
}

// fileErrors returns the errors in a sweep file that err wraps.
func fileErrors(err error) spec.FileErrors {
	var all spec.FileErrors
	var one *spec.FileError
	if !errors.As(err, &all) && errors.As(err, &one) {
		return spec.FileErrors{one}
	}
	return all
}

// formatError formats an error as an "error:" line, followed by "hint:" lines. An error in a sweep file starts with file:line:column,
// so that editors find the place, and quotes the line of the file.
func (a *invocation) formatError(err error) (text string, message app.Message) {
	all := fileErrors(err)
	if len(all) == 0 {
		text = a.WithConnFlags(strings.ReplaceAll(tabular.Clean(console.ErrorLine(err)), "; hint: ", "\nhint: "))
		return "error: " + text, app.ParseMessage(text)
	}
	var lines, problems, hints []string
	for i, e := range all {
		m := app.ParseMessage(a.WithConnFlags(e.Message))
		position := tabular.Clean(a.ErrorPosition(e))
		m.Message, m.Hint = tabular.Clean(m.Message), console.Sanitize(m.Hint)
		problems = append(problems, position+": "+m.Message)
		if a.LastFile.Call != "" { // the Python module raises the text as an exception
			lines = append(lines, position+": "+m.Message)
		} else {
			lines = append(lines, position+": error: "+m.Message)
			isLastAtPosition := i+1 == len(all) || e.Line != all[i+1].Line || e.Column != all[i+1].Column
			if m.Hint != "" || isLastAtPosition {
				lines = append(lines, a.SourceExcerpt(e.Line, e.Column)...)
			}
		}
		if m.Hint != "" {
			lines = append(lines, "hint: "+strings.ReplaceAll(m.Hint, "\n", "\nhint: "))
			hints = append(hints, m.Hint)
		}
	}
	return strings.Join(lines, "\n"), app.Message{Message: strings.Join(problems, "\n"), Hint: strings.Join(hints, "\n")}
}

// asksForJSON reports whether a command line has --json. It works even if the command line cannot be parsed.
func asksForJSON(args []string) bool {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	return slices.Contains(args, "--json") || slices.Contains(args, "--json=true")
}
