package worker

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/trainer/protocol"
	"swath/worker/code"
	"swath/worker/setup"
	"swath/worker/upload"
)

// environment returns the variables that a trial has in addition to the worker's. Later entries win, in the order of
// docs/guides/environments.md. What depends on the slot follows when the process starts: its GPUs and its temporary directory.
func (at *attempt) environment(task *sweeps.Task, fromParams []string) []string {
	env := slices.Concat(
		at.columnsEnv(task),
		at.submitterEnv(),
		at.program.env,
		at.slurmVariablesToUnset(task),
		rendezvousEnv(at.start.Group, len(at.start.GPUs), at.agent.cfg.Address),
		fromParams,
		at.sweepEnv(task),
	)
	if roots := at.program.imports; len(roots) > 0 {
		env = append(env, environ.Prepend(append(os.Environ(), env...), "PYTHONPATH", roots...))
	}
	if task.AdjustsParameters {
		env = append(env, protocol.EnvAdjusted+"=1")
	}
	if task.Trainer == "" {
		return slices.Concat(at.wandbEnv(env), at.loggersEnv(env), env)
	}
	return append(env, upload.BestEpochEnv(task, at.dir)...)
}

// columnsEnv returns the sweep's default for COLUMNS, unless the trial inherits a value.
func (at *attempt) columnsEnv(task *sweeps.Task) []string {
	columns := task.Env[sweeps.EnvDefaultColumns]
	if _, isSet := at.lookupEnv("COLUMNS"); isSet || columns == "" {
		return nil
	}
	return []string{"COLUMNS=" + columns}
}

// sweepEnv returns the variables of the sweep file.
func (at *attempt) sweepEnv(task *sweeps.Task) []string {
	env := command.Environ(task, at.macroValues(), at.lookupEnv)
	return slices.DeleteFunc(env, func(entry string) bool { return strings.HasPrefix(entry, sweeps.EnvDefaultColumns+"=") })
}

// slurmVariablesToUnset returns the entries that unset Slurm's count and ranks of tasks, if the trial has several GPUs or machines. These
// variables describe workers. Lightning would conclude that srun has started the trial's processes, and train on a fraction of the data.
// Other trials keep them, because some scripts require them.
func (at *attempt) slurmVariablesToUnset(task *sweeps.Task) []string {
	isDistributed := at.start.Group != nil || len(at.start.GPUs) > 1
	// srun reads the count, and sets all variables correctly for its own tasks.
	usesSrun := slices.ContainsFunc(strings.Fields(strings.Join(task.Command, " ")), func(word string) bool { return filepath.Base(word) == "srun" })
	if !isDistributed || usesSrun {
		return nil
	}
	return slices.DeleteFunc([]string{"SLURM_NTASKS", "SLURM_NPROCS", "SLURM_PROCID", "SLURM_LOCALID"}, func(name string) bool {
		_, set := at.lookupEnv(name)
		return !set
	})
}

// inheritedEnv returns all variables that the trial has before those of its sweep file, as far as they are known yet.
func (at *attempt) inheritedEnv() []string {
	return slices.Concat(os.Environ(), at.submitterEnv(), at.program.env)
}

// lookupEnv looks up an inherited variable.
func (at *attempt) lookupEnv(name string) (string, bool) {
	var own []string
	if value, set := os.LookupEnv(name); set { // Windows ignores the case
		own = []string{name + "=" + value}
	}
	return environ.Lookup(slices.Concat(own, at.submitterEnv(), at.program.env), name)
}

// preparationEnv returns the added variables of the processes that prepare the trials of a sweep.
func (at *attempt) preparationEnv() []string {
	return slices.Concat(at.columnsEnv(at.task), at.submitterEnv(), at.program.env, at.agent.gpus.set.OfferedEnv(), at.sweepEnv(at.task))
}

// activateEnvironment chooses the Python environment of the attempt's program, and applies the sweep's setup.
//
// If this machine has the very environment that the sweep was submitted in, nothing is installed, and the setup only sets its variables.
// Elsewhere, the whole setup runs. If it installs nothing and activates nothing, and the submitted environment cannot be used, the result
// gets a warning.
func (at *attempt) activateEnvironment() error {
	c, p := at.task.Code, &at.program
	plan := setup.Read(p.dir, at.task.Setup)
	plan.Secrets = command.SecretsOf(at.task.Env, at.task.Setup...).For(command.InOwnersView)
	// Another machine may have a different environment at the same path.
	isOriginal := code.HasPython(c.Env) && (c.Host == numberedHostname(0) || code.LastInstallTime(c.Env).Equal(c.EnvTime))
	if plan.Installs() && !isOriginal {
		return at.runSetup(plan)
	}
	problem, err := at.activateSubmittedEnv()
	if err != nil {
		return err
	}
	if plan.SetsVariables() {
		before := code.FindPython(at.inheritedEnv())
		if isOriginal && strings.Contains(plan.Text(), "VIRTUAL_ENV") { // the commands may activate what they would have created
			p.env = append(p.env, "VIRTUAL_ENV="+code.ActivePythonEnv(at.inheritedEnv()))
		}
		if !isOriginal {
			err = at.addSetupVariables(plan, plan.FullStage(), "")
		} else if err := at.addSetupVariables(plan, plan.ReplayStage(), ""); err != nil { // a laptop needs none of a cluster's modules
			p.warn(sweeps.WarnEnvironment, "%s, so trials may lack its variables; hint: correct the command, or append \"|| true\" if only some machines need it", err)
		}
		if activates := strings.Contains(strings.Join(at.task.Setup, " "), "activate"); activates || code.FindPython(at.inheritedEnv()) != before {
			problem = "" // the setup has chosen the environment
		}
	}
	// A saved function compares the versions of its packages instead.
	if problem != "" && at.task.SavedFunctionDir() == "" && !isCopiedFunction(at.task) && at.usesActivePython() {
		p.warn(sweeps.WarnEnvironment, "worker %s used %s instead of the submitted environment %s, %s",
			at.agent.cfg.Name, cmp.Or(code.FindPython(at.inheritedEnv()), "no Python"), c.Env, problem)
	}
	return err
}

