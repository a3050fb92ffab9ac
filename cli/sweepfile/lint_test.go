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
		for _, m := range append(f.gpuMistakes(func() bool { return c.hasGPUs }), f.resumeMistakes()...) {
			got += m.Message + "\n" + m.hint + "\n"
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("[%s] with %q: got %q, want %q", c.command, c.more, got, c.want)
		}
	}
}
