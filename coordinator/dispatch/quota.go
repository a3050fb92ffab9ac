package dispatch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"swath/internal/plural"
	"swath/sweeps"
)

// usageLedger holds per-user usage. Changes carries it to the store, a day at a time.
type usageLedger struct {
	unsavedUsage map[userDay]*sweeps.DailyUsage // since the last TakeChanges
	today        day
	month        string                   // such as 2026-12
	gpuTime      map[string]time.Duration // GPU time of the trials that ended in the month, by user
	// chargedUntil has the running attempts that were presumed lost and charged then, or for which a neighbor has paid. It is not stored, so a restart counts that time twice.
	chargedUntil map[sweeps.TrialKey]time.Time
}

type userDay struct{ day, user string }

// day is a day with its name, such as 2026-12-21, and the instants at which it begins and ends.
type day struct {
	name         string
	begins, ends time.Time
}

func dayOf(t time.Time) day {
	midnight := func(after int) time.Time {
		y, m, d := t.Date()
		at := time.Date(y, m, d+after, 0, 0, 0, 0, t.Location())
		if at.Hour() == 23 { // summer time begins at midnight, so the day begins at one o'clock
			at = at.Add(time.Hour)
		}
		return at
	}
	return day{sweeps.DayOf(t), midnight(0), midnight(1)}
}

func (d day) contains(t time.Time) bool { return !t.Before(d.begins) && t.Before(d.ends) }

// RestoreUsage tells the dispatcher how many GPU hours each user had used before the coordinator started.
func (s *State) RestoreUsage(now time.Time, list []sweeps.DailyUsage) {
	s.ledger.advanceDay(now)
	for _, u := range list {
		s.ledger.addGPUTime(u.Day, u.By, u.GPUs)
	}
}

// advanceDay begins a new day, and a new month, if the present one is over.
func (l *usageLedger) advanceDay(now time.Time) {
	if l.today.contains(now) {
		return
	}
	l.today = dayOf(now)
	if month := now.Format("2006-01"); l.month != month {
		l.month, l.gpuTime = month, map[string]time.Duration{}
	}
}

func (l *usageLedger) addGPUTime(day, by string, gpus time.Duration) {
	const monthLength = len("2006-01")
	if len(day) > monthLength && day[:monthLength] == l.month {
		l.gpuTime[by] += gpus
	}
}

// unchargedSince returns the time from which a trial's latest attempt is still to be charged.
func (l *usageLedger) unchargedSince(t *sweeps.Trial) time.Time {
	return maxTime(t.Started, l.chargedUntil[t.TrialKey])
}

// unchargedSinceOn is unchargedSince for a trial on a worker. The trials on a shared GPU owe its time together.
func (l *usageLedger) unchargedSinceOn(w *worker, t *sweeps.Trial) time.Time {
	since := l.unchargedSince(t)
	for _, other := range w.sharedGPUOf(t).neighborsOf(t) {
		if from := l.unchargedSince(other); !other.Started.IsZero() && from.Before(since) {
			since = from
		}
	}
	return since
}

// beginCharging returns the time from which an attempt is charged up to its end. Its neighbors on a shared GPU then owe only the time after that.
func (l *usageLedger) beginCharging(w *worker, t *sweeps.Trial, ended time.Time) time.Time {
	since := l.unchargedSinceOn(w, t)
	for _, other := range w.sharedGPUOf(t).neighborsOf(t) {
		if !t.Started.IsZero() {
			l.chargedUntil[other.TrialKey] = maxTime(l.chargedUntil[other.TrialKey], ended)
		}
	}
	return since
}

