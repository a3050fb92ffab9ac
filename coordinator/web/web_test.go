package web_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/coordinator/web"
	"swath/sweeps"
)

const file = `name: shapes
description: Which patches?
method: grid
command: [train]
metric: {name: loss, goal: minimize}
parameters:
  lr: {values: [0.1, 0.01, 0.001]}
  seed: {values: [1, 2]}
  note: {value: "</script><b>"}
labels: {lr: Learning rate, loss: {text: Loss, unit: "%", factor: 100}}
`

// site serves the dashboard of a coordinator that has a sweep of six trials: the first four finished, one
// failed, one was never started.
func site(t *testing.T, adjust ...func(dispatch.Changes)) (*httptest.Server, *coordinator.Coordinator) {
	t.Helper()
	c := sixTrials(t, adjust...)
	pages := web.New(optionsFor(c))
	server := httptest.NewServer(pages)
	t.Cleanup(func() {
		pages.Close()
		server.Close()
	})
	return server, c
}

func optionsFor(c *coordinator.Coordinator) web.Options {
	return web.Options{
		Open: func(context.Context) (*coordinator.Coordinator, func(), error) { return c, func() {}, nil },
		Home: "/home", WorkDir: "/work", Version: "test",
	}
}

func sixTrials(t *testing.T, adjust ...func(dispatch.Changes)) *coordinator.Coordinator {
	t.Helper()
	store, metrics, logs := storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}
	begun := time.Now().Add(-time.Hour)
	changes := dispatch.Changes{Sweeps: []*sweeps.Sweep{{
		ID: "s1", Name: "shapes", Source: []byte(file), File: "shapes.yaml", State: sweeps.SweepCancelled, Created: begun, Ended: begun.Add(time.Minute),
		Next: 5, DispatchedTrials: 5, Closed: true, Counts: sweeps.Counts{Finished: 4, Failed: 1},
	}}}
	for i := range 5 {
		trial := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: "s1", Index: int64(i)}, ID: sweeps.TrialID(fmt.Sprintf("%016x", i+1)), State: sweeps.TrialFinished, Attempt: 1,
			Params:     sweeps.Params{"lr": []float64{0.1, 0.01, 0.001}[i/2], "seed": int64(1 + i%2), "note": "</script><b>"},
			WorkerName: "box", Started: begun, Ended: begun.Add(time.Second), Outcome: sweeps.Outcome{Class: sweeps.ClassOK},
			Run: &sweeps.Provenance{ID: "r", Command: []string{"train", "--lr", "a b"}, Program: "/bin/train", Dir: "/tmp"},
		}
		if i == 4 {
			trial.State, trial.Outcome = sweeps.TrialFailed, sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: "exit code 1"}
		}
		var points []sweeps.Point
		trial.Metrics = map[string]sweeps.Summary{}
		for step := range int64(1000) {
			p := sweeps.Point{Metric: "loss", Step: step, Value: float64(i) + 1/float64(step+1), Time: begun}
			if step == 500 {
				p.Value = 99
			}
			points = append(points, p)
			if i == 4 { // its loss is least at step 500, where it is 0.5 accurate
				points[len(points)-1].Value = math.Abs(float64(step-500)) + 4
				p = points[len(points)-1]
				accuracy := sweeps.Point{Metric: "accuracy", Step: step, Value: float64(step) / 1000, Time: begun}
				points = append(points, accuracy)
				trial.Metrics["accuracy"] = trial.Metrics["accuracy"].Add(accuracy)
			}
			trial.Metrics["loss"] = trial.Metrics["loss"].Add(p)
		}
		changes.Trials = append(changes.Trials, trial)
		machine := trial.LatestAttempt()
		machine.Sweep += "/" + sweeps.UsagePrefix
		used := []sweeps.Point{{Metric: sweeps.UsageCPU, Value: 1.5}, {Metric: sweeps.UsageNetwork}, {Metric: sweeps.UsageGPUs, Value: 1}}
		if _, err := metrics.Append([]curves.Batch{{Ref: trial.LatestAttempt(), Points: points}, {Ref: machine, Points: used}}); err != nil {
			t.Fatal(err)
		}
		if _, err := logs.Append(trial.LatestAttempt(), "stdout", 0, []byte("hello\n")); err != nil {
			t.Fatal(err)
		}
	}
	for _, change := range adjust {
		change(changes)
	}
	blobs := saveModels(t, changes.Trials)
	if err := store.Commit(changes); err != nil {
		t.Fatal(err)
	}
	artifacts := &storetest.MemArtifacts{}
	for _, a := range []sweeps.Artifact{
		{Name: "sample-epoch-1.png", Size: 3}, {Name: "deep/page.html", Size: 3}, {Name: "drawing.svg", Size: 3}, {Name: "weights.bin", Size: 1 << 40},
	} {
		a.Ref, a.Worker, a.Saved = sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s1", Index: 2}, Attempt: 1}, "box", begun
		var content io.Reader
		if a.Size < 1<<30 {
			content = strings.NewReader("<b>")
		}
		if err := artifacts.Put(a, content); err != nil {
			t.Fatal(err)
		}
	}
	c := coordinator.New(store, metrics, logs, coordinator.Config{Dispatch: dispatch.DefaultConfig(), Artifacts: artifacts, Blobs: blobs})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	<-c.Ready()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return c
}

