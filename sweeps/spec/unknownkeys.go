package spec

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
)

// This file decides which top-level keys of a sweep file take effect, and reports the others. The rules depend on the file:
//
//   - In a valid W&B file, an unknown key is only a warning, as it is in W&B. A sure misspelling and an ignored limit are mistakes (mistakes.go).
//   - Any other file was written for swath. There, a misspelled key is an error, because ignoring it would run a different sweep.

// wandbKeys are the keys that both W&B and swath read.
var wandbKeys = []string{"name", "description", "method", "metric", "metrics", "parameters", "run_cap", "program", "command", "early_terminate", "metric_constraints"}

// unsupportedWandbKeys has a hint for each W&B key whose feature swath offers in another form.
var unsupportedWandbKeys = map[string]string{
	"job":        "program or command specifies what runs",
	"image_uri":  "program or command specifies what runs",
	"scheduler":  "for early stopping, use early_terminate; to limit concurrency, use max_concurrent_trials",
	"prior_runs": "list earlier sweeps under warm_start",
}

var (
	// programKeys specify what a trial runs. A file needs one of them.
	programKeys = []string{"trainer", "program", "command"}
	// requiredKeys are the keys that a sweep cannot do without, so a synonym in place of one is an error.
	requiredKeys = append([]string{"method", "parameters"}, programKeys...)
	// lenientKeys are newer than some files that have a similar key, so a misspelling of one is no error.
	lenientKeys = []string{"labels", "outputs", "resume", "settings"}
)

// keyChecker checks the top-level keys of one file.
type keyChecker struct {
	*decoder
	topLevel    []entry
	isWandbFile bool
	unknownKeys []entry // they share one warning, because some files contain the whole config of a script
}

// effectiveKeys returns the top-level entries that take effect, by key. It adds warnings or errors for the others.
func (d *decoder) effectiveKeys(entries []entry) map[string]entry {
	c := keyChecker{decoder: d, topLevel: entries, isWandbFile: isWandbFile(entries)}
	keys := map[string]entry{}
	for _, e := range entries {
		if !slices.Contains(keyNames, e.key) {
			c.reportUnsupportedKey(e)
		} else if c.acceptSwathKey(e) {
			keys[e.key] = e
		}
	}
	c.warnOfUnknownKeys()
	return keys
}

// isWandbFile reports whether W&B could run the file, judging by its keys.
func isWandbFile(entries []entry) bool {
	has := func(key string) bool { return valueOf(entries, key) != nil }
	usesBuiltInTrainer := has("trainer") && valueOf(entries, "trainer").Kind == yaml.ScalarNode && !has("program") && !has("command")
	hasWandbMethod := has("method") && slices.Contains([]Method{Grid, Random, Bayes}, Method(valueOf(entries, "method").Value))
	return !usesBuiltInTrainer && has("parameters") && hasWandbMethod
}

// hasKey reports whether the file has any of the keys, even without a value.
func (c *keyChecker) hasKey(keys ...string) bool {
	return slices.ContainsFunc(c.topLevel, func(e entry) bool { return slices.Contains(keys, e.key) })
}

// acceptSwathKey reports whether one of swath's own keys takes effect, and warns if it does not. A file may use the same name
// for a setting of another program, which usually shows in the type of its value.
func (c *keyChecker) acceptSwathKey(e entry) bool {
	mayBeForeign := c.isWandbFile && !slices.Contains(wandbKeys, e.key) && !isNull(e.value)
	switch {
	case e.key == "resume" && !c.hasKey("outputs"):
		c.warnOfKey(e, "resume has no effect without outputs; hint: for promoted trials, set resume under budget; to chain trials, use continue")
	case e.key == "settings" && !namesConfigFiles(e.value):
		if !isTemplate(e) {
			c.warnOfKey(e, "settings has no effect; hint: give it the path of a YAML, JSON, TOML, INI or gin file, or a list of them")
		}
	case mayBeForeign && e.key == "data" && e.value.Kind == yaml.MappingNode:
		c.unknownKeys = append(c.unknownKeys, e)
	case mayBeForeign && e.key == "trainer":
		c.warnf(e.at, "trainer has no effect, because program or command specifies what runs")
	case mayBeForeign && e.key == "time_limit" && e.value.Kind != yaml.ScalarNode && !hasSoftOrHardKey(e.value):
		c.mistakef(e.at, "time_limit has no effect: %s", timeLimitUsage)
	case mayBeForeign && slices.Contains(limitKeys, e.key) && !keyAccepts(e.key, e.value):
		c.mistakef(e.at, "%s has no effect, because it cannot be %s; hint: write one value, or remove the key", e.key, describeNode(e.value))
	case mayBeForeign && !keyAccepts(e.key, e.value):
		c.warnf(e.at, "%s has no effect, because it cannot be %s", e.key, describeNode(e.value))
	default:
		return true
	}
	return false
}

