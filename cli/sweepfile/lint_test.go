package sweepfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestWarningsAboutGPUsAndResuming(t *testing.T) {
	t.Parallel()
	const (
		selects = "import os\nos.environ['CUDA_VISIBLE_DEVICES'] = args.gpu\n"
		resumes = "p = argparse.ArgumentParser()\np.add_argument('--resume_from_checkpoint')\n"
		oneGPU  = "resources: {gpus: 1}"
	)
	for _, c := range []struct {
		command, more, source string
		hasGPUs               bool
		want                  string
	}{
		{"torchrun, --nproc_per_node=4, t.py", "", "", true, "{gpus: 4}"},
		{"torchrun, --nproc-per-node, '${n}', t.py", oneGPU, "", false, "{gpus: 2}"},
		{"accelerate, launch, --num_processes, '2', t.py", "resources: {gpus: 4}", "", false, "{gpus: 2}"},
		{"sh, -c, 'deepspeed --num_gpus=8 t.py'", oneGPU, "", false, "{gpus: 8}"},
		{"accelerate, launch, --num_processes=4, t.py", "resources: {gpus: 2, machines: 2}", "", true, ""},
		{"torchrun, --nproc_per_node=2, t.py", "resources: {gpus: 0}", "", true, ""},
		{"torchrun, --nproc_per_node=gpu, t.py", oneGPU, "", true, ""},
		{"accelerate, launch, t.py, --num_processes=4", oneGPU, "", true, ""},
		{"python, t.py", oneGPU, selects, false, "t.py:2 sets CUDA_VISIBLE_DEVICES"},
		{"python, t.py", "", selects, true, "t.py:2 sets CUDA_VISIBLE_DEVICES"},
		{"python, t.py", "", selects, false, ""},
		{"env, HIP_VISIBLE_DEVICES=0, python, t.py", oneGPU, "", false, "the command sets HIP_VISIBLE_DEVICES"},
		{"python, t.py", oneGPU, "os.environ.setdefault('CUDA_VISIBLE_DEVICES', '0')\n# os.environ['CUDA_VISIBLE_DEVICES'] = '0'\n", true, ""},
		{"python, t.py", oneGPU, "if 'CUDA_VISIBLE_DEVICES' not in os.environ:\n    os.environ['CUDA_VISIBLE_DEVICES'] = '0'\n", true, ""},
		{"python, t.py, '${checkpoints}'", "", resumes, false, `resume_from_checkpoint: {value: "${resume}"}`},
		{"python, t.py, '${checkpoints}', --resume_from_checkpoint, '${resume}'", "", resumes, false, ""},
		{"python, t.py", "", resumes, false, ""},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "t.py"), []byte(c.source), 0o600); err != nil {
			t.Fatal(err)
		}
		s, plan, err := spec.Read([]byte("method: grid\nparameters: {n: {values: [1, 2]}}\ncommand: ["+c.command+"]\n"+c.more), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f, got := &File{Spec: s, Plan: plan, WorkDir: dir}, ""
		for _, m := range append(f.lintGPUs(func() bool { return c.hasGPUs }), f.lintResumeOption()...) {
			got += m.Message + "\n" + m.hint + "\n"
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("[%s] with %q: got %q, want %q", c.command, c.more, got, c.want)
		}
	}
}

