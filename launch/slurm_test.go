//go:build unix

package launch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// A job asks for the time of its trials and two minutes for the signal and checkpoints, and for no more than its partition allows.
func TestTimeOfAJob(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sinfo"), []byte("#!/bin/sh\necho 'long*|1-00:00:00'\necho 'short|1:00:00'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, c := range []struct {
		variable string
		args     []string
		time     time.Duration
		want     string
	}{
		{"", nil, 20 * time.Second, "--time=3"},
		{"", nil, 6 * time.Hour, "--time=362"},
		{"short", nil, 6 * time.Hour, "--time=60"},
		{"short", []string{"-p", "long"}, 6 * time.Hour, "--time=362"},
	} {
		t.Setenv("SBATCH_PARTITION", c.variable)
		if args, _ := (Slurm{Args: c.args}).SbatchCommand(t.Context(), Need{Time: c.time}); !slices.Contains(args, c.want) {
			t.Errorf("SBATCH_PARTITION=%s, %v, %s: %v, want %s", c.variable, c.args, c.time, args, c.want)
		}
	}
}

func TestRaisedAndMinimumTimes(t *testing.T) {
	fakeSlurm(t, map[string]string{"sinfo": "echo 'main*|10:00:00|1|1:00:00'; echo 'long|infinite|1|2:00:00'; echo 'plain|1-00:00:00|1|n/a'; echo 'tiny|1:00:00|1|1:00'"})
	t.Setenv("SBATCH_PARTITION", "")
	const last = "JOB_TIME=\n"
	for _, c := range []struct {
		variable, args string
		need           Need
		has, lacks     string
	}{
		{"", "", Need{}, "LEAD=1m0s SWATH_NEXT_JOB_TIME=4x", "--time"},
		{"", "", Need{TimeRaises: 1}, "--time=240 --signal", last},
		{"", "", Need{TimeRaises: 1}, "slurm-longer1-$", "=4x"},
		{"", "", Need{TimeRaises: 1, IsLongest: true}, last, "--time-min"},
		{"", "", Need{TimeRaises: 2}, "--time=600 --signal", "TIME=64x"},
		{"", "-p main,long", Need{TimeRaises: 2}, "--time=1920 ", "TIME=64x"},
		{"", "-p plain", Need{}, last, "--time"},
		{"", "-p tiny", Need{}, "LEAD=0s", "--signal"},
		{"", "-p tiny", Need{Time: 12 * time.Hour, MayShorten: true}, last, "--time-min"},
		{"", "", Need{Time: 3 * time.Hour}, "--time=182 ", "--time-min"},
		{"", "", Need{Time: 12 * time.Hour, MayShorten: true}, "--time=600 --time-min=252 ", last},
		{"", "", Need{Time: 12 * time.Hour, TimeRaises: 1, MayShorten: true}, last, "--time-min"},
		{"", "", Need{Time: 3 * time.Minute, MayShorten: true}, "--time=5 ", "--time-min"},
		{"", "--time-min 30", Need{Time: 3 * time.Hour, MayShorten: true}, "=4x", "--time-min="},
		{"", "-t 30", Need{Time: 3 * time.Hour, MayShorten: true}, last, "--time-min"},
		{"", "-t30", Need{Time: 3 * time.Hour, MayShorten: true}, last, "--time-min"},
		{"", "--time 1-0", Need{Time: 3 * time.Hour, MayShorten: true}, last, "--time-min"},
		{"", "--time=30", Need{}, last, "--time-min"},
		{"30", "", Need{Time: 3 * time.Hour, MayShorten: true}, last, "--time-min"},
		{"2", "", Need{}, last, "--signal"},
		{"", "--signal=B:USR1@5", Need{}, "LEAD=0s", "--time"},
	} {
		t.Setenv("SBATCH_TIMELIMIT", c.variable)
		job, err := Slurm{Args: strings.Fields(c.args)}.Describe(t.Context(), c.need)
		if err != nil || !strings.Contains(job, c.has) || strings.Contains(job, c.lacks) {
			t.Errorf("%+v (%v):\n%s", c, err, job)
		}
	}
}