// call asks the server, and returns the status and the body.
func call(t *testing.T, server *httptest.Server, method, path, body string, change func(*http.Request)) (int, []byte) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, server.URL+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(r)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }() // it was read
	b, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, b
}

// The description of the API is held to real answers, all of its calls.
func TestAnswersAreAsDescribed(t *testing.T) {
	server, _ := site(t)
	source, err := os.ReadFile("openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	var api document
	if err := json.Unmarshal(source, &api); err != nil {
		t.Fatal(err)
	}
	submission, err := json.Marshal(map[string]string{"source": file, "name": "second"})
	if err != nil {
		t.Fatal(err)
	}
	other, err := json.Marshal(map[string]any{"source": file + "priority: 7\n", "version": 1})
	if err != nil {
		t.Fatal(err)
	}
	asked := map[string]bool{}
	for _, c := range []struct{ method, call, path, body string }{
		{"get", "/api/home", "/api/home", ""},
		{"get", "/api/alive", "/api/alive", ""},
		{"get", "/api/sweeps", "/api/sweeps", ""},
		{"get", "/api/workers", "/api/workers", ""},
		{"get", "/metrics", "/metrics", ""},
		{"get", "/api/sweeps/{sweep}", "/api/sweeps/shapes", ""},
		{"get", "/api/sweeps/{sweep}/trials", "/api/sweeps/shapes/trials?where=lr+%3C+0.1&sort=-index&limit=2", ""},
		{"get", "/api/sweeps/{sweep}/trials/{index}", "/api/sweeps/shapes/trials/4", ""},
		{"get", "/api/sweeps/{sweep}/trials/{index}", "/api/sweeps/shapes/trials/5", ""},
		{"get", "/api/sweeps/{sweep}/comparability", "/api/sweeps/shapes/comparability", ""},
		{"get", "/api/sweeps/{sweep}/importance", "/api/sweeps/shapes/importance", ""},
		{"get", "/api/sweeps/{sweep}/answer", "/api/sweeps/shapes/answer", ""},
		{"get", "/api/sweeps/{sweep}/answer", "/api/sweeps/shapes/answer?labelled=true", ""},
		{"get", "/api/sweeps/{sweep}/changes", "/api/sweeps/shapes/changes?since=shapes", ""},
		{"get", "/api/sweeps/{sweep}/best", "/api/sweeps/shapes/best", ""},
		{"get", "/api/sweeps/{sweep}/models/{index}", "/api/sweeps/shapes/models/1", ""},
		{"get", "/api/sweeps/{sweep}/models/{index}/archive", "/api/sweeps/shapes/models/0/archive", ""},
		{"get", "/api/sweeps/{sweep}/groups", "/api/sweeps/shapes/groups", ""},
		{"get", "/api/sweeps/{sweep}/log/{index}", "/api/sweeps/shapes/log/1", ""},
		{"get", "/api/sweeps/{sweep}/columns", "/api/sweeps/shapes/columns", ""},
		{"get", "/api/sweeps/{sweep}/match", "/api/sweeps/shapes/match?where=lr==0.1", ""},
		{"get", "/api/sweeps/{sweep}/curves", "/api/sweeps/shapes/curves?metric=loss", ""},
		{"get", "/api/sweeps/{sweep}/means", "/api/sweeps/shapes/means?metric=loss&by=lr", ""},
		{"get", "/api/sweeps/{sweep}/artifacts", "/api/sweeps/shapes/artifacts", ""},
		{"get", "/api/sweeps/{sweep}/artifacts/{index}/{name}", "/api/sweeps/shapes/artifacts/2/sample-epoch-1.png", ""},
		{"post", "/api/plan", "/api/plan", string(submission)},
		{"post", "/api/plan", "/api/plan", `{"source": "method: grit\nparameters: {}"}`},
		{"post", "/api/sweeps", "/api/sweeps", string(submission)},
		{"post", "/api/sweeps/{sweep}/{action}", "/api/sweeps/second/pause", ""},
		{"post", "/api/sweeps/{sweep}/{action}", "/api/sweeps/second/resume", ""},
		{"post", "/api/sweeps/{sweep}/edit", "/api/sweeps/second/edit", string(other)},
		{"post", "/api/sweeps/{sweep}/edit", "/api/sweeps/second/edit", `{"source": "method: grit", "preview": true}`},
		{"post", "/api/sweeps/{sweep}/{action}", "/api/sweeps/second/cancel", ""},
		{"post", "/api/sweeps/{sweep}/{action}", "/api/sweeps/shapes/rerun", `{"failed": true}`},
		{"post", "/api/sweeps/{sweep}/{action}", "/api/sweeps/shapes/stop", `{"indices": [0]}`},
		{"post", "/api/sweeps/{sweep}/tag", "/api/sweeps/shapes/tag", `{"indices": [0], "add": ["star"], "note": "odd"}`},
		{"get", "/api/sweeps/{sweep}/trials/{index}", "/api/sweeps/shapes/trials/0", ""},
		{"delete", "/api/sweeps/{sweep}", "/api/sweeps/second", ""},
		{"delete", "/api/login", "/api/login", ""},
	} {
		asked[c.method+" "+c.call] = true
		status, body := call(t, server, strings.ToUpper(c.method), c.path, c.body, nil)
		if status != http.StatusOK {
			t.Errorf("%s %s: %d %s", c.method, c.path, status, body)
			continue
		}
		answer, has := api.Paths[c.call][c.method].Responses["200"].Content["application/json"]
		if !has {
			continue // numbers or text
		}
		var v any
		if err := json.Unmarshal(body, &v); err != nil {
			t.Errorf("%s: %v: %s", c.path, err, body)
		}
		for _, wrong := range api.check(c.path, answer.Schema, v) {
			t.Error(wrong)
		}
	}
	for path, methods := range api.Paths {
		for method := range methods {
			if path != "/api/events" && method+path != "post/api/login" && !strings.HasPrefix(path, "/api/workers/") && !asked[method+" "+path] {
				t.Errorf("%s %s is described, and never asked here", method, path)
			}
		}
	}
}

// document is the part of an OpenAPI file that the test needs.
type document struct {
	Paths map[string]map[string]struct {
		Responses map[string]struct {
			Content map[string]struct{ Schema schema }
		}
	}
	Components struct{ Schemas map[string]schema }
}

type schema struct {
	Ref                  string `json:"$ref"`
	Type                 any
	Enum                 []any
	Required             []string
	Properties           map[string]schema
	AdditionalProperties any
	Items                *schema
	OneOf                []schema
}

// check tells where a value is not as a schema says.
func (d *document) check(at string, s schema, v any) (wrong []string) {
	if name, is := strings.CutPrefix(s.Ref, "#/components/schemas/"); is {
		return d.check(at, d.Components.Schemas[name], v)
	}
	if len(s.OneOf) > 0 {
		for _, one := range s.OneOf {
			if wrong = d.check(at, one, v); len(wrong) == 0 {
				return nil
			}
		}
		return wrong
	}
	kind := "null"
	switch v := v.(type) {
	case map[string]any:
		kind = "object"
		for _, name := range s.Required {
			if _, has := v[name]; !has {
				wrong = append(wrong, fmt.Sprintf("%s has no %s", at, name))
			}
		}
		for name, x := range v {
			p, known := s.Properties[name]
			if !known && s.AdditionalProperties == false {
				wrong = append(wrong, fmt.Sprintf("%s has %s, which is not described", at, name))
			}
			if known {
				wrong = append(wrong, d.check(at+"."+name, p, x)...)
			}
		}
	case []any:
		kind = "array"
		for i, x := range v {
			wrong = append(wrong, d.check(fmt.Sprintf("%s[%d]", at, i), *s.Items, x)...)
		}
	case string:
		kind = "string"
	case bool:
		kind = "boolean"
	case float64:
		if kind = "number"; v == math.Trunc(v) && s.Type == "integer" {
			kind = "integer"
		}
	}
	types, several := s.Type.([]any)
	if !several {
		types = []any{s.Type}
	}
	if !slices.Contains(types, any(kind)) || s.Enum != nil && !slices.Contains(s.Enum, v) {
		wrong = append(wrong, fmt.Sprintf("%s is %v, want %v %v", at, v, s.Type, s.Enum))
	}
	return wrong
}

// No page of another site reads or changes anything, on loopback too.
// The settings that decide run again with seeds that they have not had.
func TestSettingsAreRepeated(t *testing.T) {
	server, c := site(t)
	fewer, err := json.Marshal(map[string]string{"source": strings.Replace(file, ", 0.001", "", 1)}) // without the trial that has not begun
	if err != nil {
		t.Fatal(err)
	}
	if status, body := call(t, server, http.MethodPost, "/api/sweeps/shapes/edit", string(fewer), nil); status != http.StatusOK {
		t.Fatalf("%d: %s", status, body)
	}
	repeat := func(body string) (int, []byte) {
		return call(t, server, http.MethodPost, "/api/sweeps/shapes/repeat", body, nil)
	}
	for _, wrong := range []string{`{}`, `{"indices": [0]}`, `{"indices": [0], "seeds": 101}`, `{"indices": [99], "seeds": 1}`} {
		if status, body := repeat(wrong); status == http.StatusOK {
			t.Errorf("%s is accepted: %s", wrong, body)
		}
	}
	if status, body := repeat(`{"indices": [0, 2], "seeds": 2}`); status != http.StatusOK {
		t.Fatalf("%d: %s", status, body)
	}
	var got []string
	for i := 5; i < 9; i++ {
		st, err := c.Explain(t.Context(), fmt.Sprintf("shapes/%d", i))
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, strings.Join(st, " "))
	}
	for i, want := range []string{"trial 0 with seed=0", "trial 2 with seed=0", "trial 0 with seed=3", "trial 2 with seed=3"} {
		if !strings.Contains(got[i], want) {
			t.Errorf("new trial %d: %s; want that it repeats %s", 5+i, got[i], want)
		}
	}
}

