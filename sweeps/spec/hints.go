package spec

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
)

// This file knows common mistakes in sweep files, so that a message can say what to write instead.

var (
	// foreignKeys maps words that people write to the key that they mean.
	foreignKeys = map[string]string{
		"count":           "run_cap",
		"max_runs":        "run_cap",
		"max_trials":      "run_cap",
		"num_trials":      "run_cap",
		"n_trials":        "run_cap",
		"num_samples":     "run_cap",
		"trials":          "run_cap",
		"concurrency":     "max_concurrent_trials",
		"max_concurrent":  "max_concurrent_trials",
		"max_parallel":    "max_concurrent_trials",
		"n_jobs":          "max_concurrent_trials",
		"parallelism":     "max_concurrent_trials",
		"fail_fast":       "max_failures",
		"max_fails":       "max_failures",
		"seeds":           "repeat",
		"repeats":         "repeat",
		"hyperparameters": "parameters",
		"space":           "parameters",
		"objective":       "metric",
		"strategy":        "method",
		"script":          "program",
		"params":          "parameters",
		"direction":       "metric",
		"goal":            "metric",
		"cmd":             "command",
		"environment":     "env",
		"gpus":            "resources",
		"cpus":            "resources",
		"memory":          "resources",
		"depends_on":      "after",
		"dependency":      "after",
		"walltime":        "time_limit",
		"time_total_s":    "train_time",
		"checkpoint":      "checkpoints",
		"continues":       "continue",
		"resume":          "continue",
	}
	// foreignParameterKeys maps other programs' words to the keys that a parameter has here.
	foreignParameterKeys = map[string]string{
		"low": "min", "lower": "min", "high": "max", "upper": "max", "from": "min", "to": "max",
		"choices": "values", "options": "values", "list": "values", "grid": "values", "default": "value",
	}
	// parameterHints are for other programs' keys that have no equivalent here.
	parameterHints = map[string]string{
		"log":  "write distribution: log_uniform_values",
		"type": "remove it: 1 is a whole number, 1.0 is not",
	}
)

// syntaxHints are the usual causes of a syntax error, each with a pattern for the line that has it.
var syntaxHints = []struct {
	line func() *regexp.Regexp
	hint string
}{
	{lazyregexp.New("^\\s*```"), "remove the lines with ```, which are Markdown's"},
	{lazyregexp.New("[" + hidden + "]"), "an invisible character, such as a no-break space, in this line: write it anew"},
	{lazyregexp.New(`^\s*//`), "a comment begins with #"},
	{lazyregexp.New(`"[^"']*\\[A-Za-z]`), "a backslash in double quotes begins an escape: write single quotes"},
	{lazyregexp.New(`^\s*-[^\s-]`), "write a space after the dash of an item"},
	{lazyregexp.New(`[\[,{]\s*\$\{`), `quote a macro in a list: "${args}"`},
	{lazyregexp.New(`^\s*(?:- )?[A-Za-z_][\w-]*:[^\s:/\\]`), "a space is missing after a colon"},
	{lazyregexp.New(`^\s*[A-Za-z_]\w*\s*=`), "YAML has a colon and a space between a key and its value, not ="},
	{lazyregexp.New("[:,\\[{]\\s*[@%`]"), "quote a text that begins with @, % or `"},
	{lazyregexp.New(`^\s*[\w-]+: [^'"\[{]+: `), "quote a text that has a colon and a space in it"},
}

// operatorHints translate operators of other languages. A hint applies if the message has its first text, and the
// expression its second.
var operatorHints = []struct{ message, source, hint string }{
	{`Operator(">")`, "<>", "write != for unequal"},
	{`Operator("=")`, "", "write == to compare"},
	{`Operator("&")`, "", "write and"},
	{`Operator("|")`, "", "write or"},
	{`Identifier("is")`, "", "write == to compare, and nil for nothing"},
	{`Operator("if")`, "", "write condition ? a : b"},
	{`Operator(",")`, "in (", "write a list in brackets: in [1, 2]"},
	{`Bracket("{")`, "${", "write the parameter's name alone"},
}

