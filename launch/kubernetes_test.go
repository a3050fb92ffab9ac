package launch

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"swath/internal/testutil"
)

// apiServer stands in for the server of Kubernetes: it keeps jobs and secrets, and refuses what the real types do not have.
type apiServer struct {
	types   map[string]map[string]string
	mu      sync.Mutex
	jobs    map[string]object
	secrets map[string]object
	pod     object // the status of each pod
}

// kubernetesTypes reads the fields of the types of k8s.io/api v0.37.4, a type a line: `Name field:type …`. [] is a list, {} has free keys.
func kubernetesTypes(t *testing.T) map[string]map[string]string {
	text, err := os.ReadFile("testdata/kubernetes.types")
	if err != nil {
		t.Fatal(err)
	}
	types := map[string]map[string]string{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		types[words[0]] = map[string]string{}
		for _, word := range words[1:] {
			field, kind, _ := strings.Cut(word, ":")
			types[words[0]][field] = kind
		}
	}
	return types
}

// differs says where a value is not of a type, "" if it is.
func (s *apiServer) differs(v any, kind, field string) string {
	wrong := fmt.Sprintf("%s is %v, want %s", field, v, kind)
	switch v := v.(type) {
	case object:
		fields, all := s.types[kind], strings.TrimPrefix(kind, "{}")
		if fields == nil && all == kind {
			return wrong
		}
		for key, part := range v {
			of, known := fields[key]
			if fields == nil {
				of = all
			} else if !known {
				return fmt.Sprintf("unknown field %q", key)
			}
			if d := s.differs(part, of, key); d != "" {
				return d
			}
		}
		return ""
	case []any:
		each, list := strings.CutPrefix(kind, "[]")
		if !list {
			return wrong
		}
		for _, part := range v {
			if d := s.differs(part, each, field); d != "" {
				return d
			}
		}
		return ""
	case string:
		if kind == "string" || kind == "any" {
			return ""
		}
	case bool:
		if kind == "bool" {
			return ""
		}
	case float64:
		if kind == "any" || kind == "int" && v == float64(int64(v)) {
			return ""
		}
	}
	return wrong
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	answer := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v) // kubectl complains if it is not whole
	}
	refuse := func(code int, reason, text string) {
		w.WriteHeader(code)
		answer(object{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason, "message": text})
	}
	keep := func(in map[string]object, kind string) {
		var v object
		if err := json.NewDecoder(r.Body).Decode(&v); err != nil {
			refuse(http.StatusBadRequest, "BadRequest", err.Error())
		} else if d := s.differs(v, kind, kind); d != "" {
			refuse(http.StatusBadRequest, "BadRequest", d)
		} else {
			in[part(v, "metadata", "name").(string)] = v
			answer(v)
		}
	}
	resource := func(kind string) object {
		name := strings.ToLower(kind)
		return object{"name": name + "s", "singularName": name, "namespaced": kind != "Node", "kind": kind, "verbs": []string{"create", "get", "list", "patch"}}
	}
	path := strings.TrimPrefix(r.URL.Path, "/apis/batch/v1/namespaces/default/jobs")
	secret := strings.TrimPrefix(r.URL.Path, "/api/v1/namespaces/default/secrets")
	switch {
	case r.URL.Path == "/openapi/v2": // an empty schema leaves validation to the server
		w.Header().Set("Content-Type", "application/octet-stream")
	case r.URL.Path == "/api":
		answer(object{"kind": "APIVersions", "versions": []string{"v1"}})
	case r.URL.Path == "/apis":
		v := object{"groupVersion": "batch/v1", "version": "v1"}
		answer(object{"kind": "APIGroupList", "apiVersion": "v1", "groups": []object{{"name": "batch", "versions": []object{v}, "preferredVersion": v}}})
	case r.URL.Path == "/api/v1":
		answer(object{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "v1", "resources": []object{resource("Secret"), resource("Pod")}})
	case r.URL.Path == "/apis/batch/v1":
		answer(object{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "batch/v1", "resources": []object{resource("Job")}})
	case r.URL.Path == "/api/v1/namespaces/default/pods":
		items := []object{}
		for id := range s.jobs {
			items = append(items, object{"metadata": object{"name": id + "-x", "labels": object{"job-name": id}}, "status": s.pod})
		}
		answer(object{"kind": "PodList", "apiVersion": "v1", "items": items})
	case secret == "" && r.Method == http.MethodPost:
		keep(s.secrets, "Secret")
	case path == "" && r.Method == http.MethodPost:
		keep(s.jobs, "Job")
	case path == "" && r.Method == http.MethodGet:
		items := []object{}
		for _, j := range s.jobs {
			if r.URL.Query().Get("labelSelector") == fmt.Sprint(homeLabel, "=", part(j, "metadata", "labels", homeLabel)) {
				items = append(items, j)
			}
		}
		answer(object{"kind": "JobList", "apiVersion": "batch/v1", "items": items})
	case s.jobs[strings.TrimPrefix(path, "/")] != nil:
		answer(s.jobs[path[1:]])
		if r.Method == http.MethodDelete {
			delete(s.jobs, path[1:])
		}
	default:
		refuse(http.StatusNotFound, "NotFound", "there is no "+r.URL.Path)
	}
}

