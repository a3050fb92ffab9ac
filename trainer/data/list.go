package data

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Entry describes a dataset in a list for users.
type Entry struct {
	Name        string // the name for Open
	Description string // one line
	Present     bool   // whether Open would find its files; always true for a set without files
	Path        string // the file, or the directory if there are several; empty if there is none
	Bytes       int64  // size of the files
	Train, Test int    // number of images; as published if the set is not present
	Problem     string // why existing files cannot be used; empty otherwise
}

// List describes every known set, and each image directory directly below dir that has a directory of training images. An empty dir
// means that there is no data directory. List opens no image, so a broken file shows only when the set is opened.
func List(dir string) ([]Entry, error) {
	var entries []Entry
	for _, k := range registry {
		e := Entry{Name: k.Name, Description: k.description, Train: sum(k.Train), Test: sum(k.Test), Present: k.synthetic}
		if !k.synthetic {
			paths, err := k.locate(dir)
			var missing *MissingError
			switch {
			case err == nil:
				e.Present, e.Path = true, paths[0]
				if len(paths) > 1 {
					e.Path = filepath.Dir(paths[0])
				}
				e.Bytes = totalSize(paths)
			case !errors.As(err, &missing):
				e.Problem = err.Error()
			}
		}
		entries = append(entries, e)
	}
	if dir == "" {
		return entries, nil
	}
	children, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return entries, nil // nothing has been fetched yet
	}
	if err != nil {
		return entries, fmt.Errorf("list datasets: %w", err)
	}
	for _, child := range children {
		root := filepath.Join(dir, child.Name())
		if s, err := findSplitDirs(root); err != nil || s.train == "" {
			continue // not a directory, or not one with images
		}
		e := Entry{Name: imageDirPrefix + child.Name(), Description: "image directory", Path: root}
		listing, err := scanImageDir(root)
		if err != nil {
			e.Problem = err.Error()
		} else {
			e.Present = true
			e.Train = len(listing.train.paths)
			e.Test = len(listing.test.paths)
			e.Description = fmt.Sprintf("image directory, classes: %s", joinList(listing.classes, "and"))
			if n := len(listing.classes); n > 5 {
				e.Description = fmt.Sprintf("image directory, %d classes", n)
			}
			e.Bytes = totalSize(listing.train.paths) + totalSize(listing.test.paths)
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// totalSize adds up file sizes. It ignores files that vanish meanwhile.
func totalSize(paths []string) (total int64) {
	for _, p := range paths {
		if info, err := os.Stat(p); err == nil {
			total += info.Size()
		}
	}
	return total
}
