package outputpaths

import (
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

		{"out/a.pt", "", "--pretrained out/a.pt", ""},
		{"out/a.pt", "", "--pretrained out/a.pt --output_dir out", ""},
		{"out/a.pt", "", "--output_dir out/${index}", ""},
		{"out/a.pt", "", "--output_dir .", ""},
		{"out/a.pt", "torch.save(net, 'out/b.pt')", "", ""},
		{"out/old/a.pt", "torch.save(net, f'out/{now}/a.pt')", "", ""},
	} {
		p := newProject(t, c.model, options+c.source, c.arguments)
		got := ""
		for _, d := range p.Destinations("s") {
			if model := p.absolutePath(c.model); p.MayReplace(d, model) {
				got = p.RemedyForDestination(d, []string{model})
			}
		}
		if (got == "") != (c.remedy == "") || !strings.Contains(got, c.remedy) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
