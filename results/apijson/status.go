package apijson

import (
	"time"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// Sweep is the status of a sweep.
type Sweep struct {
	Name      string            `json:"name"`
	ID        sweeps.SweepID    `json:"id"`
	State     sweeps.SweepState `json:"state"`
	Total     int64             `json:"total"` // -1 if not known
	Finished  int64             `json:"finished"`
	Failed    int64             `json:"failed"`
	Cancelled int64             `json:"cancelled"`
	Reused    int64             `json:"reused"` // of the finished
	Running   int64             `json:"running"`
	Excluded  int64             `json:"excluded"`
	Reason    string            `json:"reason,omitempty"` // why it is paused, or was cancelled
	// Outage is omitted unless the sweep waits after repeated crashes.
	Outage sweeps.Outage `json:"outage,omitzero"`
	// Interrupted says that the sweep has not ended, and that no process works on its home. For `status`.
	Interrupted bool `json:"interrupted,omitempty"`

	By      string     `json:"by,omitempty"` // who submitted it
	Created time.Time  `json:"created"`
	Ended   *time.Time `json:"ended,omitempty"`
	// Objective is the metric by which the trials are ranked, for `status`. It is empty if there is none.
	Objective string `json:"objective,omitempty"`
	// ReadFrom is where the objective is read in the output of the trials.
	ReadFrom *ReadFrom `json:"read_from,omitempty"`
	// BestLine is the printed line of the best trial's result.
	BestLine *sweeps.BestLine `json:"best_line,omitempty"`
	// Answer is the sweep's summary: for `status`, and at the end of a run.
	Answer *analysis.Conclusion `json:"answer,omitempty"`
	// IsAmbiguous says that the best trial depends on which printed number the objective is, and ObjectiveCandidates has these numbers, the likeliest first.
	IsAmbiguous         bool                 `json:"in_doubt,omitempty"`
	ObjectiveCandidates []ObjectiveCandidate `json:"may_be,omitempty"`
	// HasMixedResults says that the winner is withheld, because the code, the data or a package changed while the sweep ran.
	HasMixedResults bool `json:"mixed_results,omitempty"`
}

// ObjectiveCandidate is a printed number that may be the objective.
type ObjectiveCandidate struct {
	Trial    *int64         `json:"trial"` // the best one, if this is the objective; null if all have the same value
	Value    results.Number `json:"value"`
	Name     string         `json:"name,omitempty"` // the full name of a value in a table or a document
	Read     string         `json:"read,omitempty"` // the line, as the sweep file has it
	Last     bool           `json:"last,omitempty"` // the last value counts, not the best one
	Mean     bool           `json:"mean,omitempty"` // the mean of the values counts
	Chance   results.Number `json:"chance"`
	Recorded bool           `json:"recorded,omitempty"`
	Curve    bool           `json:"curve,omitempty"` // it is the recorded curve, whose winner is named despite the ambiguity
}

// ReadFrom is the place in a trial's output from which a metric is read.
type ReadFrom struct {
	Metric string `json:"metric"`
	Index  int64  `json:"index"` // the trial's
	Line   string `json:"line"`  // of the first value; empty if the program reported or logged the values
	Values int64  `json:"values"`
	// OtherMetrics are further metrics that the trial prints, and that are not recorded.
	OtherMetrics []string `json:"others,omitempty"`
	Logger       string   `json:"logger,omitempty"` // what brought the values if the line is empty, such as TensorBoard
}

// FromSweep converts a sweep's status to its JSON form.
func FromSweep(s *sweeps.SweepStatus) Sweep {
	j := Sweep{
		Name: s.Name, ID: s.ID, State: s.State, Total: s.Total,
		Finished: s.Counts.Finished, Failed: s.Counts.Failed, Cancelled: s.Counts.Cancelled,
		Reused: s.ReusedTrials, Running: s.Begun, Excluded: s.ExcludedTrials, Reason: s.Reason, Outage: s.Outage, By: s.By, Created: s.Created,
	}
	if !s.Ended.IsZero() {
		j.Ended = &s.Ended
	}
	if from := s.ReadFrom; from != nil {
		j.ReadFrom = &ReadFrom{from.Metric, from.Trial, from.Line, from.Values, from.Others, from.Logger}
	}
	j.IsAmbiguous = len(s.MayBe) > 0
	j.HasMixedResults = s.HasMixedResults()
	j.BestLine = s.BestLine
	for _, r := range s.MayBe {
		one := ObjectiveCandidate{Value: results.Number(r.Value), Name: r.Name, Read: r.Read, Last: r.Last, Mean: r.Mean, Chance: results.Number(r.Chance), Recorded: r.Recorded, Curve: r.Curve}
		if r.Trial >= 0 {
			one.Trial = &r.Trial
		}
		j.ObjectiveCandidates = append(j.ObjectiveCandidates, one)
	}
	return j
}

// Event is an entry in the stream of changes of a running sweep.
type Event struct {
	Event string `json:"event"` // sweep, progress, trial, end
	Sweep
	Workers     int          `json:"workers,omitempty"`
	Slots       int          `json:"slots,omitempty"`
	Trial       *results.Row `json:"trial,omitempty"`
	Class       sweeps.Class `json:"class,omitempty"` // of a trial: how it ended
	Error       string       `json:"error,omitempty"`
	Best        *results.Row `json:"best,omitempty"`
	Nearest     *results.Row `json:"nearest,omitempty"` // the trial that violates the metric constraints least, if none satisfies them
	SecondsLeft float64      `json:"left_s,omitempty"`  // about how many seconds the sweep still takes, if that can be told
	Page        string       `json:"page,omitempty"`    // the address of the sweep's page, in the first event
}

// Worker is the status of a worker.
type Worker struct {
	Name    string            `json:"name"`
	ID      string            `json:"id"`
	State   string            `json:"state"` // lost, away, drained, busy, idle
	Slots   int               `json:"slots"`
	Running int               `json:"running"`
	CPUs    float64           `json:"cpus"`
	GPUs    []GPU             `json:"gpus"`
	Memory  int64             `json:"memory"`
	Labels  map[string]string `json:"labels"`
	Reason  string            `json:"reason,omitempty"` // why it gets no trials
	GPUNote string            `json:"gpu_note,omitempty"`
	// Exclusions has one message for each active sweep that excludes the worker.
	Exclusions []string  `json:"exclusions,omitempty"`
	Version    string    `json:"version,omitempty"` // of its program
	Trouble    string    `json:"trouble,omitempty"` // its main problem, in one short line
	Lost       time.Time `json:"lost,omitzero"`
}

// GPU is a GPU of a worker.
type GPU struct {
	Index  int    `json:"index"`
	ID     string `json:"id"`
	Model  string `json:"model,omitempty"`
	Memory int64  `json:"memory"`
	Busy   string `json:"busy,omitempty"`
}

// FromWorker converts a worker's status to its JSON form.
func FromWorker(w sweeps.WorkerStatus) Worker {
	j := Worker{
		Name: w.Name, ID: string(w.ID), State: workerState(w), Slots: w.Slots, Running: w.Running,
		CPUs: w.Total.CPUs, GPUs: []GPU{}, Memory: w.Total.Memory, Labels: w.Labels, Reason: w.NoTrials, GPUNote: w.GPUNote, Version: w.Version,
		Exclusions: w.Exclusions, Trouble: w.Trouble, Lost: w.Lost.UTC(),
	}
	for _, g := range w.GPUs {
		j.GPUs = append(j.GPUs, GPU{g.Index, g.ID, g.Model, g.Memory, g.Busy})
	}
	return j
}

// workerState returns a worker's state in one word.
func workerState(w sweeps.WorkerStatus) string {
	switch {
	case !w.Lost.IsZero():
		return "lost"
	case !w.Connected:
		return "away"
	case w.Leaving, w.NoTrials != "":
		return "drained"
	case w.Running > 0:
		return "busy"
	default:
		return "idle"
	}
}

// Warning is a warning about a sweep, for the dashboard.
type Warning struct {
	Kind    sweeps.WarningKind `json:"kind"`
	Level   string             `json:"level"` // note, warning or results
	Message string             `json:"message"`
	Hint    string             `json:"hint,omitempty"`
}

// FromWarnings converts warnings to their JSON form. The result is never nil.
func FromWarnings(list sweeps.Warnings) []Warning {
	out := []Warning{}
	for _, w := range list {
		out = append(out, Warning{w.Kind, w.Kind.Level().String(), w.Message(), w.Fix})
	}
	return out
}
