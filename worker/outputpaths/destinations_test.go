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
		{"rf.pkl", "with open('rf.pkl', 'wb') as f:\n    pickle.dump(m, f)", "", "outputs: ["},

		{"out/teacher.pt", "torch.load('out/teacher.pt')", "--output_dir out", ""},
		{"out/teacher.pt", "BASE = os.path.join(d, 'teacher.pt')\ntorch.load(BASE)\ntorch.save(net, f'{d}/{name}.pt')", "--output_dir out", ""},
		{"out/teacher.pt", "net = Student('out/teacher.pt')\ntorch.save(net, path)", "--output_dir out", ""},
		{"out/a.pt", "p.add_argument('--base', default='out/a.pt')\ntorch.load(args.base)\ntorch.save({'base': args.base}, path)", "--output_dir out", ""},
		{"out/a.pt", "json.dump(describe(args.base), f)", "--base out/a.pt", ""},
		{"out/teacher/model.bin", "net = from_pretrained('out/teacher')\nnet.save_pretrained(args.output_dir)", "--output_dir out", ""},
		{"out/base/a.pt", "torch.save(net, os.path.join(args.output_dir, 'a.pt'))", "--output_dir out --pretrained out/base/a.pt", ""},
		{"out/old.pt", "torch.save(net, f'{d}/student_{x}.pt')", "--output_dir out", ""},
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
	for arguments, want := range map[string]int{
		"--workdir PROJECT/out":                         1,
		"--to PROJECT/out/a.pt":                         1,
		"--workdir PROJECT/out --init PROJECT/out/a.pt": 1,
		"--workdir out":                                 0,
		"--model_dir PROJECT/out":                       0,
		"--workdir PROJECT/out --init PROJECT/out":      0,
	} {
		if got := newProject(t, "out/a.pt", "open(args.to, 'wb')", arguments).AbsoluteOutputOptions(); len(got) != want {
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
