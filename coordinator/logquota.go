package coordinator

import (
	"context"
	"slices"
	"time"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// enforceLogQuota keeps the output of all trials together within the quota. It runs beside the loop.
func (c *Coordinator) enforceLogQuota(ctx context.Context) {
	const every = 10 * time.Minute
	for c.cfg.LogQuota > 0 && sleep(ctx, every) && ctx.Err() == nil {
		if err := c.ShortenLogs(ctx); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("cannot shorten the output of earlier trials", "err", err)
		}
	}
}

// ShortenLogs removes the middle of long output if all output together exceeds the quota: that of trials that finished, in sweeps that have
// ended, the earliest sweep first. The output of failed trials stays.
func (c *Coordinator) ShortenLogs(ctx context.Context) error {
	size, err := c.logs.Size(ctx)
	if err != nil || size <= c.cfg.LogQuota {
		return err
	}
	list, err := c.store.Sweeps()
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(sw *sweeps.Sweep) bool { return !sw.State.Terminal() })
	slices.SortFunc(list, func(a, b *sweeps.Sweep) int { return a.Ended.Compare(b.Ended) })
	freed := int64(0)
	for _, sw := range list {
		if size-freed <= c.cfg.LogQuota-c.cfg.LogQuota/10 {
			break
		}
		spared := map[int64]bool{}
		err := c.store.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
			if t.State != sweeps.TrialFinished {
				spared[t.Index] = true
			}
			return true
		})
		if err != nil {
			return err
		}
		n, err := c.logs.Shorten(sw.ID, func(index int64) bool { return spared[index] || ctx.Err() != nil })
		freed += n
		if err != nil {
			return err
		}
	}
	if freed > 0 {
		c.cfg.Log.Info("shortened the output of earlier trials", "freed", bytesize.Format(freed), "quota", bytesize.Format(c.cfg.LogQuota))
	}
	return nil
}