// recordUsage records what an attempt that has ended used from a time on, on each day that it ran.
func (s *State) recordUsage(now, since time.Time, sw *sweep, t *sweeps.Trial, slots int, gpus float64) {
	l := &s.ledger
	delete(l.chargedUntil, t.TrialKey)
	if t.Started.IsZero() {
		return
	}
	l.advanceDay(now)
	usageOn := func(d day) *sweeps.DailyUsage {
		key := userDay{d.name, sw.By}
		if l.unsavedUsage == nil {
			l.unsavedUsage = map[userDay]*sweeps.DailyUsage{}
		}
		if l.unsavedUsage[key] == nil {
			l.unsavedUsage[key] = &sweeps.DailyUsage{By: sw.By, Day: d.name}
		}
		return l.unsavedUsage[key]
	}
	d := l.today
	for from := since; from.Before(t.Ended); from = d.ends {
		if !d.contains(from) {
			d = dayOf(from.In(now.Location()))
		}
		to := t.Ended
		if to.After(d.ends) {
			to = d.ends
		}
		ran, u := to.Sub(from), usageOn(d)
		u.Slots += ran * time.Duration(slots)
		u.GPUs += scaleDuration(ran, gpus)
		l.addGPUTime(d.name, sw.By, scaleDuration(ran, gpus))
	}
	if t.State.Terminal() {
		if !d.contains(t.Ended) {
			d = dayOf(t.Ended.In(now.Location()))
		}
		usageOn(d).Trials++
	}
}

