package outputpaths

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestWhichModelsTrialsMayReplace(t *testing.T) {
	t.Parallel()
	const options = "p.add_argument('--output_dir')\np.add_argument('--pretrained')\np.add_argument('--save_path')\n"
	const savesByArch = "path = os.path.join(args.out, args.arch, 'a.pt')\npickle.dump(net, open(path, 'wb'))"
	for _, c := range []struct{ model, source, arguments, remedy string }{
		{"out/a.pt", "", "--output_dir out", `outputs: ["out"]`},
		{"out/a.pt", "", "--output_dir PROJECT/out", "/out/${sweep}-${index}"},
		{"out/a.pt", "", "--save_path PROJECT/out/a.pt", "/out/${sweep}-${index}-a.pt"},
		{"out/a.pt", "torch.save(net, 'out/a.pt')", "", `outputs: ["out"]`},
		{"out/a.pt", "torch.save(net, os.path.join('out', 'a.pt'))", "--pretrained out/a.pt", `outputs: ["out/a.pt"]`},
		{"out/model.safetensors", "net.save_pretrained('out')", "", `outputs: ["out"]`},
		{"out/rf.pkl", "joblib.dump(m, os.path.join(d, 'rf.pkl'))", "--output_dir out", `outputs: ["out"]`},
		{"out/a.pt", "p.add_argument('--out_dir', default='out')\ntorch.save(net, os.path.join(d, 'a.pt'))", "", `outputs: ["out"]`},
		{"last.pt", "if os.path.exists('last.pt'): resume()\ntorch.save(net, 'last.pt')", "", `outputs: ["last.pt"]`},
		{"out/checkpoint-5/a.pt", "", "--output_dir out", "outputs: ["},
		{"out/lr0.1/a.pt", "d = f'{args.output_dir}/lr{lr}'", "--output_dir out", "outputs: ["},
		{"out/net_3.pt", "torch.save(net, f'{d}/net_{epoch}.pt')", "--output_dir out", "outputs: ["},
		{"out/vit.pt", "torch.save(net, d + args.arch + '.pt')", "--output_dir out --arch vit", "outputs: ["},
		{"out/a.pt", "p = os.path.join(d, 'a.pt')\nkeep(net, p)\ntorch.save(x, 'b.pt')", "--output_dir out", "outputs: ["},
		{"out/a.pt", "p = os.path.join(d, 'a.pt')\ntorch.load(p)\nos.replace(new, p)", "--output_dir out", "outputs: ["},
		{"out/a.pt", "torch.load(d + '/a.pt')\ntorch.save({\n'net': net,\n}, d + '/a.pt')", "--output_dir out", "outputs: ["},
		{"out/model.safetensors", "torch.save(x, 'b.pt')\nTrainer(net).train()", "--output_dir out", "outputs: ["},
		{"out/a.pt", "p.add_argument('--save_dir', default='out')\n(args.save_dir / 'a.pt').write_bytes(b)", "", "outputs: ["},
		{"out/a.pt", "p.add_argument('--save_dir', type=Path, default=Path('out'))\n(args.save_dir / 'a.pt').write_bytes(b)", "", "outputs: ["},
		{"out/a.pt", "p.add_argument('--to', default='out/a.pt')\npickle.dump(net, open(args.to, 'wb'))", "", "outputs: ["},
		{"out/vit/a.pt", "p.add_argument('--out', default='out')\np.add_argument('--arch', default='vit')\n" + savesByArch, "", "outputs: ["},
		{"out/vit/a.pt", savesByArch, "--out out --arch vit", "outputs: ["},
		{"out/vit_3/a.pt", "torch.save(net, f'{args.output_dir}/{args.arch}_{seed}/a.pt')", "--output_dir out --arch vit", "outputs: ["},
		{"out/a.pt", "p.add_argument('--every', default=1)\nif args.every and epoch % args.every == 0:\n    torch.save(net, 'out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "if is_best and args.is_main:\n    torch.save(net, 'out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "p.add_argument('--plot', action='store_true')\nif args.plot:\n    show()\ntorch.save(net, 'out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "def other():\n    to = 'notes.txt'\ndef train():\n    torch.save(net, to)\nto = 'out/a.pt'", "", "outputs: ["},
		{"out/a.pt", "if x:\n    to = 'out/a.pt'\nelse:\n    to = 'b.pt'\ntorch.save(net, to)", "", "outputs: ["},
		{"out/a.pt", "torch.save(json.dumps(x, default=str), 'out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "ROOT = pathlib.Path(__file__).parent\ntorch.save(net, ROOT / 'out' / 'a.pt')", "", "outputs: ["},
		{"out/net_5.pt", "torch.save(net, f'out/net_{timesteps}.pt')", "", "outputs: ["},
		{"rf.pkl", "with open('rf.pkl', 'wb') as f:\n    pickle.dump(m, f)", "", "outputs: ["},
		{"out/checkpoints/last.ckpt", "lib.fit(args.output_dir)", "--output_dir out", "outputs: ["},
		{"out/last.ckpt", "lib.fit(args.output_dir)\ntorch.save(net, args.output_dir + '/final.pt')", "--output_dir out", "outputs: ["},
		{"out/a.pt", "def keep(state, to):\n    torch.save(state, to)\nlast = os.path.join(d, 'a.pt')\ntorch.load(last)\nkeep(net, last)", "--output_dir out", "outputs: ["},
		{"out/a.pt", "last = os.path.join(d, 'a.pt')\ntorch.load(last)\nlib.keep(net, last)", "--output_dir out", "outputs: ["},
		{"out/a.pt", "stop = EarlyStopping('out/a.pt')\ntorch.load('out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "p = d + '/a.pt'\ntorch.load(p)\nif best:\n    p = d + '/b.pt'\ntorch.save(net, p)", "--output_dir out", "outputs: ["},
		{"out/a.pt", "def train(x, out='out'):\n    pickle.dump(x, open(os.path.join(out, 'a.pt'), 'wb'))", "", "outputs: ["},
		{"out/a.pt", "def train(x):\n    pickle.dump(x, open(os.path.join(OUT, 'a.pt'), 'wb'))\nOUT = 'out'", "", "outputs: ["},
		{"out/a.pt", "class Run:\n    def __init__(self, to):\n        self.to = to\ntorch.save(net, run.to)\nrun = Run('out/a.pt')", "", "outputs: ["},
		{"out/a.pt", "torch.load(args.resume)\ntorch.save(net, os.path.join(args.out, args.name + '.pt'))", "--out out --name a --resume out/a.pt", "outputs: ["},
		{"best.pth.tar", "if is_best: shutil.copyfile(name, 'best.pth.tar')", "", "outputs: ["},
		{"out/a.pt", "def keep(x, path): torch.save(x, path)\nkeep(net, args.model_path); torch.load(args.model_path)", "--model_path out/a.pt", "outputs: ["},
		{"out/a.pt", "torch.save(net, cfg['model_path'])", "--model_path out/a.pt", "outputs: ["},
		{"out/old/a.pt", "p.add_argument('--out', default='out')\nshutil.rmtree(args.out, ignore_errors=True)", "", "outputs: ["},
		{"../model/vit/vit_lr=0.1.pt", "args.to = '../model/{}/{}.pt'.format(args.arch, lr)\nself.to = args.to\ndef store(self, to=None):\n    if to is None:\n        to = self.to\n    torch.save(net, to)\ntorch.load(self.to)", "--arch vit", "outputs: ["},
		{"out/seed0/a.pt", "p.add_argument('--out', default='out')\ntorch.save(net, f'{args.out}/seed{seed}/a.pt')", "", "outputs: ["},
		{"out/vit/a.pt", "def store(m, folder): torch.save(m, folder / 'a.pt')\nstore(net, pathlib.Path(args.out) / args.arch)", "--out out --arch vit", "outputs: ["},

		{"out/a.pt", "net = YOLO(args.weights)\ntorch.save(net, f'runs/{pathlib.Path(args.weights).stem}_{x}.pt')", "--weights out/a.pt", ""},
		{"out/a.pt", "model = build(args.model)\nlib.save(model, to)", "--model out/a.pt", ""},
		{"out/teacher.pt", "p.add_argument('--save_dir', default='out')\npath = os.path.join(args.save_dir, 'teacher.pt')\ntorch.load(path)\npath = os.path.join(args.save_dir, f'{name}.pt')\ntorch.save(net, path)", "", ""},
		{"out/teacher.pt", "p.add_argument('--save_dir', default='out')\ntorch.load(args.teacher); torch.save(net, os.path.join(args.save_dir, args.name + '.pt'))", "--teacher out/teacher.pt", ""},
		{"out/teacher.pt", "p.add_argument('--save_dir', default='out')\ntorch.load(os.path.join(args.save_dir, 'teacher.pt')); torch.save(net, os.path.join(args.save_dir, args.name + '.pt'))", "", ""},
		{"out/teacher.pt", "p.add_argument('--save_dir', default='out')\nnet = YOLO(os.path.join(args.save_dir, 'teacher.pt'))\ntorch.save(net, os.path.join(args.save_dir, args.name + '.pt'))", "", ""},
		{"out/teacher.pt", "p.add_argument('--save_dir', default='out')\nnet = YOLO(args.base)\nwith open('notes.txt', 'w') as f: f.write(args.base)\ntorch.save(net, os.path.join(args.save_dir, args.name + '.pt'))", "--base out/teacher.pt", ""},
		{"out/teacher.pt", "def fit(base, to):\n    torch.load(base)\n    torch.save(net, to)\nfit('out/teacher.pt', f'out/{name}.pt')", "", ""},
		{"out/a.pt", "shutil.copyfile('out/a.pt', 'b.pt')", "", ""},
		{"out/old/a.pt", "shutil.rmtree(os.path.join(args.out, 'tmp'))", "--out out", ""},
		{"out/old/a.pt", "p.add_argument('--overwrite', action='store_true')\nif exists(a.out) and a.overwrite:\n    print(1)\n\n    shutil.rmtree(a.out)", "--out out", ""},
		{"pre/a.pt", "def get_saved_model(f): return torch.load(f)\nget_saved_model('pre/a.pt')", "", ""},
		{"pre/a.pt", "def save_state(state, f): torch.save(state, f)\ntorch.load(args.state)\nsave_state(state, 'b.pt')", "--state pre/a.pt", ""},
		{"a.pt", "p.add_argument('--keep', action='store_true')\nif args.keep:\n    torch.save(net, 'a.pt')", "", ""},
		{"out/net_20270105.pt", "torch.save(net, f'out/net_{timestamp}.pt')", "", ""},
		{"out/teacher.pt", "torch.load('out/teacher.pt')", "--output_dir out", ""},
		{"out/teacher.pt", "BASE = os.path.join(d, 'teacher.pt')\ntorch.load(BASE)\ntorch.save(net, f'{d}/{name}.pt')", "--output_dir out", ""},
		{"out/teacher.pt", "net = Student('out/teacher.pt')\ntorch.save(net, path)", "--output_dir out", ""},
		{"out/a.pt", "p.add_argument('--base', default='out/a.pt')\ntorch.load(args.base)\ntorch.save({'base': args.base}, path)", "--output_dir out", ""},
		{"out/a.pt", "json.dump(describe(args.base), f)", "--base out/a.pt", ""},
		{"out/teacher/model.bin", "net = from_pretrained('out/teacher')\nnet.save_pretrained(args.output_dir)", "--output_dir out", ""},
		{"out/base/a.pt", "torch.save(net, os.path.join(args.output_dir, 'a.pt'))", "--output_dir out --pretrained out/base/a.pt", ""},
		{"out/vgg/a.pt", "p.add_argument('--arch', choices=['vit', 'vgg'])\n" + savesByArch, "--out out --arch vit", ""},
		{"out/vgg/a.pt", "p.add_argument('--arch', default='vgg')\n" + savesByArch, "--out out --arch vit", ""},
		{"out/first-try/a.pt", "", "--output_dir out", ""},
		{"out/20270105-1200/a.pt", "d = f'{args.output_dir}/{now}'", "--output_dir out", ""},
		{"x.pkl", "if not os.path.exists(cache):\n    joblib.dump(x, 'x.pkl')", "", ""},
		{"glove.pt", "if not os.path.exists('glove.pt'):\n    torch.save(x, 'glove.pt')", "", ""},
		{"glove.pt", "VECTORS = 'glove.pt'\nif not os.path.exists(VECTORS):\n    torch.save(x, VECTORS)", "", ""},
		{"out/model.pt", "p.add_argument('--out_dir', default='out')", "", ""},
		{"out/features.npz", "", "--output_dir out", ""},
		{"out/a.pt", "", "--pretrained out/a.pt", ""},
		{"out/a.pt", "", "--pretrained out/a.pt --output_dir out", ""},
		{"out/a.pt", "", "--output_dir out/${index}", ""},
		{"out/a.pt", "", "--output_dir .", ""},
		{"out/a.pt", "torch.save(net, 'out/b.pt')", "", ""},
		{"out/old/a.pt", "torch.save(net, f'out/{now}/a.pt')", "", ""},
	} {
		p := newProject(t, c.model, options+c.source, c.arguments)
		got := ""
		for _, d := range p.Destinations(nil) {
			if model := p.absolutePath(c.model); p.MayReplace(d, model) {
				got = p.RemedyForDestination(d, []string{model})
			}
		}
		if (got == "") != (c.remedy == "") || !strings.Contains(got, c.remedy) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestOnlyAnAbsolutePathLeadsPastOutputs(t *testing.T) {
	t.Parallel()
	for arguments, want := range map[string]bool{"--output_dir out": false, "--output_dir PROJECT/out": true} {
		p := newProject(t, "out/a.pt", "p.add_argument('--output_dir')", arguments)
		p.Outputs = []string{"out/*.pt"}
		if got := p.MayReplace(p.Destinations(nil)[0], p.absolutePath("out/a.pt")); got != want {
			t.Errorf("%s: %v, want %v", arguments, got, want)
		}
	}
}

func TestAbsoluteOutputOptions(t *testing.T) {
	t.Parallel()
	const source = "torch.load(join(args.workdir, args.teacher))\ntorch.save(net, args.to)\ntorch.save(net, f'out/{Path(args.weights).stem}_2.pt')"
	for arguments, want := range map[string]int{
		"--workdir PROJECT/out":                         1,
		"--to PROJECT/out/a.pt":                         1,
		"--weights PROJECT/out/a.pt":                    0,
		"--workdir PROJECT/out --teacher a.pt":          0,
		"--workdir PROJECT/out --init PROJECT/out/a.pt": 0,
		"--workdir out":                                 0,
		"--model_dir PROJECT/out":                       0,
		"--workdir PROJECT/out --init PROJECT/out":      0,
	} {
		if got := newProject(t, "out/a.pt", source, arguments).AbsoluteOutputOptions(); len(got) != want {
			t.Errorf("%s: got %v", arguments, got)
		}
	}
}

func TestASaveCallMayNameAnAbsolutePath(t *testing.T) {
	t.Parallel()
	model := newProject(t, "best.pt", "", "").absolutePath("best.pt")
	p := newProject(t, "", "torch.save(net, '"+filepath.ToSlash(model)+"')", "")
	if all := p.Destinations(nil); len(all) != 1 || !p.MayReplace(all[0], model) || p.RemedyForDestination(all[0], []string{model}) != checkpointDirRemedy {
		t.Errorf("the destinations are %+v", all)
	}
}
