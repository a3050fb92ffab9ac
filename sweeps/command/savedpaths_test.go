package command

import (
	"fmt"
	"testing"
)

func TestSavedPaths(t *testing.T) {
	for source, want := range map[string]string{
		`torch.save({"a": net.state_dict(), "b": 1}, f"./checkpoints/{epoch}.pt")`:        "[{checkpoints }]",
		`torch.save(net.state_dict(), "model_%d.pt" % epoch)`:                             "[{model_*.pt }]",
		"OUT = Path('../results')\njoblib.dump(model, OUT / 'm.pkl')":                     "[{../results }]",
		"if args.save:\n    torch.save(net, 'net.pt')":                                    "[{net.pt save}]",
		`os.makedirs("data"); torch.save(x, "/tmp/m.pt"); torch.save(x, f"{args.out}/m")`: "[]",
	} {
		if got := fmt.Sprint(SavedPaths(source)); got != want {
			t.Errorf("%s saves %s, want %s", source, got, want)
		}
	}
}

func TestSavedOptions(t *testing.T) {
	const source = `torch.save(net.state_dict(), args.model_path)
torch.save(x, f"{self.cfg.run}/m.pt")
os.makedirs(os.path.join(opt.logs, "a"))
os.makedirs(args.data_dir); torch.load(args.weights)`
	if got := fmt.Sprint(SavedOptions(source)); got != "[model_path run logs]" {
		t.Errorf("the options are %s", got)
	}
}

func TestAKeyThatIsAlsoAnOptionIsOfferedOnce(t *testing.T) {
	p := ReadProgram([]Source{{"t.py", []byte("p = ArgumentParser()\np.add_argument('--lr', type=float)\np.add_argument('--config', default='c.yaml')\n")}})
	options, config := p.TunableOptions(nil, func(string) ([]byte, error) { return []byte("lr: 0.05\n"), nil })
	if len(options) != 2 || options[0].Parameter != "lr" || options[0].Default != "0.05" || config != "c.yaml" {
		t.Errorf("the offer is %v of %q", options, config)
	}
}
