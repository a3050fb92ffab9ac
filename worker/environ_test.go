package worker

import (
	"os"
	"testing"

	"swath/internal/environ"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/upload"
)

func TestCompiledProgramsAreNotSearchedForPython(t *testing.T) {
	files := []command.Source{{Name: "run.sh", Text: []byte("./solver")}, {Name: "solver", Text: []byte("\x7fELF\x00python")}}
	if got := joinTextSources(files); got != "./solver\n" {
		t.Errorf("got %q, want only the script", got)
	}
}

func TestDistributedTrialsDoNotInheritSlurmTasks(t *testing.T) {
	names := []string{"SLURM_NTASKS", "SLURM_NPROCS", "SLURM_PROCID", "SLURM_LOCALID", "SLURM_JOB_ID"}
	for _, name := range names {
		t.Setenv(name, "1")
	}
	for name, c := range map[string]struct {
		gpus  int
		group *sweeps.Rendezvous
		task  sweeps.Task
		setup []string
		want  string // a character for each variable: its value, or - if it is unset
	}{
		"no GPU":          {want: "11111"},
		"one GPU":         {gpus: 1, want: "11111"},
		"two GPUs":        {gpus: 2, want: "----1"},
		"two machines":    {group: &sweeps.Rendezvous{Machines: 2}, want: "----1"},
		"setup":           {gpus: 2, setup: []string{"SLURM_NTASKS=1"}, want: "----1"},
		"env":             {gpus: 2, task: sweeps.Task{Env: map[string]string{"SLURM_NTASKS": "2"}}, want: "2---1"},
		"srun in a shell": {gpus: 2, task: sweeps.Task{Command: []string{"sh", "-c", "/usr/bin/srun python train.py"}}, want: "11111"},
		"srun":            {gpus: 2, task: sweeps.Task{Command: []string{"srun", "python", "train.py"}}, want: "11111"},
	} {
		t.Run(name, func(t *testing.T) {
			c.task.Trainer = "mlp" // needs no servers for loggers
			agent := &Agent{home: &home{root: t.TempDir()}}
			at := &attempt{agent: agent, uploads: &upload.Attempt{}, task: &c.task, start: wire.Start{GPUs: make([]sweeps.GPUShare, c.gpus), Group: c.group}}
			at.program.env = c.setup
			env := append(os.Environ(), at.environment(at.task, nil)...)
			got := ""
			for _, name := range names {
				value, set := environ.Lookup(env, name)
				if !set {
					value = "-"
				}
				got += value
			}
			if got != c.want {
				t.Errorf("%v are %s, want %s", names, got, c.want)
			}
		})
	}
}

func TestTheDefaultWidthYieldsToEveryOtherValue(t *testing.T) {
	for name, c := range map[string]struct {
		worker string
		setup  []string
		env    map[string]string
		want   string
	}{
		"new sweep":    {env: map[string]string{sweeps.EnvDefaultColumns: "250"}, want: "250"},
		"stored sweep": {},
		"worker":       {worker: "90", env: map[string]string{sweeps.EnvDefaultColumns: "250"}, want: "90"},
		"setup":        {setup: []string{"COLUMNS=100"}, env: map[string]string{sweeps.EnvDefaultColumns: "250"}, want: "100"},
		"env":          {env: map[string]string{sweeps.EnvDefaultColumns: "250", "COLUMNS": "110"}, want: "110"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("COLUMNS", c.worker)
			if c.worker == "" {
				if err := os.Unsetenv("COLUMNS"); err != nil {
					t.Fatal(err)
				}
			}
			task := &sweeps.Task{Trainer: "mlp", Env: c.env} // a trainer needs no servers for loggers
			at := &attempt{agent: &Agent{home: &home{root: t.TempDir()}}, uploads: &upload.Attempt{}, task: task}
			at.program.env = c.setup
			env := append(os.Environ(), at.environment(task, nil)...)
			if got, _ := environ.Lookup(env, "COLUMNS"); got != c.want {
				t.Errorf("COLUMNS is %q, want %q", got, c.want)
			}
			if _, isSet := environ.Lookup(env, sweeps.EnvDefaultColumns); isSet {
				t.Errorf("the trial has %s", sweeps.EnvDefaultColumns)
			}
		})
	}
}
