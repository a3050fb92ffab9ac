package sweepfile

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"swath/cli/home"
	"swath/internal/chunk"
	"swath/sweeps"
	"swath/worker/code"
)

// savedFunctionDir returns the directory of the saved Python function that the sweep runs; empty for none.
func (f *File) savedFunctionDir() string { return f.Spec.Task().SavedFunctionDir() }

// equipScript is a Python program that adds what other machines need to a saved function. The caller may have found swath only
// through its own path. That comes last, because swath may have been upgraded since.
const equipScript = `import json, pathlib, sys
saved = pathlib.Path(sys.argv[1])
sys.path = sys.path[1:] + json.loads((saved / "how.json").read_bytes())["path"]
from swath._travel import equip
equip(saved, sys.argv[2:])`

// prepareFunctionSnapshot prepares a saved function for other machines, and lists its files except the arrays.
func (f *File) prepareFunctionSnapshot(ctx context.Context) (code.Tree, error) {
	tree := code.Tree{Root: f.savedFunctionDir(), Dir: "."}
	python := exec.CommandContext(ctx, f.Spec.Command[0], append([]string{"-c", equipScript, tree.Root}, f.Spec.Setup...)...)
	python.Dir = f.WorkDir
	if out, err := python.CombinedOutput(); err != nil {
		out = bytes.TrimSpace(out)
		return tree, fmt.Errorf("%s: %w: %s", python.Path, err, out[bytes.LastIndexByte(out, '\n')+1:])
	}
	err := fs.WalkDir(os.DirFS(tree.Root), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		isLocal := name == ".inputs" || name == sweeps.FunctionSource || strings.HasPrefix(name, ".caller/") || strings.HasSuffix(name, ".pyc")
		if !isLocal && !strings.HasPrefix(name, sweeps.FunctionArrays) {
			tree.Files = append(tree.Files, name)
		}
		return nil
	})
	slices.Sort(tree.Files)
	return tree, err
}

// sendArrays uploads the large arrays of a saved function. They are data, which has no size limit, and which sweeps share.
func (a *Loader) sendArrays(ctx context.Context, cl *home.Client, id sweeps.SweepID, f *File) (list []sweeps.Data, err error) {
	dir := f.savedFunctionDir()
	if dir == "" {
		return nil, nil
	}
	names, _ := fs.Glob(os.DirFS(dir), sweeps.FunctionArrays+"*") // the pattern is valid
	for _, name := range names {
		listing, err := chunk.Scan(filepath.Join(dir, name))
		if err != nil {
			return nil, fmt.Errorf("read the function's data: %w", err)
		}
		d := newDataDir(name, listing)
		if err := a.uploadDirectory(ctx, cl, id, &d, d.Root, func(string, ...any) {}); err != nil {
			return nil, fmt.Errorf("send the function's data: %w", err)
		}
		list = append(list, d.Data)
	}
	return list, nil
}
