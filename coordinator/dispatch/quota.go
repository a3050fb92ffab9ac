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

// ledger holds per-user usage. Changes carries it to the store, a day at a time.
type ledger struct {
	fresh map[ownedDay]*sweeps.PersonDay // since the last TakeChanges
	today day
	month string                   // such as 2026-12
	gpus  map[string]time.Duration // GPU time of the trials that ended in the month, by user
	// chargedUntil has the running attempts that were presumed lost and charged then. It is not stored, so a restart counts that time twice.
	chargedUntil map[sweeps.TrialKey]time.Time
}

type ownedDay struct{ day, by string }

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

func (d day) has(t time.Time) bool { return !t.Before(d.begins) && t.Before(d.ends) }

// RestoreUsage tells the dispatcher how many GPU hours each user had used before the coordinator started.
func (s *State) RestoreUsage(now time.Time, list []sweeps.PersonDay) {
	s.ledger.turn(now)
	for _, u := range list {
		s.ledger.spend(u.Day, u.By, u.GPUs)
	}
}

// turn begins a new day, and a new month, if the present one is over.
func (l *ledger) turn(now time.Time) {
	if l.today.has(now) {
		return
	}
	l.today = dayOf(now)
	if month := now.Format("2006-01"); l.month != month {
		l.month, l.gpus = month, map[string]time.Duration{}
	}
}

func (l *ledger) spend(day, by string, gpus time.Duration) {
	if len(day) > 7 && day[:7] == l.month {
		l.gpus[by] += gpus
	}
}

// unchargedSince returns the time from which a trial's latest attempt is still to be charged.
func (l *ledger) unchargedSince(t *sweeps.Trial) time.Time {
	return latest(t.Started, l.chargedUntil[t.TrialKey])
}

// charge records what an attempt that has ended used, on each day that it ran.
func (s *State) charge(now time.Time, sw *sweep, t *sweeps.Trial, slots int, gpus float64) {
	l := &s.ledger
	since := l.unchargedSince(t)
	delete(l.chargedUntil, t.TrialKey)
	if t.Started.IsZero() {
		return
	}
	l.turn(now)
	on := func(d day) *sweeps.PersonDay {
		key := ownedDay{d.name, sw.By}
		if l.fresh == nil {
			l.fresh = map[ownedDay]*sweeps.PersonDay{}
		}
		if l.fresh[key] == nil {
			l.fresh[key] = &sweeps.PersonDay{By: sw.By, Day: d.name}
		}
		return l.fresh[key]
	}
	d := l.today
	for from := since; from.Before(t.Ended); from = d.ends {
		if !d.has(from) {
			d = dayOf(from.In(now.Location()))
		}
		to := t.Ended
		if to.After(d.ends) {
			to = d.ends
		}
		ran, u := to.Sub(from), on(d)
		u.Slots += ran * time.Duration(slots)
		u.GPUs += scale(ran, gpus)
		l.spend(d.name, sw.By, scale(ran, gpus))
	}
	if t.State.Terminal() {
		if !d.has(t.Ended) {
			d = dayOf(t.Ended.In(now.Location()))
		}
		on(d).Trials++
	}
}

