package coordinator

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// UsageByUser returns each user's current usage and usage over a span of days; see sweeps.FirstDay. If no coordinator runs on the
// home, current usage is zero.
func (c *Coordinator) UsageByUser(ctx context.Context, span string) ([]sweeps.UserUsage, error) {
	now := c.cfg.Now()
	first, err := sweeps.FirstDay(span, now)
	if err != nil {
		return nil, err
	}
	using := map[string]*sweeps.UserUsage{}
	since, _ := time.ParseInLocation(time.DateOnly, first, now.Location()) // the zero time for all days
	if err := c.readInLoop(ctx, func(s *dispatch.State) { using = s.CurrentUsage(now, since) }); err != nil && !errors.Is(err, errNotRunning) {
		return nil, err
	}
	days, err := c.store.DailyUsage(first)
	if err != nil {
		return nil, err
	}
	for _, d := range days {
		if using[d.By] == nil {
			using[d.By] = &sweeps.UserUsage{}
		}
		u := using[d.By]
		u.Trials += d.Trials
		u.Slots += d.Slots
		u.GPUs += d.GPUs
	}
	var list []sweeps.UserUsage
	for _, by := range slices.Sorted(maps.Keys(using)) {
		u := using[by]
		u.By = by
		u.Day = first
		u.Quota = c.cfg.Dispatch.QuotaOf(by)
		list = append(list, *u)
	}
	slices.SortStableFunc(list, func(a, b sweeps.UserUsage) int { return cmp.Compare(b.Slots, a.Slots) })
	return list, nil
}