func operatorHint(source, message string) string {
	for _, h := range operatorHints {
		if strings.Contains(message, h.message) && strings.Contains(source, h.source) {
			return ": " + h.hint
		}
	}
	return ""
}

// syntaxHint looks for the cause of a syntax error in the line that the parser names, and in the one before it.
func (d *decoder) syntaxHint(line int) (hint string, at int) {
	for _, at := range []int{line, line - 1} {
		if at < 1 {
			continue
		}
		text := d.lines[at-1]
		for _, h := range syntaxHints {
			if h.line().MatchString(text) {
				return h.hint, at
			}
		}
		for _, pair := range []string{"[]", "{}"} {
			if strings.Count(text, pair[:1]) != strings.Count(text, pair[1:]) {
				return fmt.Sprintf("%s and %s do not match", pair[:1], pair[1:]), at
			}
		}
	}
	return "", line
}

// looksLikeParameter reports whether a value says how a parameter is chosen.
func (d *decoder) looksLikeParameter(n *yaml.Node) bool {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if k := n.Content[i].Value; k == "value" || k == "values" || k == "min" || k == "distribution" {
			return true
		}
	}
	return false
}

// inOneLine writes a value as YAML on one line; "…" if it is long.
func (d *decoder) inOneLine(n *yaml.Node) string {
	if n.Kind == yaml.ScalarNode {
		return shorten(n.Value)
	}
	items := make([]string, len(n.Content))
	for i, c := range n.Content {
		items[i] = shorten(resolve(c).Value)
	}
	if text := "[" + strings.Join(items, ", ") + "]"; n.Kind == yaml.SequenceNode && len(text) < 60 {
		return text
	}
	return "[…]"
}

// notChosen reports an error for a parameter that does not say how it is chosen.
func (d *decoder) notChosen(name string, e entry) {
	switch {
	case isNull(e.value):
		d.errorf(e.at, "parameter %q has nothing below it: write %s: {values: [1, 2]}, or indent the lines that belong to it", name, name)
	case strings.HasSuffix("."+name, ".value"), strings.HasSuffix("."+name, ".values"), strings.HasSuffix("."+name, ".min"), strings.HasSuffix("."+name, ".max"):
		d.errorf(e.at, "%s is at the level of the parameters: indent it below the parameter that it belongs to", e.key)
	case e.value.Kind == yaml.SequenceNode:
		d.errorf(e.value, "parameter %q must say how it is chosen: write %s: {values: %s}", name, name, d.inOneLine(e.value))
	case strings.Contains(e.value.Value, ","):
		d.errorf(e.value, "parameter %q must say how it is chosen: write %s: {values: [%s]}", name, name, d.inOneLine(e.value))
	default:
		d.errorf(e.value, "parameter %q must say how it is chosen: write %s: {value: %s}", name, name, d.inOneLine(e.value))
	}
}

// wordsOf writes a command that is a single text as a YAML list.
func wordsOf(command string) string {
	words := strings.Fields(command)
	for i, w := range words {
		if strings.ContainsAny(w, "${}[]:#&*,") {
			words[i] = strconv.Quote(w)
		}
	}
	return "[" + strings.Join(words, ", ") + "]"
}

// foreignFormat explains a file without any key of a sweep file; empty if there is one, or almost.
func foreignFormat(entries []entry) string {
	var keys []string
	for _, e := range entries {
		if e.key == "sweep" || foreignKeys[e.key] != "" && e.key != "params" && e.key != "direction" && e.key != "n_trials" || withoutEffect[e.key] != "" ||
			suggest.Nearest(e.key, supportedKeys) != "" || slices.Contains(supportedKeys, e.key) {
			return ""
		}
		keys = append(keys, e.key)
	}
	if len(keys) < 2 { // one unknown key may be anything
		return ""
	}
	return fmt.Sprintf("this is no sweep file: it has %s, and a sweep file has method, parameters, and a trainer, program or command", shorten(strings.Join(keys, ", ")))
}
