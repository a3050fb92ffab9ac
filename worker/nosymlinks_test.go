package worker

import (
	"fmt"
	"testing"

	"swath/internal/fileio"
	"swath/sweeps"
)

func TestFileSystemWithoutLinksIsNoLostWorker(t *testing.T) {
	at := &attempt{agent: &Agent{}, task: &sweeps.Task{}}
	if end := at.startFailure(fmt.Errorf("create the view: %w", fileio.ErrVolumeWithoutSymlinks)); end.Outcome.Class != sweeps.ClassSpec {
		t.Errorf("got %+v", end.Outcome)
	}
}
