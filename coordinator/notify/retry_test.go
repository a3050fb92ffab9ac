package notify

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestLastNotificationAfterARefusal(t *testing.T) {
	defer func() { webhookClient.Transport = nil }()
	for name, c := range map[string]struct {
		status     int // of the responses in the first three seconds; 0 if the server hangs
		retryAfter string
		attempts   []float64 // in seconds, as is closed
		closed     float64
	}{
		"with Retry-After":    {429, "3", []float64{0, 3}, 3},
		"without Retry-After": {429, "", []float64{0, 1, 6}, 6},
		"a long Retry-After":  {503, "60", []float64{0}, 10},
		"a deleted webhook":   {404, "1", []float64{0}, 0},
		"no response":         {0, "", []float64{0}, 10},
	} {
		synctest.Test(t, func(t *testing.T) {
			var attempts []float64
			start := time.Now()
			webhookClient.Transport = transportFunc(func(r *http.Request) (*http.Response, error) {
				attempts = append(attempts, time.Since(start).Seconds())
				if c.status == 0 {
					<-r.Context().Done()
					return nil, r.Context().Err()
				}
				if time.Since(start) >= 3*time.Second {
					return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
				}
				return &http.Response{StatusCode: c.status, Header: http.Header{"Retry-After": {c.retryAfter}}, Body: http.NoBody}, nil
			})
			n := New(map[string]Channel{"chat": {service: slack, target: "http://chat.invalid"}}, slog.New(slog.DiscardHandler))
			n.stopWatching = func() {}
			n.sendCtx, n.stopSending = context.WithCancel(t.Context())
			n.Broadcast("test", "text")
			n.Close()
			if closed := time.Since(start).Seconds(); closed != c.closed || !slices.Equal(attempts, c.attempts) {
				t.Errorf("%s: attempts at %v and closed at %v, want %v and %v", name, attempts, closed, c.attempts, c.closed)
			}
		})
	}
}
