package launch

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Kubernetes is the queue of a Kubernetes cluster, through the user's kubectl and its settings. Kubectl knows how to log
// in, and reads the token of a service account again for each call.
type Kubernetes struct {
	Name   string         // of the home
	Image  string         // has swath and what trials need
	Worker []string       // the command line that a job runs
	Join   string         // token that the worker joins with; empty if it needs none
	GPU    string         // the resource that stands for a GPU
	Pod    map[string]any // more of the pod's specification, such as volumes
	Args   []string       // for kubectl, such as --namespace
}

const (
	homeLabel      = "swath-home"
	needAnnotation = "swath-need"
)

// object is a part of a Kubernetes object, with the keys of its API.
type object = map[string]any

// secret is the name of the Secret that has the token. The token is not in the job, because more people can read jobs.
func (k Kubernetes) secret() string { return "swath-" + k.Name }

// Job returns the job for a need.
func (k Kubernetes) Job(id string, n Need) (object, error) {
	need, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	pod := object{}
	maps.Copy(pod, k.Pod)
	container, others := object{}, []any(nil)
	if list, _ := pod["containers"].([]any); len(list) > 0 { // the first is the worker's: its mounts and variables, for example
		own, _ := list[0].(object)
		maps.Copy(container, own)
		others = list[1:]
	}
	resources, limits := object{}, object{}
	if own, is := container["resources"].(object); is { // clusters may demand others, such as ephemeral-storage
		maps.Copy(resources, own)
		own, _ = own["limits"].(object)
		maps.Copy(limits, own)
	}
	if n.CPUs > 0 {
		limits["cpu"] = strconv.Itoa(n.CPUs)
	}
	if n.Memory > 0 {
		limits["memory"] = strconv.FormatInt(n.Memory, 10)
	}
	if n.GPUs > 0 {
		limits[k.GPU] = strconv.Itoa(n.GPUs)
	}
	if len(limits) > 0 {
		resources["limits"] = limits
		container["resources"] = resources
	}
	command := slices.Clone(k.Worker)
	if _, given := pod["activeDeadlineSeconds"]; n.Time > 0 && !given { // of the pod: a job's counts while it waits for a machine
		pod["activeDeadlineSeconds"] = int64((n.Time + time.Second - 1) / time.Second)
	}
	if pod["activeDeadlineSeconds"] != nil {
		seconds, err := json.Marshal(pod["activeDeadlineSeconds"])
		if err != nil {
			return nil, err
		}
		command = append(command, "--time-left", string(seconds)+"s")
	}
	if !hasVariable(container, "SWATH_HOME") { // the pod may run as a user without a folder
		command = append(command, "--home", "/tmp/swath")
	}
	container["name"], container["image"] = "worker", k.Image
	container["command"] = append(command, "--name", n.WorkerName("kubernetes")+id)
	if k.Join != "" {
		env, _ := container["env"].([]any)
		container["env"] = append(slices.Clip(env), object{"name": "SWATH_JOIN", "valueFrom": object{"secretKeyRef": object{"name": k.secret(), "key": "join"}}})
	}
	pod["restartPolicy"], pod["containers"] = "Never", append([]any{container}, others...)
	labels := object{homeLabel: k.Name}
	spec := object{
		"backoffLimit": 0, "ttlSecondsAfterFinished": 600,
		// A pod that the cluster evicts is no failure.
		"podFailurePolicy": object{"rules": []object{{"action": "Ignore", "onPodConditions": []object{{"type": "DisruptionTarget", "status": "True"}}}}},
		"template":         object{"metadata": object{"labels": labels}, "spec": pod},
	}
	return object{
		"apiVersion": "batch/v1", "kind": "Job",
		"metadata": object{"name": id, "labels": labels, "annotations": object{needAnnotation: string(need)}},
		"spec":     spec,
	}, nil
}

// hasVariable reports whether a container's specification sets a variable of the environment.
func hasVariable(container object, name string) bool {
	env, _ := container["env"].([]any)
	return slices.ContainsFunc(env, func(v any) bool {
		variable, _ := v.(object)
		return variable["name"] == name
	})
}

// Prepare stores the token in the cluster.
func (k Kubernetes) Prepare(ctx context.Context) error {
	if k.Join == "" {
		return nil
	}
	secret := object{
		"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": k.secret(), "labels": object{homeLabel: k.Name}},
		"stringData": object{"join": k.Join},
	}
	_, err := k.run(ctx, secret, "apply", "--validate=false", "--filename=-")
	return err
}

func (k Kubernetes) run(ctx context.Context, input any, args ...string) ([]byte, error) {
	var stdin []byte
	if input != nil {
		var err error
		if stdin, err = json.Marshal(input); err != nil {
			return nil, err
		}
	}
	return call(ctx, nil, stdin, append(append([]string{"kubectl"}, args...), k.Args...)...)
}

// kubernetesJob has the fields of a job that are read.
type kubernetesJob struct {
	Metadata struct {
		Name        string
		Annotations map[string]string
	}
	Status struct {
		Conditions []struct{ Type, Status string }
	}
}

