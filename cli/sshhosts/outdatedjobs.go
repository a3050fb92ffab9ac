package sshhosts

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/launch"
	"swath/sweeps"
)

// OutdatedJobs are the launcher's jobs that get no new trials. They are determined once, when a coordinator starts, so their
// replacements are never among them.
type OutdatedJobs struct {
	// Options has the jobs' options by job id, so that going back to them ends the drain. They are empty for a job of an older version.
	Options  map[string]string `json:"options"`
	Problems []string          `json:"problems,omitempty"` // for swath up
}

func outdatedJobsFile(dir string) string { return filepath.Join(dir, slurm, "outdated") }

func loadOutdatedJobs(dir string) (o OutdatedJobs) {
	_ = fileio.ReadJSON(outdatedJobsFile(dir), &o) // most homes have none
	return o
}

// jobOptions identifies the flags that apply to each job. Unlike a job's template, it does not depend on the user's shell.
func jobOptions(v flagValues) string {
	return launch.Fingerprint(slices.Sorted(slices.Values(v[launchWorkerFlag])), v[launchArgFlag], v["data"])
}

// FindOutdatedJobs returns the jobs that are outdated for a coordinator that is about to start on a home.
func FindOutdatedJobs(ctx context.Context, dir string, next home.StartRecord) OutdatedJobs {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second) // the workers have no coordinator meanwhile
	defer cancel()
	return loadOutdatedJobs(dir).afterRestart(home.LastStart(dir), next, func() ([]launch.Job, error) {
		queue, err := lastSlurmQueue(dir)
		if err != nil {
			return nil, err
		}
		return queue.Jobs(ctx)
	})
}

// afterRestart returns the outdated jobs once the coordinator next has replaced last.
func (o OutdatedJobs) afterRestart(last, next home.StartRecord, listJobs func() ([]launch.Job, error)) OutdatedJobs {
	order, isOrdered := last.Build.Compare(next.Build)
	isUpgrade := isOrdered && order < 0
	mayHaveOutdated := isUpgrade || jobOptions(last.Flags) != jobOptions(next.Flags) || len(o.Options) > 0
	if !mayHaveOutdated || !flagValues(last.Flags).hasLauncher() {
		return OutdatedJobs{}
	}
	jobs, err := listJobs()
	if err != nil {
		o.Problems = []string{fmt.Sprintf("cannot list the Slurm jobs, so outdated jobs may take new trials: %v\nhint: to replace all jobs, run `swath down` and `swath up`", err)}
		return o
	}
	outdated := map[string]string{}
	for _, j := range jobs {
		options, wasOutdated := o.Options[j.ID]
		if !wasOutdated {
			options = jobOptions(last.Flags)
		}
		willRunNewBinary := j.State != launch.Running && last.Binary.Path == next.Binary.Path
		if isUpgrade && !willRunNewBinary {
			options = ""
		}
		if options != jobOptions(next.Flags) {
			outdated[j.ID] = options
		}
	}
	return OutdatedJobs{Options: outdated}
}

// Save records the jobs for swath up and for the next coordinator.
func (o OutdatedJobs) Save(dir string) error {
	if !fileio.Exists(filepath.Join(dir, slurm)) { // the home has never had jobs
		return nil
	}
	return fileio.ReplaceJSON(outdatedJobsFile(dir), o)
}

// DrainReason returns why a worker gets no trials, or "". It goes by the name, because the next job on a node inherits the worker's id.
func (o OutdatedJobs) DrainReason(w sweeps.Worker) string {
	words := strings.Split(w.Name, "-")
	if _, isOutdated := o.Options[words[len(words)-1]]; isOutdated && words[0] == slurm {
		return launch.OutdatedJobReason
	}
	return ""
}
