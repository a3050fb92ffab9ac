package export

import (
	"io"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestMLflowRetries(t *testing.T) {
	defer func() { mlflowClient.Transport = nil }()
	for name, c := range map[string]struct {
		statuses []int // of the responses; 0 if the server hangs
		seconds  float64
	}{
		"a rate limit":       {[]int{429, 200}, 3},
		"a lasting outage":   {[]int{503, 503, 503, 503, 503}, 3 + 5 + 15 + 60},
		"not found":          {[]int{404}, 0},
		"an unknown outcome": {[]int{504}, 0},
		"no response":        {[]int{0}, 120},
	} {
		synctest.Test(t, func(t *testing.T) {
			remaining := c.statuses
			mlflowClient.Transport = transportFunc(func(r *http.Request) (*http.Response, error) {
				if body, _ := io.ReadAll(r.Body); string(body) != `{"run_name":"a"}` || len(remaining) == 0 {
					t.Fatalf("%s: unexpected request %q", name, body)
				}
				status := remaining[0]
				remaining = remaining[1:]
				if status == 0 {
					<-r.Context().Done()
					return nil, r.Context().Err()
				}
				return &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {"3"}}, Body: http.NoBody}, nil
			})
			start := time.Now()
			server := MLflow{URL: "http://mlflow.invalid"}
			err := server.call(t.Context(), "runs/create", object{"run_name": "a"}, nil)
			if (err == nil) != slices.Contains(c.statuses, http.StatusOK) {
				t.Errorf("%s: the error is %v", name, err)
			}
			if seconds := time.Since(start).Seconds(); seconds != c.seconds || len(remaining) > 0 {
				t.Errorf("%s: ended after %v s, want %v s; unused responses: %v", name, seconds, c.seconds, remaining)
			}
		})
	}
}
