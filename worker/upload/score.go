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
//
// For example, with values at 60 s and 120 s, a save at 61 s has the first value, and a save at 90 s has none.

const (
	// simultaneousWithin is the time within which two events happen at once. It covers the time between two polls.
	simultaneousWithin = 150 * time.Millisecond
	// minDistanceRatio is how many times as far from a save the other value must be.
	minDistanceRatio = 5
	// orderResolution is the difference up to which the times of two files do not tell their order.
	orderResolution = 20 * time.Millisecond
	// clockTick is how much the times of files may lag.
	clockTick = 10 * time.Millisecond
	// A file is no part of the model if the largest file is more than this many times its size.
	modelShare = 100
)

// saveTimes describes when a script wrote a model. It is zero if the attempt has written none.
type saveTimes struct {
	start, end time.Time
	firstWrite time.Time // when the attempt first wrote a file of that name, whatever its number
}

// saveTracker follows the writes of an attempt's model.
type saveTracker struct {
	lastWrite   time.Time // the last write to the checkpoint directory that was seen
	path        string
	size        int64
	lastSave    saveTimes
	firstWrites map[string]time.Time // by name without numbers
}

// recordWrite records the newest file of the model. restored is the time of the newest file that the attempt began with.
func (s *saveTracker) recordWrite(path string, state fileState, restored time.Time) saveTimes {
	modified := time.Unix(0, state.modTime)
	if !modified.After(restored) {
		return saveTimes{}
	}
	if modified.Equal(s.lastSave.end) {
		return s.lastSave
	}
	if path != s.path || state.size <= s.size || modified.Sub(s.lastSave.end) > time.Second { // otherwise the file is still being written
		s.lastSave.start = modified
	}
	name := withoutDigits(path)
	if s.firstWrites == nil || len(s.firstWrites) > maxTimedValues { // a script may invent a name for each save
		s.firstWrites = map[string]time.Time{}
	}
	if s.firstWrites[name].IsZero() {
		s.firstWrites[name] = modified
	}
	s.path = path
	s.size = state.size
	s.lastSave.end = modified
	s.lastSave.firstWrite = s.firstWrites[name]
	return s.lastSave
}

// lastModelSaveTimes returns when the model in a checkpoint was written. Logs and small files, such as results, may be written at any time.
func (at *Attempt) lastModelSaveTimes(name string) saveTimes {
	files := at.checkpoints.scanner.files
	if at.checkpoints.reader.Named { // the scanner follows only scripts that name nothing
		files = map[string]fileState{}
		eachFile(filepath.Join(at.CheckpointDir, name), func(path string, info fs.FileInfo) {
			files[path] = fileState{info.Size(), info.ModTime().UnixNano()}
		})
	}
	largest := int64(0)
	newest := ""
	for path, f := range files {
		if !at.isLog(path) {
			largest = max(largest, f.size)
		}
	}
	for path, f := range files {
		winsTie := f.modTime == files[newest].modTime && path > newest
		isLater := newest == "" || f.modTime > files[newest].modTime || winsTie
		isModel := !at.isLog(path) && f.size*modelShare >= largest
		if isLater && (largest == 0 || isModel) {
			newest = path
		}
	}
	if newest == "" {
		return saveTimes{}
	}
	return at.checkpoints.saves.recordWrite(newest, files[newest], at.readRestoreRecord().Written)
}

// score is the value of the objective that a checkpoint has.
type score struct {
	value   float64 // NaN for none
	step    int64
	pairing sweeps.ValuePairing
	unclear bool // the objective has values, but none is known to be the checkpoint's
	final   bool // later values cannot change it
}

func (s score) isKnown() bool { return !math.IsNaN(s.value) }

