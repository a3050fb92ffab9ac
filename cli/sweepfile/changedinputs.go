package sweepfile

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"swath/cli/home"
	"swath/internal/chunk"
	"swath/sweeps"
)

// DescribeUncomparableInputs says which other script, config or unlisted data may give new trials other results than a sweep's; "" for none.
// [File.DescribeCodeOrDataChange] covers the code version and the key data.
func (f *File) DescribeUncomparableInputs(ctx context.Context, cl *home.Client, sw *sweeps.Sweep, trials []*sweeps.Trial) string {
	record, _ := cl.SourceText(ctx, sw.ID) // a sweep need not have one
	differences, err := cl.CompareCode(ctx, sw.ID, f.sourceText(record))
	if err != nil {
		return "its code cannot be compared"
	}
	if record.ID != "" && len(differences) > 0 {
		return differences[0].Problem
	}
	// No record describes unlisted data. What changed while a trial ran is probably its cache, or its download.
	isUsersChange := func(at time.Time) bool {
		const reportDelay = 100 * time.Millisecond // by which the recorded start of an attempt may follow its first write
		wasRunning := func(a sweeps.PastAttempt) bool {
			return !a.Started.IsZero() && at.After(a.Started.Add(-reportDelay)) && !at.After(a.Ended)
		}
		wasOnWorker := func(t *sweeps.Trial) bool { // that includes its setup
			return (!t.Assigned.IsZero() && at.After(t.Assigned) && !at.After(t.Ended)) || slices.ContainsFunc(t.AllAttempts(), wasRunning)
		}
		return at.After(sw.Created) && !slices.ContainsFunc(trials, wasOnWorker)
	}
	for _, name := range withoutNestedPaths(f.namedInputs()) {
		isRecorded := slices.ContainsFunc(record.Files, func(file sweeps.SourceFile) bool { return file.Path == name && file.Role != sweeps.FileOfSnapshot })
		if !isRecorded && hasChange(f.projectPath(name), isUsersChange) {
			return name + " has changed"
		}
	}
	return ""
}

// maxInspectedFiles bounds the wait for a large dataset. Adding or removing a deeper file still changes its directory.
const maxInspectedFiles = 20_000

// hasChange reports whether a path was replaced at a time that counts, or one of its least deeply nested files was written at one.
func hasChange(root string, counts func(time.Time) bool) bool {
	if info, err := os.Lstat(root); err != nil || counts(time.Unix(0, chunk.ChangeTime(info))) {
		return true
	}
	queue := []string{root}
	for i := 0; i < min(len(queue), maxInspectedFiles); i++ {
		info, err := os.Stat(queue[i])
		if err != nil {
			continue // such as a dangling link
		}
		if (info.IsDir() || info.Mode().IsRegular()) && counts(info.ModTime()) {
			return true
		}
		if info.IsDir() && len(queue) < maxInspectedFiles {
			entries, _ := os.ReadDir(queue[i]) // trials cannot read it either
			for _, e := range entries {
				queue = append(queue, filepath.Join(queue[i], e.Name()))
			}
		}
	}
	return false
}
