package web

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"swath/coordinator"
	"swath/results"
	"swath/results/apijson"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// homePage is what the first page shows.
type homePage struct {
	Home        string           `json:"home"`
	Version     string           `json:"version"`
	WorkDir     string           `json:"work_dir"`
	Running     bool             `json:"running"` // whether a coordinator runs: without one, the records are read-only
	Sweeps      []sweepSummary   `json:"sweeps"`
	Workers     []workerSummary  `json:"workers"`
	LostWorkers []apijson.Worker `json:"lost_workers,omitempty"`
}

// workerSummary is a worker in a list.
type workerSummary struct {
	apijson.Worker
	RunningByUser map[string]int     `json:"running_by,omitempty"`
	RunningTrials map[string][]int64 `json:"trials,omitempty"`   // their indices, by the sweep's name
	IsCordoned    bool               `json:"cordoned,omitempty"` // whether it gets no trials until it is admitted
}

// sweepSummary is a sweep in a list.
type sweepSummary struct {
	apijson.Sweep
	WaitingTrials    int64    `json:"waiting"`       // trials that wait for another attempt
	WaitReason       string   `json:"why,omitempty"` // see describeWait
	Metric           string   `json:"metric,omitempty"`
	Goal             string   `json:"goal,omitempty"`
	Labels           labels   `json:"labels,omitempty"`
	WorkDir          string   `json:"work_dir"`         // the project
	VariedParameters []string `json:"varied,omitempty"` // the hyperparameters
	// HasSnapshot says that trials may run a copy of the code, which the dashboard cannot update.
	HasSnapshot bool `json:"snapshot,omitempty"`
	// OutOfTime says that the sweep is cancelled because it used up its time limit, which is no failure.
	OutOfTime bool `json:"out_of_time,omitempty"`
	// MayHang says that a trial may hang.
	MayHang bool `json:"may_hang,omitempty"`
	// IdleSeconds is the time between the sweep's creation and its end, or now, in which none of its trials ran.
	IdleSeconds float64 `json:"idle_seconds"`
	// RunSeconds is the rest of that time.
	RunSeconds  float64   `json:"run_seconds"`
	ExpectedEnd time.Time `json:"expected_end,omitzero"`
	// PlannedTrials is the total if the sweep runs to its end, or -1 if that is not known. It is omitted unless a cancellation has lowered the total.
	PlannedTrials int64 `json:"planned,omitempty"`
	FileVersion   int   `json:"edition"`           // the version of the file, from 1
	Rereads       int   `json:"rereads,omitempty"` // it grows when a reread or an edit changes results
}

// labels are what pages call parameters and metrics, and by which factor they multiply values.
type labels map[string]label

type label struct {
	Text   string  `json:"text"` // with the unit
	Factor float64 `json:"factor"`
}

func labelsOf(file *spec.Spec) labels {
	all := labels{}
	for name := range file.Labels {
		text, factor := file.Labels.Of(name)
		all[name] = label{text, factor}
	}
	return all
}

func summaryOf(st *sweeps.SweepStatus) sweepSummary {
	s := sweepSummary{Sweep: apijson.FromSweep(st), WaitingTrials: st.Counts.Pending(), WorkDir: st.WorkDir, HasSnapshot: st.Code.Digest != ""}
	s.MayHang = st.AllWarnings.Has(sweeps.WarnSilent)
	s.FileVersion, s.Rereads = len(st.Versions)+1, st.Remeasurements
	age, ran := cmp.Or(st.Ended, time.Now()).Sub(st.Created), st.RunTime+st.EarlierRunTime
	if ran == 0 && st.State.Terminal() && st.Counts.Finished > 0 { // an imported sweep has no run time
		ran = age
	}
	s.RunSeconds, s.IdleSeconds = ran.Seconds(), max(0, age-ran).Seconds()
	if file, err := spec.ParseSweep(st.Sweep); err == nil {
		s.Metric = file.Objective.Name
		s.Goal = string(file.Objective.Goal)
		s.Labels = labelsOf(file)
		s.OutOfTime = file.OutOfTime(st.Sweep)
		s.VariedParameters = file.VariedParameters()
	}
	return s
}

// describeWait says why a sweep waits; empty if it does not.
func describeWait(ctx context.Context, c *coordinator.Coordinator, st *sweeps.SweepStatus) string {
	if !c.IsRunning() {
		return ""
	}
	wait, _ := st.ExplainWait(ctx, c.ExplainNext) // the page is useful without it
	return strings.Join(wait.Sentences, "; ")     // the first may only tell the next trial's history
}

// liveSummaryOf is summaryOf with what only the coordinator knows: the planned trials, why the sweep waits, and when it will end.
func (s *Server) liveSummaryOf(ctx context.Context, c *coordinator.Coordinator, st *sweeps.SweepStatus) sweepSummary {
	summary := summaryOf(st)
	summary.PlannedTrials = st.Planned
	summary.WaitReason = describeWait(ctx, c, st)
	if s.opt.TimeLeft != nil && c.IsRunning() && len(st.Running) > 0 {
		now := time.Now()
		if left := s.opt.TimeLeft(c, st, now); left > 0 {
			summary.ExpectedEnd = now.Add(left)
		}
	}
	return summary
}