func TestOtherSitesAreRefused(t *testing.T) {
	server, c := site(t)
	for _, x := range []struct {
		what   string
		change func(*http.Request)
	}{
		{"another host", func(r *http.Request) { r.Host = "rebound.example:7421" }},
		{"a page of another site", func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") }},
		{"a page of another port", func(r *http.Request) { r.Header.Set("Origin", "http://127.0.0.1:1") }},
	} {
		if status, body := call(t, server, http.MethodDelete, "/api/sweeps/shapes", "", x.change); status < 400 {
			t.Errorf("%s: %d %s", x.what, status, body)
		}
	}
	if _, err := c.SweepRecord("shapes"); err != nil {
		t.Error(err)
	}
	if status, body := call(t, server, http.MethodGet, "/api/home", "", func(r *http.Request) { r.Host = "rebound.example" }); status != http.StatusMisdirectedRequest {
		t.Errorf("another host reads: %d %s", status, body)
	}
	for _, host := range []string{"localhost:7421", "127.0.0.1", "[::1]:7421", "swath.localhost"} {
		if status, body := call(t, server, http.MethodGet, "/api/home", "", func(r *http.Request) { r.Host = host }); status != http.StatusOK {
			t.Errorf("host %s: %d %s", host, status, body)
		}
	}
}

// A proxy such as nginx replaces the Host, and passes events on only when it has some KB, unless the answer forbids that.
func TestBehindAProxy(t *testing.T) {
	server, c := site(t)
	page := func(r *http.Request) {
		r.Header.Set("Origin", "http://lab.example")
		r.Header.Set("Content-Type", "application/json")
	}
	if status, body := call(t, server, http.MethodDelete, "/api/sweeps/shapes", "", func(r *http.Request) {
		page(r)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
	}); status != http.StatusForbidden {
		t.Errorf("a page of another site: %d %s", status, body)
	}
	if status, body := call(t, server, http.MethodDelete, "/api/sweeps/shapes", "", page); status != http.StatusOK {
		t.Errorf("the page behind a proxy: %d %s", status, body)
	}
	if _, err := c.SweepRecord("shapes"); err == nil {
		t.Error("the sweep is still there")
	}
	answer, err := http.Get(server.URL + "/api/events") //nolint:noctx // of this test's own server
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close() // the headers are enough
	if got := answer.Header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("events have X-Accel-Buffering %q, want no", got)
	}
}

