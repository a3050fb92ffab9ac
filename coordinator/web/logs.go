package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"swath/coordinator"
	"swath/sweeps"
)

// serveLog sends what an attempt has printed so far.
func (s *Server) serveLog(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	n, err := intFormValue(r, "attempt")
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	return c.ReadLog(r.Context(), r.PathValue("sweep")+"/"+r.PathValue("index"), n, 0, false, func(_ int, _ string, data []byte) bool {
		_, err := w.Write(data)
		return err == nil
	})
}

// logEvent is output of a trial.
type logEvent struct {
	Attempt int    `json:"attempt"`
	Stream  string `json:"stream"`
	Text    string `json:"text"`
	// Begins says that the text replaces the earlier text of its stream, as at the start of a new attempt.
	Begins bool `json:"begins,omitempty"`
}

// followLog sends the output of a trial until ctx is done. Attempt 0 is whichever is the latest.
func followLog(ctx context.Context, c *coordinator.Coordinator, trial string, attempt int, out *eventStream) {
	send := func(event string, v any) bool {
		b, err := json.Marshal(v) // it replaces invalid UTF-8
		return err == nil && out.send(event, b) == nil
	}
	incomplete := map[string][]byte{} // by stream
	err := c.WatchLog(ctx, trial, attempt, func(chunk coordinator.LogChunk) bool {
		data := chunk.Data
		if !chunk.IsFirst {
			data = append(incomplete[chunk.Stream], data...)
		}
		data, incomplete[chunk.Stream] = splitIncompleteRune(data)
		return send("log", logEvent{chunk.Attempt, chunk.Stream, string(data), chunk.IsFirst})
	})
	if ctx.Err() != nil { // the removal of the sweep also ends the stream, and the tab has to learn of it
		sweep, _, isByIndex := strings.Cut(trial, "/")
		if _, err = c.SweepRecord(sweeps.SweepID(sweep)); !isByIndex || !errors.Is(err, sweeps.ErrNotFound) {
			return
		}
	}
	if err != nil {
		send("log-error", errorResponse{messageWithoutClass(err)})
	}
}

// splitIncompleteRune separates the bytes at the end that are only the beginning of a character.
func splitIncompleteRune(data []byte) (complete, rest []byte) {
	for i := max(0, len(data)-utf8.UTFMax+1); i < len(data); i++ {
		if !utf8.FullRune(data[i:]) {
			return data[:i], data[i:]
		}
	}
	return data, nil
}
