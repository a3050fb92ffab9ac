package dispatch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// checkQuotas checks that nobody is given more than the quota. Who has more already, for example because a lost worker came
// back, is given nothing.
func (s *sim) checkQuotas(begun []Effect) {
	for _, e := range begun {
		start, is := e.(Start)
		if !is {
			continue
		}
		by := s.state.sweeps[start.Ref.Sweep].By
		if q, has := s.cfg.QuotaOf(by), s.slotsOf(by, s.occupied()); q.Slots > 0 && has > q.Slots {
			s.failf("%v is handed out, and %q has %d slots, with a limit of %d", start.Ref, by, has, q.Slots)
		}
	}
}

func TestQuotas(t *testing.T) {
	t.Parallel()
	gpu := Policy{Resources: sweeps.Resources{GPUs: 1}}
	half := Policy{Resources: sweeps.Resources{GPUs: 0.5}}
	for _, c := range []struct {
		name  string
		quota sweeps.Quota
		pol   Policy
		want  int
		why   string
	}{
		{"slots", sweeps.Quota{Slots: 3}, Policy{}, 3, "anna has 3 slots, a trial of the sweep needs 1, and the quota is 3"},
		{"GPUs", sweeps.Quota{GPUs: 2}, gpu, 2, "anna has 2 GPUs, a trial of the sweep needs 1, and the quota is 2"},
		{"shares of GPUs", sweeps.Quota{GPUs: 1}, half, 2, "anna has 1 GPUs, a trial of the sweep needs 0.5, and the quota is 1"},
		{"GPUs, for trials without", sweeps.Quota{GPUs: 1, GPUHours: 1}, Policy{}, 4, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFloor(t, computer(4, 2, 8, 4))
			f.cfg.Quotas = map[string]sweeps.Quota{sweeps.AllUsers: {Slots: 1}, "anna": c.quota}
			f.step(of("anna", "a", 100, c.pol))
			f.turn()
			if n := f.slots()["anna"]; n != c.want {
				t.Errorf("anna has %d trials, want %d", n, c.want)
			}
			if why := f.ExplainNext(f.now, "a"); c.why != "" && !slices.Contains(why, c.why) {
				t.Errorf("it says %q, want %q", why, c.why)
			}
			if limits := f.QuotaReasons(); limits["a"] != c.why {
				t.Errorf("the limits are %q", limits)
			}
			f.step(of("ben", "b", 100, Policy{}))
			f.turn()
			if n := f.slots()["ben"]; n > 1 {
				t.Errorf("ben has %d trials, and everybody may have 1", n)
			}
		})
	}
}

// Days follow each other without a gap, also where summer time begins at midnight.
func TestDays(t *testing.T) {
	t.Parallel()
	place, err := time.LoadLocation("America/Sao_Paulo")
	if err != nil {
		t.Skip("this machine does not know the zone:", err)
	}
	d := dayOf(time.Date(2018, 11, 2, 12, 0, 0, 0, place))
	for _, want := range []string{"2018-11-02", "2018-11-03", "2018-11-04", "2018-11-05"} {
		next := dayOf(d.ends)
		if d.name != want || !next.begins.Equal(d.ends) || !next.ends.After(d.ends) {
			t.Fatalf("%s lasts from %s to %s, and the next day begins at %s", d.name, d.begins, d.ends, next.begins)
		}
		d = next
	}
}

// A large trial gets its part of the quota, although small ones of a lower priority would always fit.
func TestQuotaGoesByPriority(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(8, 0, 8, 8))
	f.cfg.Quotas = map[string]sweeps.Quota{"anna": {Slots: 4}}
	f.step(of("anna", "small", 1000, Policy{Resources: sweeps.Resources{GPUs: 1}}))
	f.turn()
	f.step(of("anna", "large", 1, Policy{Resources: sweeps.Resources{GPUs: 3}, Priority: 1}))
	if others := f.ends("large", 1); others > 0 {
		t.Errorf("%d small trials began before the large one", others)
	}
	f.step(of("anna", "too large", 1, Policy{Resources: sweeps.Resources{GPUs: 5}, Priority: 2}))
	f.ends("small", 10) // which is not kept from the slots by a trial that never fits
}

// The GPU hours of a month count those of running trials. When they are used up, no trial begins before the next month.
func TestGPUHours(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(4, 0, 8, 2))
	f.now = time.Date(2026, 12, 30, 22, 0, 0, 0, time.UTC)
	f.cfg.Quotas = map[string]sweeps.Quota{"anna": {GPUHours: 10}}
	f.RestoreUsage(f.now, []sweeps.DailyUsage{{By: "anna", Day: "2026-11-30", GPUs: 100 * time.Hour}, {By: "anna", Day: "2026-12-01", GPUs: 3 * time.Hour}})
	f.step(of("anna", "a", 100, Policy{Resources: sweeps.Resources{GPUs: 1}}))
	f.turn()
	f.TakeChanges()
	f.now = f.now.Add(4 * time.Hour) // 2 GPUs: 8 hours and the 3 of before
	f.end(f.workers[0], sweeps.ClassOK)
	f.turn()
	if n := f.slots()["anna"]; n != 1 || !strings.Contains(f.QuotaReasons()["a"], "11.0 GPU hours this month, and the quota is 10") {
		t.Errorf("anna has %d trials, and waits for %q", n, f.QuotaReasons()["a"])
	}
	want := []sweeps.DailyUsage{
		{By: "anna", Day: "2026-12-30", Slots: 2 * time.Hour, GPUs: 2 * time.Hour},
		{By: "anna", Day: "2026-12-31", Slots: 2 * time.Hour, GPUs: 2 * time.Hour, Trials: 1},
	}
	if used := f.TakeChanges().Usage; !slices.Equal(used, want) {
		t.Errorf("recorded is %+v, want %+v", used, want)
	}
	f.now = time.Date(2027, 1, 1, 0, 0, 1, 0, time.UTC)
	f.step(Tick{})
	f.turn()
	if n := f.slots()["anna"]; n != 2 {
		t.Errorf("in the next month anna has %d trials, want 2", n)
	}
}
