package web

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"swath/coordinator"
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
}

func followLog(ctx context.Context, c *coordinator.Coordinator, trial string, attempt int, out *eventStream) {
	err := c.ReadLog(ctx, trial, attempt, 0, true, func(attempt int, name string, data []byte) bool {
		b, err := json.Marshal(logEvent{attempt, name, strings.ToValidUTF8(string(data), "\uFFFD")})
		return err == nil && out.send("log", b) == nil
	})
	if err != nil && ctx.Err() == nil {
		b, _ := json.Marshal(errorResponse{messageWithoutClass(err)}) // a string always encodes
		_ = out.send("log-error", b)                                  // the tab may have gone
	}
}