// The addresses of the dashboard answer with its page, which may run nothing but its own files.
func TestStaticPages(t *testing.T) {
	server, _ := site(t)
	for _, path := range []string{"/", "/sweep/shapes", "/sweep/shapes/3", "/app.js", "/openapi.json"} {
		answer, err := http.Get(server.URL + path) //nolint:noctx // of this test's own server
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close() // the headers are enough
		if policy := answer.Header.Get("Content-Security-Policy"); answer.StatusCode != http.StatusOK || !strings.Contains(policy, "script-src 'self'") {
			t.Errorf("%s: %d, policy %q", path, answer.StatusCode, policy)
		}
	}
	if status, body := call(t, server, http.MethodGet, "/api/nothing", "", nil); status != http.StatusNotFound || !strings.Contains(string(body), "/openapi.json") {
		t.Errorf("%d %s", status, body)
	}
}

// numbers reads an answer of columns.
func numbers(t *testing.T, b []byte, header any) []float64 {
	t.Helper()
	n := binary.LittleEndian.Uint32(b)
	if err := json.Unmarshal(b[4:4+n], header); err != nil {
		t.Fatal(err)
	}
	b = b[4+n:]
	out := make([]float64, len(b)/8)
	for i := range out {
		out[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
	}
	return out
}

func TestColumnsEndpoint(t *testing.T) {
	server, _ := site(t)
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/columns", "", nil)
	var header struct {
		Rows    int
		Columns []struct {
			Name, Of, Goal string
			Texts          []string
		}
	}
	all := numbers(t, body, &header)
	got := map[string][]float64{}
	for i, c := range header.Columns {
		got[c.Name] = all[i*header.Rows : (i+1)*header.Rows]
		if (c.Of == "best") != (c.Goal == "minimize") {
			t.Errorf("the goal of %s (%s) is %q", c.Name, c.Of, c.Goal)
		}
		if c.Name == "state" && !slices.Equal(c.Texts, []string{"failed", "finished"}) {
			t.Errorf("states %v", c.Texts)
		}
	}
	if !slices.Equal(got["lr"], []float64{0.1, 0.1, 0.01, 0.01, 0.001}) || !slices.Equal(got["state"], []float64{1, 1, 1, 1, 0}) || got["note"] != nil {
		t.Errorf("columns %v", got)
	}
	_, body = call(t, server, http.MethodGet, "/api/sweeps/shapes/columns?step=1", "", nil)
	if values := numbers(t, body, &struct{}{}); !slices.Equal(values, []float64{0.5, 1.5, 2.5, 3.5, 503}) {
		t.Errorf("at step 1 the losses are %v", values)
	}
	_, body = call(t, server, http.MethodGet, "/api/sweeps/shapes/match?where=lr+%3C+0.1+and+state+==+%22finished%22", "", nil)
	if indices := numbers(t, body, &struct{}{}); !slices.Equal(indices, []float64{2, 3}) {
		t.Errorf("matching are %v", indices)
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/match?where=lrr+%3C+0.1", "", nil); status != http.StatusBadRequest || !strings.Contains(string(body), "did you mean lr?") {
		t.Errorf("a wrong name: %d %s", status, body)
	}
}

// Several sweeps are one table. A trial is known by its index and the place of its sweep.
func TestSeveralSweeps(t *testing.T) {
	server, _ := site(t)
	submission, err := json.Marshal(map[string]string{"source": file, "name": "second"})
	if err != nil {
		t.Fatal(err)
	}
	if status, body := call(t, server, http.MethodPost, "/api/sweeps", string(submission), nil); status != http.StatusOK {
		t.Fatalf("%d %s", status, body)
	}
	_, body := call(t, server, http.MethodGet, "/api/sweeps/second,shapes/match?where=sweep+==+%22shapes%22+and+lr+%3C+0.1", "", nil)
	if got := numbers(t, body, &struct{}{}); !slices.Equal(got, []float64{2, 3, 4, 1, 1, 1}) {
		t.Errorf("matching are %v", got)
	}
	_, body = call(t, server, http.MethodGet, "/api/sweeps/second,shapes/trials?format=csv&sort=-index&limit=1", "", nil)
	if lines := strings.Split(string(body), "\n"); !strings.HasPrefix(lines[0], "sweep,") || !strings.HasPrefix(lines[1], "shapes,") {
		t.Errorf("csv: %s", body)
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes,third/columns", "", nil); status != http.StatusNotFound {
		t.Errorf("an unknown sweep: %d %s", status, body)
	}
}

// Curves are thinned, and no extreme is lost.
func TestCurvesEndpoint(t *testing.T) {
	server, _ := site(t)
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/curves?metric=loss&trials=1,3-4&points=50", "", nil)
	var header struct {
		Curves []struct{ Index, Points, All int }
	}
	all := numbers(t, body, &header)
	total := len(all) / 3
	if len(header.Curves) != 3 || header.Curves[1].Index != 3 || header.Curves[0].All != 1000 || header.Curves[0].Points > 50 {
		t.Fatalf("curves %+v", header.Curves)
	}
	first := all[total : total+header.Curves[0].Points]
	if slices.Max(first) != 99 || first[0] != 2 || first[len(first)-1] != 1+1/1000.0 {
		t.Errorf("values %v", first)
	}
}

// Files that trials left are shown or saved; nothing in them runs, and none passes for a page of the dashboard.
func TestArtifactEndpoints(t *testing.T) {
	server, _ := site(t)
	type artifact struct {
		Index, Step int
		Name, Unit  string
		Image, Kept bool
	}
	var list []artifact
	if _, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/artifacts?trials=1-2,4", "", nil); json.Unmarshal(body, &list) != nil || len(list) != 4 {
		t.Fatalf("artifacts %s", body)
	}
	wantImage := artifact{Index: 2, Step: 1, Name: "sample-epoch-1.png", Unit: "epoch", Image: true, Kept: true}
	if diff := cmp.Diff(wantImage, list[2]); diff != "" {
		t.Errorf("image (-want +got):\n%s", diff)
	}
	if _, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/artifacts?trials=3", "", nil); strings.TrimSpace(string(body)) != "[]" {
		t.Errorf("trial 3 left %s", body)
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/artifacts?trials=4-1", "", nil); status != http.StatusBadRequest {
		t.Errorf("trials=4-1: %d %s", status, body)
	}
	for name, kind := range map[string]string{"sample-epoch-1.png": "image/png", "drawing.svg": "image/svg+xml", "deep/page.html": "application/octet-stream"} {
		r, err := http.Get(server.URL + "/api/sweeps/shapes/artifacts/2/" + name) //nolint:noctx // of this test's own server
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(r.Body)
		_ = r.Body.Close() // it was read
		if err != nil || string(body) != "<b>" || r.Header.Get("Content-Type") != kind || !strings.HasPrefix(r.Header.Get("Content-Security-Policy"), "sandbox;") {
			t.Errorf("%s: %q %v %v", name, body, r.Header, err)
		}
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/artifacts/2/weights.bin", "", nil); status != http.StatusNotFound {
		t.Errorf("a file that only the worker has: %d %s", status, body)
	}
}