func scaleDuration(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// takeUsage returns what was used since the last call.
func (s *State) takeUsage() (list []sweeps.DailyUsage) {
	for _, key := range slices.SortedFunc(maps.Keys(s.ledger.unsavedUsage), func(a, b userDay) int {
		return cmp.Or(cmp.Compare(a.day, b.day), cmp.Compare(a.user, b.user))
	}) {
		list = append(list, *s.ledger.unsavedUsage[key])
	}
	clear(s.ledger.unsavedUsage)
	return list
}

// countGPUsOf is how many GPUs a running trial has; a share counts as a part.
func (s *State) countGPUsOf(t *sweeps.Trial) (n float64) {
	for _, m := range machinesOf(t) {
		n += sweeps.CountGPUs(s.workers[m.Worker].gpuShares[t.TrialKey])
	}
	return n
}

// CurrentUsage returns what the running trials of each user have now, and used since an instant.
func (s *State) CurrentUsage(now, since time.Time) map[string]*sweeps.UserUsage {
	using := map[string]*sweeps.UserUsage{}
	for _, sw := range s.sweepOrder {
		if using[sw.By] == nil {
			using[sw.By] = &sweeps.UserUsage{DailyUsage: sweeps.DailyUsage{By: sw.By}}
		}
		u := using[sw.By]
		for _, t := range sw.running {
			w := s.workers[t.Worker]
			if g := w.sharedGPUOf(t); w.isQueued(t) || (g != nil && g.trials[0] != t) {
				continue
			}
			gpus, slots := s.countGPUsOf(t), slotCost(sw.requestOf(t).needs)
			u.SlotsNow += slots
			u.GPUsNow += gpus
			if ran := now.Sub(maxTime(s.ledger.unchargedSinceOn(w, t), since)); !t.Started.IsZero() && ran > 0 {
				u.Slots += ran * time.Duration(slots)
				u.GPUs += scaleDuration(ran, gpus)
			}
		}
	}
	return using
}

// QuotaOf returns the quota of a user.
func (c Config) QuotaOf(by string) sweeps.Quota {
	if l, own := c.Quotas[by]; own {
		return l
	}
	return c.Quotas[sweeps.AllUsers]
}

// updateGPUUsage computes the usage of users with quotas. It looks at their running trials only if there are limits on GPUs.
func (s *State) updateGPUUsage(now time.Time) {
	s.gpuUsage = nil
	for _, l := range s.cfg.Quotas {
		if l.GPUs > 0 || l.GPUHours > 0 {
			s.ledger.advanceDay(now)
			begun, _ := time.ParseInLocation("2006-01", s.ledger.month, now.Location())
			s.gpuUsage = s.CurrentUsage(now, begun)
			return
		}
	}
}

// quotaBlockReason says which limit keeps the sweep's user from another trial of it; empty if none does.
func (s *State) quotaBlockReason(sw *sweep) string {
	if len(s.cfg.Quotas) == 0 {
		return ""
	}
	why, _ := s.quotaViolation(sw)
	if why != "" {
		return why
	}
	// Otherwise small trials of a lower priority would always take what a large one waits for.
	for _, other := range s.sweepOrder {
		if other.By == sw.By && other.policy.Priority > sw.policy.Priority && other.hasUnassignedTrials() && !other.isAtMaxConcurrent() && s.isDispatching(other) {
			if _, isTemporary := s.quotaViolation(other); isTemporary {
				return fmt.Sprintf("sweep %s of priority %d waits for the same quota of %s", other.Name, other.policy.Priority, userDisplayName(sw.By))
			}
		}
	}
	return ""
}

// quotaViolation says which limit a trial of the sweep would break now; empty if none. isTemporary reports whether the user is
// below the limit again when enough trials have ended.
func (s *State) quotaViolation(sw *sweep) (why string, isTemporary bool) {
	quota, who := s.cfg.QuotaOf(sw.By), userDisplayName(sw.By)
	if has, wants := s.userShares[sw.By].slots, sw.nextSlotCost(); quota.Slots > 0 && has+wants > quota.Slots {
		return fmt.Sprintf("%s has %s, a trial of the sweep needs %d, and the quota is %d", who, plural.Count(has, "slot"), wants, quota.Slots), wants <= quota.Slots
	}
	wants := sw.gpusPerTrial(sw.request.needs)
	if wants == 0 || (quota.GPUs == 0 && quota.GPUHours == 0) {
		return "", false
	}
	var has sweeps.UserUsage
	if u := s.gpuUsage[sw.By]; u != nil {
		has = *u
	}
	if why := s.gpuHoursViolation(sw); why != "" {
		return why, false
	}
	if quota.GPUs > 0 && has.GPUsNow+wants > quota.GPUs+gpuShareTolerance {
		return fmt.Sprintf("%s has %.3g GPUs, a trial of the sweep needs %.3g, and the quota is %.3g", who, has.GPUsNow, wants, quota.GPUs), wants <= quota.GPUs+gpuShareTolerance
	}
	return "", false
}

// gpuHoursViolation says that the sweep's user has no GPU hours left; empty otherwise.
func (s *State) gpuHoursViolation(sw *sweep) string {
	used, quota := s.ledger.gpuTime[sw.By], s.cfg.QuotaOf(sw.By).GPUHours
	if u := s.gpuUsage[sw.By]; u != nil {
		used += u.GPUs
	}
	if quota == 0 || used.Hours() < quota {
		return ""
	}
	return fmt.Sprintf("%s has used %.1f GPU hours this month, and the quota is %.6g", userDisplayName(sw.By), used.Hours(), quota)
}

// gpuShareTolerance is the tolerance for sums of GPU shares.
const gpuShareTolerance = 1e-6

// exceedsQuota reports whether a request alone is more than the sweep's user may have.
func (s *State) exceedsQuota(sw *sweep, needs sweeps.Resources) bool {
	quota := s.cfg.QuotaOf(sw.By)
	tooManySlots := quota.Slots > 0 && slotCost(needs) > quota.Slots
	tooManyGPUs := quota.GPUs > 0 && sw.gpusPerTrial(needs) > quota.GPUs+gpuShareTolerance
	return tooManySlots || tooManyGPUs
}

// gpusPerTrial is how many GPUs a trial of the sweep gets. If the file only names GPU memory, a whole one is assumed.
func (sw *sweep) gpusPerTrial(needs sweeps.Resources) float64 {
	if !needs.WantsGPU() && (len(sw.request.suitableWorkers.list) == 0 || !sw.request.suitableWorkers.list[0].w.ImpliesGPU(needs)) {
		return 0
	}
	if needs.GPUs == 0 {
		needs.GPUs = 1
	}
	return needs.GPUs * float64(sw.machinesPerTrial())
}

// QuotaReasons reports which quota each user has reached, if any.
func (s *State) QuotaReasons() map[sweeps.SweepID]string {
	if len(s.cfg.Quotas) == 0 {
		return nil
	}
	why := map[sweeps.SweepID]string{}
	for _, sw := range s.sweepOrder {
		if s.isDispatching(sw) && sw.hasUnassignedTrials() {
			if text := s.quotaBlockReason(sw); text != "" {
				why[sw.ID] = text
			}
		}
	}
	return why
}
