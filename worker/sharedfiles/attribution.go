package sharedfiles

import (
	"bytes"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps/configfile"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// This file uses names and times to tell who wrote a file. collision.go defines a family of files.

var (
	// longNumber matches a date or a time, which the next trials do not have.
	longNumber = lazyregexp.New(`\d{6}|\d\d[:_-]\d\d[:_-]\d\d`)
	// userFormat matches the files that users edit or draw, and that scripts write, too.
	userFormat = lazyregexp.New(`(?i)\.(?:ya?ml|json|toml|ini|cfg|conf|txt|csv|tsv|log|out|rst|bib|aux|png|jpe?g|svg|pdf|(?:doc|xls|ppt)x|c|cc|cpp|cu|h|sbatch)$`)
	logFormat  = lazyregexp.New(`(?i)\.(?:log|out|err)$|log\w*\.txt$`)
)

// appendTimeUnlessFull keeps the first times of a series, which is enough to compare it with others.
func appendTimeUnlessFull(times []time.Time, now time.Time) []time.Time {
	const maxTimes = 1000
	if len(times) == maxTimes {
		return times
	}
	return append(times, now)
}

// isSweepFile reports whether a file is one that no trial writes. swath puts the chosen objective there, and reads it again.
func (f *file) isSweepFile() bool {
	return len(f.content) > 0 && configfile.IsSweepFile(f.content[0].head)
}

// mayBeWrittenByUser reports whether the user may have made the writes to a file. Scripts write when they start or end, or with many of their scores.
func (w *Watcher) mayBeWrittenByUser(path string) bool {
	const tolerance, startup = 2 * time.Second, 30 * time.Second
	f := w.files[path]
	if f.isSweepFile() {
		return true
	}
	mayHaveWeights := slices.Contains([]string{".txt", ".json"}, filepath.Ext(path)) && outputpaths.HasModelName(w.relativePath(path))
	isBinary := len(f.content) > 0 && bytes.IndexByte(f.content[0].head, 0) >= 0
	isEditable := userFormat().MatchString(path) || (code.IsScript(path) && !isBinary)
	if !isEditable || mayHaveWeights || len(f.writeTimes) == 0 {
		return false
	}

	atEnds, atScores := 0, 0 // the writes near a trial's start or end, and the others that are near a score
	scores := 0              // of the trial that has the most
	for _, at := range f.writeTimes {
		isNear := func(event time.Time) bool { return at.Sub(event).Abs() <= tolerance }
		isAtEnd, isAtScore := false, false
		for _, t := range w.trials {
			isStarting := !at.Before(t.startTime) && at.Sub(t.startTime) < startup && (len(t.scoreTimes) == 0 || at.Before(t.scoreTimes[0]))
			isAtEnd = isAtEnd || isStarting || isNear(t.endTime)
			isAtScore = isAtScore || slices.ContainsFunc(t.scoreTimes, isNear)
			scores = max(scores, len(t.scoreTimes))
		}
		if isAtEnd {
			atEnds++
		} else if isAtScore {
			atScores++
		}
	}
	isRegular := atEnds >= 2 || atEnds+atScores >= max(2, scores/2)
	return !isRegular || 2*(atEnds+atScores) <= len(f.writeTimes)
}

// sharesTimestampedPath reports whether a family's paths are named after the clock, and are fewer than the trials that wrote them. Such trials may
// save in the same instant, so that nobody sees one file replace the other.
func (w *Watcher) sharesTimestampedPath(family []string) bool {
	prefixes := map[string]bool{}
	valuesAtFirstWrite := 0
	for _, path := range family {
		prefix := w.timestampedPrefix(path)
		if prefix == "" || logFormat().MatchString(path) {
			return false
		}
		prefixes[prefix] = true
		valuesAtFirstWrite = max(valuesAtFirstWrite, w.files[path].valuesAtFirstWrite)
	}
	for dir, d := range w.dirs { // a trial may have a directory without such a file
		if !d.existed && w.timestampedPrefix(dir) != "" {
			prefixes[w.timestampedPrefix(dir)] = true
		}
	}
	writers := 0
	for _, t := range w.trials {
		if t.completed || t.valueCount > valuesAtFirstWrite+1 {
			writers++
		}
	}
	return max(len(family), len(prefixes)) < writers
}

// timestampedPrefix returns the part of a path that ends with the name that has the time at which a trial started; empty for none.
// For runs/14-30-05/model.pt, that is runs/14-30-05.
func (w *Watcher) timestampedPrefix(path string) string {
	const startup = 120 // seconds
	parts := strings.Split(w.relativePath(path), "/")
	for i, part := range parts {
		if !longNumber().MatchString(part) {
			continue
		}
		digits := separators.Replace(part)
		for _, t := range w.trials {
			for second := t.startTime.Unix(); second <= min(t.startTime.Unix()+startup, w.now().Unix()); second++ {
				forms := []string{time.Unix(second, 0).Format("150405"), time.Unix(second, 0).UTC().Format("150405"), strconv.FormatInt(second, 10)}
				if slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(digits, form) }) {
					return strings.Join(parts[:i+1], "/")
				}
			}
		}
	}
	return ""
}

var separators = strings.NewReplacer("-", "", "_", "", ":", "")