// A program that reads no parameters off its command line is told how to find them.
func TestCommandByHand(t *testing.T) {
	server, _ := site(t)
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/trials/0", "", nil)
	var trial struct{ Command string }
	want := regexp.MustCompile(`(?s)^cd /tmp\n.* '{"lr":0.1,"note":"</script><b>","seed":1}' >/tmp/s1-0/params.json\n` +
		`env SWATH_PARAMS=/tmp/s1-0/params.json .* train --lr 'a b'$`)
	if err := json.Unmarshal(body, &trial); err != nil || !want.MatchString(trial.Command) {
		t.Errorf("the command is\n%s\nwant\n%s\n%v", trial.Command, want, err)
	}
}

// What a trial used of its machine is apart from its metrics. Series that are always 0 are left out.
func TestMachineOfATrial(t *testing.T) {
	server, _ := site(t)
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/trials/0", "", nil)
	var trial struct{ Metrics, Machine []struct{ Name string } }
	if err := json.Unmarshal(body, &trial); err != nil || fmt.Sprint(trial) != "{[{loss}] [{system.cpu}]}" {
		t.Errorf("%v, %v", trial, err)
	}
	if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/curves?metric=system.cpu&trials=0", "", nil); status != http.StatusOK || !strings.Contains(string(body), `{"index":0,"points":1,`) {
		t.Errorf("its curve: %d %q", status, body)
	}
}

