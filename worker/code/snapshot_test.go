//go:build unix

package code

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestPythonImportsTheSnapshot(t *testing.T) {
	found, err := exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output() // shims are slow
	python := string(found)
	if err != nil {
		t.Skip("no python3")
	}
	const hook = `import importlib.util as u, os, sys
MAPPING = {"proj": os.path.abspath("../old/lib")}
class Hook:
    def find_spec(name, *rest):
        return u.spec_from_file_location(name, MAPPING[name] + "/__init__.py") if name in MAPPING else None
`
	const hookFile, hookPath = "site-packages/__editable__p.py", "import __editable__p"
	for name, c := range map[string]struct {
		own, pth, want string
		files          map[string]string
		warns          bool
	}{
		"editable":           {own: "src/proj/__init__.py", pth: "../old/src", want: "new"},
		"a module":           {own: "a/b/proj.py", pth: "../old/a/b", want: "new"},
		"not installed":      {own: "src/proj/__init__.py", want: "new"},
		"beside a namesake":  {own: "proj/__init__.py", pth: "../old", want: "new", files: map[string]string{"new/json.py": "1/0"}},
		"compiled":           {own: "src/proj/__init__.py", pth: "../old/src", want: "old", warns: true, files: map[string]string{"old/src/proj/fast.so": ""}},
		"renamed":            {own: "lib/__init__.py", pth: hookPath, want: "new", files: map[string]string{hookFile: hook + "sys.meta_path.append(Hook)"}},
		"a hook comes first": {own: "lib/__init__.py", pth: hookPath, want: "old", warns: true, files: map[string]string{hookFile: hook + "sys.meta_path.insert(0, Hook)"}},
		"another's package":  {own: "proj/__init__.py", want: "other", files: map[string]string{"site-packages/proj/__init__.py": "print('other')"}},
		"installed": {own: "proj/__init__.py", want: "new", files: map[string]string{
			"site-packages/proj/__init__.py": "print('old')", "site-packages/my_proj-1.dist-info/RECORD": "proj/__init__.py,,",
		}},
	} {
		dir := t.TempDir()
		put := func(name, text string) {
			os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
			os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)
		}
		for _, checkout := range []string{"old", "new"} {
			put(checkout+"/"+c.own, "print('"+checkout+"')")
			put(checkout+"/pyproject.toml", "[project]\nname = 'my-proj'")
			put(checkout+"/scripts/train.py", "import json, proj")
		}
		put("start/sitecustomize.py", "import site; site.addsitedir('../site-packages')")
		put("site-packages/p.pth", c.pth)
		for name, text := range c.files {
			put(name, text)
		}
		s := Snapshot{Root: dir + "/new", Dir: dir + "/new", FirstImportDir: "scripts", Links: dir + "/links"}
		found, err := s.Imports(python, append(os.Environ(), "PYTHONPATH="+dir+"/start"))
		train := exec.Command(python, "scripts/train.py")
		train.Dir, train.Env = s.Dir, append(os.Environ(), "PYTHONPATH="+strings.Join(append(found.Roots, dir+"/start"), ":"))
		if out, _ := train.CombinedOutput(); err != nil || string(out) != c.want+"\n" || c.warns != (len(found.Problems) > 0) {
			t.Errorf("%s: found %+v, %v; the script prints %q, want %s", name, found, err, out, c.want)
		}
	}
}
