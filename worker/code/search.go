package code

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Search is the one way to find what trials write in a project. Its cost is bounded, so it lists the likeliest directories first: those that
// have changed, then the others by depth, and last the old members of collections, such as earlier runs. It leaves out tools and datasets.
//
// A collection is a directory with very many subdirectories, its members. A series is very many files of one type in a directory. A
// collection whose members have only a series each, as train/cat/*.jpg has, is a dataset.
type Search struct {
	Roots []string
	Since time.Time // a directory that has got no entry since then is unchanged
	Links bool      // follow links to directories
	// OnlyNew says that the wanted files have new names, so that they are not in old members of collections. They may be W&B's.
	OnlyNew bool
	// OutlastsDatasets gives a search a second budget, in which the files of a kind that it has seen very often count as a series in
	// every directory. So a dataset of many small directories does not hide the other files.
	OutlastsDatasets bool
	Skip             string           // a directory to leave out
	BeforeListing    func(dir string) // called before a directory is listed; may be nil
}

// Listing is a directory that a search has reached.
type Listing struct {
	Dir   string
	Files []fs.DirEntry
	// Complete says that these are all. An unchanged directory is listed without any series of files of one type, such as images or logs.
	Complete bool
	Series   []fs.DirEntry // the files that Files omits for that reason
}

const (
	// collectionThreshold is the size beyond which subdirectories are a collection, and files of one type are a series.
	collectionThreshold = 100
	// datasetThreshold is how many files of one kind in the whole search suggest a dataset.
	datasetThreshold = 2000
	// maxListed bounds the entries of one directory.
	maxListed = 20_000
	// maxCost bounds a search. An entry costs 1, and a look at it costs statCost, which is a round trip on a network file system.
	maxCost, statCost = 400_000, 20
	// sampledClasses is how many members with only a series each show that their collection is a dataset.
	sampledClasses = 5
)

// The queues of a search, in the order in which they are emptied. Links are late, so that a directory is found by its own path.
const (
	changedDirs = iota
	plainDirs
	linkedDirs
	oldMembers
	queueCount
)

type queuedDir struct {
	path, resolvedPath string // resolvedPath is empty for a link that has not been followed yet
	modTime            time.Time
	isRoot             bool
}

type searcher struct {
	Search
	queues            [queueCount][]queuedDir
	seen              map[string]bool // by resolved path
	seriesOnlyMembers map[string]int  // how many members of each collection had only a series; negative if one had more
	budget            int
	visitedOfKind     map[fileKind]int
	missedDirs        []string
}

// Run visits the directories. It returns those that it could not search completely, the likeliest first.
func (s Search) Run(visit func(Listing)) (missed []string) {
	r := &searcher{Search: s, seen: map[string]bool{}, seriesOnlyMembers: map[string]int{}, visitedOfKind: map[fileKind]int{}, budget: maxCost}
	if s.OutlastsDatasets {
		r.budget += maxCost
	}
	for _, root := range s.Roots {
		if info, err := os.Stat(root); err == nil && info.IsDir() {
			r.queues[changedDirs] = []queuedDir{{path: root, modTime: info.ModTime(), isRoot: true}}
			r.drain(oldMembers, visit)
		}
	}
	r.drain(queueCount, visit)
	return slices.Compact(r.missedDirs) // the subdirectories of one parent are mostly queued together
}

// drain empties the queues before end.
func (r *searcher) drain(end int, visit func(Listing)) {
	for {
		i := slices.IndexFunc(r.queues[:end], func(q []queuedDir) bool { return len(q) > 0 })
		if i < 0 {
			return
		}
		dir := r.queues[i][0]
		r.queues[i] = r.queues[i][1:]
		switch {
		case i == oldMembers && r.seriesOnlyMembers[filepath.Dir(dir.path)] >= sampledClasses: // skipped: the rest of a dataset
		case r.budget <= 0 && !dir.isRoot:
			r.missedDirs = append(r.missedDirs, filepath.Dir(dir.path))
		default:
			r.list(dir, visit)
		}
	}
}

