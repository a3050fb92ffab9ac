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
