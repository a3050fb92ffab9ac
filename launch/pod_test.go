package launch

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestPodOfAJob(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		file       string
		need       Need
		keep       bool
		has, lacks []string // parts of the job's JSON
	}{
		"defaults": {file: "{}", has: []string{
			`"command":["swath","worker","--cpus","2","--gpus","none","--home","/tmp/swath/home","--name","kubernetes-a"]`,
			`{"name":"NVIDIA_VISIBLE_DEVICES","value":"void"}`, `"resources":{"requests":{"cpu":"2"}}`,
			`{"emptyDir":{"medium":"Memory"},"name":"swath-shm"}`, `{"mountPath":"/dev/shm","name":"swath-shm"}`, `{"mountPath":"/tmp/swath","name":"swath-home"}`,
		}},
		"a GPU from the sweep":      {file: "{}", need: Need{CPUs: 4, GPUs: 1}, has: []string{`"resources":{"limits":{"cpu":"4","nvidia.com/gpu":"1"}}`}, lacks: []string{"--gpus", "--cpus", "VISIBLE"}},
		"a GPU from the template":   {file: "containers: [{resources: {limits: {nvidia.com/mig-1g.5gb: 1}}}]", lacks: []string{"--gpus", "VISIBLE"}},
		"a DRA claim":               {file: "containers: [{resources: {claims: [{name: gpu}]}}]", need: Need{GPUs: 1}, has: []string{assignedVariable}, lacks: []string{"nvidia.com/gpu"}},
		"a MIG slice":               {file: "containers: [{resources: {limits: {nvidia.com/mig-1g.5gb: 1}}}]", need: Need{GPUs: 1}, lacks: []string{"nvidia.com/gpu"}},
		"another vendor":            {file: "containers: [{resources: {requests: {gpu.intel.com/xe: 1}}}]", need: Need{GPUs: 1}, lacks: []string{"nvidia.com/gpu"}},
		"a claim beside GPUs":       {file: "containers: [{resources: {claims: [{name: imex}], limits: {nvidia.com/gpu: 1}}}]", need: Need{GPUs: 4}, has: []string{`"nvidia.com/gpu":"4"`}},
		"accessories":               {file: "containers: [{resources: {limits: {nvidia.com/roce: 1, nvidia.com/gpumem: 3000}}}]", need: Need{GPUs: 1}, has: []string{`"nvidia.com/gpu":"1"`}},
		"a privileged worker":       {file: "containers: [{securityContext: {privileged: true}}]", need: Need{GPUs: 1}, has: []string{launchedVariable}, lacks: []string{assignedVariable}},
		"the sweep's grace":         {file: "terminationGracePeriodSeconds: 30", need: Need{Grace: 5 * time.Minute}, has: []string{`"terminationGracePeriodSeconds":360`}},
		"a longer grace":            {file: "terminationGracePeriodSeconds: 900", need: Need{Grace: 5 * time.Minute}, has: []string{`"terminationGracePeriodSeconds":900`}},
		"only the template's grace": {file: "terminationGracePeriodSeconds: 5", has: []string{`"terminationGracePeriodSeconds":5,`}},
		"a limit of no GPU":         {file: "containers: [{resources: {limits: {nvidia.com/gpu: 0}}}]", has: []string{`"--gpus","none"`}},
		"the template's mounts": {
			file: "containers: [{volumeMounts: [{name: a, mountPath: /dev/shm}, {name: b, mountPath: /tmp}]}]",
			has:  []string{`"--home","/tmp/swath",`}, lacks: []string{"emptyDir"},
		},
		"the template's home and deadline": {
			file: `{"activeDeadlineSeconds": 10000000, "containers": [{"env": [{"name": "SWATH_HOME", "value": "/scratch"}]}]}`, need: Need{Time: time.Hour},
			has: []string{`"--time-left","10000000s","--name"`, `"activeDeadlineSeconds":10000000`}, lacks: []string{"--home"},
		},
		"a whole Pod": {
			file: "apiVersion: v1\nkind: Pod\nmetadata: {name: x, labels: {team: lab}, annotations: {cost: '7'}}\nspec: {nodeSelector: {pool: cheap}}\nstatus: {}\n",
			has:  []string{`"nodeSelector":{"pool":"cheap"}`, `"labels":{"swath-home":"h","team":"lab"},"name":"a"`, `"annotations":{"cost":"7"`}, lacks: []string{`"Pod"`, `"x"`},
		},
		"the worker is not first": {file: "containers: [{name: proxy, image: p}, {name: worker, workingDir: /w}]", has: []string{`"workingDir":"/w"},{"image":"p","name":"proxy"}]`}},
		"a placeholder command":   {file: "containers: [{command: [sleep], args: [infinity]}]", lacks: []string{"sleep", "infinity"}},
		"the image's entry point": {file: "{}", keep: true, has: []string{`"args":["swath","worker",`}, lacks: []string{`"command"`}},
		"the template's wrapper":  {file: "containers: [{command: [conda], args: [run]}]", keep: true, has: []string{`"kubernetes-a"],"command":["conda","run"]`}},
	} {
		pod, _, err := ParsePod([]byte(c.file))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		k := Kubernetes{Name: "h", Image: "i", Worker: []string{"swath", "worker"}, Slots: 2, GPU: "nvidia.com/gpu", KeepEntrypoint: c.keep, Pod: pod}
		before := k.Template()
		text, err := json.Marshal(k.manifest("a", c.need, false))
		if err != nil || k.Template() != before {
			t.Errorf("%s: building a job fails or changes the template: %v", name, err)
		}
		for _, part := range slices.Concat(c.has, c.lacks) {
			if want := slices.Contains(c.has, part); strings.Contains(string(text), part) != want {
				t.Errorf("%s: whether the job contains %s should be %v:\n%s", name, part, want, text)
			}
		}
		if k.Image = "j"; k.Template() == before {
			t.Errorf("%s: the template does not depend on the image", name)
		}
	}
}

