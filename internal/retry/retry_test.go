package retry

import (
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryAfter(t *testing.T) {
	for header, want := range map[string][]float64{ // the seconds at which the attempts start
		"":                              {0, 1, 61},
		"soon":                          {0, 1, 61},
		"-5":                            {0, 1, 61},
		"3":                             {0, 3, 63},
		"3600":                          {0, 60, 120},
		"99999999999999999999":          {0, 60, 120},
		"Sat, 01 Jan 2000 00:00:07 GMT": {0, 7, 67}, // synctest's clock starts at that midnight
		"Fri, 31 Dec 1999 00:00:00 GMT": {0, 1, 61},
		"Fri, 31 Dec 9999 00:00:00 GMT": {0, 60, 120},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got []float64
			start := time.Now()
			err := Do(t.Context(), []time.Duration{time.Second, time.Minute}, func() error {
				got = append(got, time.Since(start).Seconds())
				return &Error{Err: io.EOF, RetryAfter: header}
			})
			if !errors.Is(err, io.EOF) || !slices.Equal(got, want) {
				t.Errorf("%q: attempts at %v, want %v; error: %v", header, got, want, err)
			}
		})
	}
}
