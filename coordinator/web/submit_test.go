package web_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"swath/coordinator/web"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestAPanicInASubmissionFailsOnlyItsRequest(t *testing.T) {
	options := optionsFor(sixTrials(t))
	options.Prepare = func(*sweeps.Submission, bool, func() ([]sweeps.WorkerStatus, error)) (spec.FileErrors, []string, error) {
		panic("a bug")
	}
	pages := web.New(options)
	server := httptest.NewServer(pages)
	defer server.Close()
	defer pages.Close()
	if status, body := call(t, server, http.MethodPost, "/api/sweeps", fmt.Sprintf(`{"source": %q}`, file), nil); status != http.StatusInternalServerError {
		t.Errorf("the submission has the status %d, want 500: %s", status, body)
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps", "", nil); status != http.StatusOK {
		t.Errorf("the next request has the status %d, want 200: %s", status, body)
	}
}
