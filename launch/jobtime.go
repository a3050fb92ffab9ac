package launch

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// MaxTimeRaises bounds [Need.TimeRaises], because a trial that hangs outlasts every job.
const MaxTimeRaises = 2

// TimeFactor returns the multiple of the original time that jobs request after a number of raises.
func TimeFactor(raises int) int { return 1 << (2 * raises) }

// RaisesMarker precedes [Need.TimeRaises] in the names of jobs and workers.
const RaisesMarker = "-longer"

func (n Need) raisesSuffix() string {
	if n.TimeRaises == 0 {
		return ""
	}
	return RaisesMarker + strconv.Itoa(n.TimeRaises)
}

// TimeRaisesOf returns [Need.TimeRaises] from the name of a job or its worker.
func TimeRaisesOf(name string) (raises int) {
	_, rest, _ := strings.Cut(name, RaisesMarker)
	_, _ = fmt.Sscan(rest, &raises) // most names have none
	return raises
}

// TrialsPerJob is how many trials that use up their time fit into [Need.Time].
const TrialsPerJob = 3

// setupTime is what the shortest useful job allows for the worker's start and the sweep's setup.
const setupTime = 10 * time.Minute

// jobTime is the time limit of a job, and the least to which Slurm may lower it. Both are 0 if they are unknown.
type jobTime struct{ limit, least time.Duration }

// jobTime returns the time of a job after a number of raises, unless the user sets it. stop is its time to shut down.
func (p partitionLimits) jobTime(n Need, stop time.Duration, raises int) jobTime {
	limit, least := p.defaultTime, p.defaultTime
	if n.Time > 0 {
		limit = n.Time + stop + signalJitter
		least = n.Time/TrialsPerJob + setupTime + stop + signalJitter
	}
	limit = time.Duration(TimeFactor(raises)) * roundUpToMinutes(limit)
	if p.maxTime > 0 {
		limit = min(limit, p.maxTime)
	}
	return jobTime{limit, min(time.Duration(TimeFactor(raises))*roundUpToMinutes(least), limit)}
}

func roundUpToMinutes(d time.Duration) time.Duration {
	return (d + time.Minute - 1).Truncate(time.Minute)
}

// RaisesTime reports whether the launcher may choose the time of jobs, because the user has set none.
func (s Slurm) RaisesTime() bool { return s.option(timeOption) == "" }

// canShorten reports whether a job has a minimum time that is swath's to pass. It is passed only for [Need.MayShorten], because backfill
// up to Slurm 25.05.2 gives a job its minimum, however much time is free.
func (s Slurm) canShorten(n Need, p partitionLimits) bool {
	t := p.jobTime(n, n.shutdownDuration(s.Grace), n.TimeRaises)
	return t.least < t.limit && s.RaisesTime() && s.option(minTimeOption) == ""
}

// timeOptions returns the options of sbatch that concern a job's time, and the variables that describe them to its worker.
func (s Slurm) timeOptions(n Need, p partitionLimits) (args []string, variables string) {
	stop := n.shutdownDuration(s.Grace)
	t := p.jobTime(n, stop, n.TimeRaises)
	setsTime := t.limit > 0 && (n.Time > 0 || n.TimeRaises > 0)
	if setsTime {
		args = append(args, fmt.Sprintf("--time=%.0f", t.limit.Minutes()))
	}
	if n.MayShorten && s.canShorten(n, p) {
		args = append(args, fmt.Sprintf("--time-min=%.0f", t.least.Minutes()))
	}

	limit := cmp.Or(t.limit, p.maxTime)
	if s.argument(timeOption) != "" || (!setsTime && !s.RaisesTime()) { // an option overrides SBATCH_TIMELIMIT
		limit = parseSbatchTime(s.option(timeOption))
	}
	lead := signalLead(stop, limit)
	if lead > 0 {
		args = append(args, fmt.Sprintf("--signal=B:TERM@%.0f", lead.Seconds()))
	}
	if s.argument(signalOption) != "" { // it overrides swath's signal
		lead = 0
	}

	next := ""
	mayRaise := s.RaisesTime() && n.TimeRaises < MaxTimeRaises && !n.IsLongest
	if mayRaise && p.jobTime(n, stop, n.TimeRaises+1) != t {
		next = fmt.Sprintf("%dx", TimeFactor(n.TimeRaises+1))
	}
	return args, fmt.Sprintf(signalLeadVariable+"=%s "+nextJobTimeVariable+"=%s", lead, next)
}

// The limits of sbatch's --signal.
const (
	signalJitter  = time.Minute // the signal may come this much earlier than requested
	maxSignalLead = 65535 * time.Second
)

// signalLead returns how long before its time limit a job is signaled, or 0 for not at all. A limit of 0 is unknown. A job that is too
// short for stop gets less, because it would otherwise be signaled as it starts.
func signalLead(stop, limit time.Duration) time.Duration {
	switch {
	case limit == 0 || limit > stop+signalJitter:
		return min(stop, maxSignalLead)
	case limit > uploadTime+signalJitter:
		return min(limit/2, maxSignalLead)
	}
	return 0
}
