package web

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"swath/coordinator"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// trialDetails are the data of a trial.
type trialDetails struct {
	stepUnits
	Trial       *results.Row `json:"trial"` // null if it was never started
	State       string       `json:"state"` // as in the table of trials
	Class       sweeps.Class `json:"class,omitempty"`
	Error       string       `json:"error,omitempty"`
	Explanation []string     `json:"explained"` // as by `swath explain`
	Command     string       `json:"command,omitempty"`
	Attempts    []attempt    `json:"attempts"` // the latest first
	Metrics     []metric     `json:"metrics"`
	// AtBest has the other metrics at the step where the objective was best, if that was not the last step.
	AtBest      map[string]results.Number `json:"at_best,omitempty"`
	Machine     []usageSeries             `json:"machine"`
	Checkpoints []checkpoint              `json:"checkpoints"`
	Labels      labels                    `json:"labels,omitempty"`
}

// usageSeries is a series of what the trial used of its machine.
type usageSeries struct {
	Name        string `json:"name"`
	Unit        string `json:"unit"`
	Description string `json:"about"`
}

type attempt struct {
	Attempt   int          `json:"attempt"`
	Worker    string       `json:"worker"`
	StartedAt *time.Time   `json:"started,omitempty"`
	EndedAt   *time.Time   `json:"ended,omitempty"`
	Class     sweeps.Class `json:"class,omitempty"`
	Message   string       `json:"message,omitempty"`
}

type metric struct {
	Name  string            `json:"name"`
	Count int64             `json:"count"`
	Kind  sweeps.MetricKind `json:"kind"`
	Last  results.Number    `json:"last"`
}

type checkpoint struct {
	Step    int64     `json:"step"`
	Size    int64     `json:"size"`
	SavedAt time.Time `json:"saved"`
}

func (s *Server) serveTrialDetails(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	out := trialDetails{Attempts: []attempt{}, Metrics: []metric{}, Machine: []usageSeries{}, Checkpoints: []checkpoint{}}
	name := r.PathValue("sweep") + "/" + r.PathValue("index")
	ctx := r.Context()
	var err error
	if out.Explanation, err = c.Explain(ctx, name); err != nil {
		return err
	}
	sw, file, err := readSweepAndFile(c, sweeps.SweepID(r.PathValue("sweep")))
	if err != nil {
		return err
	}
	t, err := c.TrialWithSummaries(name)
	if errors.Is(err, sweeps.ErrNotFound) {
		out.State = "not started"
		if index, err := strconv.ParseInt(r.PathValue("index"), 10, 64); err == nil && index < sw.Next {
			out.State = "skipped"
		}
		return writeJSON(w, out)
	}
	if err != nil {
		return err
	}
	annotations, err := c.Annotations(sw.ID)
	if err != nil {
		return err
	}
	complete, err := c.WithAllMetrics(sw, t)
	if err != nil {
		return err
	}
	row := results.FromTrial(complete, results.ObjectivesOf(file), time.Now())
	row.Tags, row.Note = secretsToHide(w).HideInEach(annotations[t.Index].Tags), secretsToHide(w).Hide(annotations[t.Index].Note)
	out.Trial, out.State = &row, row.ShownState(file)
	if t.State.Terminal() { // otherwise the outcome is that of an earlier attempt
		out.Class, out.Error = row.Class, row.Error
	}
	out.Labels = labelsOf(file)
	if out.Command, err = c.TrialCommand(ctx, t); err != nil {
		return err
	}

	latest := sweeps.PastAttempt{Attempt: t.Attempt, WorkerName: t.WorkerName, Started: t.Started, Ended: t.Ended, Outcome: t.Outcome}
	if t.State == sweeps.TrialRunning {
		latest.Outcome = sweeps.Outcome{}
	}
	if t.Attempt > 0 && !t.WasReturned() {
		out.Attempts = append(out.Attempts, attemptOf(latest))
	}
	for i := len(t.Past) - 1; i >= 0; i-- {
		out.Attempts = append(out.Attempts, attemptOf(t.Past[i]))
	}

	all, catalog, epochMetrics, err := c.AllMetricsOf(sw, t)
	if err != nil {
		return err
	}
	out.stepUnits = stepUnitsOf(epochMetrics, file)
	for _, m := range catalog {
		at := len(out.Metrics)
		if m.Name == file.Objective.Name {
			at = 0
		}
		out.Metrics = slices.Insert(out.Metrics, at, metric{m.Name, all[m.Name].Count, m.Kind, results.Number(all[m.Name].Last)})
	}
	if out.AtBest, err = metricsAtBestStep(c, t, row, file.Objective.Name); err != nil {
		return err
	}

	recorded, err := c.ResourceUsageOf(t)
	if err != nil {
		return err
	}
	for _, u := range sweeps.UsageSeries {
		if recorded[u.Name].Max > 0 && u.Name != sweeps.UsageGPUs && u.Name != sweeps.UsageGPUSize { // these two do not change
			out.Machine = append(out.Machine, usageSeries{u.Name, u.Unit, u.Description})
		}
	}
	for _, k := range t.Checkpoints {
		if c.Files.IsStored(k.Digest) && !t.StartedOverSince(k.Attempt) {
			out.Checkpoints = append(out.Checkpoints, checkpoint{k.Step, k.Size, k.SavedAt})
		}
	}
	return writeJSON(w, out)
}

// readSweepAndFile reads a sweep and its current file. A cached dataset may be from before an edit.
func readSweepAndFile(c *coordinator.Coordinator, nameOrID sweeps.SweepID) (*sweeps.Sweep, *spec.Spec, error) {
	sw, err := c.SweepRecord(nameOrID)
	if err != nil {
		return nil, nil, err
	}
	file, err := spec.ParseSweep(sw)
	return sw, file, err
}

// metricsAtBestStep returns the values that the other metrics had when the objective was best.
func metricsAtBestStep(c *coordinator.Coordinator, t *sweeps.Trial, row results.Row, objective string) (map[string]results.Number, error) {
	step, known := row.BestStep[objective]
	if !known || step >= t.Metrics[objective].LastStep {
		return nil, nil
	}
	values := map[string]results.Number{}
	err := c.EachPoint(t.TrialKey, sweeps.AtSelectedStep, func(p sweeps.Point) bool {
		if p.Metric != objective {
			values[p.Metric] = results.Number(p.Value)
		}
		return true
	})
	return values, err
}

func attemptOf(a sweeps.PastAttempt) attempt {
	return attempt{a.Attempt, a.WorkerName, timeOrNil(a.Started), timeOrNil(a.Ended), a.Outcome.Class, a.Outcome.Message}
}

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}
