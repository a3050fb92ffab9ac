package spec

import (
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
)

// ChangedConstants are the constants that edits of a sweep have changed, added or removed. Trials that differ in them, such as a short test and
// the real run, must not share a mean. A parameter that any version of the file varies is no constant. Seeds, output paths and secrets do not count.
type ChangedConstants struct {
	Names    []string
	versions []sweeps.Params // the constants of each version of the file, the latest first
}

// findChangedConstants compares the latest file of a sweep with the earlier versions that have trials.
func findChangedConstants(sw *sweeps.Sweep, latest *Spec) (c ChangedConstants) {
	if len(sw.Versions) == 0 {
		return c
	}
	var names, others []string
	secrets := SecretsOf(sw, nil)
	for _, v := range slices.Backward(append(fileVersions(sw, latest), fileVersion{file: latest})) {
		constants := sweeps.Params{}
		for _, p := range v.file.Space.params {
			if v.file.isTrainingConstant(p, secrets) {
				constants[p.name()] = p.gridValue(0)
			} else {
				others = append(others, p.name())
			}
		}
		c.versions = append(c.versions, constants)
		for _, leaf := range constants.Leaves() {
			names = append(names, leaf.Path)
		}
	}
	slices.Sort(names)
	c.Names = slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		differs := func(version sweeps.Params) bool { return !agreeIn(version, c.versions[0], name) }
		contains := func(other string) bool { return strings.HasPrefix(name+".", other+".") }
		return slices.ContainsFunc(others, contains) || !slices.ContainsFunc(c.versions, differs)
	})
	return c
}

// isTrainingConstant reports whether the file gives a parameter one value, even in a list, and whether another value may give other results.
func (s *Spec) isTrainingConstant(p *param, secrets command.Secrets) bool {
	hasOneValue := p.gridSize() == 1 && p.dist != Derived && p.rungs == 0 && p.zipMembers == nil
	if !hasOneValue || p.isOutputPath() || s.Space.roleOf(p).Role == Average {
		return false
	}
	shown := secrets.HideInParams(sweeps.Params{p.name(): p.gridValue(0)})
	return !command.HasPlaceholder(fmt.Sprint(shown))
}

// agreeIn reports whether two sets of parameters have the same values for some names.
func agreeIn(a, b sweeps.Params, names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		x, _ := a.Get(name)
		y, _ := b.Get(name)
		return !equalValues(x, y)
	})
}

// Except returns the names without the given ones.
func (c ChangedConstants) Except(names ...string) []string {
	return slices.DeleteFunc(slices.Clone(c.Names), func(name string) bool { return slices.Contains(names, name) })
}

// SelectLatest is for results that have no room for another key. It returns the items with the constants of the latest version that any of them
// has. They may still differ in the shown parameters. values describes the selection, as in "epochs=30"; it is empty if all items are kept.
func SelectLatest[T any](c ChangedConstants, items []T, paramsOf func(T) sweeps.Params, shown ...string) (kept []T, values string) {
	names := c.Except(shown...)
	for _, version := range c.versions {
		kept = slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !agreeIn(paramsOf(item), version, names...) })
		if len(kept) == len(items) {
			break
		}
		if len(kept) > 0 {
			var texts []string
			for _, name := range names {
				v, _ := version.Get(name)
				texts = append(texts, sweeps.ParamText(name, v))
			}
			return kept, strings.Join(texts, ", ")
		}
	}
	return items, ""
}
