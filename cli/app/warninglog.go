package app

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// WarningLogger returns a logger that prints each warning or error once, as [App.Warn] does. With --verbose, it is [App.Logger].
func (a *App) WarningLogger() *slog.Logger {
	if a.Config.Verbose {
		return a.Logger(a.Stderr, slog.LevelDebug)
	}
	return slog.New(warningHandler{app: a, printed: &sync.Map{}})
}

type warningHandler struct {
	app     *App
	printed *sync.Map   // has a key for each warning so far
	attrs   []slog.Attr // of the logger, which say where a warning has occurred
}

func (h warningHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (h warningHandler) WithGroup(string) slog.Handler { return h }

func (h warningHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

// Handle prints "message: cause (details)". The same warning about another attempt counts as a repetition.
func (h warningHandler) Handle(_ context.Context, r slog.Record) error {
	text, hint, hasHint := strings.Cut(r.Message, "; hint: ")
	var details, subjects []string
	for _, attr := range h.attrs {
		subjects = append(subjects, attr.Key+" "+attr.Value.String())
	}
	for attr := range r.Attrs {
		switch attr.Key {
		case "err", "why", "reason", "warning":
			text += ": " + attr.Value.String()
		case "attempt", "trial":
			subjects = append(subjects, attr.Key+" "+attr.Value.String())
		default:
			details = append(details, attr.Key+" "+attr.Value.String())
		}
	}
	if _, isRepeated := h.printed.LoadOrStore(text+strings.Join(details, ""), true); isRepeated {
		return nil
	}
	if all := slices.Concat(subjects, details); len(all) > 0 {
		text += " (" + strings.Join(all, ", ") + ")"
	}
	if hasHint {
		text += "\nhint: " + hint
	}
	h.app.Warn("%s", text)
	return nil
}
