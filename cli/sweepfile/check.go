package sweepfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"swath/cli/console"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/trainer"
	"swath/trainer/builtin"
	"swath/trainer/data"
)

// maxCheckedTrials bounds the trials of a plan whose parameters are checked before the sweep is
// submitted.
const maxCheckedTrials = 10_000

// CheckTrainer checks whether the sweep's built-in trainer accepts the parameters of the trials, and whether a trial
// reports the objective. The errors are those of the first refused trial, with their positions in the file.
func (f *File) CheckTrainer() error {
	t, ok := builtin.Lookup(f.Spec.Trainer)
	if !ok {
		return f.Spec.ErrorAt("trainer", "trainer %q does not exist\nhint: the built-in trainers are %s", f.Spec.Trainer, strings.Join(builtin.Names(), ", "))
	}
	objective := metricCheck{trainer: t, name: f.Spec.WorkerObjective(), isReported: map[string]bool{}}
	var refused rejectedTrials
	i := f.Plan.NextCandidateIndex(0)
	for n := 0; i < f.Plan.Size() && n < maxCheckedTrials; i, n = f.Plan.NextCandidateIndex(i+1), n+1 {
		// An error of one trial is counted in refused. An error of continue or budget ends the check.
		p, err := f.Plan.At(i)
		if errors.Is(err, sweeps.ErrExcluded) {
			continue
		}
		if err == nil {
			err = t.Validate(p.Params)
		}
		if err == nil {
			err = trainer.CheckDevice(p.Params, f.Spec.GivesGPU())
		}
		if err == nil && f.Spec.Continue != "" {
			if err := checkContinue(t, f.Spec.Continue, p.Params); err != nil {
				return f.Spec.ErrorAt("continue", "continue: %s, or remove `continue` (in trial %d)", console.ErrorLine(err), i)
			}
		}
		if b := f.Spec.Budget; err == nil && b != nil && b.Resume && f.Spec.RequestsContinuation() {
			if err := checkContinue(t, b.Parameter, p.Params); err != nil {
				return f.Spec.ErrorAt("budget", "budget: %s, or use method asha without `resume`", console.ErrorLine(err))
			}
			if err := f.checkAdjustableParams(t); err != nil {
				return err
			}
		}
		if err == nil {
			err = objective.add(p.Params)
		}
		refused.add(i, err)
	}

	var mistakes spec.FileErrors
	if err := objective.check(i >= f.Plan.Size() && refused.count == 0); err != nil {
		mistakes = append(mistakes, f.Spec.ErrorAt("metric.name", "metric: %s", console.ErrorLine(err)))
	}
	return inFileOrder(append(mistakes, f.rejectionErrors(refused)...))
}

// inFileOrder sorts mistakes by their position in the file; nil if there are none.
func inFileOrder(mistakes spec.FileErrors) error {
	if len(mistakes) == 0 {
		return nil
	}
	spec.SortByPosition(mistakes)
	return mistakes
}

// rejectedTrials counts the trials that a trainer refuses, and keeps the error of the first.
type rejectedTrials struct {
	first        error
	index        int64 // of the first refused trial
	count, total int64
}

func (r *rejectedTrials) add(index int64, err error) {
	r.total++
	if err == nil {
		return
	}
	r.count++
	if r.count == 1 {
		r.first, r.index = err, index
	}
}

// rejectionErrors returns the mistakes of the first refused trial, and says how many trials are refused.
func (f *File) rejectionErrors(r rejectedTrials) spec.FileErrors {
	if r.first == nil {
		return nil
	}
	which := fmt.Sprintf("in trial %d", r.index)
	switch {
	case r.total == 1:
		which = "in the sweep's only trial"
	case r.count == r.total:
		which = fmt.Sprintf("in trial %d; none of the %s%s trials can run", r.index, f.firstTrialsQualifier(), plural.Thousands(r.total))
	case r.count > 1:
		which = fmt.Sprintf("in trial %d; %s of the %s%s trials cannot run", r.index, plural.Thousands(r.count), f.firstTrialsQualifier(), plural.Thousands(r.total))
	}
	return f.withParameterPositions(r, which)
}

