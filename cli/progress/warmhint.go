package progress

import (
	"context"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"swath/cli/home"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// suggestWarm suggests warm starts if the first trials of a Python program needed long before they trained.
func (a *Follower) suggestWarm(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) {
	if runtime.GOOS != "linux" || file.Warm || file.Trainer != "" || !runsPythonScript(file.Task()) {
		return
	}
	const some = 5
	var indices []int64
	began, took := map[int64]time.Time{}, time.Duration(0)
	points, reported := map[int64][]sweeps.Point{}, map[int64]int64{}
	// Errors are ignored: this is only advice.
	_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished" && attempts > 0`, "index", some, func(t *sweeps.Trial) bool {
		indices = append(indices, t.Index)
		began[t.Index] = t.Started
		took += t.Duration(t.Ended)
		reported[t.Index] = t.Metrics[file.Objective.Name].Count
		return true
	})
	_ = cl.Curves(ctx, string(id), file.Objective.Name, indices, 4, func(p wire.SeriesPiece) bool {
		points[p.Index] = append(points[p.Index], p.Points...)
		return true
	})
	var idle time.Duration
	for index, series := range points {
		idle += untilTraining(began[index], series, reported[index])
	}
	if n := time.Duration(len(indices)); n > 0 && idle/n >= time.Second && idle >= took/4 {
		a.Note("slow starts:       a trial takes %.1f s, and the first %.1f s pass before it trains: if it imports packages then, add `warm: true` to the sweep file",
			(took / n).Seconds(), (idle / n).Seconds())
	}
}

// runsPythonScript reports whether Python itself starts a task's script. Imports cannot be preloaded through a launcher, such as torchrun.
func runsPythonScript(task *sweeps.Task) bool {
	python := false
	for _, word := range task.Command {
		if word == "${program}" {
			word = task.Program
		}
		switch name := filepath.Base(word); {
		case strings.HasSuffix(word, ".py"):
			return python
		case word == "${interpreter}" || strings.HasPrefix(name, "python"):
			python = true
		case word == "${env}" || name == "env":
		case !python || !strings.HasPrefix(word, "-") || word == "-m" || word == "-c":
			return false
		}
	}
	return false
}

// untilTraining returns how long a trial did something else than its steps before it reported the first one. It is 0 if
// one step is all that there is, as nobody knows how long a step takes. The series has the first and the last of n points.
func untilTraining(began time.Time, series []sweeps.Point, n int64) time.Duration {
	if len(series) < 2 {
		return 0
	}
	first, last := series[0].Time, series[len(series)-1].Time
	return max(0, first.Sub(began)-last.Sub(first)/time.Duration(max(1, n-1)))
}
