package sweepfile

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/gpu"
)

// hasGPUs reports whether this machine offers a GPU to trials.
func (a *Loader) hasGPUs() bool { return a.countOfferedGPUs() > 0 }

// countOfferedGPUs returns how many GPUs a worker on this machine would offer.
func (a *Loader) countOfferedGPUs() int {
	set, err := gpu.Find(context.Background(), a.Config.GPUs, os.LookupEnv)
	if err != nil {
		return 0
	}
	return len(set.Devices)
}

// countMachineGPUs returns how many GPUs this machine has, including those that it does not offer; 0 if it offers none.
func (a *Loader) countMachineGPUs() int {
	offered := a.countOfferedGPUs()
	if offered == 0 {
		return 0
	}
	all, _ := gpu.Find(context.Background(), "", func(string) (string, bool) { return "", false }) // the offer has been found
	return max(len(all.Devices), offered)
}

// lintGPUOverride warns if a launcher's option replaces the GPUs that swath assigns, on a machine that has more GPUs than a trial gets.
// machineGPUs is slow, and is called only if there is such an option.
func (f *File) lintGPUOverride(machineGPUs func() int) []lintWarning {
	for _, planned := range f.firstPlanned(maxLintedTrials) { // the option or the request may be a parameter
		needs, err := f.Spec.ResourcesOf(planned.Params)
		argv, _ := f.Argv(planned) // Check reports the error
		option := command.FindGPUOverride(argv)
		if err != nil || option == "" || needs.NoGPU || f.Spec.SetsVisibleGPUs() {
			continue
		}
		if machineGPUs() <= max(1, int(math.Ceil(needs.GPUs))) {
			return nil
		}
		f.hasGPUOverrideWarning = true
		return []lintWarning{{
			FileError: f.Spec.ErrorAt("command", "with `%s`, the launcher ignores the GPUs that swath assigns, so trials may all use the same ones", option),
			hint:      "remove the option, and set the number of GPUs in `resources`; each trial sees only its own",
		}}
	}
	return nil
}

// warnOfGPUOverrideOnWorkers repeats lintGPUOverride for the workers of a coordinator, which may have more GPUs than this machine.
func (a *Loader) warnOfGPUOverrideOnWorkers(f *File, listWorkers func() ([]sweeps.WorkerStatus, error)) {
	if f.hasGPUOverrideWarning {
		return
	}
	mostGPUs := func() (most int) {
		workers, _ := listWorkers() // without them, nothing is known
		for _, w := range workers {
			most = max(most, len(w.GPUs))
		}
		return most
	}
	for _, w := range f.lintGPUOverride(mostGPUs) {
		a.reportWarning(w.withHint())
	}
}

// lintGPUs compares what the command and the program say about GPUs with the sweep's resources. hasGPUs is slow, and is called only if
// there is a finding.
func (f *File) lintGPUs(hasGPUs func() bool) (all []lintWarning) {
	needs := f.Spec.TrialResources()
	task := f.Spec.Task()
	if task.Trainer != "" || needs.NoGPU {
		return nil
	}
	if warning := f.lintProcessCount(hasGPUs); warning.FileError != nil {
		all = append(all, warning)
	}
	selection := command.FindGPUSelection(task.Command, f.Program().Sources())
	// Without resources, hiding all GPUs or choosing one by slot is deliberate.
	deliberate := selection.Value == "" || selection.Value == "-1" || strings.Contains(strings.ToLower(selection.Value), "slot")
	if selection.Variable != "" && (needs.WantsGPU() || (!deliberate && hasGPUs())) {
		all = append(all, lintWarning{
			FileError: f.Spec.ErrorAt("resources", "%s sets %s, so trials ignore the GPUs that swath assigns, and may all use the same one", selection.Where, selection.Variable),
			hint:      "remove the assignment; each trial sees only its own GPUs, numbered from 0",
		})
	}
	return all
}

// lintProcessCount compares the number of processes that a launcher starts with the number of GPUs of a trial.
// It returns the zero value if they match.
func (f *File) lintProcessCount(hasGPUs func() bool) lintWarning {
	for _, planned := range f.firstPlanned(maxLintedTrials) { // the number may be a parameter
		needs, err := f.Spec.ResourcesOf(planned.Params)
		if err != nil {
			continue
		}
		gpus := max(1, int(math.Ceil(needs.GPUs)))
		argv, _ := f.Argv(planned) // Check reports the error
		launch := command.FindLauncher(argv)
		processes := launch.Processes
		if launch.Total && needs.Machines > 1 {
			processes = (processes + needs.Machines - 1) / needs.Machines
		}
		if processes <= 0 || processes == gpus {
			continue
		}
		warning := lintWarning{hint: fmt.Sprintf("set `resources: {gpus: %d}`, or start one process per GPU", processes)}
		if slices.Contains(f.Spec.ComputedResources(), "gpus") {
			warning.hint = "compute the number of processes and resources.gpus from the same parameter"
		}
		if needs.WantsGPU() {
			warning.isSevere = processes > gpus
			warning.FileError = f.Spec.ErrorAt("command", "`%s` does not match `resources`, which gives a trial %d GPU(s) per machine", launch.Flag, gpus)
		} else {
			warning.isSevere = hasGPUs()
			warning.FileError = f.Spec.ErrorAt("command", "`%s` starts %d processes, but the sweep file reserves no GPUs for them", launch.Flag, processes)
			warning.hint = fmt.Sprintf("set `resources: {gpus: %d}`, or `gpus: 0` if they train on CPUs", processes)
		}
		return warning
	}
	return lintWarning{}
}

// lintContainer warns if the command starts a container that gets none of a trial's variables.
func (f *File) lintContainer() []lintWarning {
	task := f.Spec.Task()
	isolation := command.IsolatingContainer(task.Command)
	if isolation == "" {
		return nil
	}
	return []lintWarning{{
		FileError: f.Spec.ErrorAt("command", "%s hides a trial's variables from its container, so trials may all use GPU 0, lose their checkpoints, and not be stopped early", isolation),
		hint:      "forward CUDA_VISIBLE_DEVICES and swath's other variables, as the manual shows under Containers",
	}}
}