func TestMistakesInAPodFile(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"":                            "found 0 YAML documents",
		"a: 1\n---\nb: 2":             "found 2 YAML documents",
		"[1]":                         "expected a Pod manifest",
		"kind: Job":                   "not a Job",
		"spec: {}\nnodeSelector: {}":  `unknown field "nodeSelector"`,
		"spec: 1":                     "must be a mapping",
		"metadata: {labels: {a: 1}}":  "must be strings",
		"containers: {name: worker}":  "unexpected object in the field containers",
		"containers: [{env: {A: b}}]": "unexpected object in the field containers",
	} {
		if _, _, err := ParsePod([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v, want %q", file, err, want)
		}
	}
	pod, ignored, err := ParsePod([]byte("metadata: {namespace: a, label: {}}\ncontainers: [{image: b, command: [c]}]"))
	ignored = append(ignored, Kubernetes{Pod: pod}.OverriddenFields()...)
	if want := []string{"metadata.label", "metadata.namespace", "the worker's image", "the worker's command"}; err != nil || !slices.Equal(ignored, want) {
		t.Errorf("ignored are %q (%v), want %q", ignored, err, want)
	}
}

func TestStateOfAPod(t *testing.T) {
	t.Parallel()
	events := func() (map[string]kubernetesEvent, error) {
		return map[string]kubernetesEvent{"unmounted": {explanation: explanation{"FailedMount", "no such volume"}}}, nil
	}
	worker := func(state string) string { return `{"name": "worker", "state": ` + state + `}` }
	const proxy = `{"name": "proxy", "state": {"running": {}}}`
	for _, c := range []struct {
		name, status string
		state        State
		reason       string
	}{
		{"new", `"phase": "Pending"`, Waiting, ""},
		{"unscheduled", `"conditions": [{"type": "PodScheduled", "status": "False", "message": "0/1 nodes are available. preemption: 0/1"}]`, Waiting, "0/1 nodes are available."},
		{"pulling", `"containerStatuses": [` + worker(`{"waiting": {"reason": "ContainerCreating"}}`) + `]`, Waiting, ""},
		{"unmounted", `"containerStatuses": [` + worker(`{"waiting": {"reason": "ContainerCreating"}}`) + `]`, Stuck, "FailedMount: no such volume"},
		{"mistyped", `"containerStatuses": [` + worker(`{"waiting": {"reason": "ErrImagePull", "message": "not found"}}`) + `]`, Stuck, "ErrImagePull: not found"},
		{"mistyped init", `"initContainerStatuses": [{"state": {"waiting": {"reason": "InvalidImageName"}}}]`, Stuck, "InvalidImageName"},
		{"running", `"containerStatuses": [` + proxy + `,` + worker(`{"running": {}}`) + `]`, Running, ""},
		{"ending", `"containerStatuses": [` + worker(`{"terminated": {}}`) + `]`, Running, ""},
		{"kept alive", `"containerStatuses": [` + proxy + `,` + worker(`{"terminated": {}}`) + `]`, Exited, ""},
	} {
		var p kubernetesPod
		if err := json.Unmarshal([]byte(`{"metadata": {"name": "`+c.name+`"}, "status": {`+c.status+`}}`), &p); err != nil {
			t.Fatal(err)
		}
		if state, reason := p.state(events); state != c.state || reason != c.reason {
			t.Errorf("%s: the job is %s (%q), want %s (%q)", c.name, state, reason, c.state, c.reason)
		}
	}
}