// has reports whether the job has a condition.
func (j kubernetesJob) has(condition string) bool {
	for _, c := range j.Status.Conditions {
		if c.Type == condition && c.Status == "True" {
			return true
		}
	}
	return false
}

// Jobs is part of [Queue].
func (k Kubernetes) Jobs(ctx context.Context) (list []Job, err error) {
	out, err := k.run(ctx, nil, "get", "jobs", "--selector="+homeLabel+"="+k.Name, "--output=json")
	if err != nil {
		return nil, err
	}
	var jobs struct{ Items []kubernetesJob }
	if err := json.Unmarshal(out, &jobs); err != nil {
		return nil, fmt.Errorf("read the jobs that kubectl lists: %w", err)
	}
	pods, _ := k.pods(ctx) // without the right to list them, nobody hears why jobs wait
	for _, j := range jobs.Items {
		if j.has("Complete") || j.has("Failed") {
			continue
		}
		job := Job{ID: j.Metadata.Name, State: Running, Reason: pods[j.Metadata.Name].waits()}
		if job.Reason != "" {
			job.State = Waiting
		}
		_ = json.Unmarshal([]byte(j.Metadata.Annotations[needAnnotation]), &job.Need) // a job without it matches no need
		list = append(list, job)
	}
	return list, nil
}

// Submit is part of [Queue]. The cluster may add machines for the job, so the job is submitted whatever machines there are now.
func (k Kubernetes) Submit(ctx context.Context, n Need, join string) (string, error) {
	k.Join = join
	if err := k.Prepare(ctx); err != nil {
		return "", fmt.Errorf("copy the workers' token to the cluster: %w", err)
	}
	id := "swath-" + k.Name + "-" + strings.ToLower(rand.Text()[:8])
	job, err := k.Job(id, n)
	if err != nil {
		return "", err
	}
	_, err = k.run(ctx, job, "create", "--validate=false", "--filename=-")
	return id, err
}

// podStatus has the fields of a pod that are read.
type podStatus struct {
	Metadata struct{ Labels map[string]string }
	Status   struct {
		Conditions        []struct{ Type, Status, Message string }
		ContainerStatuses []struct {
			State struct {
				Waiting    *struct{ Reason, Message string }
				Terminated *struct{ Reason string }
			}
		}
	}
}

// pods returns the pods of this home's jobs, by the name of the job.
func (k Kubernetes) pods(ctx context.Context) (map[string]podStatus, error) {
	out, err := k.run(ctx, nil, "get", "pods", "--selector="+homeLabel+"="+k.Name, "--output=json")
	if err != nil {
		return nil, err
	}
	var pods struct{ Items []podStatus }
	if err := json.Unmarshal(out, &pods); err != nil {
		return nil, fmt.Errorf("read the pods that kubectl lists: %w", err)
	}
	byJob := map[string]podStatus{}
	for _, p := range pods.Items {
		byJob[p.Metadata.Labels["job-name"]] = p
	}
	return byJob, nil
}

// waits says why a pod does not run yet; empty if it runs.
func (p podStatus) waits() string {
	for _, c := range p.Status.Conditions {
		if c.Type == "PodScheduled" && c.Status == "False" {
			return c.Message
		}
	}
	for _, c := range p.Status.ContainerStatuses {
		if w := c.State.Waiting; w != nil && w.Message != "" { // such as an image that cannot be pulled
			return w.Reason + ": " + w.Message
		}
	}
	return ""
}

// Largest is part of [Queue]. The cluster may add machines of any size.
func (k Kubernetes) Largest(context.Context) int64 { return 0 }

// Result implements [Queue].
func (k Kubernetes) Result(ctx context.Context, id string) Result {
	var j kubernetesJob
	if out, err := k.run(ctx, nil, "get", "job", id, "--output=json"); err == nil && json.Unmarshal(out, &j) == nil && !j.has("Failed") {
		return Result{}
	}
	pods, _ := k.pods(ctx) // without the right to list them, it is not known
	for _, c := range pods[id].Status.ContainerStatuses {
		if t := c.State.Terminated; t != nil && t.Reason == "OOMKilled" {
			return Result{Failed: true, OutOfMemory: true, Message: "its container ran out of memory"}
		}
	}
	out, err := k.run(ctx, nil, "logs", "job/"+id, "--tail=3")
	if err != nil {
		return Result{Failed: true, Message: "kubectl could not read its output"}
	}
	return Result{Failed: true, Message: lastError(string(out))}
}

// Cancel implements [Queue].
func (k Kubernetes) Cancel(ctx context.Context, id string) error {
	_, err := k.run(ctx, nil, "delete", "job", id, "--ignore-not-found", "--wait=false")
	return err
}

// Template implements [Queue].
func (k Kubernetes) Template() string { return Fingerprint(k.Image, k.Worker, k.GPU, k.Pod) }

// Describe implements [Queue].
func (k Kubernetes) Describe(_ context.Context, n Need) (string, error) {
	job, err := k.Job("swath-"+k.Name+"-ID", n)
	if err != nil {
		return "", err
	}
	text, err := json.MarshalIndent(job, "", "  ")
	return string(text) + "\n", err
}
