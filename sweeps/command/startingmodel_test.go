package command

import (
	"fmt"
	"testing"
)

func TestFilesLoadedAndSaved(t *testing.T) {
	t.Parallel()
	const (
		load = "if os.path.exists('last.pt'):\n    net = torch.load('last.pt')\n"
		save = "for epoch in range(3):\n    torch.save(net.state_dict(), 'last.pt')\n"
	)
	for source, want := range map[string]string{
		load + save: "[last.pt]",
		"def main():\n    path = \"out/m.pt\"\n    w = pickle.load(open(path, 'rb')) if os.path.exists(path) else 0\n    pickle.dump(w, open(path, 'wb'))\n": "[out/m.pt]",
		save + load: "[]",
		"shutil.copy('base.pt', 'last.pt')\n" + load + save: "[]",
		"fit(net)\n" + load + save:                          "[]",
		load:                                                "[]",
		load + "if args.save:\n    torch.save(net, 'last.pt')\n":                                           "[]",
		"if args.resume:\n    if os.path.exists('last.pt'):\n        net = torch.load('last.pt')\n" + save: "[]",
		"net = torch.load('last.pt') if args.resume else Net()\n" + save:                                   "[]",
		"def test():\n    return torch.load('last.pt')\n" + save:                                           "[]",
		"path = 'a.pt'\nnet = torch.load(path)\npath = name()\ntorch.save(net, path)\n":                    "[]",
	} {
		if got := fmt.Sprint(FilesLoadedAndSaved(source)); got != want {
			t.Errorf("the files are %s, want %s, for:\n%s", got, want, source)
		}
	}
}
