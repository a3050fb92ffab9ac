package data

import (
	"context"
	"fmt"
	"os"

	"swath/internal/fileio"
)

// Find looks for the files of a dataset where [Open] would, and returns what is known about the set. It does not read
// all images. If the files are missing, the error is a [*MissingError]. For a wrong name, or an image directory with
// unusable contents, it returns the same error as Open.
//
// For an image directory, the notes name images that cannot be read, if checking them is fast.
func Find(ctx context.Context, name, dir string) (Set, error) {
	set, root, err := resolveName(name, dir)
	switch {
	case err != nil:
		return Set{}, err
	case set == nil:
		if !fileio.IsDir(root) {
			return Set{}, &MissingError{Set: name, SearchedPaths: []string{"the directory " + root}}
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
