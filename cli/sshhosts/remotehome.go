package sshhosts

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/cli/console"
	"swath/internal/fileio"
)

// A remote home is a directory on a volume, which several containers may mount:
//
//	bin/               the binaries
//	data/              the datasets of the built-in trainers
//	up/NAME/N/         the home of one worker, with its log, caches and temporary files
//	up/NAME/N/owner-X  X identifies the host that uses it
//
// Workers share no cache, because locks on such volumes often hold within one machine only. Instead, a new host inherits the directory of
// one that is no longer listed. A restarted container often has a new address, and so finds its data and unsent checkpoints again.

const ownerPrefix = "owner-"

// prepareWorkerOnVolume prepares the directory of this machine's worker in a remote home.
func prepareWorkerOnVolume(root string, r workerRequest) (workerLayout, error) {
	home, err := claimWorkerHome(filepath.Join(root, "up", filepath.Base(r.Name)), filepath.Base(r.Owner), r.ListedOwners)
	tmp, work := filepath.Join(home, "tmp"), filepath.Join(home, "work")
	if err == nil {
		err = errors.Join(os.MkdirAll(tmp, 0o700), os.MkdirAll(work, 0o700))
	}
	if err != nil {
		return workerLayout{}, fmt.Errorf("create the worker's directory: %w", err)
	}
	layout := workerLayout{root: root, home: home, flags: []string{"--workdir", work}}
	volume, err := probeVolume(tmp)
	if err != nil {
		return layout, fmt.Errorf("the file system of %s %w\nhint: choose another directory with --remote-home DIR; --shared-checkpoints can still use this volume", root, err)
	}
	if !volume.private && r.Join != "" {
		layout.problems = append(layout.problems, root+" ignores permissions, so anyone who can mount it can read the worker's certificate")
	}
	if !volume.sockets { // PyTorch's data loaders need them in TMPDIR
		layout.problems = append(layout.problems, root+" does not support sockets, so TMPDIR is not moved there, and replacing the worker interrupts its trials")
	} else if os.Getenv("TMPDIR") == "" {
		layout.env = append(layout.env, "TMPDIR="+tmp)
	}
	if os.Getenv("XDG_CACHE_HOME") == "" { // pip, uv, PyTorch and Hugging Face download to it
		layout.env = append(layout.env, "XDG_CACHE_HOME="+filepath.Join(home, "cache"))
		token := filepath.Join(os.Getenv("HOME"), ".cache", "huggingface", "token") // the user's login must not move with the cache
		if _, err := os.Stat(token); err == nil && os.Getenv("HF_HOME")+os.Getenv("HF_TOKEN_PATH") == "" {
			layout.env = append(layout.env, "HF_TOKEN_PATH="+token)
		}
	}
	return layout, nil
}

// claimWorkerHome returns the directory in dir that belongs to owner. If there is none, it takes over an unused one whose owner is not
// listed, or creates one. Renaming and creating are atomic, so concurrent hosts get different directories.
func claimWorkerHome(dir, owner string, listed []string) (string, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	marks, err := fs.Glob(os.DirFS(dir), "*/"+ownerPrefix+"*")
	if err != nil {
		return "", err
	}
	var abandoned []string
	for _, mark := range marks {
		mark = filepath.Join(dir, mark)
		switch other := strings.TrimPrefix(filepath.Base(mark), ownerPrefix); {
		case other == owner:
			return filepath.Dir(mark), nil
		case !slices.Contains(listed, other):
			abandoned = append(abandoned, mark)
		}
	}
	for _, mark := range abandoned {
		home := filepath.Dir(mark)
		if fileio.CheckNotHeld(filepath.Join(home, LeaseDir)) == nil && os.Rename(mark, filepath.Join(home, ownerPrefix+owner)) == nil {
			return home, nil
		}
	}
	for n := 1; ; n++ {
		home := filepath.Join(dir, strconv.Itoa(n))
		if err := os.Mkdir(home, 0o700); err == nil {
			return home, os.WriteFile(filepath.Join(home, ownerPrefix+owner), nil, 0o600)
		} else if !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
}

// volumeSupport says which optional features a file system has.
type volumeSupport struct{ private, sockets bool }

// probeVolume tries in a directory what a worker does in its home. An error completes a sentence about the file system.
func probeVolume(dir string) (v volumeSupport, err error) {
	f, err := os.CreateTemp(dir, "probe-")
	if err != nil {
		return v, fmt.Errorf("is not writable (%w)", console.WithoutPath(err))
	}
	link, socket := f.Name()+".link", filepath.Base(f.Name())+".socket"
	defer func() { _, _, _ = f.Close(), os.Remove(f.Name()), os.Remove(link) }() // they are empty
	if err := fileio.TryLock(f); err != nil {
		return v, fmt.Errorf("does not support file locks (%w)", err)
	}
	if err := f.Chmod(0o600); err != nil {
		return v, fmt.Errorf("refuses chmod (%w)", console.WithoutPath(err))
	}
	if err := os.Symlink(f.Name(), link); err != nil {
		return v, fmt.Errorf("does not support symbolic links (%w)", errors.Unwrap(err))
	}
	info, err := f.Stat()
	v.private = err == nil && info.Mode()&0o077 == 0

	before, err := os.Getwd() // the path of a socket must be short
	if err == nil {
		err = os.Chdir(dir)
	}
	if err != nil {
		return v, fmt.Errorf("cannot be tested (%w)", err)
	}
	if l, err := net.Listen("unix", socket); err == nil {
		v.sockets = l.Close() == nil
	}
	return v, os.Chdir(before)
}
