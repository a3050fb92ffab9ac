//go:build unix

package sweepfile

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"swath/cli/app"
	"swath/sweeps/spec"
)

func TestOutputsAreNotGuessedIfASearchWouldMissFiles(t *testing.T) {
	for search, missesFiles := range map[string]bool{
		`Path('.').rglob('*.png')`:       true,
		`os.walk('.')`:                   true,
		`os.system("find images | wc")`:  true,
		`Path('images').rglob('*.png')`:  false,
		`Path('.').rglob('*.py')`:        false,
		`Path('.').rglob('*.pt')`:        false,
		`os.walk('.', followlinks=True)`: false,
	} {
		dir := writeProject(t, map[string]string{"train.py": search + "\ntorch.save(net, 'out/m.pt')", "images/cats/1.png": "", "out/m.pt": ""})
		var stderr bytes.Buffer
		a := app.New("", nil, nil, &stderr)
		a.Config.Home = filepath.Join(t.TempDir(), "home")
		draft := spec.Draft{Program: filepath.Join(dir, "train.py")}
		NewLoader(a).addOutputs(&draft, nil, dir, nil, nil)

		saysWhy := strings.Contains(stderr.String(), "images is a link")
		if got := draft.Outputs; len(got.Entries) == 0 || got.IsDisabled != missesFiles || saysWhy != missesFiles {
			t.Errorf("%s: the outputs are %+v, with the message %q", search, got, stderr.String())
		}
	}
}
