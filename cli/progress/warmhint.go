package progress

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/lazyregexp"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/command"
)

// heavyImport matches an import of a package that takes seconds to load.
// Examples: "import os, torch" and "from jax import numpy".
var heavyImport = lazyregexp.New(`(?m)^[ \t]*(?:from|import(?:[ \t]+[\w. ]+,)*)[ \t]*\b(torch\w*|tensorflow|keras|jax|flax|transformers|diffusers|datasets|timm|` +
	`lightning|pytorch_lightning|fastai|sklearn|scipy|pandas|xgboost|lightgbm|catboost|stable_baselines3)\b`)

// importsHeavyPackage reports whether a task's script has a slow import. Without one, a slow start has another cause, such as a busy machine.
func importsHeavyPackage(dir string, task *sweeps.Task) bool {
	script := command.MainScript(command.ExpandMachineMacros(task, command.Values{})).Name
	if !filepath.IsAbs(script) {
		script = filepath.Join(dir, script)
	}
	source, err := os.ReadFile(script)
	return err == nil && heavyImport().Match(source)
}

// suggestPreloadedImports suggests preloaded imports if the first trials of a Python script were slow to start.
func (a *Follower) suggestPreloadedImports(ctx context.Context, cl *home.Client, end *sweeps.Progress, f *sweepfile.File) {
	id, file := end.ID, f.Spec
	needsView := file.Task().NeedsView() || end.Warnings.Has(sweeps.WarnShared) // they exclude preloaded imports
	if runtime.GOOS != "linux" || file.Warm || needsView || file.Trainer != "" || !runsPythonScript(file.Task()) || !importsHeavyPackage(f.WorkDir, file.Task()) {
		return
	}

	const sampleSize = 5
	var indices []int64
	startTimes := map[int64]time.Time{}
	totalTime := time.Duration(0)
	points := map[int64][]sweeps.Point{}
	valueCounts := map[int64]int64{}
	// Errors are ignored: this is only advice.
	_, _, _ = cl.QueryTrials(ctx, string(id), `state == "finished" && attempts > 0`, "index", sampleSize, func(t *sweeps.Trial) bool {
		indices = append(indices, t.Index)
		startTimes[t.Index] = t.Started
		totalTime += t.Duration(t.Ended)
		valueCounts[t.Index] = t.Metrics[file.Objective.Name].Count
		return true
	})
	_ = cl.Curves(ctx, string(id), file.Objective.Name, indices, 4, func(p wire.SeriesPiece) bool {
		points[p.Index] = append(points[p.Index], p.Points...)
		return true
	})

	var totalStartup time.Duration
	for index, series := range points {
		totalStartup += startupTime(startTimes[index], series, valueCounts[index])
	}
	if n := time.Duration(len(indices)); n > 0 && totalStartup/n >= time.Second && totalStartup >= totalTime/4 {
		a.Note("hint: trials spend %.1f of their %.1f seconds starting up; to preload imports, add `warm: true` to the sweep file",
			(totalStartup / n).Seconds(), (totalTime / n).Seconds())
	}
}

// runsPythonScript reports whether Python itself starts a task's script. Imports cannot be preloaded through a launcher, such as torchrun.
func runsPythonScript(task *sweeps.Task) bool {
	words := command.ExpandMachineMacros(task, command.Values{})
	script := command.MainScript(words)
	programs := slices.DeleteFunc(words[:max(script.Index, 0)], func(word string) bool { return strings.HasPrefix(word, "-") || filepath.Base(word) == "env" })
	return filepath.Ext(script.Name) == ".py" && len(programs) == 1 && strings.HasPrefix(filepath.Base(programs[0]), "python")
}

// startupTime returns a trial's startup time: the time until its first value, minus one step. It is 0 if there is only one
// value, because the duration of a step is then unknown. The series has the first and the last of n values.
func startupTime(began time.Time, series []sweeps.Point, n int64) time.Duration {
	if len(series) < 2 {
		return 0
	}
	first, last := series[0].Time, series[len(series)-1].Time
	return max(0, first.Sub(began)-last.Sub(first)/time.Duration(max(1, n-1)))
}