// scoreOf returns the score of a checkpoint. stated is the objective's last value at its announcement; nil for none.
func (at *Attempt) scoreOf(a *announcement, stated *exec.PlacedPoint) score {
	if at.Task.Trainer != "" {
		return at.builtinScore(a, stated)
	}
	named := at.checkpoints.reader.Named
	timeline := at.objectiveTimeline()
	if named && stated != nil && a.At.Step == stated.Step {
		return score{value: stated.Value, step: stated.Step, pairing: sweeps.PairingReported, final: true}
	}
	saved := at.lastModelSaveTimes(a.Name)
	if known, is := at.handedOverScore(saved); is {
		return known
	}
	paired, final := timeline.valueForSave(saved, time.Now(), at.hasFinished())
	// Times tell nothing about a fast script, but if it names its checkpoints, its report has the order.
	isStated := func(v timedValue) bool {
		apart := v.maxTime.Sub(saved.end).Abs()
		isSimultaneous := v.Step == stated.Step && apart <= orderResolution
		isInSamePoll := v.Step >= stated.Step && v.count > 1 && apart <= simultaneousWithin
		return isSimultaneous || isInSamePoll
	}
	switch {
	case named && stated != nil && slices.ContainsFunc(timeline.list, isStated):
		return score{value: stated.Value, step: stated.Step, final: true}
	case paired != nil:
		at.pairedSave.Store(&pairedSave{saved.end, paired.Value, paired.Step, paired.orderRelativeTo(saved)})
		return score{value: paired.Value, step: paired.Step, pairing: paired.orderRelativeTo(saved), final: true}
	}
	return score{value: math.NaN(), unclear: stated != nil || len(timeline.list) > 0, final: final}
}

// pairedSave is the value that goes with the save at a time. Only an agent that has watched the attempt can find it.
type pairedSave struct {
	Saved   time.Time
	Value   float64
	Step    int64
	Pairing sweeps.ValuePairing
}

const pairedFile = "paired.json"

// SaveScore leaves the score of the latest save in the attempt's directory, for an agent that uploads it from elsewhere.
func (at *Attempt) SaveScore() {
	if p := at.pairedSave.Load(); p != nil {
		_ = fileio.ReplaceJSON(filepath.Join(at.Dir, pairedFile), p) // without it, the score is unknown
	}
}

func (at *Attempt) handedOverScore(saved saveTimes) (_ score, ok bool) {
	var p pairedSave
	ok = at.SavedIn != "" && fileio.ReadJSON(filepath.Join(at.Dir, pairedFile), &p) == nil && p.Saved.Equal(saved.end)
	return score{value: p.Value, step: p.Step, pairing: p.Pairing, final: true}, ok
}

// builtinScore is scoreOf for a built-in trainer. It saves right after an evaluation, or marks the checkpoint as unscored.
func (at *Attempt) builtinScore(a *announcement, stated *exec.PlacedPoint) score {
	lines, err := bundle.ReadReportPrefix(exec.ReportFile(at.Dir), a.At.Report)
	if err != nil || stated == nil || protocol.IsUnscored(lines) || protocol.CheckpointsAfter(lines, stated.Line()) > 1 {
		return score{value: math.NaN(), final: true}
	}
	return score{value: stated.Value, step: stated.Step, final: true}
}