func (s *Server) loadHomePage(ctx context.Context, c *coordinator.Coordinator) (*homePage, error) {
	list, err := c.Sweeps()
	if err != nil {
		return nil, err
	}
	h := &homePage{Home: s.opt.Home, Version: s.opt.Version, WorkDir: s.opt.WorkDir, Running: c.IsRunning(), Sweeps: []sweepSummary{}}
	for _, st := range list {
		if st.Begun > 0 {
			_ = c.AddRunningTrials(st) // only the estimate needs them
		}
		one := s.liveSummaryOf(ctx, c, st)
		for _, text := range []*string{&one.Reason, &one.WaitReason, &one.Outage.Error} {
			if *text != "" { // finding the secrets reads the sweep's code
				*text = c.SecretsOf(st.Sweep).Hide(*text)
			}
		}
		h.Sweeps = append(h.Sweeps, one)
	}
	lost, err := c.LostWorkers(ctx)
	if err != nil {
		return nil, err
	}
	for _, w := range lost {
		h.LostWorkers = append(h.LostWorkers, apijson.FromWorker(w))
	}
	h.Workers, err = workersOf(ctx, c)
	return h, err
}

func workersOf(ctx context.Context, c *coordinator.Coordinator) ([]workerSummary, error) {
	workers, err := c.Workers(ctx)
	err = cmp.Or(err, c.HideSecretsOfWorkers(coordinator.WithUser(ctx, "", sweeps.RoleViewer), workers)) // all users share the feed
	out := make([]workerSummary, 0, len(workers))
	for _, w := range workers {
		out = append(out, workerSummary{apijson.FromWorker(w), w.RunningByUser, w.RunningTrials, w.IsCordoned})
	}
	return out, err
}

func (s *Server) serveHomePage(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	h, err := s.loadHomePage(r.Context(), c)
	if err != nil {
		return err
	}
	return writeJSON(w, h)
}

// serverStatus is a small answer that is cheap to poll.
type serverStatus struct {
	Running  bool   `json:"running"` // whether a coordinator runs
	Version  string `json:"version"`
	Editable bool   `json:"editable,omitempty"` // whether sweeps can be tagged, removed and extended, although none runs
	Revision string `json:"revision,omitempty"` // if none runs: see progressFingerprint
}

func (s *Server) currentStatus(c *coordinator.Coordinator) (a serverStatus, err error) {
	a = serverStatus{Running: c.IsRunning(), Version: s.opt.Version, Editable: s.opt.IdleHome != nil}
	if !a.Running {
		a.Revision, err = progressFingerprint(c)
	}
	return a, err
}

func (s *Server) serveStatus(w http.ResponseWriter, _ *http.Request, c *coordinator.Coordinator) error {
	if s.shutdown.hasBegun() {
		return fmt.Errorf("%w: the coordinator is exiting", sweeps.ErrUnavailable)
	}
	a, err := s.currentStatus(c)
	if err != nil {
		return err
	}
	return writeJSON(w, a)
}

func (s *Server) serveSweepList(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	h, err := s.loadHomePage(r.Context(), c)
	if err != nil {
		return err
	}
	return writeJSON(w, h.Sweeps)
}

func (s *Server) serveWorkers(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	list, err := workersOf(r.Context(), c)
	if err != nil {
		return err
	}
	return writeJSON(w, list)
}

// sweepDetails are the data of a sweep without its trials.
type sweepDetails struct {
	sweepSummary
	Description string                 `json:"description,omitempty"`
	Method      string                 `json:"method"`
	Trainer     string                 `json:"trainer,omitempty"` // empty for a script
	File        string                 `json:"file"`
	Source      string                 `json:"source"` // the sweep file, without secrets
	Parameters  []parameter            `json:"parameters"`
	Goals       map[string]sweeps.Goal `json:"goals"`    // of the metrics that have one
	IsAmbiguous bool                   `json:"in_doubt"` // whether another printed number may be the objective, with another best trial
	Notes       []string               `json:"notes"`
	Warnings    []apijson.Warning      `json:"warnings"`
	WaitReasons []string               `json:"next"`  // why the next trial waits; empty for a sweep that has ended
	Alive       bool                   `json:"alive"` // whether a coordinator runs
	// CanSettle says whether the action settle applies to the sweep's file.
	CanSettle bool `json:"can_settle"`
	// RemovalWarning says what other sweeps lose if this one, which has ended, is removed.
	RemovalWarning string `json:"removal_warning,omitempty"`
	// ReusedBy names the sweeps that have reused the results of this one, which has ended. They prevent its removal.
	ReusedBy []string `json:"reused_by,omitempty"`
	stepUnits
}

// parameter describes the values of a parameter.
type parameter struct {
	Name         string     `json:"name"`
	Distribution string     `json:"distribution"`
	Values       string     `json:"values"` // the values, the bounds, or the expression
	Varies       bool       `json:"varies"`
	Role         string     `json:"role"`             // a [spec.Role], or "budget" for the parameter that a multi-fidelity search raises
	Output       bool       `json:"output,omitempty"` // it only says where a trial writes, so it is not part of a configuration
	Scale        spec.Scale `json:"scale,omitempty"`  // on which the sweep searches its range
}

