package data

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"swath/internal/fileio"
)

// Find looks for the files of a dataset where [Open] would, and returns what is known about the set. It does not read
// all images. If the files are missing, the error is a [*MissingError]. For a wrong name, or an image directory with
// unusable contents, it returns the same error as Open.
//
// For an image directory, the notes name images that cannot be read, if checking them is fast. workDir is the working directory
// of the process that will call Open, or empty for the current one.
func Find(ctx context.Context, name, dir, workDir string) (Set, error) {
	set, root, err := resolveName(name, dir)
	switch {
	case err != nil:
		return Set{}, err
	case set == nil:
		if root, err = locateImageDir(name, root, dir, workDir); err != nil {
			return Set{}, err
		}
		listing, err := scanImageDir(root)
		if err != nil {
			return Set{}, err
		}
		if err := listing.noteUnreadableImages(ctx); err != nil {
			return Set{}, err
		}
		return listing.toSet(name), nil
	case set.synthetic:
		return set.Set, nil
	}
	paths, err := set.locate(dir)
	if err != nil {
		return Set{}, err
	}
	for _, p := range paths {
		if _, err := os.Stat(p); err != nil {
			return Set{}, fmt.Errorf("dataset %s: %w", name, err)
		}
	}
	return set.Set, nil
}

// locateImageDir looks for a relative path in the data directory, and then in the working directory.
func locateImageDir(name, path, dataDir, workDir string) (string, error) {
	candidates := []string{path}
	if !filepath.IsAbs(path) {
		candidates = slices.Compact([]string{filepath.Join(cmp.Or(dataDir, workDir), path), filepath.Join(workDir, path)})
	}
	missing := &MissingError{Set: name}
	for _, dir := range candidates {
		if fileio.IsDir(dir) {
			return dir, nil
		}
		missing.SearchedPaths = append(missing.SearchedPaths, "the directory "+dir)
	}
	if i := slices.IndexFunc(candidates, fileio.IsFile); i >= 0 {
		return candidates[i], nil // scanning it explains the mistake
	}
	if filepath.IsLocal(path) {
		missing.ProjectPath = path
	}
	return "", missing
}
