package diagnose

import (
	"fmt"
	"slices"
	"time"

	"swath/coordinator/explain"
	"swath/sweeps"
)

// A trial that hangs looks like one that works: its process lives. So users are told when a running trial last printed or
// reported something, and the status names trials that have been silent for unusually long.

const (
	// minSilence and silenceFactor decide when the status names a trial: it has been silent for minSilence, and silenceFactor times as
	// long as it took for a point so far.
	minSilence    = 5 * time.Minute
	silenceFactor = 10
	// minSilenceWithoutPoints is how long a trial that has never reported a point must be silent.
	minSilenceWithoutPoints = 30 * time.Minute
)

// lastReport is when a running trial last reported a point. All its points are read to find out.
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

// describeSilence returns a remark on a running trial that may hang; empty for any other.
func (c *Checks) describeSilence(sw *sweeps.Sweep, t *sweeps.Trial) (string, error) {
	now := c.Now()
	if t.Started.IsZero() || now.Sub(t.Started) < minSilence {
		return "", nil
	}
	output, err := c.lastOutput(t)
	if err != nil || now.Sub(output.at) < minSilence {
		return "", err
	}
	reported, err := c.lastReportTime(t, now)
	if err != nil {
		return "", err
	}
	last := slices.MaxFunc([]time.Time{output.at, reported, t.Started}, time.Time.Compare)
	steps := int64(0)
	for _, s := range t.Metrics {
		steps = max(steps, s.Count)
	}
	limit := minSilenceWithoutPoints
	if steps > 0 {
		limit = max(minSilence, silenceFactor*last.Sub(t.Started)/time.Duration(steps))
	}
	if now.Sub(last) < limit {
		return "", nil
	}
	line, err := c.readLastLine(t, output)
	return explain.Silence(sw, t, now.Sub(last), line), err
}

// DescribeSilentTrials describes some of the running trials that may hang.
func (c *Checks) DescribeSilentTrials(sw *sweeps.Sweep, running []*sweeps.Trial) (remarks []string) {
	const maxRemarks = 3
	for _, t := range running {
		remark, err := c.describeSilence(sw, t)
		if err != nil {
			c.Log.Warn("cannot check whether a trial hangs", "sweep", sw.Name, "err", err)
		}
		if remark != "" {
			remarks = append(remarks, remark)
			if len(remarks) == maxRemarks {
				break
			}
		}
	}
	return remarks
}