func parameterRole(file *spec.Spec, name string) string {
	if file.Budget != nil && file.Budget.Parameter == name {
		return "budget"
	}
	return string(file.RoleOf(name).Role)
}

// parametersOf describes the parameters of a file. sw is nil for a file that was not submitted.
func parametersOf(sw *sweeps.Sweep, file *spec.Spec, described []spec.ParameterInfo) []parameter {
	scales := spec.TriedScales(sw, file)
	list := []parameter{}
	configurations := file.Configurations()
	for _, p := range described {
		list = append(list, parameter{
			Name:         p.Name,
			Distribution: string(p.Distribution),
			Values:       p.Text,
			Varies:       p.Distribution != spec.Constant && p.Size != 1,
			Role:         parameterRole(file, p.Name),
			Output:       configurations.IsOutputPath(p.Name, nil),
			Scale:        scales[p.Name],
		})
	}
	return list
}

// defineByRunParameters returns what the first trials of a define-by-run sweep have defined. The page needs it only to choose scales.
func defineByRunParameters(c *coordinator.Coordinator, id sweeps.SweepID, file *spec.Spec) (list []parameter) {
	if !file.DefineByRun {
		return nil
	}
	const sample = 200
	var trials []*sweeps.Trial
	err := c.Trials(string(id), func(t *sweeps.Trial) bool {
		trials = append(trials, t)
		return len(trials) < sample
	})
	if err != nil {
		return nil
	}
	for _, p := range file.SuggestedParameters(trials) {
		list = append(list, parameter{
			Name: p.Name, Distribution: string(p.Distribution), Values: p.Text, Varies: p.Size != 1, Role: parameterRole(file, p.Name),
			Scale: file.SuggestedScale(trials, p.Name),
		})
	}
	return list
}

func (s *Server) serveSweepDetails(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	st, err := c.Sweep(r.PathValue("sweep"))
	if err != nil {
		return err
	}
	secrets := c.SecretsOf(st.Sweep)
	var source []byte
	if coordinator.MayReadSecrets(r.Context(), st.By) { // even the owner may share the screen
		source, secrets = spec.HideInFile(st.Source, spec.SecretsOf(st.Sweep, nil)), secrets.For(command.InOwnersView)
	} else {
		source = spec.RedactSecretsOf(st.Source, secrets)
	}
	d := sweepDetails{
		sweepSummary: s.liveSummaryOf(r.Context(), c, st), File: st.File, Source: string(source),
		Notes: append([]string{}, st.AllWarnings.Notes()...), Warnings: apijson.FromWarnings(st.AllWarnings),
		Parameters: []parameter{}, Goals: map[string]sweeps.Goal{}, IsAmbiguous: len(st.MayBe) > 0, WaitReasons: []string{}, Alive: c.IsRunning(),
	}
	if file, err := spec.ParseSweep(st.Sweep); err == nil {
		tried, err := c.TriedParameters(st.Sweep, file)
		if err != nil {
			return err
		}
		d.Description = file.Description
		d.Method = string(file.Method)
		d.Parameters = parametersOf(st.Sweep, file, tried)
		d.Goals = results.GoalsOf(file)
		d.Parameters = append(d.Parameters, defineByRunParameters(c, st.ID, file)...)
		d.CanSettle = file.WhyCannotSettle() == ""
		d.stepUnits = stepUnitsOf(st.EpochMetrics, file)
		d.Trainer = file.Trainer
	}
	if st.State.Terminal() {
		all, err := c.Sweeps()
		if err != nil {
			return err
		}
		d.RemovalWarning = spec.RemovalWarning(st.Sweep, all)
		preview, err := c.Files.PreviewClean(st.Sweep, sweeps.CleanRequest{}) // an empty request measures no files
		if err != nil {
			return err
		}
		d.ReusedBy = preview.ReusedBy
	} else if d.WaitReasons, err = c.Explain(r.Context(), string(st.ID)+"/next"); err != nil {
		return err
	}
	return writeJSON(filteredResponse{w, secrets}, d)
}

// serveSweepDifferences names what differs from an earlier sweep, as `swath ls` does. It reads the source text, which viewers may not see.
func (s *Server) serveSweepDifferences(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) (err error) {
	var pair [2]spec.SubmittedSweep // the sweep, and the earlier one
	for i, name := range []string{r.PathValue("sweep"), cmp.Or(r.FormValue("since"), r.PathValue("sweep"))} {
		x := &pair[i]
		if x.Sweep, err = c.SweepRecord(sweeps.SweepID(name)); err != nil {
			return err
		}
		if x.Spec, err = spec.ParseSweep(x.Sweep); err != nil {
			return err
		}
		if x.Text, err = c.SourceText(name); err != nil {
			return err
		}
	}
	return writeJSON(w, append([]string{}, pair[0].ChangedSince(pair[1])...))
}
