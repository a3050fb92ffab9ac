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
		"if args.save:\n    torch.save(net, 'net.pt')":                                    "[{net.pt if an option makes the script save it}]",
		`os.makedirs("data"); torch.save(x, "/tmp/m.pt"); torch.save(x, f"{args.out}/m")`: "[]",
	} {
		if got := fmt.Sprint(SavedPaths(source)); got != want {
			t.Errorf("%s saves %s, want %s", source, got, want)
		}
	}
}

func TestAKeyThatIsAlsoAnOptionIsOfferedOnce(t *testing.T) {
	p := ReadProgram([]Source{{"t.py", []byte("p = ArgumentParser()\np.add_argument('--lr', type=float)\np.add_argument('--config', default='c.yaml')\n")}})
	options, config := p.TunableOptions(nil, func(string) ([]byte, error) { return []byte("lr: 0.05\n"), nil })
	if len(options) != 2 || options[0].Parameter != "lr" || options[0].Default != "0.05" || config != "c.yaml" {
		t.Errorf("the offer is %v of %q", options, config)
	}
}
