package launch

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Kubernetes is the queue of a Kubernetes cluster, accessed through the user's kubectl and its configuration. kubectl handles
// authentication, and rereads the token of a service account for each call.
type Kubernetes struct {
	Name           string   // of the home
	Image          string   // contains swath and the trials' dependencies
	Worker         []string // the command line that a job runs
	Slots          int      // of the worker
	KeepEntrypoint bool     // pass the command line to the image's entry point, instead of replacing it
	GPU            string   // the name of the GPU resource
	Pod            Pod
	Args           []string // for kubectl, such as --namespace
}

const (
	homeLabel          = "swath-home"
	needAnnotation     = "swath-need"
	templateAnnotation = "swath-template"
)

// secretName is the name of the Secret that holds the token. The token is not in the job, because more users can read jobs.
func (k Kubernetes) secretName() string { return "swath-" + k.Name }

// Template implements [Queue].
func (k Kubernetes) Template() string { return Fingerprint(k.podSpec("", Need{}, false), k.GPU, k.Pod) }

// manifest returns the job for a need.
func (k Kubernetes) manifest(id string, n Need, withToken bool) object {
	need, _ := json.Marshal(n) // it has only numbers and booleans
	labels := map[string]string{}
	maps.Copy(labels, k.Pod.Labels)
	labels[homeLabel] = k.Name
	annotations := map[string]string{}
	maps.Copy(annotations, k.Pod.Annotations)
	annotations[needAnnotation] = string(need)
	annotations[templateAnnotation] = k.Template()
	return object{
		"apiVersion": "batch/v1", "kind": "Job",
		"metadata": object{"name": id, "labels": labels, "annotations": annotations},
		"spec": object{
			"backoffLimit": 0, "ttlSecondsAfterFinished": 600,
			// An eviction is not a failure.
			"podFailurePolicy": object{"rules": []object{{"action": "Ignore", "onPodConditions": []object{{"type": "DisruptionTarget", "status": "True"}}}}},
			"template":         object{"metadata": object{"labels": labels, "annotations": annotations}, "spec": k.podSpec(id, n, withToken)},
		},
	}
}

// Describe implements [Queue].
func (k Kubernetes) Describe(_ context.Context, n Need) (string, error) {
	text, err := json.MarshalIndent(k.manifest("swath-"+k.Name+"-ID", n, false), "", "  ")
	return string(text) + "\n", err
}

// Check has the API server validate a job without creating it, so that mistakes are reported before any trial waits for a worker.
func (k Kubernetes) Check(ctx context.Context) error {
	_, err := k.runKubectl(ctx, k.manifest("swath-"+k.Name+"-check", Need{}, false), "create", "--dry-run=server", "--filename=-")
	if err != nil && (strings.Contains(err.Error(), "denied") || strings.Contains(err.Error(), "quota")) {
		return nil // admission rules may accept a real job, which has resources
	}
	return err
}

// Submit implements [Queue]. The cluster may add nodes for the job, so the job is submitted even if no current node fits.
func (k Kubernetes) Submit(ctx context.Context, n Need, join string) (string, error) {
	if join != "" { // the token changes over time
		secret := object{
			"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": k.secretName(), "labels": object{homeLabel: k.Name}},
			"stringData": object{"join": join},
		}
		if _, err := k.runKubectl(ctx, secret, "apply", "--validate=false", "--filename=-"); err != nil {
			return "", fmt.Errorf("copy the workers' token to the cluster: %w", err)
		}
	}
	id := "swath-" + k.Name + "-" + strings.ToLower(rand.Text()[:8])
	_, err := k.runKubectl(ctx, k.manifest(id, n, join != ""), "create", "--filename=-")
	return id, err
}

// Cancel implements [Queue].
func (k Kubernetes) Cancel(ctx context.Context, id string) error {
	_, err := k.runKubectl(ctx, nil, "delete", "job", id, "--ignore-not-found", "--wait=false")
	return err
}

// MaxNodeMemory implements [Queue]. The cluster may add nodes of any size.
func (k Kubernetes) MaxNodeMemory(context.Context) int64 { return 0 }

func (k Kubernetes) runKubectl(ctx context.Context, input any, args ...string) ([]byte, error) {
	var stdin []byte
	if input != nil {
		var err error
		if stdin, err = json.Marshal(input); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute) // kubectl has no timeout by default
	defer cancel()
	return runTool(ctx, nil, stdin, slices.Concat([]string{"kubectl"}, args, k.Args)...)
}

