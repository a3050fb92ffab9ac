package worker

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// The worker of a scheduler's job ([Config].InJob) has its CPUs and GPUs only while the job lasts. So its keeper kills the trials when
// the agent dies, and it never adopts a running trial. What a killed job has saved stays in the home. A later job on the node reports
// those attempts as lost, and uploads their checkpoints.

// preferredDirs returns the numbers of the agent directories that a worker claims if it can. The directory of a killed job comes first,
// because nobody restarts that job, and it would otherwise wait until enough jobs run on the node concurrently.
func (cfg Config) preferredDirs(root string) []int {
	switch {
	case cfg.InJob:
		return dirsWithLeftovers(root)
	case cfg.CoordinatorID != "":
		return dirsForCoordinator(root, cfg.CoordinatorID)
	}
	return nil
}

// dirsForCoordinator returns the agent directories in which a coordinator's trials have left something, and then the first one without leftovers. That
// passes over the trials of other coordinators, which this one would refuse, and keeps them for when their own is back.
func dirsForCoordinator(root, coordinator string) []int {
	left := dirsWithLeftovers(root)
	clean := 0
	for slices.Contains(left, clean) {
		clean++
	}
	isForeign := func(n int) bool {
		id, err := os.ReadFile(filepath.Join(root, "worker", strconv.Itoa(n), coordinatorFile))
		return err == nil && string(id) != coordinator
	}
	return append(slices.DeleteFunc(left, isForeign), clean)
}

func dirsWithLeftovers(root string) (numbers []int) {
	for _, left := range slices.Concat(leftoverDirs(root, "attempts"), leftoverDirs(root, "unsent")) {
		if n, err := strconv.Atoi(filepath.Base(filepath.Dir(filepath.Dir(left)))); err == nil && !slices.Contains(numbers, n) {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
