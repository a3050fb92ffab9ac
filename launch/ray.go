package launch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Ray is the job queue of a Ray cluster. A job's id is its submission ID, and its metadata has its need and template.
type Ray struct {
	API        RayAPI
	Name       string   // of the home
	Program    Program  // is uploaded, so the nodes need no swath
	Worker     []string // the worker's command line, without the program's name
	Slots      int
	Grace      time.Duration      // the workers' default
	GraceGiven bool               // the user has set it
	Resources  map[string]float64 // custom resources that every job requests
	RuntimeEnv RayRuntimeEnv
}

// RayRuntimeEnv is a Ray runtime environment, such as {"pip": ["torch"]}.
type RayRuntimeEnv struct {
	variables map[string]string
	fields    map[string]any
}

// ParseRayRuntimeEnv parses a runtime environment in JSON.
func ParseRayRuntimeEnv(text string) (RayRuntimeEnv, error) {
	var other map[string]any
	var known struct {
		Variables map[string]string `json:"env_vars"`
	}
	if err := json.Unmarshal([]byte(text), &other); err != nil {
		return RayRuntimeEnv{}, errors.New(`expected a JSON object, such as {"pip": ["torch"]}`)
	}
	if err := json.Unmarshal([]byte(text), &known); err != nil {
		return RayRuntimeEnv{}, errors.New("env_vars must map names to strings")
	}
	if _, has := other["working_dir"]; has {
		return RayRuntimeEnv{}, errors.New("working_dir is reserved for the swath binary\nhint: remove it; swath copies your code to the workers")
	}
	return RayRuntimeEnv{variables: known.Variables, fields: other}, nil
}

// rayJob is a job as Ray reports it.
type rayJob struct {
	ID         string            `json:"submission_id"`
	Status     string            `json:"status"`
	Message    string            `json:"message"`
	SubmitTime int64             `json:"start_time"`
	Metadata   map[string]string `json:"metadata"`
}

// The keys of a job's metadata.
const (
	rayHomeKey     = "swath_home"
	rayNeedKey     = "swath_need"
	rayTemplateKey = "swath_template"
)

// submitRequest returns the body that submits a job.
func (r Ray) submitRequest(id string, n Need, join string) ([]byte, error) {
	need, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	variables := map[string]string{"RAY_JOB_STOP_WAIT_TIME_S": strconv.Itoa(int(n.shutdownDuration(r.Grace).Seconds()))} // Ray's default is 3
	maps.Copy(variables, r.RuntimeEnv.variables)
	if join != "" {
		variables["SWATH_JOIN"] = join
	}
	env := map[string]any{}
	maps.Copy(env, r.RuntimeEnv.fields)
	env["env_vars"] = variables
	env["working_dir"] = "gcs://" + rayPackage(r.Program)

	n = n.withCPUs(r.Slots) // Ray would run a job without resources on the head node
	worker := slices.Concat([]string{"./swath"}, r.Worker)
	if r.GraceGiven { // otherwise the worker's default depends on the trainer
		worker = append(worker, "--grace", r.Grace.String())
	}
	var body strings.Builder
	encoder := json.NewEncoder(&body)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err = encoder.Encode(struct {
		ID         string             `json:"submission_id"`
		Entrypoint string             `json:"entrypoint"`
		CPUs       int                `json:"entrypoint_num_cpus"`
		GPUs       int                `json:"entrypoint_num_gpus,omitempty"`
		Memory     int64              `json:"entrypoint_memory,omitempty"`
		Resources  map[string]float64 `json:"entrypoint_resources,omitempty"`
		RuntimeEnv map[string]any     `json:"runtime_env"`
		Metadata   map[string]string  `json:"metadata"`
	}{
		// Older versions of Ray drop the file mode when they unpack a package.
		id, "chmod +x swath\n" + workerScript(r.Name, n.WorkerNamePrefix("ray")+id, worker, n), n.CPUs, n.GPUs, n.Memory, r.Resources, env,
		map[string]string{rayHomeKey: r.Name, rayNeedKey: string(need), rayTemplateKey: r.Template()},
	})
	return []byte(body.String()), err
}

// Template implements [Queue].
func (r Ray) Template() string {
	return Fingerprint(r.Program.digest, r.Worker, r.Grace.String(), fmt.Sprint(r.Resources, r.RuntimeEnv.fields))
}

// Describe implements [Queue].
func (r Ray) Describe(_ context.Context, n Need) (string, error) {
	body, err := r.submitRequest(exampleJobName, n, "")
	return string(body), err
}

