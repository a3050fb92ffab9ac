package sharedfiles

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/outputpaths"
)

// This file tells the older models that a trial has used as its own from those that are only its inputs. Who has saved them, and what
// follows, is for the coordinator to say; see [sweeps.Takeover].

// judgeOlderLoads returns the takeovers and the inputs of a trial that has ended.
func (t *Trial) judgeOlderLoads(end Ending) (takeovers []sweeps.Takeover, inputs []string) {
	const maxListed = 20 // a dataset may consist of files that are named like models
	w := t.watcher
	savedSeries := map[string][]string{}
	for saved := range t.saves {
		if name := w.relativePath(saved); w.files[saved].isModel {
			savedSeries[seriesOf(name)] = append(savedSeries[seriesOf(name)], name)
		}
	}
	for _, model := range slices.Sorted(maps.Keys(t.olderLoads)) {
		f, loaded, name := w.files[model], t.olderLoads[model], w.relativePath(model)
		if !utf8.ValidString(name) || end.Outputs.Covers(name) {
			continue
		}
		predatesSweep := loaded.savedAt.IsZero() && loaded.modTime.Before(w.SweepCreated)
		s := t.saves[model]
		wasReplaced := s != nil && s.hasReplaced
		// A script does not compute the names that it has, so stage2.pt does not continue stage1.pt.
		stem := strings.TrimSuffix(seriesMember(name), path.Ext(name))
		isLaterMember := func(saved string) bool { return !t.differsByParameter(name, saved) }
		continuesSeries := s == nil && slices.ContainsFunc(savedSeries[seriesOf(name)], isLaterMember) && !hasWord(end.Text(), stem)
		hasSeveralWriters := f.replaced && len(f.atAllWrites) == 0
		isTie := !predatesSweep && len(t.scores) > 0 && t.mayHaveSkippedFor(model) && (f.replaced || outputpaths.HasModelName(filepath.Base(model)))
		isCertain := wasReplaced || continuesSeries || hasSeveralWriters || isTie
		// A script may also fail to load the weights of another configuration.
		isSkip := !isCertain && len(t.scores) == 0 && (t.completed || (end.HasCrashed && w.wasKeptReplacing(model)))
		if predatesSweep && t.isChosenByParameter(stem) { // such as a backbone, with which all trials may diverge
			isSkip = false
		}
		if f.isPickle { // a table of results grows
			isCertain, isSkip = wasReplaced && f.size <= loaded.size && 11*f.size >= 10*loaded.size, false
		}
		switch {
		case (isCertain || isSkip) && len(takeovers) < maxListed:
			saved := loaded.savedAt
			if saved.IsZero() {
				saved = loaded.modTime
			}
			takeovers = append(takeovers, sweeps.Takeover{
				Path: name, Age: t.startTime.Sub(saved), PredatesSweep: predatesSweep, IsSkip: isSkip, IsPickle: f.isPickle,
				WasSearched: numberedCheckpoint().MatchString(stem) && !hasWord(end.Text(), stem),
			})
		case !isCertain && len(t.scores) > 0 && f.isModel && len(inputs) < maxListed:
			inputs = append(inputs, name)
		}
	}
	for i, takeover := range takeovers {
		takeovers[i].Entry = w.entryFor(takeover.Path, true, takeovers)
	}
	return takeovers, inputs
}

// hasWord reports whether a text has a name that is more than a number, and that is no part of a longer one.
func hasWord(text, name string) bool {
	pattern, err := regexp.Compile(`(?:^|[^\w.-])` + regexp.QuoteMeta(name) + `(?:$|[^\w-])`)
	return err == nil && strings.ContainsFunc(name, unicode.IsLetter) && strings.Contains(text, name) && pattern.MatchString(text)
}

// differsByParameter reports whether a model has the trial's value of a parameter where another one has that of another trial, as caches do.
func (t *Trial) differsByParameter(own, other string) bool {
	for _, leaf := range t.params.Leaves() {
		value := sweeps.FormatValue(leaf.Value)
		for _, neighbor := range t.watcher.trials {
			hasOthersName := func(theirs sweeps.Leaf) bool {
				return theirs.Path == leaf.Path && strings.Replace(own, value, sweeps.FormatValue(theirs.Value), 1) == other
			}
			if strings.Contains(own, value) && slices.ContainsFunc(neighbor.params.Leaves(), hasOthersName) {
				return true
			}
		}
	}
	return false
}

// isChosenByParameter reports whether one of the trial's parameters has a model's name, with or without its directory and extension.
func (t *Trial) isChosenByParameter(stem string) bool {
	return slices.ContainsFunc(t.params.Leaves(), func(leaf sweeps.Leaf) bool {
		text, _ := leaf.Value.(string)
		return hasWord(text, stem)
	})
}

// numberedCheckpoint matches the name of one checkpoint without its extension, such as checkpoint-500.
var numberedCheckpoint = lazyregexp.New(`(?i)(?:checkpoint|ckpt|epoch|step)[-_=]?\d+$`)

// seriesMember returns the element of a model's relative path that has its number, if it belongs to a series.
func seriesMember(name string) string {
	if dir := path.Base(path.Dir(name)); numberedCheckpoint().MatchString(dir) {
		return dir
	}
	return path.Base(name)
}

// seriesOf returns what the models of a series have in common: their directory, and their names without the numbers.
func seriesOf(name string) string {
	member := seriesMember(name)
	return name[:strings.LastIndex(name, member)] + outputpaths.NumberWildcardPattern(member)
}
