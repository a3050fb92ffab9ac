package diagnose

import (
	"fmt"
	"slices"
	"time"

	"swath/coordinator/explain"
	"swath/sweeps"
)

// Users are told when a running trial last printed something, and which trials may hang. [sweeps.Pace] has the rules.

// lastReport is when a running trial last reported a point. All its points are read to find out.
//
// Compatibility: needed for releases up to 583e855c.
type lastReport struct {
	points    int64 // how many there were
	at        time.Time
	checkedAt time.Time
}

// lastReportTime returns when a running trial reported its last point, correct to half a minute; zero if it has none.
func (c *Checks) lastReportTime(t *sweeps.Trial, now time.Time) (time.Time, error) {
	points := int64(0)
	for _, s := range t.Metrics {
		points += s.Count
	}
	r, known := c.reports.Get(t.LatestAttempt())
	switch {
	case points == 0:
		return time.Time{}, nil
	case known && r.points == points:
		return r.at, nil
	case known && now.Sub(r.checkedAt) < 30*time.Second:
		return now, nil // points have arrived since that recent check
	}
	r = lastReport{points: points, checkedAt: now}
	err := c.Metrics.Read(t.LatestAttempt(), "", func(p sweeps.Point) bool {
		if p.Time.After(r.at) {
			r.at = p.Time
		}
		return true
	})
	if err != nil {
		return time.Time{}, fmt.Errorf("read the metrics of trial %s: %w", t.ID, err)
	}
	c.reports.Put(t.LatestAttempt(), r)
	return r.at, nil
}

// lastOutput is the end of what a running trial has printed.
type lastOutput struct {
	stream string
	size   int64     // of the stream
	at     time.Time // zero if the trial has printed nothing
}

func (c *Checks) lastOutput(t *sweeps.Trial) (last lastOutput, err error) {
	for _, stream := range []string{"stdout", "stderr"} {
		size, at, err := c.Logs.Stat(t.LatestAttempt(), stream)
		if err != nil {
			return last, fmt.Errorf("inspect the output of trial %s: %w", t.ID, err)
		}
		if at.After(last.at) {
			last = lastOutput{stream, size, at}
		}
	}
	return last, nil
}

// readLastLine reads the last line of the output.
func (c *Checks) readLastLine(t *sweeps.Trial, last lastOutput) (string, error) {
	if last.at.IsZero() {
		return "", nil
	}
	const maxBytes = 4 << 10
	end, err := c.Logs.Read(t.LatestAttempt(), last.stream, max(0, last.size-maxBytes), maxBytes)
	if err != nil {
		return "", fmt.Errorf("read the output of trial %s: %w", t.ID, err)
	}
	return explain.LastLine(string(end)), nil
}

// ExplainOutput says when a running trial last printed something.
func (c *Checks) ExplainOutput(t *sweeps.Trial) (string, error) {
	output, err := c.lastOutput(t)
	if err != nil {
		return "", err
	}
	line, err := c.readLastLine(t, output)
	return explain.LastOutput(t, c.Now(), output.at, line), err
}

// paceOf returns the pace of a running trial. If its worker is too old to measure it, the times of its stored output stand in.
func (c *Checks) paceOf(t *sweeps.Trial) (sweeps.Pace, error) {
	pace, isMeasured := c.paces.Get(t.LatestAttempt())
	now := c.Now()
	// A new coordinator has yet to receive the output, and the measurements.
	observed := sweeps.Pace{}.Update(sweeps.Activity{Age: min(t.Duration(now), now.Sub(c.created))}, nil)
	if isMeasured || !observed.MayHang() {
		return pace, nil
	}
	// Compatibility: needed for releases up to 583e855c.
	output, err := c.lastOutput(t)
	if err != nil {
		return pace, err
	}
	reported, err := c.lastReportTime(t, now)
	last := slices.MaxFunc([]time.Time{output.at, reported, t.Started}, time.Time.Compare)
	pace = pace.Update(sweeps.Activity{Ref: t.LatestAttempt(), Age: t.Duration(now), Silence: now.Sub(last)}, t.Metrics)
	c.estimatedPaces.Put(pace.Ref, pace)
	return pace, err
}

// describeHang says why a running trial may hang; empty if it does not.
func (c *Checks) describeHang(sw *sweeps.Sweep, t *sweeps.Trial) (string, error) {
	pace, err := c.paceOf(t)
	if err != nil || !pace.MayHang() {
		return "", err
	}
	finished, err := c.FinishedTrials(sw)
	longestPause, _ := c.pauses.Get(sw.ID)
	isSilent := pace.IsSilent(longestPause)
	if err != nil || (!isSilent && !pace.IsStuck(finished)) {
		return "", err
	}
	output, err := c.lastOutput(t)
	if err != nil {
		return "", err
	}
	line, err := c.readLastLine(t, output)
	return explain.Hang(sw, t, pace, isSilent, line), err
}

// HangWarnings names the running trials that may hang.
func (c *Checks) HangWarnings(sw *sweeps.Sweep, running []*sweeps.Trial) (list sweeps.Warnings) {
	for _, t := range running {
		text, err := c.describeHang(sw, t)
		if err != nil {
			c.Log.Warn("cannot check whether a trial hangs", "sweep", sw.Name, "err", err)
		}
		if text != "" {
			w := sweeps.NewWarning(sweeps.WarnSilent, text)
			w.Trial = t.Index
			list.Add(w)
		}
	}
	return list
}