func TestOnlyWorkingArgumentsArePassed(t *testing.T) {
	t.Parallel()
	const (
		anyArgs = "?"
		null    = "parameters: {x: {values: [null]}}\n"
		inputs  = "parameters: {size: {values: [1, 2]}, outer: {value: 9}, sizes: {expr: '[size, outer]'}}\n"
		sizes   = "p.add_argument('--sizes', type=int, nargs='+')\n"
		plain   = "p.add_argument('--x')\n"
		asText  = `as the string "None"`
		refers  = "parameters: {x: {value: 1}, out: {value: 'run-${x}'}}\n"
	)
	command := func(items string) string { return "command: [python, -m, '${program}', " + items + "]\n" }
	for _, c := range []struct{ source, file, args, warning string }{
		{plain, null, "", ""},
		{"p.add_argument('--x', type=int, default=None)", null, "", ""},
		{"p.add_argument('--x', choices=['a', 'none'])\np.set_defaults(func=main)", null, "", ""},
		{"@click.option('--x', type=click.Choice(['a']))", null, "", ""},
		{"class A:\n    x: Optional[str] = field(default=None)\nHfArgumentParser(A)", null, "", ""},
		{plain, null + command("'${args_no_equals}'"), "", ""},
		{plain, null + command("'--x=${x}'"), "--x=None", asText},
		{"p.add_argument('--x', default='cosine')", null, "--x=None", asText},
		{"p.add_argument('--x', required=True)", null, "--x=None", asText},
		{"p.add_argument('--x', dest='y')\np.set_defaults(y='a')", null, "--x=None", asText},
		{plain + "p.set_defaults(**config)", null, "--x=None", asText},
		{"p.add_argument('--x', type=int, default=3)", null, "--x=None", "takes integers"},
		{"p.add_argument('--x', type=none_or_int)", null, "--x=None", ""},
		{"p.add_argument('--x', action=Parse)", null, "--x=None", ""},
		{"p.add_argument('--x', choices=['a', 'None'])", null, "--x=None", ""},
		{plain + "if a.x.lower() == 'none': pass", null, "--x=None", ""},
		{plain + "ast.literal_eval(a.x)", null, "--x=None", ""},

		{sizes, inputs, "--sizes 1 9", ""},
		{sizes + "p.add_argument('--outer')", inputs, "--outer=9 --sizes 1 9", ""},
		{sizes + "p.parse_known_args()", inputs, "--outer=9 --size=1 --sizes 1 9", ""},
		{sizes, inputs + command("--sizes, '${sizes}'"), "--sizes 1 9", ""},
		{sizes, inputs + command("fit"), "fit", "passes sizes to no program"},

		{plain + "p.add_argument('--out')", refers, "--out=run-${x} --x=1", "with expr"},
		{"", refers + command("'${args_override_hydra}'"), anyArgs, ""},
		{plain, null + "env: {OUT: '${trial}-${x}'}\n", "", "${x} in env.OUT"},
		{plain, null + command("'--mode=fit --x=3'"), "--mode=fit --x=3", "one argument"},
		{plain, null + command("'--x=-O2 -g', --x, '-O2 -g'"), anyArgs, ""},
	} {
		dir := t.TempDir()
		os.Mkdir(filepath.Join(dir, "pkg"), 0o700)
		os.WriteFile(filepath.Join(dir, "pkg", "train.py"), []byte("import argparse\np = argparse.ArgumentParser()\n"+c.source+"\np.parse_args()\n"), 0o600)
		if !strings.Contains(c.file, "command:") {
			c.file += command("'${args}'")
		}
		s, plan, err := spec.Read([]byte("program: pkg.train\nmethod: grid\n"+c.file), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f, warned := &File{Spec: s, Plan: plan, WorkDir: dir}, ""
		if err := f.Check(); err != nil {
			t.Fatal(err)
		}
		first, _ := f.firstTrial()
		argv, _ := f.Argv(first)
		if got := strings.Join(argv, " "); c.args != anyArgs && got != strings.TrimSpace("python -m pkg.train "+c.args) {
			t.Errorf("%s\n%sruns %q, want the arguments %q", c.source, c.file, got, c.args)
		}
		for _, m := range f.lintParameters() {
			warned += m.Message + "\n" + m.hint
		}
		if !strings.Contains(warned, c.warning) || (warned == "") != (c.warning == "") {
			t.Errorf("%s\n%swarns %q, want %q", c.source, c.file, warned, c.warning)
		}
	}
}

func TestLintGPUOverride(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		command, resources string
		machineGPUs        int
		want               string
	}{
		{"deepspeed --num_gpus 1 t.py", "{gpus: 1}", 2, "--num_gpus 1"},
		{"deepspeed --include=localhost:0 t.py", "{}", 2, "--include=localhost:0"},
		{"deepspeed -i localhost:0,1 t.py", "{gpus: 2}", 8, "-i localhost:0,1"},
		{"accelerate launch --gpu-ids 0 t.py", "{gpus: 0.5}", 4, "--gpu-ids 0"},
		{"accelerate launch --gpu_ids all t.py", "{gpus: 1}", 4, ""},
		{"accelerate launch t.py --gpu_ids 0", "{gpus: 1}", 4, ""},
		{"deepspeed --module t -e 3", "{gpus: 1}", 4, ""},
		{"deepspeed --module --num_gpus 1 t", "{gpus: 1}", 4, "--num_gpus 1"},
		{"python -m accelerate.commands.launch --gpu_ids 0 t.py", "{gpus: 1}", 4, "--gpu_ids 0"},
		{"python t.py --strategy deepspeed --num_gpus 1", "{gpus: 1}", 4, ""},
		{"python -m t --strategy deepspeed -e 10", "{gpus: 1}", 4, ""},
		{"deepspeed --no_python ./t.sh -e 3", "{gpus: 1}", 4, ""},
		{"conda run -n deepspeed python -i t.py", "{gpus: 1}", 4, ""},
		{"deepspeed t.py", "{gpus: 1}", 2, ""},
		{"deepspeed --num_gpus 1 t.py", "{gpus: 0}", 2, ""},
		{"deepspeed --num_gpus 2 t.py", "{gpus: 2}", 2, ""},
		{"deepspeed --num_gpus 1 t.py", "{gpus: 1}", 0, ""},
	} {
		source := "method: grid\nparameters: {n: {value: 1}}\ncommand: ['" + strings.ReplaceAll(c.command, " ", "', '") + "']\nresources: " + c.resources
		s, plan, err := spec.Read([]byte(source), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, w := range (&File{Spec: s, Plan: plan, WorkDir: t.TempDir()}).lintGPUOverride(func() int { return c.machineGPUs }) {
			got += w.Message
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: the warning is %q", c, got)
		}
	}
}
