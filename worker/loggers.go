package worker

import (
	"path/filepath"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/loggers"
)

// watchLoggers makes the metrics that the attempt's program gives to loggers part of its report, from now on. dir is the
// program's working directory; empty if an earlier agent started the program.
func (at *attempt) watchLoggers(dir string) {
	if at.task.Trainer != "" {
		return // it reports everything
	}
	if run := at.currentProvenance(); dir == "" && at.view != nil && run != nil {
		dir = run.Dir // the process is in the view
	}
	t := at.loggersTrial(at.proc.StartTime())
	t.PID = at.proc.Pid()
	t.WorkDir = dir
	t.OtherTrialsDir = at.agent.home.root
	at.agent.loggers.Watch(t)
}

// loggersTrial is the attempt as package loggers sees it.
func (at *attempt) loggersTrial(began time.Time) loggers.Trial {
	dir, err := filepath.Abs(at.dir)
	if err != nil {
		dir = at.dir
	}
	key := at.key() + at.secret
	t := loggers.Trial{
		Key: at.key(), Began: began, Dir: dir, CheckpointDir: at.uploads.CheckpointDir,
		WandbKey: key, WandbDir: at.agent.wandb.UserDir(key),
	}
	if at.view != nil {
		t.View = at.view
	}
	return t
}

// endLoggers reads the rest of what the program has given to loggers, and reports whether the report has metrics
// of it.
func (at *attempt) endLoggers(began time.Time, untouched bool) (reported bool) {
	if at.dir == "" || at.task.Trainer != "" {
		return false
	}
	t := at.loggersTrial(began)
	f := at.readFunctionSummary()
	t.NoEventFiles = f != nil && f.NoLoggers
	reported, at.loggerProblem = at.agent.loggers.Finish(t, untouched)
	return reported
}

// attributeToWandbRun fails a successful attempt whose last W&B run has failed: wandb.agent catches exceptions, so the script exits with 0.
// The process's supervisor cannot decide this, because run files are read to their end only after the exit.
func (at *attempt) attributeToWandbRun(end exec.End) sweeps.Outcome {
	if at.dir == "" || at.task.Trainer != "" {
		return end.Outcome
	}
	run := loggers.LastWandbRunEnd(at.dir)
	if !run.Failed {
		return end.Outcome
	}
	at.pooledDir = nil // the next attempt must not find this end
	finishedAtLimit := at.start.TimeoutFinishes && !end.Ended.Before(at.deadline(end.Began))
	if end.Class != sweeps.ClassOK || end.ExitCode != 0 || finishedAtLimit {
		return end.Outcome
	}
	out := exec.OutcomeOfFailedRun(at.dir, run.Output)
	out.Crowded = at.wasGPUCrowded(out)
	return out
}

// objectiveLoggerName returns what brought the objective's values, if the program did not print them: see [sweeps.MetricSource].
func (at *attempt) objectiveLoggerName(read exec.Position) string {
	switch name, reported := read.UnprintedSource(at.task.Objective); {
	case name != "":
		return loggers.LoggerOfMetric(at.dir, name)
	case reported && (at.usedWandb.Load() || loggers.HasWandbRuns(at.dir)):
		return "W&B"
	case reported:
		return "the report file"
	}
	return ""
}

// loggersEnv returns the variables by which the program's loggers find the attempt's directory. They come before added, the
// user's own variables.
func (at *attempt) loggersEnv(added []string) []string {
	dir, err := filepath.Abs(at.dir) // the program has another working directory
	if err != nil {
		return nil // the start fails for the same reason
	}
	return loggers.Environ(dir, added)
}