// Submit implements [Queue].
func (r Ray) Submit(ctx context.Context, n Need, join string) (string, error) {
	id := newJobName()
	body, err := r.submitRequest(id, n, join)
	if err != nil {
		return "", err
	}
	if err := r.API.upload(ctx, r.Program); err != nil {
		return "", err
	}
	return id, r.API.call(ctx, http.MethodPost, "/api/jobs/", body, nil)
}

// Jobs implements [Queue].
func (r Ray) Jobs(ctx context.Context) (list []Job, err error) {
	var all []rayJob
	if err := r.API.call(ctx, http.MethodGet, "/api/jobs/", nil, &all); err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b rayJob) int { return cmp.Compare(a.SubmitTime, b.SubmitTime) })
	var nodes []map[string]float64
	for _, j := range all {
		job := Job{ID: j.ID, Template: j.Metadata[rayTemplateKey], State: Running}
		hasEnded := j.Status != "PENDING" && j.Status != "RUNNING"
		if j.Metadata[rayHomeKey] != r.Name || hasEnded || json.Unmarshal([]byte(j.Metadata[rayNeedKey]), &job.Need) != nil {
			continue
		}
		if j.Status == "PENDING" {
			if nodes == nil {
				nodes = r.nodeResources(ctx)
			}
			job.State, job.Reason = r.pendingState(job.Need, nodes)
		}
		list = append(list, job)
	}
	return list, nil
}

// nodeResources returns the total resources of each live node, or nothing if Ray does not report them.
func (r Ray) nodeResources(ctx context.Context) []map[string]float64 {
	var response struct {
		Data struct {
			Result struct {
				Result []struct {
					State     string
					Resources map[string]float64 `json:"resources_total"`
				}
			}
		}
	}
	_ = r.API.call(ctx, http.MethodGet, "/api/v0/nodes?limit=10000", nil, &response) // they only explain why a job waits
	nodes := []map[string]float64{}
	for _, node := range response.Data.Result.Result {
		if node.State == "ALIVE" {
			nodes = append(nodes, node.Resources)
		}
	}
	return nodes
}

// pendingState returns the state of a job that has not started. Ray itself gives the same message for all such jobs.
func (r Ray) pendingState(n Need, nodes []map[string]float64) (State, string) {
	n = n.withCPUs(r.Slots)
	wanted := map[string]float64{"CPU": float64(n.CPUs), "GPU": float64(n.GPUs), "memory": float64(n.Memory)}
	maps.Copy(wanted, r.Resources)
	fits := func(node map[string]float64) bool {
		for name, amount := range wanted {
			if node[name] < amount {
				return false
			}
		}
		return true
	}
	if len(nodes) == 0 || slices.ContainsFunc(nodes, fits) {
		return Waiting, ""
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if name == "memory" && n.Memory > 0 {
			parts = append(parts, fmt.Sprintf("memory=%dMiB", n.mebibytes()))
		} else if wanted[name] > 0 {
			parts = append(parts, fmt.Sprintf("%s=%g", name, wanted[name]))
		}
	}
	return Stuck, fmt.Sprintf("no Ray node has %s (an autoscaling cluster may add one)", strings.Join(parts, ", "))
}

// Cancel implements [Queue]. Ray lists a stopped job as pending until it would have started or has timed out.
func (r Ray) Cancel(ctx context.Context, id string) error {
	if err := r.API.call(ctx, http.MethodPost, "/api/jobs/"+id+"/stop", nil, nil); !errors.Is(err, errRayNotFound) {
		return err
	}
	return nil
}

// Result implements [Queue].
func (r Ray) Result(ctx context.Context, id string) Result {
	var job rayJob
	if err := r.API.call(ctx, http.MethodGet, "/api/jobs/"+id, nil, &job); err != nil {
		return Result{Failed: true, Forgotten: true, Message: err.Error()}
	}
	// Ray fails a job that has waited for 15 minutes. On a busy cluster that is normal, and a new job takes its place.
	if job.Status != "FAILED" || strings.HasPrefix(job.Message, "Job supervisor actor failed to start within") {
		return Result{}
	}
	return Result{Failed: true, OutOfMemory: strings.Contains(job.Message, "running low on memory"), Message: lastError(job.Message)}
}

// MaxNodeMemory implements [Queue]. It is unknown, because an autoscaling cluster can add larger nodes than it has.
func (Ray) MaxNodeMemory(context.Context) int64 { return 0 }