// Papers report the accuracy of the epoch with the least loss.
func TestOtherMetricsAtTheBestStep(t *testing.T) {
	server, _ := site(t)
	for index, want := range []string{"map[]", 4: "map[accuracy:0.5]"} {
		if want == "" {
			continue
		}
		_, body := call(t, server, http.MethodGet, fmt.Sprintf("/api/sweeps/shapes/trials/%d", index), "", nil)
		var trial struct {
			AtBest map[string]float64 `json:"at_best"`
		}
		if err := json.Unmarshal(body, &trial); err != nil || fmt.Sprint(trial.AtBest) != want {
			t.Errorf("trial %d: %v, %v, want %s", index, trial.AtBest, err, want)
		}
	}
}

// A tab is told of what moves: here, of a sweep that is submitted and cancelled, and of what a trial printed.
func TestEventStream(t *testing.T) {
	server, c := site(t)
	if _, err := c.Submit(t.Context(), sweeps.Submission{ID: "s2", Source: []byte(file), File: "f.yaml", Name: "moves"}); err != nil {
		t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/api/events?sweep=moves&log=shapes/0", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }() // nothing more is read
	lines := bufio.NewScanner(answer.Body)
	lines.Buffer(nil, 1<<20)
	seen := map[string]bool{}
	hear := func(text string) {
		t.Helper()
		for !seen[text] && lines.Scan() {
			for _, wanted := range []string{`"text":"hello\n"`, `"state":"running"`, `"why":"no worker`, `"state":"cancelled"`} {
				seen[wanted] = seen[wanted] || strings.Contains(lines.Text(), wanted)
			}
		}
		if !seen[text] {
			t.Fatalf("the stream ended without %s: %v", text, lines.Err())
		}
	}
	hear(`"text":"hello\n"`)
	hear(`"state":"running"`)
	hear(`"why":"no worker`)
	if _, details := call(t, server, http.MethodGet, "/api/sweeps/moves", "", nil); !strings.Contains(string(details), `"why":"no worker`) {
		t.Errorf("the details do not say why the sweep waits: %s", details)
	}
	if _, err := c.Cancel(t.Context(), "moves"); err != nil {
		t.Fatal(err)
	}
	hear(`"state":"cancelled"`)
}

// The file that the page shows lacks keys. It can be edited there, and the keys stay.
func TestKeysAreNotShown(t *testing.T) {
	server, c := site(t)
	whole := file + "env: {HF_TOKEN: hf_Qq7Zr1Tt5Vv9}\n"
	post := func(path string, body map[string]any) string {
		t.Helper()
		b, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		status, answer := call(t, server, http.MethodPost, path, string(b), nil)
		if status != http.StatusOK {
			t.Errorf("%s: %d %s", path, status, answer)
		}
		return string(answer)
	}
	post("/api/sweeps", map[string]any{"source": whole, "name": "second"})
	_, body := call(t, server, http.MethodGet, "/api/sweeps/second", "", nil)
	var shown struct{ Source string }
	if err := json.Unmarshal(body, &shown); err != nil || strings.Contains(string(body), "hf_") || !strings.Contains(shown.Source, "HF_TOKEN") {
		t.Errorf("%v: the page has %s", err, body)
	}
	if said := post("/api/sweeps/second/edit", map[string]any{"source": shown.Source + "priority: 7\n"}); strings.Contains(said, "env") {
		t.Errorf("the edit is %s", said)
	}
	if sw, err := c.SweepRecord("second"); err != nil || string(sw.Source) != whole+"priority: 7\n" {
		t.Errorf("%v: the file is\n%s", err, sw.Source)
	}
}

// The page draws the means of the figures: seeds are averaged first, and a trial that failed does not count.
func TestMeansOfCurves(t *testing.T) {
	server, _ := site(t)
	status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/means?metric=loss&by=lr&where=index+%21%3D+3", "", nil)
	length := binary.LittleEndian.Uint32(body)
	var header struct {
		Means []struct {
			Trials        []int64
			Count, Points int
		}
		Of int
	}
	if err := json.Unmarshal(body[4:4+length], &header); err != nil || status != http.StatusOK {
		t.Fatal(status, err)
	}
	if len(header.Means) != 2 || header.Of != 4 {
		t.Fatalf("the header is %+v, want 2 means and Of = 4", header)
	}
	if header.Means[0].Count != 1 {
		t.Fatalf("the count of the first mean is %v, want 1", header.Means[0].Count)
	}
	if got := header.Means[1]; got.Count != 2 || !slices.Equal(got.Trials, []int64{0, 1}) {
		t.Fatalf("the second mean is %+v, want a count of 2, and trials 0 and 1", got)
	}
	total := header.Means[0].Points + header.Means[1].Points
	column := func(i, at int) float64 {
		return math.Float64frombits(binary.LittleEndian.Uint64(body[4+int(length)+8*(i*total+at):]))
	}
	// The first of 250 steps stands for four points of the trials 0 and 1, whose losses are 1, 1/2, 1/3 and 1/4, and 1 more.
	at, want := header.Means[0].Points, 25.0/48+0.5
	if got := []float64{column(0, at), column(1, at), column(2, at), column(3, at)}; math.Abs(got[1]-want) > 1e-9 || math.Abs(got[3]-got[2]-math.Sqrt2) > 1e-9 {
		t.Errorf("step, mean and band are %v, want %v ± %v", got, want, math.Sqrt(0.5))
	}
}

func TestMeansOfCurvesOmitTrialsWithAnOlderConstant(t *testing.T) {
	server, _ := site(t, func(c dispatch.Changes) {
		c.Sweeps[0].Versions = []sweeps.Version{{Source: []byte(strings.Replace(file, "</script><b>", "test", 1)), Next: 1, StartedTrials: 1}}
		c.Trials[0].Params["note"] = "test"
	})
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/means?metric=loss&by=lr", "", nil)
	header := string(body[4 : 4+binary.LittleEndian.Uint32(body)])
	if !strings.Contains(header, `"trials":[1]`) || !strings.Contains(header, "because the sweep file was edited") {
		t.Errorf("the header is %s, want a mean of trial 1 alone, and the reason", header)
	}
}

func TestPlanOfAnEndlessSweepHasNoTrialCount(t *testing.T) {
	server, _ := site(t)
	const endless = "method: random\ncommand: [train]\nmetric: {name: loss}\nparameters: {lr: {min: 0.0, max: 1.0}}\n"
	for source, want := range map[string]int64{endless: -1, file: 6} {
		status, body := call(t, server, http.MethodPost, "/api/plan", fmt.Sprintf(`{"source": %q}`, source), nil)
		var plan struct{ Trials int64 }
		if err := json.Unmarshal(body, &plan); err != nil || status != http.StatusOK || plan.Trials != want {
			t.Errorf("status %d, %d trials (%v), want %d trials: %s", status, plan.Trials, err, want, body)
		}
	}
}