// part is what a path of keys leads to; of lists it takes the first element.
func part(v any, path ...string) any {
	for _, key := range path {
		if list, ok := v.([]any); ok && len(list) > 0 {
			v = list[0]
		}
		o, _ := v.(object)
		v = o[key]
	}
	return v
}

func TestKubernetes(t *testing.T) {
	testutil.E2E(t)
	t.Parallel()
	if _, err := exec.LookPath("kubectl"); err != nil {
		t.Skip("no kubectl here")
	}
	api := &apiServer{types: kubernetesTypes(t), jobs: map[string]object{}, secrets: map[string]object{}}
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	dir := t.TempDir()
	config := filepath.Join(dir, "config")
	text := fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "test", "clusters": [{"name": "test", "cluster": {"server": %q}}],
"contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}], "users": [{"name": "test", "user": {"token": "a"}}]}`, server.URL)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	const join = "machine:7420/secret"
	k := Kubernetes{
		Name: "abc", Image: "train:7", Worker: []string{"swath", "worker"}, GPU: "nvidia.com/gpu",
		Pod: Pod{Labels: map[string]string{"kueue.x-k8s.io/queue-name": "lab"}, Spec: map[string]any{
			"nodeSelector": map[string]any{"zone": "lab"},
			"volumes":      []any{map[string]any{"name": "data", "persistentVolumeClaim": map[string]any{"claimName": "faces"}}},
			"containers": []any{map[string]any{
				"volumeMounts": []any{map[string]any{"name": "data", "mountPath": "/data"}},
				"env":          []any{map[string]any{"name": "SWATH_DATA", "value": "/data"}},
				"resources": map[string]any{
					"requests": map[string]any{"cpu": "1"},
					"limits":   map[string]any{"cpu": "2", "ephemeral-storage": "50Gi"},
				},
			}},
		}},
		Args: []string{"--kubeconfig=" + config, "--cache-dir=" + dir},
	}
	need := Need{CPUs: 4, Memory: 8 << 30, GPUs: 1, Time: time.Hour}
	id, err := k.Submit(t.Context(), need, join)
	if err != nil {
		t.Fatal(err)
	}
	// Between two commands the server rests, and its objects can be read.
	api.mu.Lock()
	s := api.secrets["swath-abc"]
	api.mu.Unlock()
	if part(s, "stringData", "join") != join {
		t.Errorf("the token is not in a secret: %v", s)
	}
	api.mu.Lock()
	job := api.jobs[id]
	api.mu.Unlock()
	pod := part(job, "spec", "template", "spec")
	command, _ := part(pod, "containers", "command").([]any)
	variables, _ := part(pod, "containers", "env").([]any)
	for _, c := range []struct{ got, want any }{
		{part(job, "metadata", "labels", "kueue.x-k8s.io/queue-name"), "lab"},
		{part(job, "spec", "template", "metadata", "labels", "kueue.x-k8s.io/queue-name"), "lab"},
		{part(pod, "containers", "image"), "train:7"},
		{command[len(command)-1], "kubernetes-" + id},
		{part(pod, "containers", "env", "value"), "/data"},
		{part(pod, "containers", "volumeMounts", "mountPath"), "/data"},
		{part(variables[len(variables)-1], "valueFrom", "secretKeyRef", "name"), "swath-abc"},
		{part(pod, "containers", "resources", "limits", "cpu"), "4"},
		{part(pod, "containers", "resources", "limits", "memory"), "8589934592"},
		{part(pod, "containers", "resources", "limits", "ephemeral-storage"), "50Gi"},
		{part(pod, "containers", "resources", "requests", "cpu"), "1"},
		{part(pod, "nodeSelector", "zone"), "lab"},
		{part(pod, "activeDeadlineSeconds"), 3600.0},
		{part(job, "spec", "activeDeadlineSeconds"), nil}, // it would count while the job waits
	} {
		if c.got != c.want {
			t.Errorf("the job has %v, want %v: %v", c.got, c.want, job)
		}
	}
	if line := fmt.Sprint(command); !strings.Contains(line, "--time-left 3600s") || !strings.Contains(line, "--home /tmp/swath") {
		t.Errorf("the worker does not know when its pod ends, or needs a user's folder: %s", line)
	}
	jobs, err := k.Jobs(t.Context())
	if err != nil || len(jobs) != 1 {
		t.Fatalf("the queue has %+v (%v), want one job", jobs, err)
	}
	if jobs[0].ID != id {
		t.Errorf("the job's ID is %v, want %v", jobs[0].ID, id)
	}
	if jobs[0].Need != need {
		t.Errorf("the job's request is %v, want %v", jobs[0].Need, need)
	}
	if jobs[0].Template != k.Template() {
		t.Errorf("the job's template is %v, want %v", jobs[0].Template, k.Template())
	}

	// A job waits for a machine that the cluster may add.
	status := func(s object) {
		api.mu.Lock()
		defer api.mu.Unlock()
		api.pod = s
	}
	const full = "0/3 nodes are available: 3 Insufficient nvidia.com/gpu."
	status(object{"conditions": []object{{"type": "PodScheduled", "status": "False", "message": full}}})
	if jobs, err = k.Jobs(t.Context()); err != nil || jobs[0].Reason != full {
		t.Errorf("the job waits, and the queue says %+v, %v", jobs, err)
	}
	status(object{"containerStatuses": []object{{"name": "worker", "state": object{"terminated": object{"reason": "OOMKilled"}}}}})

	api.mu.Lock()
	job["status"] = object{"conditions": []object{{"type": "Failed", "status": "True"}}}
	api.mu.Unlock()
	if jobs, err = k.Jobs(t.Context()); err != nil || len(jobs) != 0 {
		t.Errorf("a job that failed is still there: %+v, %v", jobs, err)
	}
	if r := k.Result(t.Context(), id); !r.Failed || !r.OutOfMemory || !strings.Contains(r.Message, "ran out of memory") {
		t.Errorf("the container ran out of memory, and the result is %+v", r)
	}
	for range 2 { // the second time, the job is gone
		if err := k.Cancel(t.Context(), id); err != nil {
			t.Error(err)
		}
	}
	if r := k.Result(t.Context(), id); !r.Forgotten {
		t.Errorf("the job was not deleted: %+v", r)
	}
	k.Pod.Spec = map[string]any{"nodeSelektor": map[string]any{"zone": "lab"}}
	if _, err := k.Submit(t.Context(), need, ""); err == nil || !strings.Contains(err.Error(), "BadRequest") {
		t.Errorf("a field that pods do not have: %v", err)
	}
}
