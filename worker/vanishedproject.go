package worker

import (
	"fmt"

	"swath/sweeps"
	"swath/worker/exec"
)

// A project directory may vanish for a while, because its disk is unmounted or it is renamed. That is an outage, not a change of code.
// Trials still run in a snapshot if there is one, because a user may also delete the directory after the submission.

// hasProjectVanished reports whether the sweep's directory is missing, although an earlier call has seen it. An unmounted disk may leave
// an empty one.
func (at *attempt) hasProjectVanished() bool {
	dir, seen := at.task.WorkDir, &at.agent.provenances.projects
	key := runKey{sweep: at.start.Ref.Sweep, dir: dir}
	if dir != "" && canEnterDir(dir) && !hasNoEntries(dir) {
		seen.Put(key, true)
		return false
	}
	_, wasSeen := seen.Get(key)
	return wasSeen
}

// hasWorkDirVanished is hasProjectVanished for an attempt that runs in that directory.
func (at *attempt) hasWorkDirVanished() bool {
	return at.program.dir == at.task.WorkDir && at.hasProjectVanished()
}

// checkWorkDir fails such an attempt before it records the missing files as edits. attributeToVanishedProject words the error.
func (at *attempt) checkWorkDir() error {
	mayRunOtherCode := at.task.Code.Digest == "" && at.program.dir == at.agent.cfg.WorkDir
	needsProject := at.program.dir == at.task.WorkDir || mayRunOtherCode
	if at.start.RetriesCrashes && needsProject && at.hasProjectVanished() {
		at.lackedProject = true
		return exec.ErrSpec
	}
	return nil
}

// attributeToVanishedProject turns a failure that the missing directory may have caused into a transient error.
func (at *attempt) attributeToVanishedProject(end exec.End) sweeps.Outcome {
	out := end.Outcome
	lacksProgram := out.Class == sweeps.ClassSpec && out.ExitCode != sweeps.ExitInvalidParameters
	mayLackFiles := out.Class == sweeps.ClassExit || out.NoFiles || lacksProgram
	if !at.start.RetriesCrashes || !mayLackFiles || !(at.lackedProject || at.hasProjectVanished()) {
		return out
	}
	message := fmt.Sprintf("%s from worker %s: %s", sweeps.VanishedProjectError, at.agent.cfg.Name, at.task.WorkDir)
	if !end.Began.IsZero() {
		message += " (" + out.Message + ")"
	}
	out.Class, out.Cause, out.Message, out.Hint, out.NoFiles = sweeps.ClassExit, "", message, sweeps.Hint{}, false
	return out
}
