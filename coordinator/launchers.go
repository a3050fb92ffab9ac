package coordinator

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// launcherReports holds the latest report of each launcher. Launchers repeat their reports, so these are not stored on disk.
type launcherReports struct {
	mu         sync.Mutex
	byLauncher map[string]launcherReport
}

type launcherReport struct {
	sweeps  map[string]sweeps.LaunchStatus
	expires time.Time
}

// ReportLauncher replaces a launcher's report.
func (c *Coordinator) ReportLauncher(r sweeps.LauncherReport) {
	c.launchers.put(r, c.cfg.Now())
}

func (l *launcherReports) put(r sweeps.LauncherReport, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byLauncher == nil {
		l.byLauncher = map[string]launcherReport{}
	}
	l.byLauncher[r.Launcher] = launcherReport{r.Sweeps, now.Add(r.TTL)}
	maps.DeleteFunc(l.byLauncher, func(_ string, r launcherReport) bool { return !now.Before(r.expires) })
}

// statusLines returns what launchers currently report about a sweep.
func (l *launcherReports) statusLines(sw *sweeps.Sweep, onlyNotable bool, now time.Time) (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.byLauncher {
		if s := r.sweeps[sw.Name]; s.Text != "" && sw.State == sweeps.SweepRunning && now.Before(r.expires) && (s.Notable || !onlyNotable) {
			lines = append(lines, s.Text)
		}
	}
	slices.Sort(lines)
	return lines
}

// hasJobsWithoutGPUs reports whether a launcher has submitted jobs without GPUs for a sweep that does not mention them.
func (l *launcherReports) hasJobsWithoutGPUs(sw *sweeps.Sweep) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(l.byLauncher)), func(r launcherReport) bool { return r.sweeps[sw.Name].NoGPU })
}

// hasActive reports whether any launcher has a current report.
func (l *launcherReports) hasActive(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.byLauncher {
		if now.Before(r.expires) {
			return true
		}
	}
	return false
}

// withLaunchStatus puts the launchers' reports before the explanation of a waiting trial, and drops the advice to start a worker by hand.
func (c *Coordinator) withLaunchStatus(sw *sweeps.Sweep, why []string) []string {
	lines := c.launchers.statusLines(sw, false, c.cfg.Now())
	if !c.launchers.hasActive(c.cfg.Now()) || len(why) == 0 {
		return why
	}
	for _, sentence := range why {
		lines = append(lines, strings.TrimSuffix(sentence, dispatch.StartWorkerHint))
	}
	return lines
}
