//go:build unix

package view

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestSearchesThatMeetTheLinksOfAView(t *testing.T) {
	t.Parallel()
	project, viewDir := t.TempDir(), t.TempDir()
	if err := errors.Join(
		os.MkdirAll(filepath.Join(project, "wavs", "a"), 0o755), os.WriteFile(filepath.Join(project, "wavs", "1.wav"), nil, 0o644),
		os.Symlink(filepath.Join(project, "wavs"), filepath.Join(viewDir, "wavs")),
	); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		`pathlib.Path('.').rglob('*.wav')`:                           true,
		`Path.cwd().glob("**/*.wav")`:                                true,
		`os.walk('.', topdown=True)`:                                 true,
		`os.walk(os.getcwd())`:                                       true,
		"root = Path()\nroot.rglob('*')":                             true,
		"add_argument('--in-dir', default='.')\nos.walk(a.in_dir)":   true,
		"add_argument('--root', default='.')\nPath(a.root).rglob(x)": true,
		`N=$(find wavs -name '*.wav' | wc -l)`:                       true,
		`find . -name '*.wav' >list`:                                 true,
		"D=wavs\nfind \"$D\" | sort":                                 true,
		`run(["find", "wavs", "-name", "*.wav"])`:                    true,

		`Path('.').rglob('*.py')`:                              false,
		`Path.cwd().glob("**/last*.pt")`:                       false,
		`Path('wavs').rglob('*.wav')`:                          false,
		`os.walk('.', followlinks=True)`:                       false,
		`glob.glob('**/*.wav', recursive=True)`:                false,
		"add_argument('--out', default='.')\nos.walk(a.input)": false,
		"root = Path('.') / 'wavs'\nroot.rglob('*')":           false,
		`find wavs/ -type f`:                                   false,
		`find wavs/a -type f`:                                  false,
		`find -L wavs -type f`:                                 false,
		`find "$UNKNOWN" -type f`:                              false,
		`print("cannot find wavs")`:                            false,
		`find . -name '*.pyc' -delete`:                         false,
	} {
		if got := DescribeIncompleteSearch(text, viewDir, project); (got != "") != want {
			t.Errorf("%s: the warning is %q", text, got)
		}
	}
}
