package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
)

// This file handles top-level keys that a sweep file does not have. W&B warns of them and runs the sweep, and so does
// swath. A file that W&B cannot run was written for swath. A key in it that resembles one of ours was probably meant
// to be that key. Ignoring it would run another sweep, so it is an error.

// wandbKeys are the keys that W&B reads. It ignores our other keys.
var wandbKeys = []string{"name", "description", "method", "metric", "metrics", "parameters", "run_cap", "program", "command", "early_terminate", "metric_constraints"}

// withoutEffect are W&B's keys for features that swath has in another form.
var withoutEffect = map[string]string{
	"job":        "program or command specifies what runs",
	"image_uri":  "program or command specifies what runs",
	"scheduler":  "for early stopping, use early_terminate; to limit concurrency, use max_concurrent_trials",
	"prior_runs": "list earlier sweeps under warm_start",
}

// decisive are keys without which there is no sweep. Another word for one of them is taken to mean it. One of the
// last three keys is enough.
var (
	decisive = append([]string{"method", "parameters"}, runnable...)
	runnable = []string{"trainer", "program", "command"}
)

// lenientKeys are newer than some files that have a similar key, and these files must keep running.
var lenientKeys = []string{"labels", "outputs", "resume", "settings"}

// runsInWandb reports whether W&B runs the file, as far as its keys tell.
func runsInWandb(entries []entry) bool {
	has := func(key string) bool { return valueOf(entries, key) != nil }
	ours := has("trainer") && valueOf(entries, "trainer").Kind == yaml.ScalarNode && !has("program") && !has("command")
	return !ours && has("parameters") && has("method") &&
		slices.Contains([]Method{Grid, Random, Bayes}, Method(valueOf(entries, "method").Value))
}

// knownKey reports whether a top-level key has a meaning. For any other key it adds a warning or an error. entries
// are all keys of the file, and forWandb says whether W&B runs it.
func (d *decoder) knownKey(e entry, entries []entry, forWandb bool) bool {
	has := func(key string) bool { return slices.ContainsFunc(entries, func(e entry) bool { return e.key == key }) }
	t, translated := translate(e, entries)
	switch {
	case e.key == "data" && forWandb && e.value.Kind == yaml.MappingNode: // the settings of another program
		d.idle = append(d.idle, e)
	case e.key == "resume" && !has("outputs"):
		d.strayf(e, "resume has no effect without outputs; hint: for promoted trials, set resume under budget; to chain trials, use continue")
	case e.key == "settings" && !namesConfigFiles(e.value): // older files may have the key for another program
		if !shared(e) {
			d.strayf(e, "settings has no effect; hint: give it the path of a YAML, JSON, TOML or INI file, or a list of them")
		}
	case slices.Contains(keyNames, e.key):
		return !forWandb || d.ours(e)
	case slices.Contains(ignoredKeys, e.key), shared(e):
	case e.key == "job" && !slices.ContainsFunc(runnable, has): // it says what runs
	case translated:
		d.translated(e, t, has, forWandb)
	case withoutEffect[e.key] != "":
		d.warnf(e.at, "%s has no effect; hint: %s", e.key, withoutEffect[e.key])
	case e.key == "sweep" && !forWandb:
		for _, k := range keyNames {
			d.meant[k] = true
		}
		d.errorf(e.at, "unknown key \"sweep\"; hint: move its keys to the top level of the file")
	default:
		d.unknown(e, has, forWandb)
	}
	return false
}

// translated reports a key of another tool. It is an error if the sweep has no method without it, or if it is also close to one of
// swath's own keys in a file that was written for swath.
func (d *decoder) translated(e entry, t translation, has func(string) bool, forWandb bool) {
	misspelled := !forWandb && foreignKeys[e.key] == "" && suggest.Closest(e.key, keyNames) != ""
	isOnlyMethod := t.key == "method" && !has("method") && !has("metrics")
	if misspelled || isOnlyMethod {
		d.errorf(e.at, "unknown key %q; hint: %s", e.key, t.hint)
		d.meant[t.key] = true
		return
	}
	d.strayf(e, "unknown key %q has no effect; hint: %s", e.key, t.hint)
}

// unknown adds a warning or an error for a key that does not exist.
func (d *decoder) unknown(e entry, has func(string) bool, forWandb bool) {
	foreign := foreignKeys[e.key]
	meant := cmp.Or(foreign, suggest.Closest(e.key, keyNames))
	if forWandb && foreign == "" && meant != "" && !keysOfFile()[meant].value.takes(e.value) {
		meant = "" // the value may be a comment, which is no command
	}
	problem := fmt.Sprintf("unknown key %q; did you mean %q?", e.key, meant)
	if foreign == "" && d.looksLikeParameter(e.value) {
		meant, problem = "parameters", fmt.Sprintf("%q looks like a parameter; hint: indent it under parameters", e.key)
	}
	switch {
	case forWandb && slices.Contains(runnable, meant) && !slices.ContainsFunc(runnable, has):
		d.refusef(e.at, "%s", problem)
	case meant == "", forWandb && has(meant) && meant != "parameters":
		d.idle = append(d.idle, e)
		return
	case forWandb, slices.Contains(lenientKeys, meant), foreign != "" && (has(meant) || !slices.Contains(decisive, meant)):
		d.strayf(e, "%s", problem)
		return
	default:
		d.errorf(e.at, "%s", problem)
	}
	d.meant[meant] = true
}

// warnIdle adds one warning for all keys that have no meaning, because some files contain the whole configuration of a
// program.
func (d *decoder) warnIdle(forWandb bool) {
	if len(d.idle) == 0 {
		return
	}
	names, verb := fmt.Sprintf("key %q", d.idle[0].key), "has"
	if len(d.idle) > 1 {
		names, verb = "keys "+d.idle[0].key, "have"
		for _, e := range d.idle[1:] {
			names += ", " + e.key
		}
	}
	if forWandb {
		d.strayf(d.idle[0], "unknown %s %s no effect", names, verb)
	} else {
		d.strayf(d.idle[0], "unknown %s; hint: the keys of a sweep file are %s", names, strings.Join(keyNames, ", "))
	}
}

func (d *decoder) strayf(e entry, format string, args ...any) {
	d.strays = append(d.strays, newFileError(d.file, placeOf(e.at), format, args...))
}

// ours reports whether a key with the name of one of our keys is meant for swath. In a file for W&B, it may belong to
// some other program, and then has a value of another type.
func (d *decoder) ours(e entry) bool {
	switch {
	case slices.Contains(wandbKeys, e.key), isNull(e.value):
		return true
	case e.key == "trainer":
		d.warnf(e.at, "trainer has no effect, because program or command specifies what runs")
	case !keysOfFile()[e.key].value.takes(e.value):
		d.warnf(e.at, "%s has no effect, because it cannot be %s", e.key, describe(e.value))
	default:
		return true
	}
	return false
}

// shared reports whether a key only holds values that other keys repeat by an alias, as in x-common: &common {…}.
func shared(e entry) bool {
	var anchored func(n *yaml.Node) bool
	anchored = func(n *yaml.Node) bool { return n.Anchor != "" || slices.ContainsFunc(n.Content, anchored) }
	return strings.HasPrefix(e.key, "x-") || anchored(e.value)
}
