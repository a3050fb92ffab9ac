package launch

import (
	"regexp"
	"slices"
	"strings"
)

// The types below have the fields of Kubernetes objects that the launcher reads. Timestamps are in UTC, and compared as strings.

type metadata struct {
	Name, CreationTimestamp, DeletionTimestamp string
	Labels, Annotations                        map[string]string
}

type explanation struct{ Reason, Message string }

func (e explanation) String() string {
	if e.Reason == "" || e.Message == "" {
		return e.Reason + e.Message
	}
	return e.Reason + ": " + e.Message
}

type condition struct {
	Type, Status string
	explanation
}

type kubernetesJob struct {
	Metadata metadata
	Spec     struct{ Suspend bool }
	Status   struct {
		Conditions []condition
		Ready      int
	}
}

type kubernetesPod struct {
	Metadata metadata
	Status   struct {
		Phase string
		explanation
		Conditions                               []condition
		InitContainerStatuses, ContainerStatuses []containerStatus
	}
}

type containerStatus struct {
	Name  string
	State struct {
		Waiting    *explanation
		Running    *struct{}
		Terminated *termination
	}
}

type termination struct {
	explanation
	ExitCode  int
	container string
}

type kubernetesEvent struct {
	explanation
	InvolvedObject struct{ Name string }
	LastTimestamp  string
}

// warningEvents returns the latest warning event of each object, by name. It is a function because most passes need no events.
type warningEvents func() (map[string]kubernetesEvent, error)

// condition returns a condition of the job that is true, or nil.
func (j kubernetesJob) condition(name string) *condition {
	for _, c := range j.Status.Conditions {
		if c.Type == name && c.Status == "True" {
			return &c
		}
	}
	return nil
}

// refusalPrefix precedes the reason in a FailedCreate event. It has a random pod name, which would make each event a new message.
var refusalPrefix = regexp.MustCompile(`^(\(combined from similar events\): )?Error creating: (pods "[^"]*" is forbidden: )?`)

// stateWithoutPod returns the state of a job that has no pod. If a quota or Pod Security rejects the pod, only an event has the reason.
func (j kubernetesJob) stateWithoutPod(warnings warningEvents) (State, string) {
	if j.Spec.Suspend {
		return Waiting, "suspended until a queue, such as Kueue, admits the job"
	}
	events, err := warnings()
	if err != nil {
		return Waiting, "no pod was created, and the reason is unknown: " + err.Error()
	}
	if e := events[j.Metadata.Name]; e.Reason == "FailedCreate" {
		return Stuck, refusalPrefix.ReplaceAllString(e.Message, "")
	}
	return Waiting, ""
}

// state returns the state of the job that has this pod.
func (p *kubernetesPod) state(warnings warningEvents) (State, string) {
	if p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed" {
		return Running, "" // the job controller is about to end the job, or to replace the pod
	}
	for _, c := range p.Status.ContainerStatuses {
		switch {
		case c.Name != workerContainer: // a sidecar does not decide the state
		case c.State.Terminated != nil && slices.ContainsFunc(p.Status.ContainerStatuses, func(o containerStatus) bool { return o.State.Terminated == nil }):
			return Exited, ""
		case c.State.Terminated != nil, c.State.Running != nil:
			return Running, ""
		}
	}
	for _, c := range p.Status.Conditions {
		if c.Type == "PodScheduled" && c.Status == "False" {
			reason, _, _ := strings.Cut(c.Message, " preemption: ") // what follows repeats the list of nodes
			return Waiting, reason
		}
	}
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		if w := c.State.Waiting; w != nil && !slices.Contains([]string{"", "ContainerCreating", "PodInitializing"}, w.Reason) {
			return Stuck, w.String() // such as an image that cannot be pulled
		}
	}
	events, _ := warnings() // without permission to list them, the reason is unknown
	if e := events[p.Metadata.Name]; e.Message != "" && e.Reason != "FailedScheduling" {
		return Stuck, e.String() // such as a volume that cannot be mounted
	}
	return Waiting, ""
}

// failure returns how the worker's container failed, or else an init container. It returns nil if none did.
func (p *kubernetesPod) failure() *termination {
	var end *termination
	for i, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		t := c.State.Terminated
		switch {
		case t == nil: // it has not ended
		case t.ExitCode == 0 && t.Reason != "OOMKilled":
			if c.Name == workerContainer {
				return nil // sidecars are killed afterward
			}
		case c.Name == workerContainer, i < len(p.Status.InitContainerStatuses):
			t.container = c.Name
			end = t
		}
	}
	return end
}
