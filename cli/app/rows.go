package app

import (
	"bytes"
	"encoding/json"
	"io"
)

// PrintRows calls write, which prints rows of JSON lines to a.Stdout. The last row gets the keys "warnings" and "notes" with the
// messages so far, because some are known only after the query. If no row can take them, each message is printed as an event.
func (a *App) PrintRows(write func() error) error {
	var notes []Message
	out := &lastLineWriter{out: a.Stdout}
	a.Stdout = out
	a.collectNotes(&notes)
	err := write()
	a.collectNotes(nil)
	a.Stdout = out.out

	var warnings []Message
	if err == nil { // otherwise the error event has them
		warnings = a.takeWarnings()
	} else {
		notes = nil
	}
	row, added := withMessages(out.lastLine, warnings, notes)
	if _, writeErr := a.Stdout.Write(row); err == nil {
		err = writeErr
	}
	if err != nil || added {
		return err
	}
	if err := a.printEvents("warning", warnings); err != nil {
		return err
	}
	return a.printEvents("note", notes)
}

func (a *App) collectNotes(to *[]Message) {
	a.warnings.mu.Lock()
	defer a.warnings.mu.Unlock()
	a.warnings.notes = to
}

func (a *App) printEvents(kind string, list []Message) error {
	type event struct {
		Event string `json:"event"`
		Message
	}
	return PrintJSONLines(a, list, func(m Message) event { return event{kind, m} })
}

// withMessages adds messages to a line of JSON, unless it is not an object or has a column with the name of one of their keys.
func withMessages(line []byte, warnings, notes []Message) (result []byte, added bool) {
	var row map[string]json.RawMessage
	if len(warnings)+len(notes) == 0 || json.Unmarshal(line, &row) != nil || len(row) == 0 || row["warnings"] != nil || row["notes"] != nil {
		return line, false
	}
	messages, err := json.Marshal(struct {
		Warnings []Message `json:"warnings,omitempty"`
		Notes    []Message `json:"notes,omitempty"`
	}{warnings, notes})
	if err != nil {
		return line, false
	}
	result = append(line[:bytes.LastIndexByte(line, '}')], ',')
	return append(append(result, messages[1:]...), '\n'), true
}

// lastLineWriter passes on everything but the last line.
type lastLineWriter struct {
	out      io.Writer
	lastLine []byte
}

func (w *lastLineWriter) Write(p []byte) (int, error) {
	w.lastLine = append(w.lastLine, p...)
	start := bytes.LastIndexByte(bytes.TrimSuffix(w.lastLine, []byte("\n")), '\n') + 1
	if start == 0 {
		return len(p), nil
	}
	_, err := w.out.Write(w.lastLine[:start])
	w.lastLine = append(w.lastLine[:0], w.lastLine[start:]...)
	return len(p), err
}