// constraintHint suggests the constraint that excludes the trials with an error, unless the file could not have that constraint.
func (f *File) constraintHint(err error) string {
	var combination *trainer.CombinationError
	if !errors.As(err, &combination) {
		return ""
	}
	readsConditional := slices.ContainsFunc(f.Spec.Space.Parameters(), func(p spec.ParameterInfo) bool {
		return p.When != "" && strings.Contains(combination.Constraint, p.Name)
	})
	if readsConditional {
		return ""
	}
	return "; hint: to skip such trials, add the constraint '" + combination.Constraint + "'"
}

// CheckOtherObjectives returns an error if a built-in trainer does not have one of the further objectives. Released versions accepted such a file,
// so only a new sweep is checked.
func (f *File) CheckOtherObjectives() error {
	t, isBuiltIn := builtin.Lookup(f.Spec.Trainer)
	first, err := f.firstTrial()
	if !isBuiltIn || err != nil {
		return nil //nolint:nilerr // CheckTrainer reports it
	}
	reported, _ := t.MetricNames(first.Params) // they serve only for a suggestion
	for _, o := range f.Spec.Objectives() {
		for _, name := range f.Spec.MetricInputs(o.Name) {
			if err := t.CheckMetric(name, reported, false); err != nil && !sweeps.IsMeasurable(name) {
				return f.Spec.ErrorAt("metrics", "metrics: %s", console.ErrorLine(err))
			}
		}
	}
	return nil
}

// metricCheck looks for the objective among the metrics that trials report.
type metricCheck struct {
	trainer    trainer.Trainer
	name       string // empty if the sweep has no objective
	found      bool
	metrics    []string
	isReported map[string]bool
}

// add adds the metrics that a trial with these parameters reports.
func (c *metricCheck) add(params map[string]any) error {
	if c.name == "" || c.found {
		return nil
	}
	names, err := c.trainer.MetricNames(params)
	for _, n := range names {
		if !c.isReported[n] {
			c.isReported[n] = true
			c.metrics = append(c.metrics, n)
		}
	}
	c.found = c.isReported[c.name]
	return err
}

// check returns an error if no trial reports the objective. sawAllTrials says whether every trial of the sweep was added.
func (c *metricCheck) check(sawAllTrials bool) error {
	if c.name == "" || c.found || sweeps.IsMeasurable(c.name) || len(c.metrics) == 0 {
		return nil
	}
	return c.trainer.CheckMetric(c.name, c.metrics, sawAllTrials)
}

// checkContinue returns an error unless the trainer's trials can continue each other.
func checkContinue(t trainer.Trainer, param string, params map[string]any) error {
	if t.Continues == nil {
		return fmt.Errorf("trials of trainer %s cannot continue each other", t.Name)
	}
	return t.Continues(param, params)
}

// checkAdjustableParams returns an error if the sweep changes a parameter during a training run that must stay fixed.
func (f *File) checkAdjustableParams(t trainer.Trainer) error {
	if !f.Spec.ChangesParametersDuringTraining() {
		return nil
	}
	var adjustable []string
	for _, p := range t.Params {
		if p.Adjustable {
			adjustable = append(adjustable, p.Name)
		}
	}
	for _, p := range f.Spec.Space.Parameters() {
		if p.Size != 1 && p.Name != f.Spec.Budget.Parameter && p.Distribution != spec.Derived && !slices.Contains(adjustable, p.Name) {
			return f.Spec.ErrorAt("parameters", "parameters: method %s changes %s during a training run, but trainer %s can change only %s\nhint: give this parameter a single value",
				f.Spec.Method, p.Name, t.Name, strings.Join(adjustable, ", "))
		}
	}
	return nil
}

