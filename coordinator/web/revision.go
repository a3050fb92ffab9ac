package web

import (
	"context"
	"fmt"
	"hash/crc32"

	"swath/coordinator"
	"swath/internal/retry"
	"swath/sweeps"
)

// revision identifies the state of some sweeps, apart from what their running trials report. The stream and the columns both have one,
// so a page can tell whether its columns are behind.
type revision struct {
	Settings    uint32 `json:"settings"` // changes if the values of ended trials may have changed
	Annotations uint32 `json:"annotations"`
	Progress    uint32 `json:"progress"`
}

func revisionOf(sw *sweeps.Sweep, annotations map[int64]sweeps.Annotation) revision {
	checksum := func(values ...any) uint32 { return crc32.ChecksumIEEE(fmt.Appendln(nil, values...)) }
	return revision{
		Settings:    checksum(sw.ID, sw.Name, len(sw.Versions), sw.Remeasurements, sw.MixAcceptedAt.UnixNano()),
		Annotations: checksum(annotations),
		Progress:    checksum(sw.State, sw.Counts, sw.Ended.UnixNano()),
	}
}

// plus returns the revision of the sweeps of both.
func (r revision) plus(other revision) revision {
	return revision{31*r.Settings + other.Settings, 31*r.Annotations + other.Annotations, 31*r.Progress + other.Progress}
}

// currentRevision returns the revision of some sweeps, and whether any of their trials is running.
func currentRevision(c *coordinator.Coordinator, ids ...sweeps.SweepID) (now revision, isRunning bool, err error) {
	for _, id := range ids {
		sw, err := c.SweepRecord(id)
		if err != nil {
			return now, false, err
		}
		annotations, err := c.Annotations(id)
		if err != nil {
			return now, false, err
		}
		now, isRunning = now.plus(revisionOf(sw, annotations)), isRunning || sw.Counts.Running > 0
	}
	return now, isRunning, nil
}

// waitForChange polls until the sweeps have another revision, or a running trial. It reports false if ctx is done, or a sweep is gone.
func waitForChange(ctx context.Context, c *coordinator.Coordinator, known revision, ids ...sweeps.SweepID) bool {
	for retry.Wait(ctx, homeInterval) {
		if now, isRunning, err := currentRevision(c, ids...); err != nil || isRunning || now != known {
			return err == nil
		}
	}
	return false
}
