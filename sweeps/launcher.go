package sweeps

import "time"

// LauncherReport is a launcher's account of why sweeps are still waiting for its jobs.
type LauncherReport struct {
	Launcher string                  // identifies the launcher; a report replaces the previous one of the same launcher
	Sweeps   map[string]LaunchStatus // by the sweep's name
	TTL      time.Duration           // how long the report is valid
}

// LaunchStatus describes the jobs that a launcher has for one sweep.
type LaunchStatus struct {
	Text    string // one line, such as "2 slurm jobs are waiting: Priority"
	Notable bool   // worth showing even while other trials of the sweep are running
	NoGPU   bool   // the sweep file does not mention GPUs, and its jobs request none
}

// NoGPUWarning is the message about a sweep whose trials may expect a GPU that their jobs do not request.
func NoGPUWarning(sweep string) string {
	return sweep + " requests no GPU, so its trials see none\nhint: add resources: {gpus: 1} to the sweep file, or {gpus: 0} to silence this warning"
}

// LabelNextJobTime marks the worker of a job whose launcher requests longer jobs if a trial outlasts this one. Its value is a multiple of
// the original time, such as "4x".
const LabelNextJobTime = "next_job_time"

// LongerJobsNotice precedes the value of [LabelNextJobTime] in the warning about such a trial. Launchers of protocol 2 search for it.
const LongerJobsNotice = "new jobs request up to "