// The largest machine of the partition bounds the memory of a job.
func TestLargestMachine(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("SBATCH_PARTITION", "")
	for lines, want := range map[string]int64{
		"main*|infinite|64000\nmain*|infinite|257000+\nother|infinite|900000": 257000 << 20,
		"main*|1-00:00:00|1": 0,
		"main*|infinite":     0,
	} {
		if err := os.WriteFile(filepath.Join(dir, "sinfo"), []byte("#!/bin/sh\ncat << END\n"+lines+"\nEND\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := (Slurm{}).MaxNodeMemory(t.Context()); got != want {
			t.Errorf("%q: the largest machine has %d bytes, want %d", lines, got, want)
		}
	}
}

// fakeSlurm puts scripts on the PATH in place of Slurm's commands.
func fakeSlurm(t *testing.T, scripts map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestUserOptionsOfAJob(t *testing.T) {
	fakeSlurm(t, map[string]string{"sinfo": "echo 'main*|infinite'; echo 'debug|2:00'"})
	t.Setenv("SWATH_GPUS", "")
	const hidden = "'--gpus' 'none'"
	for _, c := range []struct {
		args       string
		need       Need
		has, lacks string
	}{
		{"", Need{Memory: 1 << 30}, "--mem=1024M", "--gres"},
		{"--mem-per-cpu=2G", Need{Memory: 1 << 30}, "--mem-per-cpu=2G", "--mem="},
		{"--mem-per-gpu 2G", Need{Memory: 1 << 30}, "--mem-per-gpu", "--mem="},
		{"", Need{}, hidden, "--gres"},
		{"--gres=tmp:9G", Need{}, hidden, "gpu:"},
		{"--gres=gpu:h100:1", Need{}, "--gres=gpu:h100:1", hidden},
		{"--exclusive", Need{}, "--exclusive", hidden},
		{"", Need{GPUs: 2}, "--gres=gpu:2", hidden},
		{"--gres=tmp:9G", Need{GPUs: 2}, "--gres=tmp:9G,gpu:2 <<", hidden},
		{"", Need{AvoidNodes: "a,b"}, "--exclude=a,b <<", "--gres"},
		{"-x c", Need{AvoidNodes: "a"}, "--exclude=c,a <<", "--gres"},
		{"-G1", Need{GPUs: 2}, "-G1", "--gres"},
		{"", Need{GPUs: 2}, "'--gpus' '2'", hidden},
		{"--exclusive", Need{GPUs: 2}, "--gres=gpu:2", "'--gpus'"},
		{"", Need{Grace: 5 * time.Minute}, "--signal=B:TERM@360", "--time"},
		{"", Need{Time: time.Minute, Grace: 5 * time.Minute}, "--time=8 --signal=B:TERM@360", "--gres"},
		{"--time=6", Need{Grace: 5 * time.Minute}, "--signal=B:TERM@180", "--gres"},
		{"", Need{Grace: 24 * time.Hour}, "--signal=B:TERM@65535", "--gres"},
		{"-p debug", Need{Grace: 5 * time.Minute}, "debug", "--signal"},
		{"--time=3", Need{}, "--signal=B:TERM@60", "--gres"},
		{"--time=2", Need{Time: time.Hour}, "--time=2", "--signal"},
		{"-p debug", Need{Time: time.Hour}, "--time=2", "--signal"},
	} {
		job, err := Slurm{Args: strings.Fields(c.args)}.Describe(t.Context(), c.need)
		if err != nil || !strings.Contains(job, c.has) || strings.Contains(job, c.lacks) {
			t.Errorf("%q and %+v: want %q and not %q (%v):\n%s", c.args, c.need, c.has, c.lacks, err, job)
		}
	}
	for _, args := range []string{"--job-name=a", "-J a", "--array=1-3", "--clusters=a,b", "-Mall"} {
		if (Slurm{Args: strings.Fields(args)}).Check() == nil {
			t.Errorf("%s is accepted", args)
		}
	}
}

// Jobs are found on the cluster that they were submitted to, and in hidden partitions.
func TestJobsOfAnotherCluster(t *testing.T) {
	fakeSlurm(t, map[string]string{
		"squeue": `case "$*" in --clusters=gpu*--all*) ;; *) exit;; esac
echo 'CLUSTER: gpu'; echo '1|train|RUNNING|a|None'
i=1; for job in 'RUNNING|a|None' 'PENDING|a|None' 'PENDING|a|Priority' 'PENDING|b|PartitionDown'; do echo "$((i += 1))|swath-h-0c-0m-0g-0t|$job"; done`,
		"scancel": `test "$*" = '--clusters=gpu 2'`,
	})
	want := []Job{
		{ID: "2", State: Running}, {ID: "3", State: Waiting},
		{ID: "4", State: Waiting, Reason: "Priority (partition a)"}, {ID: "5", State: Stuck, Reason: "PartitionDown (partition b)"},
	}
	for _, args := range []string{"--clusters=gpu", "--cluster gpu", "-Mgpu"} {
		s := Slurm{Name: "h", Args: strings.Fields(args)}
		if jobs, err := s.Jobs(t.Context()); err != nil || !slices.Equal(jobs, want) {
			t.Errorf("%s: the jobs are %+v (%v), want %+v", args, jobs, err, want)
		}
		if err := s.Cancel(t.Context(), "2"); err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
}

// Only a job that a reservation keeps pending is worth replacing, and only if its replacement would differ.
func TestJobsThatAreTooLong(t *testing.T) {
	fakeSlurm(t, map[string]string{
		"sinfo": "echo 'main*|10:00:00'; echo 'brief|30:00'", "squeue": `echo "1|$NAME|PENDING|main|$REASON"`, "scontrol": `echo "$RESERVATIONS"`,
	})
	const (
		maintenance = "ReqNodeNotAvail, Reserved for maintenance"
		reserved    = "ReqNodeNotAvail, May be reserved for other job"
		down        = "ReqNodeNotAvail, UnavailableNodes:node1"
		upcoming    = "State=INACTIVE"
		begun       = "State=ACTIVE"
		none        = "No reservations in the system"
	)
	long := Need{Time: 3 * time.Hour}
	for _, c := range []struct {
		args, reason, reservations string
		need                       Need
		want                       bool
	}{
		{"", maintenance, upcoming, long, true},
		{"", maintenance, upcoming, Need{Time: time.Hour, Grace: time.Minute, Memory: 1 << 30, HasMoreMemory: true, TimeRaises: 1}, true},
		{"", maintenance, none, long, true}, // the cluster hides them
		{"", maintenance, begun, long, false},
		{"", reserved, begun + " " + upcoming, long, true},
		{"", reserved, none, long, false},
		{"", down, upcoming, long, true},
		{"", down, none, long, false},
		{"", "Priority", upcoming, long, false},
		{"", "Resources", upcoming, long, false},
		{"", "Reservation", upcoming, long, false}, // the job's own has not begun
		{"", maintenance, upcoming, Need{Time: 3 * time.Hour, MayShorten: true}, false},
		{"", maintenance, upcoming, Need{}, false},
		{"", maintenance, upcoming, Need{Time: 3 * time.Minute}, false},
		{"-p brief", maintenance, upcoming, long, false},
		{"--time=182", maintenance, upcoming, long, false},
		{"--time-min=100", maintenance, upcoming, long, false},
	} {
		s := Slurm{Name: "h", Args: strings.Fields(c.args)}
		args, _ := s.SbatchCommand(t.Context(), c.need)
		t.Setenv("NAME", strings.TrimPrefix(args[2], "--job-name="))
		t.Setenv("REASON", c.reason)
		t.Setenv("RESERVATIONS", c.reservations)
		want := Job{ID: "1", Need: c.need, Template: s.Template(), State: Waiting, Reason: c.reason + " (partition main)", IsTooLong: c.want}
		want.MayShorten = false // a queue does not list it
		if jobs, err := s.Jobs(t.Context()); err != nil || !slices.Equal(jobs, []Job{want}) {
			t.Errorf("%+v: the jobs are %+v (%v), want %+v", c, jobs, err, want)
		}
	}
}

func TestNeedSurvivesTheJobName(t *testing.T) {
	s := Slurm{Name: "h"}
	for _, n := range []Need{{}, {Grace: 5 * time.Minute}, {CPUs: 2, Memory: 1 << 30, GPUs: 1, Time: time.Hour, Grace: time.Second, HasMoreMemory: true, TimeRaises: 2}, {TimeRaises: 1}} {
		if got, ours := s.parseName(s.jobName(n)); !ours || got != (Job{Need: n, Template: s.Template()}) {
			t.Errorf("%s is parsed as %+v", s.jobName(n), got)
		}
	}
}

func TestPersonalDefaultsHideNoJob(t *testing.T) {
	fakeSlurm(t, map[string]string{"squeue": `test -n "$SQUEUE_PARTITION$SINFO_STATES$SCANCEL_QOS" || echo "$SLURM_CLUSTERS$SQUEUE_FEDERATION|swath-h-0c-0m-0g-0t|RUNNING"`})
	for _, name := range []string{"SQUEUE_PARTITION", "SINFO_STATES", "SCANCEL_QOS", "SLURM_CLUSTERS", "SQUEUE_FEDERATION"} {
		t.Setenv(name, "1")
	}
	if jobs, err := (Slurm{Name: "h"}).Jobs(t.Context()); err != nil || !slices.Equal(jobs, []Job{{ID: "11", State: Running}}) {
		t.Errorf("the jobs are %+v (%v)", jobs, err)
	}
}

func TestAnUpcomingReservationRefusesNoJob(t *testing.T) {
	fakeSlurm(t, map[string]string{
		"sinfo": "", "scontrol": `echo "State=$STATE"`, "sbatch": `case "$*" in *--test-only) echo "$REFUSAL" >&2; exit 1;; esac; echo 7`,
	})
	const unavailable = "allocation failure: Requested node configuration is not available"
	for _, c := range []struct{ refusal, state, wantID string }{
		{unavailable, "INACTIVE", "7"},
		{unavailable, "ACTIVE", ""},
		{"allocation failure: Job violates accounting/QOS policy", "INACTIVE", ""},
	} {
		t.Setenv("REFUSAL", c.refusal)
		t.Setenv("STATE", c.state)
		if id, err := (Slurm{}).Submit(t.Context(), Need{}, ""); id != c.wantID || (err == nil) != (id != "") {
			t.Errorf("%+v: the job is %q (%v)", c, id, err)
		}
	}
}

func TestARefusalKeepsItsReason(t *testing.T) {
	fakeSlurm(t, map[string]string{"sinfo": "", "sbatch": `printf 'sbatch: error: QOSMaxWallDurationPerJobLimit\n\nallocation failure\n' >&2; exit 1`})
	_, err := Slurm{Name: "h", Args: []string{"--qos=short"}}.Submit(t.Context(), Need{Time: 6 * time.Hour}, "")
	const want = "sbatch: error: QOSMaxWallDurationPerJobLimit; allocation failure (the job requested --time=362 --signal=B:TERM@60 --qos=short)"
	if err == nil || err.Error() != want {
		t.Errorf("the error is %v", err)
	}
}