// firstTrialsQualifier is part of a message, and says that only the first trials were checked.
func (f *File) firstTrialsQualifier() string {
	if f.Plan.Size() > maxCheckedTrials {
		return "first "
	}
	return ""
}

// withParameterPositions adds the position in the file to the errors of a trainer. Each error begins with the parameter's name
// and a colon.
func (f *File) withParameterPositions(r rejectedTrials, which string) spec.FileErrors {
	list := []error{r.first}
	var several interface{ Unwrap() []error }
	if errors.As(r.first, &several) {
		list = several.Unwrap()
	}
	out := make(spec.FileErrors, len(list))
	for i, e := range list {
		text := console.ErrorLine(e)
		if r.count < r.total { // otherwise a constraint would leave no trial
			text += f.constraintHint(e)
		}
		name, _, _ := strings.Cut(text, ":")
		problem, _, _ := strings.Cut(text, "; hint: ")
		out[i] = f.Spec.ErrorAt(name, "%s (%s)%s", problem, which, text[len(problem):])
	}
	return out
}

// CheckData checks that this machine has the datasets of a built-in trainer's trials, and that they contain what the
// trials need. It passes warnings to warn. With skipsMissing, it checks only the datasets that are here, because workers may have others.
func (f *File) CheckData(ctx context.Context, dir string, skipsMissing bool, warn func(format string, args ...any)) error {
	t, ok := builtin.Lookup(f.Spec.Trainer)
	if !ok {
		return nil
	}
	found := map[string]data.Set{}
	var refused rejectedTrials
	for i, p := range f.firstPlanned(maxCheckedTrials) {
		name := datasetOf(t, p.Params)
		if name == "" {
			continue
		}
		set, ok := found[name]
		if !ok {
			var err error
			set, err = data.Find(ctx, name, dir, f.WorkDir)
			if missing := new(*data.MissingError); skipsMissing && errors.As(err, missing) {
				continue
			}
			if err != nil {
				return f.Spec.ErrorAt("dataset", "%s", console.ErrorLine(err))
			}
			for _, n := range set.Notes {
				warn("dataset %s: %s", name, n)
			}
			found[name] = set
		}
		if t.CheckData != nil {
			refused.add(i, t.CheckData(p.Params, set))
		}
	}
	return inFileOrder(f.rejectionErrors(refused))
}

// datasetOf is the dataset of a built-in trainer's trial; empty for none.
func datasetOf(t builtin.Trainer, p sweeps.Params) string {
	if name, ok := p["dataset"].(string); ok {
		return name
	}
	for _, p := range t.Params {
		if p.Name == "dataset" {
			name, _ := p.Default.(string)
			return name
		}
	}
	return ""
}

// MissingDatasetFinder returns the function that tells a worker which dataset is missing for a trial; see [worker.Config]. It
// caches the datasets that it found.
func MissingDatasetFinder(dir string) func(trainer, workDir string, p sweeps.Params) (fetchable string, err error) {
	var found sync.Map
	return func(trainer, workDir string, p sweeps.Params) (string, error) {
		t, ok := builtin.Lookup(trainer)
		if !ok {
			return "", nil // the trainer reports the error
		}
		name := datasetOf(t, p)
		key := [2]string{name, workDir}
		if _, there := found.Load(key); there || name == "" {
			return "", nil
		}
		_, err := data.Find(context.Background(), name, dir, workDir)
		var missing *data.MissingError
		switch {
		case !errors.As(err, &missing):
			found.Store(key, true) // the trainer reports any other error of the dataset
			return "", nil
		case missing.Fetchable:
			return name, nil
		case missing.ProjectPath != "":
			return "", fmt.Errorf("%w; hint: to copy it from your project to the workers, add `data: [%q]` to the sweep file", err, missing.ProjectPath)
		}
		return "", err
	}
}
