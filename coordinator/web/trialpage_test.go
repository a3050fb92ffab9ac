package web_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"swath/coordinator/web"
)

func TestANoteReplacesOnlyTheNoteThatItsAuthorSaw(t *testing.T) {
	server, c := site(t)
	for _, step := range []struct {
		change string
		status int
		want   string
	}{
		{`"note": "anna's", "previous_note": ""`, http.StatusOK, "anna's"},
		{`"note": "ben's", "previous_note": "", "add": ["ben"]`, http.StatusConflict, "anna's"},
		{`"note": "anna's", "previous_note": ""`, http.StatusOK, "anna's"},
		{`"note": "ben's", "previous_note": "anna's"`, http.StatusOK, "ben's"},
		{`"note": "carl's"`, http.StatusOK, "carl's"},
	} {
		status, body := call(t, server, http.MethodPost, "/api/sweeps/shapes/tag", `{"indices": [1], `+step.change+`}`, nil)
		annotations, err := c.Annotations("s1")
		if got := annotations[1]; err != nil || status != step.status || got.Note != step.want || len(got.Tags) > 0 {
			t.Errorf("%s: status %d, %s; the trial has %+v, %v", step.change, status, body, got, err)
		}
	}
}

// The loss of the sweep is reported by steps.
func TestAnImageOfAnEpochDoesNotGetTheScoreOfAStep(t *testing.T) {
	server, _ := site(t)
	status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/artifacts?scores=true", "", nil)
	if status != http.StatusOK || !strings.Contains(string(body), "sample-epoch-1.png") || strings.Contains(string(body), `"score"`) {
		t.Errorf("status %d, %s", status, body)
	}
}

func TestAProxyWithoutACoordinatorAnswersPagesWithText(t *testing.T) {
	for accept, wantsJSON := range map[string]bool{"text/html,application/xhtml+xml": false, "*/*": true, "text/event-stream": true} {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
		r.Header.Set("Accept", accept)
		web.WriteUnavailable(w, r, errors.New("connection refused"))
		if w.Code != http.StatusServiceUnavailable || json.Valid(w.Body.Bytes()) != wantsJSON || !strings.Contains(w.Body.String(), "connection refused") {
			t.Errorf("%s: status %d, %s", accept, w.Code, w.Body)
		}
	}
}
