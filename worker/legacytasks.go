package worker

import (
	"bytes"
	"encoding/json"
	"errors"

	"swath/internal/memo"
	"swath/sweeps"
)

// legacyTasks builds tasks from the formats of earlier releases, whose coordinators send the sweep file with each Start, and
// whose agents stored the file in their attempt records. The worker cannot parse sweep files itself, so it calls readTask.
// Compatibility: needed for releases up to 91d8aa0.
type legacyTasks struct {
	readTask func(*sweeps.Sweep) (*sweeps.Task, error) // Config.ReadTask

	tasks memo.Cache[sweeps.SweepID, parsedTask]
}

// parsedTask is what was made of a sweep file.
type parsedTask struct {
	source []byte
	task   *sweeps.Task
	err    error // why the file cannot be read; then the task has only what is not in the file
}

// task returns the task of a sweep. The trials of a sweep share a file, until it is edited.
func (l *legacyTasks) task(sw *sweeps.Sweep) (*sweeps.Task, error) {
	if t, ok := l.tasks.Get(sw.ID); ok && bytes.Equal(t.source, sw.Source) {
		return t.task, t.err
	}
	t := parsedTask{source: sw.Source, task: &sweeps.Task{Sweep: sw.Name, WorkDir: sw.WorkDir, Code: sw.Code}}
	if l.readTask == nil {
		t.err = errors.New("the coordinator sent no task")
	} else if task, err := l.readTask(sw); err != nil {
		t.err = err
	} else {
		t.task = task
	}
	l.tasks.Put(sw.ID, t)
	return t.task, t.err
}

// recordedTask returns the task of an attempt's record that has the sweep file instead.
func (l *legacyTasks) recordedTask(record []byte, id sweeps.SweepID) (*sweeps.Task, error) {
	var old struct {
		SweepName string              `json:"sweep_name"`
		File      string              `json:"file"`
		WorkDir   string              `json:"work_dir"`
		Source    string              `json:"source"`
		Needs     sweeps.Resources    `json:"needs"`
		Rules     []sweeps.MetricRule `json:"rules"`
	}
	if err := json.Unmarshal(record, &old); err != nil {
		return nil, err
	}
	task, taskErr := l.task(&sweeps.Sweep{ID: id, Name: old.SweepName, Source: []byte(old.Source), File: old.File, WorkDir: old.WorkDir})
	if old.Rules == nil && taskErr == nil {
		return task, nil
	}
	same := *task
	same.Resources, same.Metrics = old.Needs, old.Rules // the output must be read by the same rules as before
	return &same, nil
}
