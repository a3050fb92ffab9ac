package command

import (
	"fmt"
	"testing"
)

func TestSavedPaths(t *testing.T) {
	for source, want := range map[string]string{
		`torch.save({"a": net.state_dict(), "b": 1}, f"./checkpoints/{epoch}.pt")`:        "[{checkpoints  false}]",
		`torch.save(net.state_dict(), "model_%d.pt" % epoch)`:                             "[{model_*.pt  false}]",
		"OUT = Path('../results')\njoblib.dump(model, OUT / 'm.pkl')":                     "[{../results  false}]",
		"if args.save:\n    torch.save(net, 'net.pt')":                                    "[{net.pt save false}]",
		`os.makedirs("a"); os.makedirs("b"); torch.save(net, "b/m.pt")`:                   "[{a  true} {b  false}]",
		`os.makedirs("data"); torch.save(x, "/tmp/m.pt"); torch.save(x, f"{args.out}/m")`: "[]",
	} {
		if got := fmt.Sprint(SavedPaths(source)); got != want {
			t.Errorf("%s saves %s, want %s", source, got, want)
		}
	}
}

func TestWhichScriptsMayLoadAModel(t *testing.T) {
	for source, want := range map[string]bool{
		"net.load_state_dict(torch.load(path))":                     true,
		"if os.path.exists(path): sys.exit()":                       true,
		"a, b = json.load(f), yaml.safe_load(f)":                    false,
		"trainer.train(resume_from_checkpoint=True)":                true,
		"rows = DataLoader(load_dataset(name))\ntorch.save(net, p)": false,
	} {
		if got := MayLoadModel([]Source{{"t.py", []byte(source)}}); got != want {
			t.Errorf("%s: %v, want %v", source, got, want)
		}
	}
	if !MayLoadModel([]Source{{"t.sh", []byte("./train")}}) {
		t.Error("a shell script cannot show that it loads nothing")
	}
}

func TestSavedOptions(t *testing.T) {
	const source = `torch.save(net.state_dict(), args.model_path)
torch.save(x, f"{self.cfg.run}/m.pt")
os.makedirs(os.path.join(opt.logs, "a"))
os.makedirs(args.data_dir); torch.load(args.weights)`
	if got := fmt.Sprint(SavedOptions(source)); got != "[model_path run] [logs]" {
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

func TestMaySaveModel(t *testing.T) {
	for source, want := range map[string]bool{
		`net = torch.load(args.checkpoint)  # from torch.save()`:                           false,
		`p.add_argument("--save_plots", help="of a saved model"); plt.savefig(name)`:       false,
		`json.dump(scores, open("scores.json", "w")); open(log, "a").write(json.dumps(x))`: false,
		`YOLO("n").train(**vars(args))`:                                                    true,
		`net.train(); open(path, "rb")`:                                                    false,
		`p.add_argument("--ckpt", help="Checkpoint to load"); json.load(open(file))["w"]`:  false,
		`agent.save_state(path)`:                                                           true,
		`pickle.dump(clf, f)`:                                                              true,
		`open(os.path.join(out, name), mode="wb")`:                                         true,
		`Path(out).write_bytes(weights)`:                                                   true,
		`pl.Trainer().fit(net)`:                                                            true,
		`net.fit(x, callbacks=[ModelCheckpoint(path)])`:                                    true,
		`subprocess.run(["fairseq-train"])`:                                                true,
	} {
		files := []Source{{"run.sh", []byte("python main.py")}, {"main.py", []byte("import util")}, {"util.py", []byte(source)}}
		if got := MaySaveModel(files); got != want {
			t.Errorf("MaySaveModel is %v for %s", got, source)
		}
	}
	if !MaySaveModel(nil) || !MaySaveModel([]Source{{"run.sh", []byte("fairseq-train")}}) {
		t.Error("a program without Python source is said to save nothing")
	}
}
