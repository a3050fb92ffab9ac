package command

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/suggest"
	"swath/sweeps"
)

// Names has the values of the macros for a trial's names and directories, by the macro's name. Unlike W&B's macros they
// may be a part of a word, of a value of env, and of a parameter's text. A macro that has no value here stays as it is.
type Names map[string]string

// NamesOf returns the names of a trial, without those that only its worker knows: its slot and its directories.
func NamesOf(id sweeps.TrialID, index int64, sweep string) Names {
	return Names{"trial": string(id), "index": strconv.FormatInt(index, 10), "sweep": sweep}
}

// nameMacro matches a macro of a name, and its escaped form, $${trial}.
var nameMacro = regexp.MustCompile(`\$?\$\{(?:trial|index|sweep|slot|artifacts|checkpoints)\}`)

// nameVariables are the environment variables of a trial's process that have the same values.
var nameVariables = map[string]string{
	"SWATH_TRIAL": "trial", "SWATH_INDEX": "index", "SWATH_SWEEP": "sweep", "SWATH_SLOT": "slot",
	"SWATH_ARTIFACT_DIR": "artifacts", "SWATH_CHECKPOINT_DIR": "checkpoints",
}

// expandText returns a text with the macros of names replaced.
func (n Names) expandText(text string) string {
	if !strings.Contains(text, "${") {
		return text
	}
	return nameMacro.ReplaceAllStringFunc(text, func(m string) string {
		if escaped, is := strings.CutPrefix(m, "$$"); is {
			return "$" + escaped
		}
		if name, is := n[m[2:len(m)-1]]; is {
			return name
		}
		return m
	})
}

// ExpandParams returns parameters with the macros in their texts replaced, as in save_path: ${artifacts}/model.
func (n Names) ExpandParams(p sweeps.Params) sweeps.Params {
	return mapStrings(p, n.expandText)
}

// mapStrings returns a copy of parameters in which change has replaced each string.
func mapStrings(p sweeps.Params, change func(string) string) sweeps.Params {
	return mapValue(map[string]any(p), change).(map[string]any)
}

func mapValue(v any, change func(string) string) any {
	switch v := v.(type) {
	case string:
		return change(v)
	case []any:
		changed := make([]any, len(v))
		for i, item := range v {
			changed[i] = mapValue(item, change)
		}
		return changed
	case map[string]any:
		changed := make(map[string]any, len(v))
		for name, value := range v {
			changed[name] = mapValue(value, change)
		}
		return changed
	}
	return v
}

var embeddedMacro = regexp.MustCompile(`\$\{(\w+)\}`)

// MisspelledMacros returns the parts of a word that look like misspelt macros of names, each with the macro that may be meant.
// Other ${…} may be meant for the program, such as Hydra's.
func MisspelledMacros(word string) (parts [][2]string) {
	if _, whole := MacroName(word); whole {
		return nil
	}
	names := slices.Collect(maps.Values(nameVariables))
	for _, m := range embeddedMacro.FindAllStringSubmatch(word, -1) {
		if like := suggest.Closest(m[1], names); like != "" && !slices.Contains(names, m[1]) {
			parts = append(parts, [2]string{m[0], "${" + like + "}"})
		}
	}
	return parts
}
