package coordinator

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestASnapshotIsOlderThanLaterEdits(t *testing.T) {
	sources := &sweeps.SourceText{Files: []sweeps.SourceFile{{Path: "vit.py", Digest: "sent"}}}
	var all []datedCodeState
	for trial := range int64(5) {
		files := &sweeps.RunFiles{Sources: "id", InSnapshot: true}
		if trial == 3 {
			files = &sweeps.RunFiles{Sources: "id", Changes: []sweeps.FileChange{{Path: "vit.py", Digest: "edited"}}}
		}
		all = append(all, datedCodeState{sweeps.CodeState{Use: sweeps.StateResult, Trial: trial, Files: files, Sources: sources}, time.Unix(trial, 0)})
	}
	list := codeHistory{}.changeWarnings(&sweeps.Sweep{Name: "s"}, sweeps.CompareCode(sortStatesNewestFirst(all)), "")
	if len(list) != 1 || list[0].Fix != "if that affects training, repeat the old trials with `swath rerun s/0-2 s/4`" {
		t.Errorf("got %v", list)
	}
}
