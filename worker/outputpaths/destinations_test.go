package outputpaths

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestWhichModelsTrialsMayReplace(t *testing.T) {
	t.Parallel()
	const options = "p.add_argument('--output_dir')\np.add_argument('--pretrained')\np.add_argument('--save_path')\n"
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

func TestASaveCallMayNameAnAbsolutePath(t *testing.T) {
	t.Parallel()
	model := newProject(t, "best.pt", "", "").absolutePath("best.pt")
	p := newProject(t, "", "torch.save(net, '"+filepath.ToSlash(model)+"')", "")
	if all := p.Destinations(nil); len(all) != 1 || !p.MayReplace(all[0], model) || p.RemedyForDestination(all[0], []string{model}) != checkpointDirRemedy {
		t.Errorf("the destinations are %+v", all)
	}
}