// get decodes the output of kubectl get.
func (k Kubernetes) get(ctx context.Context, into any, args ...string) error {
	out, err := k.runKubectl(ctx, nil, slices.Concat([]string{"get"}, args, []string{"--output=json"})...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("read the output of kubectl get %s: %w", args[0], err)
	}
	return nil
}

// Jobs implements [Queue].
func (k Kubernetes) Jobs(ctx context.Context) (list []Job, err error) {
	var jobs struct{ Items []kubernetesJob }
	if err := k.get(ctx, &jobs, "jobs", "--selector="+homeLabel+"="+k.Name); err != nil {
		return nil, err
	}
	live := slices.DeleteFunc(jobs.Items, func(j kubernetesJob) bool {
		return j.condition("Complete") != nil || j.condition("Failed") != nil || j.Metadata.DeletionTimestamp != ""
	})
	if len(live) == 0 {
		return nil, nil
	}
	slices.SortStableFunc(live, func(a, b kubernetesJob) int {
		return cmp.Compare(a.Metadata.CreationTimestamp, b.Metadata.CreationTimestamp)
	})
	pods, podsErr := k.latestPodByJob(ctx)
	warnings := sync.OnceValues(func() (map[string]kubernetesEvent, error) { return k.latestWarningEvents(ctx) })
	for _, j := range live {
		job := Job{ID: j.Metadata.Name, Template: j.Metadata.Annotations[templateAnnotation]}
		_ = json.Unmarshal([]byte(j.Metadata.Annotations[needAnnotation]), &job.Need) // every job of a launcher has it
		switch pod := pods[job.ID]; {
		case podsErr != nil && j.Status.Ready > 0:
			job.State = Running
		case podsErr != nil:
			job.State, job.Reason = Waiting, "cannot list pods: "+podsErr.Error()
		case pod != nil:
			job.State, job.Reason = pod.state(warnings)
		default:
			job.State, job.Reason = j.stateWithoutPod(warnings)
		}
		list = append(list, job)
	}
	return list, nil
}

// latestPodByJob returns the latest pod of each job, by the name of the job.
func (k Kubernetes) latestPodByJob(ctx context.Context) (map[string]*kubernetesPod, error) {
	var pods struct{ Items []*kubernetesPod }
	err := k.get(ctx, &pods, "pods", "--selector="+homeLabel+"="+k.Name)
	byJob := map[string]*kubernetesPod{}
	for _, p := range pods.Items {
		if job := p.Metadata.Labels["job-name"]; byJob[job] == nil || byJob[job].Metadata.CreationTimestamp <= p.Metadata.CreationTimestamp {
			byJob[job] = p
		}
	}
	return byJob, err
}

// latestWarningEvents returns the latest warning event of each object in the namespace, by the name of the object.
func (k Kubernetes) latestWarningEvents(ctx context.Context) (map[string]kubernetesEvent, error) {
	var events struct{ Items []kubernetesEvent }
	err := k.get(ctx, &events, "events", "--field-selector=type=Warning")
	latest := map[string]kubernetesEvent{}
	for _, e := range events.Items {
		if name := e.InvolvedObject.Name; latest[name].LastTimestamp <= e.LastTimestamp {
			latest[name] = e
		}
	}
	return latest, err
}

// Result implements [Queue].
func (k Kubernetes) Result(ctx context.Context, id string) Result {
	var job kubernetesJob
	if err := k.get(ctx, &job, "job", id); err != nil {
		return Result{Failed: true, Forgotten: true, Message: err.Error()}
	}
	failed := job.condition("Failed")
	if job.condition("Complete") != nil {
		return Result{}
	}
	pods, _ := k.latestPodByJob(ctx) // without permission to list them, the job's condition must do
	pod := cmp.Or(pods[id], &kubernetesPod{})
	end := pod.failure()
	switch {
	case failed == nil && end == nil: // the worker succeeded, and another container is still running
		return Result{}
	case end != nil && end.Reason == "OOMKilled":
		return Result{Failed: true, OutOfMemory: true, Message: "its container ran out of memory"}
	case pod.Status.Message != "": // such as an eviction
		return Result{Failed: true, Message: explanation{pod.Status.Reason, pod.Status.Message}.String()}
	case end != nil && end.Message != "": // such as a missing executable
		return Result{Failed: true, Message: end.String()}
	case end != nil:
		out, _ := k.runKubectl(ctx, nil, "logs", pod.Metadata.Name, "--container="+end.container, "--tail=3") // the node may be gone
		return Result{Failed: true, Message: cmp.Or(lastError(string(out)), fmt.Sprintf("container %s exited with code %d", end.container, end.ExitCode))}
	}
	return Result{Failed: true, Message: failed.String()}
}
