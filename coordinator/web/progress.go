package web

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"swath/coordinator"
	"swath/internal/retry"
	"swath/results"
	"swath/results/apijson"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// revisionEvent says that sweeps have changed.
type revisionEvent struct {
	Revision revision `json:"revision"`
	// ReportedAt is set while trials run. Columns that were read earlier may lack some of their values. It is in milliseconds since 1970.
	ReportedAt int64 `json:"reported_at,omitempty"`
}

func revisionEventOf(now revision, isRunning bool) revisionEvent {
	if isRunning {
		return revisionEvent{now, time.Now().UnixMilli()}
	}
	return revisionEvent{Revision: now}
}

// publishRevisions follows several sweeps.
func publishRevisions(ctx context.Context, c *coordinator.Coordinator, ids []sweeps.SweepID, publish func([]byte)) {
	for {
		now, isRunning, err := currentRevision(c, ids...)
		if err != nil {
			return
		}
		b, _ := json.Marshal(revisionEventOf(now, isRunning)) // numbers always encode
		publish(b)
		if !waitForChange(ctx, c, now, ids...) {
			return
		}
	}
}

// progressEvent is the message about a sweep that has changed.
type progressEvent struct {
	revisionEvent
	Sweep         sweepSummary  `json:"sweep"`
	RunningTrials []results.Row `json:"running"` // at most 100
	EndedTrials   []results.Row `json:"ended"`   // since the last message; null if there were more than maxEndedPerEvent, or some may be missing
	// Updates has what the rows leave out, by the trial's index; null if EndedTrials is.
	Updates        map[int64]trialUpdate `json:"more"`
	Notes          []string              `json:"notes"`
	Warnings       []apijson.Warning     `json:"warnings"`
	Workers        int                   `json:"workers"`
	Slots          int                   `json:"slots"`
	CooldownMillis int64                 `json:"rest"` // for so many milliseconds the page should send no requests on its own
}

// maxEndedPerEvent bounds the ended trials in a message. A tab that lacks trials requests all columns again.
const maxEndedPerEvent = 300

// publishSweepProgress follows one sweep.
func (s *Server) publishSweepProgress(ctx context.Context, c *coordinator.Coordinator, ids []sweeps.SweepID, publish func([]byte)) {
	missed := false // trials may have ended that no message contained
	for {
		var last revision
		err := c.Watch(ctx, string(ids[0]), func(p *sweeps.Progress) error {
			m, err := s.progressEventOf(ctx, c, p, !missed && len(p.EndedTrials) <= maxEndedPerEvent)
			if err != nil {
				return err
			}
			missed, last = false, m.Revision
			b, err := marshalWithout(m, c.SecretsOf(p.Sweep))
			if err != nil {
				return err
			}
			publish(b)
			if len(p.EndedTrials) > maxEndedPerEvent { // trials end faster than tabs can follow: the counts are enough, once a second
				retry.Wait(ctx, homeInterval)
			}
			return nil
		})
		// The sweep has ended, but users may still edit, tag or rerun it.
		if err != nil || !waitForChange(ctx, c, last, ids...) {
			return
		}
		missed = true
	}
}

func (s *Server) progressEventOf(ctx context.Context, c *coordinator.Coordinator, p *sweeps.Progress, listsEnded bool) (*progressEvent, error) {
	annotations, err := c.Annotations(p.ID)
	if err != nil {
		return nil, err
	}
	m := &progressEvent{
		revisionEvent: revisionEventOf(revisionOf(p.Sweep, annotations), p.Counts.Running > 0),
		Sweep:         s.liveSummaryOf(ctx, c, &p.SweepStatus), RunningTrials: []results.Row{}, Workers: p.Workers, Slots: p.Slots,
		Notes: append([]string{}, p.AllWarnings.Notes()...), Warnings: apijson.FromWarnings(p.AllWarnings),
	}
	if !p.State.Terminal() {
		m.CooldownMillis = s.throttle.remainingCooldown().Milliseconds()
	}
	file, err := spec.ParseSweep(p.Sweep)
	if err != nil {
		return m, nil //nolint:nilerr // its state can still be followed, and its columns report the error
	}
	now, objectives := time.Now(), results.ObjectivesOf(file)
	m.RunningTrials = rowsOf(p.Running, objectives, now)
	if !listsEnded {
		return m, nil
	}
	ended := make([]*sweeps.Trial, len(p.EndedTrials))
	for i, t := range p.EndedTrials { // the output of running trials would have to be parsed for every message
		if ended[i], err = c.WithAllMetrics(p.Sweep, t); err != nil {
			return nil, err
		}
	}
	m.EndedTrials = rowsOf(ended, objectives, now)
	m.Updates, err = trialUpdates(results.Source{Name: p.Name, File: file}, slices.Concat(p.Running, ended), now)
	return m, err
}

// trialUpdate has the latest values of a trial, which a page shows until it has loaded them with the columns.
type trialUpdate struct {
	Class         sweeps.Class `json:"class,omitempty"`
	Start         int64        `json:"start"` // in nanoseconds since 1970
	Step          *int64       `json:"last_step,omitempty"`
	Kind          float64      `json:"kind"`
	Eligible      float64      `json:"eligible"`
	Configuration float64      `json:"configuration"`
	// Cells has the other columns by name: a number, or the literal of a category.
	Cells map[string]any `json:"cells"`
}

// trialUpdates reads the trials as the columns do, so that the two cannot disagree.
func trialUpdates(source results.Source, all []*sweeps.Trial, now time.Time) (map[int64]trialUpdate, error) {
	latest := map[int64]*sweeps.Trial{}
	for _, t := range all {
		if earlier := latest[t.Index]; earlier == nil || t.Attempt >= earlier.Attempt {
			latest[t.Index] = t
		}
	}
	trials := slices.SortedFunc(maps.Values(latest), func(a, b *sweeps.Trial) int { return cmp.Compare(a.Index, b.Index) })
	var err error
	if source.Batches, err = results.TrialsOf(trials).ByColumn(); err != nil {
		return nil, err
	}
	d := results.NewDataset(source, now)
	columns, err := d.DataWith(d.Fields.Params())
	if err != nil {
		return nil, err
	}
	updates := map[int64]trialUpdate{}
	for row, t := range trials {
		u := trialUpdate{Class: t.Outcome.Class, Start: t.Started.UnixNano(), Cells: map[string]any{}}
		if summary, has := t.Shown().Metrics[source.File.Objective.Name]; has {
			u.Step = &summary.LastStep
		}
		facts := map[string]*float64{results.OfKind: &u.Kind, results.OfEligible: &u.Eligible, results.OfConfiguration: &u.Configuration}
		for _, c := range columns {
			switch v := c.Values[row]; {
			case facts[c.Kind] != nil:
				*facts[c.Kind] = v
			case c.Literals != nil && v >= 0:
				u.Cells[c.Name] = c.Literals[int(v)]
			default:
				u.Cells[c.Name] = results.Number(v)
			}
		}
		updates[t.Index] = u
	}
	return updates, nil
}

func rowsOf(trials []*sweeps.Trial, objectives results.Objectives, now time.Time) []results.Row {
	rows := make([]results.Row, 0, len(trials))
	for _, t := range trials {
		rows = append(rows, results.FromTrial(t, objectives, now))
	}
	return rows
}