func (r *searcher) list(dir queuedDir, visit func(Listing)) {
	if dir.resolvedPath == "" {
		dir.resolvedPath, _ = filepath.EvalSymlinks(dir.path) // if it is gone, it has no entries
	}
	if r.seen[dir.resolvedPath] {
		return
	}
	r.seen[dir.resolvedPath] = true
	if r.BeforeListing != nil {
		r.BeforeListing(dir.path)
	}
	entries, complete, _ := ListDir(dir.path, maxListed) // an incomplete directory is reported
	listed := len(entries)
	isTool := IsToolDir(dir.path, entries)
	if isTool && !dir.isRoot {
		return
	}
	var series []fs.DirEntry
	if dir.modTime.Before(r.Since) {
		entries, series = r.splitFileSeries(entries)
	}
	r.budget -= listed + statCost*(1+len(entries))
	if isDataset := len(entries) == 0 && listed > 0 && !dir.isRoot; isDataset {
		r.seriesOnlyMembers[filepath.Dir(dir.path)]++
	} else {
		r.seriesOnlyMembers[filepath.Dir(dir.path)] = -maxListed // so low that it never counts as a dataset
		if !complete {
			r.missedDirs = append(r.missedDirs, dir.path)
		}
	}
	files := r.enqueue(dir, entries, isTool)
	visit(Listing{Dir: dir.path, Files: files, Series: series, Complete: complete && len(entries) == listed})
}

// enqueue queues the directories among some entries, and returns the files.
func (r *searcher) enqueue(parent queuedDir, entries []fs.DirEntry, isTool bool) (files []fs.DirEntry) {
	var unchanged []queuedDir
	for _, e := range entries {
		dir := queuedDir{path: filepath.Join(parent.path, e.Name()), resolvedPath: filepath.Join(parent.resolvedPath, e.Name())}
		if !e.IsDir() && (!r.Links || e.Type()&fs.ModeSymlink == 0) {
			files = append(files, e)
			continue
		}
		info, err := os.Stat(dir.path)
		if err != nil {
			continue // it is gone
		}
		dir.modTime = info.ModTime()
		switch {
		case !info.IsDir():
			files = append(files, e)
		case isGeneratedName(e.Name()), e.Name() == wandbDir && !r.OnlyNew, dir.path == r.Skip, isTool && OwnedBySwath(dir.path):
			// Left out.
		case !e.IsDir():
			dir.resolvedPath = ""
			r.queues[linkedDirs] = append(r.queues[linkedDirs], dir)
		case dir.modTime.Before(r.Since):
			unchanged = append(unchanged, dir)
		default:
			r.queues[changedDirs] = append(r.queues[changedDirs], dir)
		}
	}
	if len(unchanged) <= collectionThreshold {
		r.queues[plainDirs] = append(r.queues[plainDirs], unchanged...)
	} else if !r.OnlyNew {
		slices.SortStableFunc(unchanged, func(a, b queuedDir) int { return b.modTime.Compare(a.modTime) })
		r.queues[oldMembers] = append(r.queues[oldMembers], unchanged...)
	}
	return files
}

// fileKind is what the files of a series have in common. A name without a digit, such as best.pt among epochs, belongs only to a series of
// such names.
type fileKind struct {
	extension  string
	isNumbered bool
}

func kindOf(e fs.DirEntry) fileKind {
	return fileKind{filepath.Ext(e.Name()), strings.ContainsAny(e.Name(), "0123456789")}
}

// splitFileSeries separates the files of a series.
func (r *searcher) splitFileSeries(entries []fs.DirEntry) (others, series []fs.DirEntry) {
	counts := map[fileKind]int{}
	for _, e := range entries {
		if !e.IsDir() {
			counts[kindOf(e)]++
		}
	}
	isInSecondBudget := r.OutlastsDatasets && r.budget <= maxCost
	for _, e := range entries {
		kind := kindOf(e)
		hasEnough := isInSecondBudget && e.Type().IsRegular() && r.visitedOfKind[kind] >= datasetThreshold
		switch {
		case e.IsDir():
			others = append(others, e)
		case counts[kind] > collectionThreshold || hasEnough:
			series = append(series, e)
		default:
			r.visitedOfKind[kind]++
			others = append(others, e)
		}
	}
	return others, series
}
