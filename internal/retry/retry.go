// Package retry repeats failed requests, and honors the HTTP header Retry-After.
//
// The caller chooses the delays, sets the timeout of an attempt, and decides which failures are temporary by returning an [Error]. Any
// other error ends the attempts. A server can extend a delay only up to the longest one, so the total wait is bounded.
package retry

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"
)

// Error is a failure that another attempt may overcome.
type Error struct {
	Err        error
	RetryAfter string // the response's header, if there is one
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Do calls attempt, and calls it again after each of the delays while it returns an *Error. Retry-After extends a delay, up to the
// longest of them. Do returns the result of the last attempt, also if ctx ends during a delay.
func Do(ctx context.Context, delays []time.Duration, attempt func() error) error {
	for i := 0; ; i++ {
		err := attempt()
		failure, temporary := errors.AsType[*Error](err)
		if !temporary || i == len(delays) {
			return err
		}
		requested := min(parseRetryAfter(failure.RetryAfter), slices.Max(delays))
		if !Wait(ctx, max(delays[i], requested)) {
			return err
		}
	}
}

// parseRetryAfter reads a number of seconds or a date. It returns 0 for any other text.
func parseRetryAfter(header string) time.Duration {
	if date, err := http.ParseTime(header); err == nil {
		return time.Until(date)
	}
	seconds, _ := strconv.ParseInt(header, 10, 32) // saturates, so the product cannot overflow
	return time.Duration(seconds) * time.Second
}

// Wait waits for a duration, and reports whether it has passed before ctx ended.
func Wait(ctx context.Context, d time.Duration) (elapsed bool) {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
