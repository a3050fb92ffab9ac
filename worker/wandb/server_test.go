package wandb

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// client speaks to the server as W&B's client does.
type client struct {
	t      *testing.T
	base   string
	report string
	dir    string // has the trial's artifacts
}

// newClient opens a trial and returns a client that has its environment.
func newClient(t *testing.T, s *Server) *client {
	t.Helper()
	for _, name := range destinationVars {
		unset(t, name)
	}
	t.Setenv("NETRC", os.DevNull) // whoever runs the test may have an account
	c := &client{t: t, report: filepath.Join(t.TempDir(), "report.jsonl"), dir: t.TempDir()}
	env, err := s.Environ(Trial{Key: "s1-0-1", Sweep: "s1", Config: "config.yaml", Dir: c.dir, Report: c.report, Params: sweeps.Params{"lr": 0.5}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.base, _ = lookupEnv("WANDB_BASE_URL", env)
	if !strings.HasPrefix(c.base, "http://127.0.0.1:") {
		t.Fatalf("the client is sent to %q", c.base)
	}
	return c
}

// unset removes a variable for the length of the test.
func unset(t *testing.T, name string) {
	t.Helper()
	t.Setenv(name, "") // puts it back at the end
	if err := os.Unsetenv(name); err != nil {
		t.Fatal(err)
	}
}

// call sends a request and returns the answer.
func (c *client) call(method, url, body string) (answer map[string]any) {
	c.t.Helper()
	if b := c.send(method, url, body); len(b) > 0 {
		if err := json.Unmarshal(b, &answer); err != nil {
			c.t.Fatalf("%s: %v", b, err)
		}
	}
	return answer
}

// send sends a request and returns the body of the answer.
func (c *client) send(method, url, body string) []byte {
	c.t.Helper()
	var resp *http.Response
	var err error
	for range 50 { // W&B's client, too, sends again what a server took with it
		var req *http.Request
		if req, err = http.NewRequestWithContext(c.t.Context(), method, url, strings.NewReader(body)); err != nil {
			c.t.Fatal(err)
		}
		if resp, err = http.DefaultClient.Do(req); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	b, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // it was read
	if err != nil || resp.StatusCode != http.StatusOK {
		c.t.Fatalf("%s %s: %s %s %v", method, url, resp.Status, b, err)
	}
	return b
}

// ask sends a GraphQL request and returns a part of the answer.
func (c *client) ask(query, variables string, path ...string) any {
	c.t.Helper()
	q, _ := json.Marshal(query) // a text
	var at any = c.call(http.MethodPost, c.base+"/graphql", `{"query": `+string(q)+`, "variables": `+variables+`}`)
	for _, name := range path {
		m, ok := at.(map[string]any)
		if !ok {
			c.t.Fatalf("%s: no %s in %v", query, name, at)
		}
		at = m[name]
	}
	return at
}

// stream sends pieces of a run's files and reports whether the run is to stop.
func (c *client) stream(run, body string) bool {
	c.t.Helper()
	stopped, _ := c.call(http.MethodPost, c.base+"/files/swath/project/"+run+"/file_stream", body)["stopped"].(bool)
	return stopped
}

// wrote checks what the report file has got since the last look.
func (c *client) wrote(want string) {
	c.t.Helper()
	b, err := os.ReadFile(c.report)
	if err != nil && want != "" {
		c.t.Fatal(err)
	}
	if got := strings.TrimSpace(string(b)); got != want {
		c.t.Errorf("the report has\n%s\nnot\n%s", got, want)
	}
	_ = os.Remove(c.report) // the server opens it anew
}

func newServer(t *testing.T) *Server {
	s := &Server{AddressFile: filepath.Join(t.TempDir(), "wandb")}
	t.Cleanup(s.Shutdown)
	return s
}

func TestClientIsAnswered(t *testing.T) {
	c := newClient(t, newServer(t))
	if got := c.ask("query Viewer { viewer { id } }", `{}`, "data", "viewer", "entity"); got != "swath" {
		t.Errorf("the viewer's entity is %v", got)
	}
	if got := c.ask("{ viewer { id } }", `{}`, "data", "viewer", "id"); got == nil {
		t.Error("a key is not valid")
	}
	if got := c.ask("\nmutation UpsertBucket ($name: String) { upsertBucket }", `{"name": "r1", "project": "p"}`,
		"data", "upsertBucket", "bucket", "project", "name"); got != "p" {
		t.Errorf("the run's project is %v", got)
	}
	if got := c.ask("query RunResumeStatus ($name: String!) { model }", `{"name": "r1"}`, "data", "model", "bucket"); got != nil {
		t.Errorf("%v is to be resumed", got)
	}
	if got, ok := c.ask("query ProbeServerCapabilities { QueryType: __type(name: \"Query\") { ...f } }", `{}`,
		"data", "QueryType", "fields").([]any); !ok || len(got) > 0 {
		t.Errorf("the server has %v", got)
	}
	if c.ask("mutation CreateArtifact { createArtifact }", `{}`, "errors") == nil {
		t.Error("what the server has not is no error")
	}
	files, _ := c.ask("mutation CreateRunFiles { createRunFiles }", `{"run": "r1", "files": ["media/a b?.png"]}`,
		"data", "createRunFiles", "files").([]any)
	if len(files) != 1 {
		t.Fatalf("%d places for one file", len(files))
	}
	url, _ := files[0].(map[string]any)["uploadUrl"].(string)
	c.call(http.MethodPut, url, "a picture")
}

func TestMetricsAreReported(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	// The summary may come before the history of its step.
	c.stream("r1", `{"files": {"wandb-summary.json": {"offset": 0, "content": ["{\"loss\": 0.5, \"_step\": 0}"]}}}`)
	c.wrote("")
	first := `{"files": {"wandb-history.jsonl": {"offset": 0, "content": [
		"{\"loss\": 0.5, \"_step\": 0, \"_runtime\": 1.5, \"_timestamp\": 1766000000.25, \"name\": \"x\", \"val\": {\"acc\": 1e-7, \"bad\": NaN}}",
		"{\"loss\": -Infinity, \"_step\": 7, \"image\": {\"_type\": \"image-file\", \"width\": 5}}"]}}}`
	c.stream("r1", first)
	c.wrote(`{"step": 0, "time": 1766000000.25, "metrics": {"loss": 0.5, "val.acc": 1e-7, "val.bad": "NaN"}}
{"step": 7, "metrics": {"loss": "-Infinity"}}`)
	c.stream("r1", first)
	c.wrote("") // it has that
	c.stream("r1", `{"files": {"wandb-history.jsonl": {"offset": 1, "content": ["{\"loss\": 9, \"_step\": 7}", "{\"loss\": 0.25, \"_step\": 8}"]}}}`)
	c.wrote(`{"step": 8, "metrics": {"loss": 0.25}}`)
	c.stream("r2", `{"files": {"wandb-history.jsonl": {"offset": 0, "content": ["{\"test\": 1, \"_step\": 0}"]}}}`)
	c.wrote(`{"step": 0, "metrics": {"test": 1}}`) // another run of the trial counts for itself

	c.stream("r1", `{"files": {"wandb-summary.json": {"content": ["{\"loss\": {\"min\": 0.25}, \"best\": 0.75, \"_step\": 8}"]}}, "complete": true, "exitcode": 0}`)
	c.wrote(`{"step": 8, "metrics": {"best": 0.75}}`)
	c.stream("r2", `{"files": {"wandb-summary.json": {"content": ["{\"last\": 3}"]}}}`)
	if _, err := s.CloseTrial("s1-0-1"); err != nil { // its process was killed
		t.Fatal(err)
	}
	c.wrote(`{"step": 0, "metrics": {"last": 3}}`)
	if !c.stream("r2", first) {
		t.Error("a run goes on whose trial has ended")
	}
	c.wrote("")
}

func TestStoppedTrialIsTold(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	if c.stream("r1", `{}`) {
		t.Error("stopped at once")
	}
	s.StopTrial("s1-0-1")
	if !c.stream("r1", `{}`) {
		t.Error("the client was not told to stop")
	}
}

// The processes of a killed agent keep running, and report to the next one.
func TestNextServerIsFound(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	s.Shutdown()
	next := &Server{AddressFile: s.AddressFile}
	t.Cleanup(next.Shutdown)
	if err := next.Adopt(Trial{Key: "s1-0-1", Report: c.report}); err != nil {
		t.Fatal(err)
	}
	c.stream("r1", `{"files": {"wandb-history.jsonl": {"offset": 4, "content": ["{\"loss\": 1, \"_step\": 4}"]}}}`)
	c.wrote(`{"step": 4, "metrics": {"loss": 1}}`)
}

func TestUsersChoiceStays(t *testing.T) {
	for _, name := range destinationVars {
		unset(t, name)
	}
	t.Setenv("NETRC", os.DevNull)
	s := newServer(t)
	trial := Trial{Key: "k", Sweep: "s1", Config: "config.yaml", Dir: "artifacts", Report: "report.jsonl"}
	env, err := s.Environ(trial, []string{"WANDB_DIR=mine", "http_proxy=http://proxy.invalid", "no_proxy=example.com"})
	if err != nil {
		t.Fatal(err)
	}
	if dir, ok := lookupEnv("WANDB_DIR", env); ok {
		t.Errorf("the user's folder became %q", dir)
	}
	if got, _ := lookupEnv("no_proxy", env); got != "example.com,127.0.0.1" {
		t.Errorf("a proxy is not asked for %q", got)
	}
	env, err = s.Environ(trial, []string{"WANDB_MODE=offline"})
	if err != nil || len(env) != 2 || env[0] != "WANDB_SWEEP_PARAM_PATH=config.yaml" {
		t.Errorf("with a mode of the user's the trial gets %q, %v", env, err)
	}
	// A user with an account still sees the runs there.
	keys := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(keys, []byte("machine api.wandb.ai\n  login user\n  password key\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if env, err = s.Environ(trial, []string{"NETRC=" + keys}); err != nil || len(env) != 2 {
		t.Errorf("logged in, the trial gets %q, %v", env, err)
	}
	if env, err = s.Environ(trial, []string{"NETRC=" + os.DevNull}); err != nil || len(env) <= 2 {
		t.Errorf("logged in nowhere, the trial gets %q, %v", env, err)
	}
}

func TestConfigIsYAML(t *testing.T) {
	got := string(encodeConfig(sweeps.Params{
		"lr": 1e-7, "big": 1.5e300, "huge": 1e22, "list": []any{0.5, 2e-9, int64(3), true, nil}, "size": "größe 1e5 \"e\" 😀\u2028", "group": map[string]any{"a": 2.0},
	}))
	want := `{"big": {"value": 1.5e+300}, "group": {"value": {"a":2.0}}, "huge": {"value": 1.0e+22}, "list": {"value": [0.5,2.0e-9,3,true,null]}, ` +
		`"lr": {"value": 1.0e-7}, "size": {"value": "gr\u00f6\u00dfe 1e5 \"e\" \U0001f600\u2028"}}` + "\n"
	if got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

// A script that starts a sweep and an agent of its own gets one run, the trial.
func TestAgentRunsTheTrial(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	beat := func(runs string) any {
		t.Helper()
		return c.ask("mutation Heartbeat ( $id: ID!) { agentHeartbeat }", `{"id": "swath", "runState": "`+runs+`"}`,
			"data", "agentHeartbeat", "commands")
	}
	const exit = `[{"type": "exit"}]`
	run := `[{"type": "run", "run_id": "swath", "program": "", "args": {"lr":{"value":0.5}}}]`
	for i, step := range []struct{ runs, want string }{
		{`{}`, run}, {`{\"swath\": true}`, `[]`}, {`{}`, exit},
	} {
		if got := beat(step.runs); got != step.want {
			t.Errorf("heartbeat %d is answered by %v, not %s", i, got, step.want)
		}
	}
	s.StopTrial("s1-0-1")
	if got := beat(`{\"swath\": true}`); got != exit {
		t.Errorf("the agent of a stopped trial is told %v", got)
	}
}

func TestLongRequestsAreRefused(t *testing.T) {
	c := newClient(t, newServer(t))
	for base, length := range map[string]int{c.base: 65 << 20, c.base + "0": 65 << 10} { // the second names no trial
		resp, err := http.Post(base+"/graphql", "application/json", strings.NewReader(`{"query": "{ viewer }", "more": "`+strings.Repeat("x", length)+`"}`))
		if err == nil {
			_ = resp.Body.Close() // the status says enough
			if resp.StatusCode != http.StatusBadRequest {
				t.Errorf("a request of %d bytes: %s", length, resp.Status)
			}
		}
	}
}
