package launch

import (
	"context"
	"os"
	"strconv"
	"strings"
	"time"
)

// AllocationEnd returns when Slurm ends the job in which this process runs; zero if it runs in none, or the job has no
// limit. A job that should have ended is an earlier one, whose variables a terminal has kept.
func AllocationEnd(ctx context.Context, now time.Time) time.Time {
	// The variable keeps the limit of the job's launch, which backfill or an administrator may have changed. But a container has no squeue.
	text := timeLeftOfJob(ctx)
	if text == "UNLIMITED" {
		return time.Time{}
	}
	if left, ok := parseSlurmTime(text); ok && left > 0 {
		return now.Add(left)
	}
	if at, err := strconv.ParseInt(os.Getenv("SLURM_JOB_END_TIME"), 10, 64); err == nil && at > now.Unix() {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// timeLeftOfJob returns what squeue prints for the job of this process, or "". Unlike the job's end, it depends on no time zone or format.
func timeLeftOfJob(ctx context.Context) string {
	job := os.Getenv("SLURM_JOB_ID")
	if job == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	out, _ := runToolWithEnv(ctx, slurmEnviron(), nil, "squeue", "--noheader", "--jobs="+job, "--format=%L") // after an error, there is no output
	return strings.TrimSpace(string(out))
}

// AllocationLength returns how long the job is in all that Slurm ends at a time. Older versions do not say when it began: then it begins now.
func AllocationLength(end, now time.Time) time.Duration {
	if at, err := strconv.ParseInt(os.Getenv("SLURM_JOB_START_TIME"), 10, 64); err == nil && at > 0 {
		now = time.Unix(at, 0)
	}
	return end.Sub(now)
}

// parseSlurmTime reads a length of time as Slurm prints it: 1-02:03:04, 2:03:04 or 3:04. There is none for UNLIMITED.
func parseSlurmTime(text string) (time.Duration, bool) {
	days, clock, hasDays := strings.Cut(text, "-")
	if !hasDays {
		days, clock = "0", text
	}
	d, err := strconv.Atoi(days)
	if err != nil {
		return 0, false
	}
	seconds := 0
	for _, part := range strings.Split(clock, ":") {
		n, err := strconv.Atoi(part)
		if err != nil {
			return 0, false
		}
		seconds = 60*seconds + n
	}
	return time.Duration(24*d)*time.Hour + time.Duration(seconds)*time.Second, true
}
