package spec

import (
	"bytes"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
)

// A mistake is a part of a file that W&B would run, but that surely does not do what its author meant. A new sweep is refused for it. A
// stored sweep may have one, and must still resume, so the rest of the file is decoded as if it were only a warning.

func (d *decoder) mistakef(n *yaml.Node, format string, args ...any) {
	d.mistakes = append(d.mistakes, newFileError(d.file, positionOf(n), format, args...))
}

// downgradeToMistakes turns the errors from index first on into mistakes. effect begins each message.
func (d *decoder) downgradeToMistakes(first int, effect string) {
	d.mistakes = append(d.mistakes, d.takeErrors(first, effect)...)
}

// upgradeToMistake turns the warning about a key into a mistake.
func (d *decoder) upgradeToMistake(key *yaml.Node) {
	for _, list := range []*[]*FileError{&d.warnings, &d.keyWarnings} {
		if i := slices.IndexFunc(*list, func(w *FileError) bool { return (position{w.Line, w.Column}) == positionOf(key) }); i >= 0 {
			d.mistakes = append(d.mistakes, (*list)[i])
			*list = slices.Delete(*list, i, i+1)
		}
	}
}

// CheckNew returns an error if a file that can be read must not start a new sweep.
func (s *Spec) CheckNew() error {
	if len(s.Mistakes) > 0 {
		return s.Mistakes
	}
	return s.CheckGoal()
}

// AddedSince returns the errors that an earlier version of the file did not have.
func (list FileErrors) AddedSince(earlier FileErrors) FileErrors {
	return slices.DeleteFunc(slices.Clone(list), func(e *FileError) bool {
		return slices.ContainsFunc(earlier, func(old *FileError) bool { return old.Message == e.Message })
	})
}

// isMisspelling reports whether a key is too close to the intended one to be a word of its own. Short keys have many such neighbors, as
// data has date, and a single word has its inflections, as settings has setting.
func isMisspelling(key, intended string) bool {
	const minLength = 6
	key = strings.ToLower(key)
	if len(intended) < minLength || suggest.EditDistance(key, intended) > 1 {
		return false
	}
	stem, last := intended[:len(intended)-1], key[len(key)-1:]
	isInflected := key+"s" == intended || (key != intended && strings.HasPrefix(key, stem) && strings.ContainsAny(last, "sdr"))
	return !isInflected || strings.Contains(intended, "_")
}

var (
	limitKeys = []string{"run_cap", "time_limit", "train_time", "timeout", "max_concurrent_trials", "max_failures"}
	// scriptKeys are synonyms of limits that are also common settings of a script, whose config may share the file.
	scriptKeys = []string{"num_samples", "n_jobs", "fail_fast"}
)

// isIgnoredLimit reports whether an entry is another tool's spelling of a limit.
func (c *keyChecker) isIgnoredLimit(e entry) bool {
	intended := keySynonyms[e.key]
	isUnlimited := isNull(e.value) || e.value.Value == "0" || strings.HasPrefix(e.value.Value, "-")
	isLimit := slices.Contains(limitKeys, intended) && !slices.Contains(scriptKeys, e.key)
	return isLimit && !isUnlimited && keyAccepts(intended, e.value)
}

// checkForeignGoals finds the keys of other tools, such as direction, that contradict the objective's goal.
func (d *decoder) checkForeignGoals(s *Spec, topLevel []entry) {
	metric := valueOf(topLevel, "metric")
	if s.Objective.Name == "" || metric == nil {
		return
	}
	entries := slices.Clone(topLevel)
	for i := 0; metric.Kind == yaml.MappingNode && i+1 < len(metric.Content); i += 2 {
		entries = append(entries, entry{key: metric.Content[i].Value, at: metric.Content[i], value: resolveAlias(metric.Content[i+1])})
	}
	for _, e := range entries {
		if goal := parseForeignGoal(e); slices.Contains(goalKeys, e.key) && goal != "" && goal != s.Objective.Goal {
			d.upgradeToMistake(e.at)
		}
	}
}

// areValueBounds reports whether the bounds of log_uniform are clearly values. As exponents, they would give only values just above 1, or
// beyond 10^13.
func areValueBounds(lo, hi float64) bool {
	const smallValue, hugeExponent = 0.1, 30
	return lo > 0 && (lo <= smallValue || hi <= 1 || hi > hugeExponent)
}

// MustReachScript reports whether the values of a parameter make no difference unless the script gets them as they are. That is not so for a
// counter such as run, a label that varies together with other parameters, or a parameter that the file itself reads.
func (s *Spec) MustReachScript(name string) bool {
	_, last := toSnakeCase(name)
	countsRepetitions := s.RoleOf(name).Role == Average && !foldName().MatchString(last)
	isMacro := bytes.Contains(s.source, []byte("${"+name))
	mayBeLabel := slices.ContainsFunc(s.Space.params, func(p *param) bool { return p.name() == name && (p.zipRow != nil || len(p.includeValues) > 0) })
	return !countsRepetitions && !isMacro && !mayBeLabel && !s.Space.IsConstrained(name)
}

// MayBeCounter reports whether the values of a parameter count from 0 or 1.
func (s *Spec) MayBeCounter(name string) bool { return isCounterSequence(s.Space.ListedValues(name)) }