// valueForSave returns the value that belongs to a save; nil for none. final says that later values cannot change the answer.
func (s valueTimeline) valueForSave(saved saveTimes, now time.Time, finished bool) (own *timedValue, final bool) {
	n := len(s.list)
	// next is the index of the first value that may follow the save.
	next, _ := slices.BinarySearchFunc(s.list, saved.end, func(v timedValue, t time.Time) int {
		if v.maxTime.After(t) {
			return 1
		}
		return -1
	})
	final = next < n || finished
	if n == 0 || saved.end.IsZero() || (next == 0 && s.dropped) {
		return nil, final
	}
	if last := &s.list[n-1]; finished && s.lastValueMatches(saved) {
		return last, true
	}
	// A script that evaluates for much longer than it trains also has the wrong value nearer. Its first epoch shows its order.
	savesFirst := saved.firstWrite.Add(simultaneousWithin).Before(s.firstValueTime)
	isOwn := func(v *timedValue, toOther time.Duration, fitsOrder bool) bool {
		near := v.maxDistanceTo(saved)
		isPlausible := near <= simultaneousWithin || fitsOrder
		isMuchNearer := toOther > simultaneousWithin && toOther >= minDistanceRatio*near
		// Of several values that one poll found, only the last is known. It must not follow the save.
		isUnambiguous := v.count == 1 || !v.maxTime.After(saved.end.Add(orderResolution))
		return isPlausible && isMuchNearer && isUnambiguous
	}

	// Try the value before the save.
	if next > 0 {
		before := &s.list[next-1]
		toNext := s.intervalBefore(next-1) - before.maxDistanceTo(saved)
		switch {
		case next < n:
			toNext = s.list[next].minTime.Sub(saved.end)
		case n == 1 && !before.logged: // a logger's next value may be on its way
			toNext = max(toNext, now.Sub(saved.end))
		}
		if before.maxDistanceTo(saved) <= simultaneousWithin && next == n { // the time since the start is no epoch, but it shows that they are not short
			toNext = max(toNext, before.minTime.Sub(s.attemptStart))
		}
		nextIsEqual := next < n && s.list[next].Value == before.Value && s.list[next].count == 1
		if isOwn(before, toNext, !savesFirst) || nextIsEqual {
			return before, true
		}
	}
	if next == n {
		return nil, final
	}

	// Try the value after the save. A model that was saved before the first value may be the untrained one.
	after := &s.list[next]
	toPrevious := saved.start.Sub(s.attemptStart)
	if next > 0 {
		toPrevious = saved.start.Sub(s.list[next-1].maxTime)
	} else if after.maxDistanceTo(saved) <= simultaneousWithin && n > 1 {
		toPrevious = max(toPrevious, s.list[1].minTime.Sub(saved.end))
	}
	if isOwn(after, toPrevious, savesFirst) {
		return after, true
	}
	return nil, true
}

// lastValueMatches reports whether the last value of a finished script belongs to a save, even if its epochs are too short to be told apart.
func (s valueTimeline) lastValueMatches(saved saveTimes) bool {
	last := s.list[len(s.list)-1]
	if len(s.list) == 1 && last.count == 1 && !s.dropped {
		return true // the script evaluates once
	}
	allowed := orderResolution
	// Most scripts save an epoch that improves. But one that watches another metric may have saved with an earlier value.
	savedEarlier := len(s.list) > 1 && !saved.end.After(s.list[len(s.list)-2].maxTime.Add(orderResolution))
	if last.improves && !savedEarlier {
		allowed = simultaneousWithin
	}
	// A poll that finds several values does not tell when the last but one came, but their rate does.
	if last.count > 1 || savedEarlier {
		allowed = min(allowed, max(s.recentEpochDuration()/2, clockTick))
	}
	return !saved.end.Add(allowed).Before(last.maxTime) && saved.start.Sub(last.maxTime) <= 2*simultaneousWithin
}

// recentEpochDuration returns the mean time between the values that the last poll found; 0 if there was no value before them.
func (s valueTimeline) recentEpochDuration() time.Duration {
	n := len(s.list)
	if n < 2 {
		return 0
	}
	return s.list[n-1].maxTime.Sub(s.list[n-2].maxTime) / time.Duration(s.list[n-1].count)
}

// intervalBefore returns the time between a value and the one before; 0 for the first.
func (s valueTimeline) intervalBefore(i int) time.Duration {
	if i == 0 {
		return 0
	}
	return s.list[i].minTime.Sub(s.list[i-1].maxTime)
}

// maxDistanceTo returns the longest time that may lie between a value and a save.
func (v timedValue) maxDistanceTo(saved saveTimes) time.Duration {
	return max(0, saved.start.Sub(v.minTime), v.maxTime.Sub(saved.end))
}

// orderRelativeTo returns the order of a value and a save. Files have coarse times, so a save at the same time counts as the later one.
func (v timedValue) orderRelativeTo(saved saveTimes) sweeps.ValuePairing {
	switch {
	case !saved.end.Before(v.maxTime):
		return sweeps.PairingAfter
	case v.minTime.Sub(saved.end) > simultaneousWithin: // a line about the save itself would not be so much later
		return sweeps.PairingBefore
	}
	return sweeps.PairingUnknown
}
