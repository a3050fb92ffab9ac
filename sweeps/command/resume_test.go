package command

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestResumeMacro(t *testing.T) {
	t.Parallel()
	const at = "/c/epoch=3.ckpt"
	hydra := ReadProgram([]Source{{"train.py", []byte("@hydra.main()\ndef main(cfg): pass\n")}})
	for _, c := range []struct {
		command       string
		params        sweeps.Params
		program       *Program
		first, second string
	}{
		{"t --from ${resume} -v", nil, nil, "t -v", "t --from " + at + " -v"},
		{"t -v --from=${resume:*.ckpt}", nil, nil, "t -v", "t -v --from=" + at},
		{"t -v ckpt=${resume}", nil, hydra, "t -v", "t -v ckpt='" + at + "'"},
		{"t ${args}", sweeps.Params{"from": "${resume}", "n": int64(1)}, nil, "t --n=1", "t --from=" + at + " --n=1"},
		{"t ${args}", sweeps.Params{"run": map[string]any{"ckpt": "${resume}"}}, hydra, "t", "t run.ckpt='" + at + "'"},
		{"t ${args_no_hyphens}", sweeps.Params{"ckpt": "${resume}"}, hydra, "t", "t ckpt='" + at + "'"},
		{"t --from ${ckpt}", sweeps.Params{"ckpt": "${resume}"}, nil, "t", "t --from " + at},
		{"t --from ${resume}", sweeps.Params{"resume": "${resume}"}, nil, "t", "t --from " + at},
		{"t --from ${resume} ${resume:+-r}", sweeps.Params{"resume": "mine"}, nil, "t --from mine -r", "t --from mine -r"},
		{"t -v ${if_resume:--init_from=resume}", nil, nil, "t -v", "t -v --init_from=resume"},
		{"t --init_from ${if_resume:resume}", nil, nil, "t", "t --init_from resume"},
		{"t ${args}", sweeps.Params{"init_from": "${if_resume:resume}"}, nil, "t", "t --init_from=resume"},
		{"t -v ${if_resume:--from=${resume}}", nil, nil, "t -v", "t -v --from=" + at},
		{"t --lr ${if_resume:${lr}}", sweeps.Params{"lr": int64(1)}, nil, "t", "t --lr 1"},
		{"t $${if_resume:x}", nil, nil, "t ${if_resume:x}", "t ${if_resume:x}"},
		{"t $${resume}", nil, nil, "t ${resume}", "t ${resume}"},
		{"sh -c ${resume}", nil, nil, "sh -c ${resume}", "sh -c ${resume}"},
	} {
		v := Values{Program: c.program}
		items := TaskCommand(strings.Fields(c.command), func(name string) bool { return c.params[name] != nil })
		for found, want := range map[string]string{"": c.first, at: c.second} {
			task, p := v.ResolveResume(&sweeps.Task{Command: items}, c.params, func(string) string { return found })
			if line, err := Line(task, p, v); err != nil || strings.Join(line, " ") != want {
				t.Errorf("%s with checkpoint %q: got %q, %v; want %s", c.command, found, line, err, want)
			}
		}
	}
	line, err := ExpandRecorded([]string{"t", "${args}"}, sweeps.Params{"from": "${resume}", "n": int64(1)}, Values{})
	if err != nil || strings.Join(line, " ") != "t --n=1" {
		t.Errorf("a recorded command expands to %q, %v", line, err)
	}
}

func TestNewestCheckpoint(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ entries, pattern, want string }{
		{"checkpoint-900/ checkpoint-900/optimizer.pt checkpoint-1000/ tmp-checkpoint-1100/ model.safetensors", "", "checkpoint-1000"},
		{"c/ c/epoch=9-step=90.ckpt c/last.ckpt", "", "c/last.ckpt"},
		{"last.ckpt last-v1.ckpt", "", "last-v1.ckpt"},
		{"loss=0.9-epoch=9.ckpt loss=0.1-epoch=10.ckpt", "", "loss=0.1-epoch=10.ckpt"},
		{"version_9/last.ckpt version_10/last.ckpt", "", "version_10/last.ckpt"},
		{"model_best.pth.tar checkpoint.pth.tar", "", "checkpoint.pth.tar"},
		{"90/ 90/state 100/ 100/state", "", "100"},
		{"events.out.tfevents.1 hparams.yaml", "", ""},
		{"c/ c/last.ckpt c/epoch=1.ckpt", "epoch*", "c/epoch=1.ckpt"},
		{"a/s2 a/s10 b/s11", "a/s*", "a/s10"},
		{"checkpoint-1/", "last.ckpt", ""},
	} {
		var entries []Entry
		for _, name := range strings.Fields(c.entries) {
			entries = append(entries, Entry{strings.TrimSuffix(name, "/"), strings.HasSuffix(name, "/")})
		}
		if got := NewestCheckpoint(entries, c.pattern); got != c.want {
			t.Errorf("%q in %s: got %q, want %q", c.pattern, c.entries, got, c.want)
		}
	}
	for text, bad := range map[string]bool{"${resume}": false, "${resume:a/*}": false, "${resume:[}": true, "${resume:../x}": true, "${resume:/x}": true} {
		if got := BadResumePattern(text); (got != "") != bad {
			t.Errorf("BadResumePattern(%q) = %q", text, got)
		}
	}
}

func TestIfResumeMeansThatACheckpointWasRestored(t *testing.T) {
	for _, c := range []struct{ command, files, want string }{
		{"t ${if_resume:-r}", "checkpoint config.json", "t -r"},
		{"t ${if_resume:-r}", "run/state.json", "t -r"},
		{"t ${if_resume:-r}", "config.json train.log log.txt .hydra/overrides.yaml runs/events.out.tfevents.1 v0/hparams.yaml", "t"},
		{"t --from ${resume:.}", "checkpoint", "t --from ."},
		{"t ${if_resume:-r} --from=${resume}", "state.json", "t"},
		{"t ${if_resume:-r} --from=${resume}", "last.pt", "t -r --from=last.pt"},
	} {
		var entries []Entry
		for name := range strings.FieldsSeq(c.files) {
			entries = append(entries, Entry{Path: name})
		}
		task, _ := Values{}.ResolveResume(&sweeps.Task{Command: strings.Fields(c.command)}, nil, func(pattern string) string { return NewestCheckpoint(entries, pattern) })
		if got := strings.Join(task.Command, " "); got != c.want {
			t.Errorf("%s with %s: got %q, want %q", c.command, c.files, got, c.want)
		}
	}
}
