package launch

import (
	"path/filepath"
	"regexp"
	"slices"

	"swath/internal/fileio"
)

// jobVariables are set inside the jobs of Slurm, PBS, LSF, Grid Engine, Ray and Kubernetes.
var jobVariables = []string{"SLURM_JOB_ID", "PBS_JOBID", "LSB_JOBID", "SGE_O_HOST", "RAY_JOB_ID", "KUBERNETES_SERVICE_HOST"}

// launchedHome matches the name of the home directory that the script of a launched job gives its worker.
var launchedHome = regexp.MustCompile(`^swath-.+-\d+$`)

// IsJobScratch reports whether a worker's home directory is on the temporary disk of a cluster job, which may be erased when the job ends.
func IsJobScratch(home string, getenv func(string) string) bool {
	home, err := filepath.Abs(home)
	if err != nil {
		return false
	}
	inJob := slices.ContainsFunc(jobVariables, func(name string) bool { return getenv(name) != "" }) || launchedHome.MatchString(filepath.Base(home))
	return inJob && slices.ContainsFunc([]string{getenv("SLURM_TMPDIR"), getenv("TMPDIR"), "/tmp"}, func(dir string) bool {
		return dir != "" && fileio.Contains(dir, home)
	})
}