func scale(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// takeUsage returns what was used since the last call.
func (s *State) takeUsage() (list []sweeps.PersonDay) {
	for _, key := range slices.SortedFunc(maps.Keys(s.ledger.fresh), func(a, b ownedDay) int {
		return cmp.Or(cmp.Compare(a.day, b.day), cmp.Compare(a.by, b.by))
	}) {
		list = append(list, *s.ledger.fresh[key])
	}
	clear(s.ledger.fresh)
	return list
}

// gpusOf is how many GPUs a running trial has; a share counts as a part.
func (s *State) gpusOf(t *sweeps.Trial) (n float64) {
	for _, m := range machinesOf(t) {
		n += sweeps.CountGPUs(s.workers[m.Worker].places[t.TrialKey])
	}
	return n
}

// Using returns what the running trials of each user have now, and used since an instant.
func (s *State) Using(now, since time.Time) map[string]*sweeps.PersonUsage {
	using := map[string]*sweeps.PersonUsage{}
	for _, sw := range s.order {
		if using[sw.By] == nil {
			using[sw.By] = &sweeps.PersonUsage{PersonDay: sweeps.PersonDay{By: sw.By}}
		}
		u := using[sw.By]
		for _, t := range sw.running {
			if s.workers[t.Worker].isQueued(t) {
				continue
			}
			gpus, slots := s.gpusOf(t), places(sw.requestOf(t).needs)
			u.SlotsNow += slots
			u.GPUsNow += gpus
			if ran := now.Sub(latest(s.ledger.unchargedSince(t), since)); !t.Started.IsZero() && ran > 0 {
				u.Slots += ran * time.Duration(slots)
				u.GPUs += scale(ran, gpus)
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
	return c.Quotas[sweeps.Everybody]
}

// countLimited computes the usage of users with quotas. It looks at their running trials only if there are limits on GPUs.
func (s *State) countLimited(now time.Time) {
	s.gpus = nil
	for _, l := range s.cfg.Quotas {
		if l.GPUs > 0 || l.GPUHours > 0 {
			s.ledger.turn(now)
			begun, _ := time.ParseInLocation("2006-01", s.ledger.month, now.Location())
			s.gpus = s.Using(now, begun)
			return
		}
	}
}

// limited says which limit keeps the sweep's user from another trial of it; empty if none does.
func (s *State) limited(sw *sweep) string {
	if len(s.cfg.Quotas) == 0 {
		return ""
	}
	why, _ := s.overQuota(sw)
	if why != "" {
		return why
	}
	// Otherwise small trials of a lower priority would always take what a large one waits for.
	for _, other := range s.order {
		if other.By == sw.By && other.policy.Priority > sw.policy.Priority && other.hasMore() && !other.full() && s.handsOut(other) {
			if _, passes := s.overQuota(other); passes {
				return fmt.Sprintf("sweep %s of priority %d waits for the same quota of %s", other.Name, other.policy.Priority, nameOf(sw.By))
			}
		}
	}
	return ""
}

// overQuota says which limit a trial of the sweep would break now; empty if none. passes reports whether the user is
// below the limit again when enough trials have ended.
func (s *State) overQuota(sw *sweep) (why string, passes bool) {
	l, who := s.cfg.QuotaOf(sw.By), nameOf(sw.By)
	if has, wants := s.people[sw.By].slots, sw.places(); l.Slots > 0 && has+wants > l.Slots {
		return fmt.Sprintf("%s has %s, a trial of the sweep needs %d, and the quota is %d", who, plural.Count(has, "slot"), wants, l.Slots), wants <= l.Slots
	}
	wants := sw.wantsGPUs(sw.request.needs)
	if wants == 0 || (l.GPUs == 0 && l.GPUHours == 0) {
		return "", false
	}
	var has sweeps.PersonUsage
	if u := s.gpus[sw.By]; u != nil {
		has = *u
	}
	if used := (has.GPUs + s.ledger.gpus[sw.By]).Hours(); l.GPUHours > 0 && used >= l.GPUHours {
		return fmt.Sprintf("%s has used %.1f GPU hours this month, and the quota is %.6g", who, used, l.GPUHours), false
	}
	if l.GPUs > 0 && has.GPUsNow+wants > l.GPUs+rounding {
		return fmt.Sprintf("%s has %.3g GPUs, a trial of the sweep needs %.3g, and the quota is %.3g", who, has.GPUsNow, wants, l.GPUs), wants <= l.GPUs+rounding
	}
	return "", false
}

// rounding is the tolerance for sums of GPU shares.
const rounding = 1e-6

// exceedsQuota reports whether a request alone is more than the sweep's user may have.
func (s *State) exceedsQuota(sw *sweep, needs sweeps.Resources) bool {
	l := s.cfg.QuotaOf(sw.By)
	tooManySlots := l.Slots > 0 && places(needs) > l.Slots
	tooManyGPUs := l.GPUs > 0 && sw.wantsGPUs(needs) > l.GPUs+rounding
	return tooManySlots || tooManyGPUs
}

// wantsGPUs is how many GPUs a trial of the sweep gets. If the file only names GPU memory, a whole one is assumed.
func (sw *sweep) wantsGPUs(needs sweeps.Resources) float64 {
	if !needs.WantsGPU() && (len(sw.request.suited.list) == 0 || !sw.request.suited.list[0].w.implied(needs)) {
		return 0
	}
	if needs.GPUs == 0 {
		needs.GPUs = 1
	}
	return needs.GPUs * float64(sw.machines())
}

// Limited reports which quota each user has reached, if any.
func (s *State) Limited() map[sweeps.SweepID]string {
	if len(s.cfg.Quotas) == 0 {
		return nil
	}
	why := map[sweeps.SweepID]string{}
	for _, sw := range s.order {
		if s.handsOut(sw) && sw.hasMore() {
			if text := s.limited(sw); text != "" {
				why[sw.ID] = text
			}
		}
	}
	return why
}
