package sshhosts

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"swath/cli/home"
	"swath/launch"
	"swath/sweeps"
)

func launcherStart(version, binary string, flags flagValues) home.StartRecord {
	return home.StartRecord{Build: home.Build{Version: version}, Binary: home.Binary{Path: binary}, Flags: flagValues{launchFlag: {slurm}}.withOverrides(flags)}
}

func TestOutdatedJobsAfterRestarts(t *testing.T) {
	t.Parallel()
	type starts = []home.StartRecord
	with := func(flag, value string) home.StartRecord { return launcherStart("1.0", "a", flagValues{flag: {value}}) }
	first, account := launcherStart("1.0", "a", nil), with(launchArgFlag, "--account=b")
	upgraded := launcherStart("1.1", "a", nil)
	for name, c := range map[string]struct {
		starts starts
		want   string
	}{
		"same version elsewhere":       {starts{launcherStart("1.0", "b", nil)}, ""},
		"job limit":                    {starts{with(maxFlag, "3")}, ""},
		"worker flag":                  {starts{with(launchWorkerFlag, "--slots=2")}, "pending running"},
		"data":                         {starts{with("data", "/data")}, "pending running"},
		"sbatch option and restart":    {starts{account, account}, "pending running"},
		"reverted option":              {starts{account, first}, ""},
		"upgrade in place and restart": {starts{upgraded, upgraded}, "running"},
		"upgrade elsewhere":            {starts{launcherStart("1.1", "b", nil)}, "pending running"},
		"downgrade":                    {starts{launcherStart("0.9", "a", nil)}, ""},
	} {
		var o OutdatedJobs
		last := first
		for _, next := range c.starts {
			o = o.afterRestart(last, next, func() ([]launch.Job, error) {
				return []launch.Job{{ID: "running", State: launch.Running}, {ID: "pending", State: launch.Waiting}}, nil
			})
			last = next
		}
		if got := strings.Join(slices.Sorted(maps.Keys(o.Options)), " "); got != c.want {
			t.Errorf("%s: the outdated jobs are %q, want %q", name, got, c.want)
		}
	}
}

func TestOutdatedJobsStayDrainedIfSlurmIsDown(t *testing.T) {
	t.Parallel()
	start := launcherStart("1.0", "a", nil)
	o := OutdatedJobs{Options: map[string]string{"7": ""}}.afterRestart(start, start, func() ([]launch.Job, error) { return nil, errors.New("timeout") })
	if len(o.Problems) != 1 {
		t.Errorf("the problems are %q, want one", o.Problems)
	}
	for name, want := range map[string]bool{"slurm-7": true, "slurm-512MiB-7": true, "slurm-17": false, "gpu-7": false} {
		if got := o.DrainReason(sweeps.Worker{Name: name}) != ""; got != want {
			t.Errorf("%s is drained: %t, want %t", name, got, want)
		}
	}
}