func TestStateOfAJobWithoutAPod(t *testing.T) {
	t.Parallel()
	var job kubernetesJob
	var events map[string]kubernetesEvent
	var err error
	want := func(state State, reason string) {
		t.Helper()
		if s, r := job.stateWithoutPod(func() (map[string]kubernetesEvent, error) { return events, err }); s != state || !strings.HasPrefix(r, reason) {
			t.Errorf("the job is %s (%q), want %s (%q)", s, r, state, reason)
		}
	}
	want(Waiting, "")
	events = map[string]kubernetesEvent{"": {explanation: explanation{"FailedCreate", `Error creating: pods "a-x1" is forbidden: exceeded quota: lab`}}}
	want(Stuck, "exceeded quota: lab")
	err = errors.New("events is forbidden")
	want(Waiting, "no pod was created, and the reason is unknown: events is forbidden")
	job.Spec.Suspend = true
	want(Waiting, "suspended")
}

func TestTemplateRequestIsKeptUnlessItExceedsTheLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		resource      string
		kept, dropped []any
	}{
		{"cpu", []any{"500m", "4000m", "4", 4.0, 0.5, "many"}, []any{"4001m", "8", 4.5, "1e3", "1E3", "1k"}},
		{"memory", []any{"16Gi", "16384Mi", "17G", 1e9, "32GB"}, []any{"32Gi", "32G", "17.2G", "16385Mi", ".5Ti", "1E", "2e10", 2e10}},
	} {
		for _, request := range slices.Concat(c.kept, c.dropped) {
			requestAfter := func(n Need) any {
				worker := object{"resources": object{"requests": object{c.resource: request}}}
				Kubernetes{}.setResources(worker, n)
				return copyObject(copyObject(worker["resources"])["requests"])[c.resource]
			}
			want := request
			if slices.Contains(c.dropped, request) {
				want = nil
			}
			if got := requestAfter(Need{CPUs: 4, Memory: 16 << 30}); got != want {
				t.Errorf("the %s request %v became %v, want %v", c.resource, request, got, want)
			}
			if got := requestAfter(Need{}); got != request {
				t.Errorf("without a limit, the %s request %v became %v", c.resource, request, got)
			}
		}
	}
}
