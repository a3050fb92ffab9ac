package upload

import (
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/bundle"
	"swath/worker/exec"
)

// A checkpoint has the value that goes with its save, or none. Scripts save before or after they evaluate, and some save only improvements, so the last
// value before a save may be that of another epoch. A script that names a checkpoint with the step of a value has paired them itself.
// Otherwise, a save belongs to the value that is much nearer to it in time than the value on its other side.

const (
	// instant is the time within which two events happen at once. It covers the time between two looks.
	instant = 150 * time.Millisecond
	// nearer is how many times as far from a save the other value must be.
	nearer = 5
	// sameTime is the difference up to which the times of two files do not tell their order.
	sameTime = 20 * time.Millisecond
	// clockTick is how much the times of files may lag.
	clockTick = 10 * time.Millisecond
	// A file is no part of the model if the largest file is more than this many times its size.
	modelShare = 100
)

// saveTimes describes when a script wrote a model. It is zero if the attempt has written none.
type saveTimes struct {
	began, ended time.Time
	first        time.Time // when the attempt first wrote a file of that name, whatever its number
}

// saves follows the writes of an attempt's model.
type saves struct {
	scanned time.Time // the last write to the checkpoint directory that was seen
	path    string
	size    int64
	latest  saveTimes
	first   map[string]time.Time // by name without numbers
}

// note records the newest file of the model. restored is the time of the newest file that the attempt began with.
func (s *saves) note(path string, state fileState, restored time.Time) saveTimes {
	modified := time.Unix(0, state.modified)
	if !modified.After(restored) {
		return saveTimes{}
	}
	if modified.Equal(s.latest.ended) {
		return s.latest
	}
	if path != s.path || state.size <= s.size || modified.Sub(s.latest.ended) > time.Second { // otherwise the file is still being written
		s.latest.began = modified
	}
	name := unnumbered(path)
	if s.first == nil || len(s.first) > maxSightings { // a script may invent a name for each save
		s.first = map[string]time.Time{}
	}
	if s.first[name].IsZero() {
		s.first[name] = modified
	}
	s.path, s.size, s.latest.ended, s.latest.first = path, state.size, modified, s.first[name]
	return s.latest
}

// lastSave returns when the model in a checkpoint was written. Logs and small files, such as results, may be written at any time.
func (at *Attempt) lastSave(name string) saveTimes {
	files := at.saving.scanner.sizes
	if at.saving.reader.Named { // the scanner follows only scripts that name nothing
		files = map[string]fileState{}
		eachFile(filepath.Join(at.CheckpointDir, name), func(path string, info fs.FileInfo) {
			files[path] = fileState{info.Size(), info.ModTime().UnixNano()}
		})
	}
	largest, newest := int64(0), ""
	for path, f := range files {
		if !at.isLog(path) {
			largest = max(largest, f.size)
		}
	}
	for path, f := range files {
		winsTie := f.modified == files[newest].modified && path > newest
		isLater := newest == "" || f.modified > files[newest].modified || winsTie
		isModel := !at.isLog(path) && f.size*modelShare >= largest
		if isLater && (largest == 0 || isModel) {
			newest = path
		}
	}
	if newest == "" {
		return saveTimes{}
	}
	return at.saving.saves.note(newest, files[newest], at.restored().Written)
}

// score is the value of the objective that a checkpoint has.
type score struct {
	value   float64 // NaN for none
	step    int64
	pairing sweeps.Pairing
	unclear bool // the objective has values, but none is known to be the checkpoint's
	final   bool // later values cannot change it
}

func (s score) isKnown() bool { return !math.IsNaN(s.value) }

// scoreOf returns the score of a checkpoint. stated is the objective's last value at its announcement; nil for none.
func (at *Attempt) scoreOf(a *announced, stated *exec.Placed) score {
	if at.Task.Trainer != "" {
		return at.builtinScore(a, stated)
	}
	named, seen := at.saving.reader.Named, at.sightings()
	if named && stated != nil && a.At.Step == stated.Step {
		return score{value: stated.Value, step: stated.Step, pairing: sweeps.PairingReported, final: true}
	}
	saved := at.lastSave(a.Name)
	if known, is := at.handedOverScore(saved); is {
		return known
	}
	own, final := seen.pair(saved, time.Now(), at.finished())
	// Times tell nothing about a fast script, but if it names its checkpoints, its report has the order.
	isStated := func(v sighting) bool {
		apart := v.latest.Sub(saved.ended).Abs()
		isSimultaneous := v.Step == stated.Step && apart <= sameTime
		isInSamePoll := v.Step >= stated.Step && v.count > 1 && apart <= instant
		return isSimultaneous || isInSamePoll
	}
	switch {
	case named && stated != nil && slices.ContainsFunc(seen.list, isStated):
		return score{value: stated.Value, step: stated.Step, final: true}
	case own != nil:
		at.paired.Store(&pairedSave{saved.ended, own.Value, own.Step, own.pairing(saved)})
		return score{value: own.Value, step: own.Step, pairing: own.pairing(saved), final: true}
	}
	return score{value: math.NaN(), unclear: stated != nil || len(seen.list) > 0, final: final}
}

// pairedSave is the value that goes with the save at a time. Only an agent that has watched the attempt can find it.
type pairedSave struct {
	Saved   time.Time
	Value   float64
	Step    int64
	Pairing sweeps.Pairing
}

const pairedFile = "paired.json"

