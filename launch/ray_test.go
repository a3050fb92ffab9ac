package launch

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// test/schedulers runs a sweep on a real Ray. These tests cover what it cannot provoke quickly.

func TestRayResult(t *testing.T) {
	t.Setenv("RAY_AUTH_MODE", "disabled")
	for response, want := range map[string]Result{
		`{"status": "STOPPED"}`:   {},
		`{"status": "SUCCEEDED"}`: {},
		`{"status": "FAILED", "message": "Job supervisor actor failed to start within 900.0 seconds."}`:    {},
		`{"status": "FAILED", "message": "Job entrypoint command failed, last logs:\nerror: disk full\n"}`: {Failed: true, Message: "disk full"},
		`{"status": "FAILED", "message": "Task was killed due to the node running low on memory."}`:        {Failed: true, OutOfMemory: true, Message: "Task was killed due to the node running low on memory."},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, response) }))
		api, err := NewRayAPI(server.URL + "/")
		if err != nil {
			t.Fatal(err)
		}
		if got := (Ray{API: api}).Result(t.Context(), "swath-x"); got != want {
			t.Errorf("%s has the result %+v, want %+v", response, got, want)
		}
		server.Close()
	}
}

func TestRayRequest(t *testing.T) {
	env, err := ParseRayRuntimeEnv(`{"pip": ["torch"], "env_vars": {"A": "1"}}`)
	if err != nil {
		t.Fatal(err)
	}
	r := Ray{Slots: 2, Grace: 30 * time.Second, GraceGiven: true, RuntimeEnv: env, Resources: map[string]float64{"fast": 0.5}}
	template := r.Template()
	body, err := r.submitRequest("swath-x", Need{}, "host:1/secret")
	if err != nil || !json.Valid(body) {
		t.Fatalf("%v: %s", err, body)
	}
	for _, want := range []string{
		`"torch"`, `"A": "1"`, `"RAY_JOB_STOP_WAIT_TIME_S": "90"`, `"SWATH_JOIN": "host:1/secret"`, `"fast": 0.5`, `"entrypoint_num_cpus": 2`,
		"--grace 30s --name ray-swath-x --cpus 2 --gpus none",
	} {
		if !strings.Contains(string(body), want) {
			t.Errorf("the request does not contain %s:\n%s", want, body)
		}
	}
	if next, err := r.Describe(t.Context(), Need{}); err != nil || strings.Contains(next, "secret") || r.Template() != template {
		t.Errorf("the token of one job reached the next: %v\n%s", err, next)
	}
	if body, err := r.Describe(t.Context(), Need{Grace: 3 * time.Minute}); err != nil || !strings.Contains(body, `"RAY_JOB_STOP_WAIT_TIME_S": "240"`) {
		t.Errorf("the sweep's grace does not reach Ray: %v\n%s", err, body)
	}
	if r.RuntimeEnv = (RayRuntimeEnv{}); r.Template() == template {
		t.Error("the template does not depend on the runtime environment")
	}
}

func TestRayOptionErrors(t *testing.T) {
	for _, text := range []string{"env.yaml", "[]", `{"env_vars": {"A": 1}}`, `{"working_dir": "."}`} {
		if _, err := ParseRayRuntimeEnv(text); err == nil {
			t.Errorf("the runtime environment %s was accepted", text)
		}
	}
	for _, address := range []string{"ray://head:10001", "head:6379", "http://"} {
		if _, err := NewRayAPI(address); err == nil || !strings.Contains(err.Error(), "not the URL of a Ray dashboard") {
			t.Errorf("the address %s: %v", address, err)
		}
	}
}

func TestRayHeaders(t *testing.T) {
	t.Setenv("RAY_AUTH_MODE", "token")
	t.Setenv("RAY_AUTH_TOKEN", "ray")
	t.Setenv("RAY_JOB_HEADERS", `{"authorization": "Bearer proxy", "X-Team": "lab"}`)
	seen := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen <- r.Header.Get("Authorization") + "," + r.Header.Get("X-Ray-Authorization") + "," + r.Header.Get("X-Team")
		if r.URL.Path != "/login" { // the same server under another name
			http.Redirect(w, r, "http://"+strings.Replace(r.Host, "127.0.0.1", "localhost", 1)+"/login", http.StatusFound)
		}
	}))
	defer server.Close()
	api, err := NewRayAPI(server.URL)
	if err == nil {
		err = api.call(t.Context(), http.MethodGet, "/api/jobs/", nil, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	if first, redirected := <-seen, <-seen; first != "Bearer proxy,Bearer ray,lab" || redirected != ",," {
		t.Errorf("Ray got the headers %q, and another host %q", first, redirected)
	}
	t.Setenv("RAY_JOB_HEADERS", "Authorization: secret")
	if _, err := NewRayAPI(server.URL); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("headers that are not JSON: %v", err)
	}
}
