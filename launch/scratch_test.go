//go:build unix

package launch

import "testing"

func TestIsJobScratch(t *testing.T) {
	for _, c := range []struct {
		home string
		env  map[string]string
		want bool
	}{
		{"/tmp/swath-lab-1000", nil, true},
		{"/local/7/swath-lab-1000", map[string]string{"SLURM_TMPDIR": "/local/7"}, true},
		{"/tmp/swath/home", map[string]string{"KUBERNETES_SERVICE_HOST": "cluster"}, true},
		{"/scratch/job/home", map[string]string{"PBS_JOBID": "7", "TMPDIR": "/scratch/job"}, true},
		{"/lustre/lab/swath", map[string]string{"SLURM_JOB_ID": "7", "TMPDIR": "/scratch/job"}, false},
		{"/tmp/experiment", nil, false},
	} {
		if got := IsJobScratch(c.home, func(name string) string { return c.env[name] }); got != c.want {
			t.Errorf("%s with %v: got %v", c.home, c.env, got)
		}
	}
}