// activateSubmittedEnv activates the submitted environment. If it does not, it returns the reason and a hint.
func (at *attempt) activateSubmittedEnv() (problem string, err error) {
	c := at.task.Code
	if c.Env == "" {
		return "", nil
	}
	env := at.inheritedEnv()
	dir := code.FindPythonEnv(c.Env, c.EnvInHome)
	active := code.ActivePythonEnv(env)
	isChosen := active != "" && !code.IsCondaBase(env, active)
	switch {
	case active == c.Env || fileio.SameFile(active, dir):
		return "", nil
	case dir == "":
		return "which it does not have; hint: create the environment there, or install or activate one with setup in the sweep file", nil
	case isChosen && c.Host != numberedHostname(0) && code.IsCondaBase(nil, dir):
		return "which is only Conda's base; hint: submit the sweep in the project's environment, or activate one with setup in the sweep file", nil
	case isChosen && os.Getenv(environ.FromLogin) == "" && !fileio.SameFile(active, loginPythonEnvDir()):
		return "because it was started in another one; hint: deactivate that environment before you start swath there", nil
	}
	at.program.env = code.ActivationEnv(env, dir)
	if hooks := filepath.Join(dir, "etc", "conda", "activate.d"); canEnterDir(hooks) && runtime.GOOS != "windows" { // packages such as CUDA set their variables there
		plan := setup.Read(dir, []string{"for hook in " + shell.Quote(hooks) + `/*.sh; do . "$hook" || true; done`})
		err = at.addSetupVariables(plan, plan.FullStage(), "")
	}
	return "", err
}

// loginPythonEnvDir returns the environment that the user's start-up files activate, or "".
var loginPythonEnvDir = sync.OnceValue(func() string {
	fresh := []string{"PATH=/usr/local/bin:/usr/bin:/bin", "SHELL=" + cmp.Or(os.Getenv("SHELL"), "bash")}
	for _, name := range []string{"HOME", "USER", "LOGNAME"} {
		fresh = append(fresh, name+"="+os.Getenv(name))
	}
	env, _ := environ.LoginShellVariables(context.Background(), fresh, true) // then the worker's environment stays, with a warning
	return code.ActivePythonEnv(env)
})

var (
	// choosesPython matches a command or a shell script that selects an environment itself.
	choosesPython = lazyregexp.New(`/python[\d.]*\s|[ /]activate\b|\b(?:uv|conda|mamba|micromamba|poetry|pixi|pdm|pipenv|docker|podman|apptainer|singularity) (?:run|exec)\b`)
	runsPython    = lazyregexp.New(`\bpython|\.(?:py|ipynb)\b`)
)

// usesActivePython reports whether the trial runs the Python that is first in its inherited PATH.
func (at *attempt) usesActivePython() bool {
	return at.agent.usesPython.GetOrCompute(at.task, func() bool {
		text := strings.Join(append(slices.Clip(at.task.Command), at.task.Program), " ")
		if !runsPython().MatchString(text) {
			text += " " + joinTextSources(openProgram(at.program.dir, at.task).Sources())
		}
		return runsPython().MatchString(text) && !choosesPython().MatchString(text) && at.task.Env["PATH"] == ""
	})
}

// joinTextSources joins the files that are text. Searching a compiled program would delay the first trial by seconds.
func joinTextSources(files []command.Source) string {
	var text strings.Builder
	for _, f := range files {
		if isBinary := bytes.IndexByte(f.Text, 0) >= 0; !isBinary {
			text.Write(f.Text)
			text.WriteByte('\n')
		}
	}
	return text.String()
}

// pythonInterpreter returns the interpreter of a trial that starts a program with added variables; "" if it has none, or selects one itself.
func (at *attempt) pythonInterpreter(program string, added []string) string {
	switch {
	case code.IsPython(program):
		return program
	case at.task.Trainer == "" && at.usesActivePython():
		return code.FindPython(append(os.Environ(), added...))
	}
	return ""
}