// reportUnsupportedKey adds a warning or an error for a key that swath does not have, unless the key is harmless.
func (c *keyChecker) reportUnsupportedKey(e entry) {
	namesProgram := e.key == "job" && !c.hasKey(programKeys...)
	if slices.Contains(ignoredKeys, e.key) || isTemplate(e) || namesProgram {
		return
	}
	t, isOfOtherTool := translateForeignKey(e, c.topLevel)
	switch {
	case isOfOtherTool:
		c.reportKeyOfOtherTool(e, t)
	case unsupportedWandbKeys[e.key] != "":
		c.warnf(e.at, "%s has no effect; hint: %s", e.key, unsupportedWandbKeys[e.key])
	case e.key == "sweep" && !c.isWandbFile:
		c.errorf(e.at, "unknown key \"sweep\"; hint: move its keys to the top level of the file")
		for _, key := range keyNames {
			c.intendedKeys[key] = true
		}
	default:
		c.suggestIntendedKey(e)
	}
}

// reportKeyOfOtherTool adds a warning or an error that shows swath's equivalent of a key of Optuna, Ray Tune or a similar tool.
func (c *keyChecker) reportKeyOfOtherTool(e entry, t translation) {
	mayBeMisspelled := !c.isWandbFile && keySynonyms[e.key] == "" && suggest.Closest(e.key, keyNames) != ""
	replacesMethod := t.key == "method" && !c.hasKey("method", "metrics")
	if mayBeMisspelled || replacesMethod {
		c.errorf(e.at, "unknown key %q; hint: %s", e.key, t.hint)
		c.intendedKeys[t.key] = true
		return
	}
	c.warnOfKey(e, "unknown key %q has no effect; hint: %s", e.key, t.hint)
}

// suggestIntendedKey adds a warning or an error for a key that may be a misspelling, a synonym or a misplaced parameter.
func (c *keyChecker) suggestIntendedKey(e entry) {
	intended, message := c.guessIntendedKey(e)
	isCoincidence := c.isWandbFile && c.hasKey(intended) && intended != "parameters"
	if intended == "" || isCoincidence {
		c.unknownKeys = append(c.unknownKeys, e)
		return
	}
	replacesProgram := slices.Contains(programKeys, intended) && !c.hasKey(programKeys...)
	replacesRequiredKey := slices.Contains(requiredKeys, intended) && !c.hasKey(intended)
	isOptionalSynonym := keySynonyms[e.key] != "" && !replacesRequiredKey
	isTolerated := c.isWandbFile || isOptionalSynonym || slices.Contains(lenientKeys, intended)
	switch {
	case c.isWandbFile && replacesProgram: // the file can be planned, but not run
		c.submitErrorf(e.at, "%s", message)
		c.intendedKeys[intended] = true
	case isTolerated && (isMisspelling(e.key, intended) || c.isIgnoredLimit(e)) && !c.hasKey(intended):
		c.mistakef(e.at, "%s", message)
	case isTolerated:
		c.warnOfKey(e, "%s", message)
	default:
		c.errorf(e.at, "%s", message)
		c.intendedKeys[intended] = true
	}
}

// guessIntendedKey returns the key that the user probably meant, or "", and a message that suggests it.
func (c *keyChecker) guessIntendedKey(e entry) (key, message string) {
	key = keySynonyms[e.key]
	if key == "" {
		if c.looksLikeParameter(e.value) {
			return "parameters", fmt.Sprintf("%q looks like a parameter; hint: indent it under parameters", e.key)
		}
		key = suggest.Closest(e.key, keyNames)
		isText := key == "command" && e.value.Kind == yaml.ScalarNode // W&B takes only a list
		if c.isWandbFile && key != "" && (isText || !keyAccepts(key, e.value)) {
			return "", "" // for example, "comment: some text" is not a misspelled command
		}
	}
	return key, fmt.Sprintf("unknown key %q; did you mean %q?", e.key, key)
}

func (c *keyChecker) warnOfUnknownKeys() {
	if len(c.unknownKeys) == 0 {
		return
	}
	first, others := c.unknownKeys[0], c.unknownKeys[1:]
	names := fmt.Sprintf("key %q", first.key)
	hasOrHave := "has"
	if len(others) > 0 {
		names, hasOrHave = "keys "+first.key, "have"
	}
	for _, e := range others {
		names += ", " + e.key
	}
	if c.isWandbFile {
		c.warnOfKey(first, "unknown %s %s no effect", names, hasOrHave)
	} else {
		c.warnOfKey(first, "unknown %s; hint: the keys of a sweep file are %s", names, strings.Join(keyNames, ", "))
	}
}

// warnOfKey adds a warning that is shown even if the file has errors, because it may explain them.
func (c *keyChecker) warnOfKey(e entry, format string, args ...any) {
	c.keyWarnings = append(c.keyWarnings, newFileError(c.file, positionOf(e.at), format, args...))
}

// keyAccepts reports whether a value has the right type for a top-level key.
func keyAccepts(key string, value *yaml.Node) bool {
	return fileKeyDocs()[key].value.acceptsType(value)
}

// isTemplate reports whether an entry only holds values for YAML aliases, as in x-common: &common {…}.
func isTemplate(e entry) bool { return strings.HasPrefix(e.key, "x-") || hasAnchor(e.value) }

func hasAnchor(n *yaml.Node) bool { return n.Anchor != "" || slices.ContainsFunc(n.Content, hasAnchor) }