// SaveScore leaves the score of the latest save in the attempt's directory, for an agent that uploads it from elsewhere.
func (at *Attempt) SaveScore() {
	if p := at.paired.Load(); p != nil {
		_ = fileio.ReplaceJSON(filepath.Join(at.Dir, pairedFile), p) // without it, the score is unknown
	}
}

func (at *Attempt) handedOverScore(saved saveTimes) (_ score, ok bool) {
	var p pairedSave
	ok = at.SavedIn != "" && fileio.ReadJSON(filepath.Join(at.Dir, pairedFile), &p) == nil && p.Saved.Equal(saved.ended)
	return score{value: p.Value, step: p.Step, pairing: p.Pairing, final: true}, ok
}

// builtinScore is scoreOf for a built-in trainer. It saves right after each evaluation, and may save again before the next one.
func (at *Attempt) builtinScore(a *announced, stated *exec.Placed) score {
	lines, err := bundle.Lines(exec.ReportFile(at.Dir), a.At.Report)
	if err != nil || stated == nil || protocol.CheckpointsAfter(lines, stated.Line()) > 1 {
		return score{value: math.NaN(), final: true}
	}
	return score{value: stated.Value, step: stated.Step, final: true}
}

// pair returns the value that belongs to a save; nil for none. final says that later values cannot change the answer.
func (s sightings) pair(saved saveTimes, now time.Time, finished bool) (own *sighting, final bool) {
	n := len(s.list)
	next, _ := slices.BinarySearchFunc(s.list, saved.ended, func(v sighting, t time.Time) int {
		if v.latest.After(t) {
			return 1
		}
		return -1
	})
	final = next < n || finished
	if n == 0 || saved.ended.IsZero() || (next == 0 && s.dropped) {
		return nil, final
	}
	if last := &s.list[n-1]; finished && s.endsWith(saved) {
		return last, true
	}
	// A script that evaluates for much longer than it trains also has the wrong value nearer. Its first epoch shows its order.
	savesFirst := saved.first.Add(instant).Before(s.first)
	isOwn := func(v *sighting, toOther time.Duration, fitsOrder bool) bool {
		near := v.farthest(saved)
		return (near <= instant || fitsOrder) && toOther > instant && toOther >= nearer*near && (v.count == 1 || !v.latest.After(saved.ended.Add(sameTime)))
	}
	if next > 0 {
		before := &s.list[next-1]
		toNext := s.interval(next-1) - before.farthest(saved)
		switch {
		case next < n:
			toNext = s.list[next].earliest.Sub(saved.ended)
		case n == 1 && !before.logged: // a logger's next value may be on its way
			toNext = max(toNext, now.Sub(saved.ended))
		}
		if before.farthest(saved) <= instant && next == n { // the time since the start is no epoch, but it shows that they are not short
			toNext = max(toNext, before.earliest.Sub(s.began))
		}
		nextIsEqual := next < n && s.list[next].Value == before.Value && s.list[next].count == 1
		if isOwn(before, toNext, !savesFirst) || nextIsEqual {
			return before, true
		}
	}
	if next == n {
		return nil, final
	}
	// A model that was saved before the first value may be the untrained one.
	after := &s.list[next]
	toPrevious := saved.began.Sub(s.began)
	if next > 0 {
		toPrevious = saved.began.Sub(s.list[next-1].latest)
	} else if after.farthest(saved) <= instant && n > 1 {
		toPrevious = max(toPrevious, s.list[1].earliest.Sub(saved.ended))
	}
	if isOwn(after, toPrevious, savesFirst) {
		return after, true
	}
	return nil, true
}

// endsWith reports whether the last value of a finished script belongs to a save, even if its epochs are too short to be told apart.
func (s sightings) endsWith(saved saveTimes) bool {
	last := s.list[len(s.list)-1]
	if len(s.list) == 1 && last.count == 1 && !s.dropped {
		return true // the script evaluates once
	}
	allowed := sameTime
	// Most scripts save an epoch that improves. But one that watches another metric may have saved with an earlier value.
	savedEarlier := len(s.list) > 1 && !saved.ended.After(s.list[len(s.list)-2].latest.Add(sameTime))
	if last.improves && !savedEarlier {
		allowed = instant
	}
	// A look that finds several values does not tell when the last but one came, but their rate does.
	if last.count > 1 || savedEarlier {
		allowed = min(allowed, max(s.epoch()/2, clockTick))
	}
	return !saved.ended.Add(allowed).Before(last.latest) && saved.began.Sub(last.latest) <= 2*instant
}

// epoch returns the mean time between the values that the last look found; 0 if there was no value before them.
func (s sightings) epoch() time.Duration {
	n := len(s.list)
	if n < 2 {
		return 0
	}
	return s.list[n-1].latest.Sub(s.list[n-2].latest) / time.Duration(s.list[n-1].count)
}

// interval returns the time between a value and the one before; 0 for the first.
func (s sightings) interval(i int) time.Duration {
	if i == 0 {
		return 0
	}
	return s.list[i].earliest.Sub(s.list[i-1].latest)
}

// farthest returns the longest time that may lie between a value and a save.
func (v sighting) farthest(saved saveTimes) time.Duration {
	return max(0, saved.began.Sub(v.earliest), v.latest.Sub(saved.ended))
}

// pairing returns the order of a value and a save. Files have coarse times, so a save at the same time counts as the later one.
func (v sighting) pairing(saved saveTimes) sweeps.Pairing {
	switch {
	case !saved.ended.Before(v.latest):
		return sweeps.PairingAfter
	case v.earliest.Sub(saved.ended) > instant: // a line about the save itself would not be so much later
		return sweeps.PairingBefore
	}
	return sweeps.PairingUnknown
}
