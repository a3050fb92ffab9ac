package spec

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
)

// This file knows common mistakes in sweep files, so that a message can say what to write instead.

var (
	// keySynonyms maps words that users write to the key that they mean.
	keySynonyms = map[string]string{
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
		"backoff":         "retry_delay",
		"walltime":        "time_limit",
		"time_total_s":    "train_time",
		"checkpoint":      "checkpoints",
		"continues":       "continue",
	}
	// parameterKeySynonyms maps other programs' words to the keys that a parameter has here.
	parameterKeySynonyms = map[string]string{
		"low": "min", "lower": "min", "high": "max", "upper": "max", "from": "min", "to": "max",
		"choices": "values", "options": "values", "list": "values", "grid": "values", "default": "value",
	}
	// parameterHints are for other programs' keys that have no equivalent here.
	parameterHints = map[string]string{
		"log":  "write distribution: log_uniform_values",
		"type": "remove it: swath reads 1 as an integer, and 1.0 as a float",
	}
)

// syntaxHints are the usual causes of a syntax error, each with a pattern for the line that has it.
var syntaxHints = []struct {
	line func() *regexp.Regexp
	hint string
}{
	{lazyregexp.New("^\\s*```"), "the file has a Markdown code fence; hint: remove the lines with ```"},
	{lazyregexp.New("[" + invisibleChars + "]"), "this line has an invisible character, such as a no-break space; hint: retype the line"},
	{lazyregexp.New(`^\s*//`), "// does not start a comment; hint: use #"},
	{lazyregexp.New(`"[^"']*\\[A-Za-z]`), "a backslash in double quotes starts an escape sequence; hint: use single quotes"},
	{lazyregexp.New(`^\s*-[^\s-]`), "a space is missing after the dash of a list item"},
	{lazyregexp.New(`[\[,{]\s*\$\{`), `a macro in a list is not quoted; hint: write it as in "${args}"`},
	{lazyregexp.New(`^\s*(?:- )?[A-Za-z_][\w-]*:[^\s:/\\]`), "a space is missing after a colon"},
	{lazyregexp.New(`^\s*[A-Za-z_]\w*\s*=`), "= does not separate a key from its value; hint: use a colon and a space"},
	{lazyregexp.New("[:,\\[{]\\s*[@%`]"), "a plain string cannot start with @, % or `; hint: quote it"},
	{lazyregexp.New(`^\s*[\w-]+: [^'"\[{]+: `), "a plain string cannot contain a colon followed by a space; hint: quote it"},
}

// operatorHints translate operators of other languages. A hint applies if the message has its first text, and the
// expression its second.
var operatorHints = []struct{ message, source, hint string }{
	{`Operator(">")`, "<>", "write != for not equal"},
	{`Operator("=")`, "", "write == to compare"},
	{`Operator("&")`, "", "write and"},
	{`Operator("|")`, "", "write or"},
	{`Identifier("is")`, "", "write == to compare, and nil for a missing value"},
	{`Operator("if")`, "", "write condition ? a : b"},
	{`Operator(",")`, "in (", "write a list in brackets: in [1, 2]"},
	{`Bracket("{")`, "${", "write the parameter's name alone"},
}

func operatorHint(source, message string) string {
	for _, h := range operatorHints {
		if strings.Contains(message, h.message) && strings.Contains(source, h.source) {
			return "; hint: " + h.hint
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

// intendedList returns the list that a value is or was meant to be, as one line of YAML: "[1, 2]", "(1, 2)" and "1, 2" all mean [1, 2].
// It returns "" for any other value.
func intendedList(n *yaml.Node) string {
	if n.Kind == yaml.SequenceNode {
		return formatInline(n)
	}
	text := strings.TrimSpace(n.Value)
	if strings.HasPrefix(text, "(") && strings.HasSuffix(text, ")") {
		text = strings.NewReplacer("(", "[", ")", "]").Replace(text)
	}
	if list := parseNode("[" + text + "]"); list.Kind == yaml.SequenceNode && len(list.Content) > 1 {
		return formatInline(list)
	} else if len(list.Content) == 1 && list.Content[0].Kind == yaml.SequenceNode {
		return formatInline(list.Content[0])
	}
	return ""
}

// reportMalformedParameter reports an error for a parameter that does not say how it is chosen.
func (d *decoder) reportMalformedParameter(name string, e entry) {
	switch {
	case isNull(e.value):
		d.errorf(e.at, "parameter %q is empty; hint: write %s: {values: [1, 2]}, or indent the lines that belong to it", name, name)
	case strings.HasSuffix("."+name, ".value"), strings.HasSuffix("."+name, ".values"), strings.HasSuffix("."+name, ".min"), strings.HasSuffix("."+name, ".max"):
		d.errorf(e.at, "%s is at the level of the parameters; hint: indent it below the parameter that it belongs to", e.key)
	case intendedList(e.value) != "":
		d.errorf(e.value, "parameter %q must be a mapping; hint: write %s: {values: %s}", name, name, intendedList(e.value))
	default:
		d.errorf(e.value, "parameter %q must be a mapping; hint: write %s: {value: %s}", name, name, formatInline(e.value))
	}
}

// explainNonSweepFile explains a file without any key of a sweep file; empty if there is one, or almost.
func explainNonSweepFile(entries []entry) string {
	var keys []string
	for _, e := range entries {
		isSynonym := keySynonyms[e.key] != "" && e.key != "params" && e.key != "direction" && e.key != "n_trials"
		if e.key == "sweep" || isSynonym || unsupportedWandbKeys[e.key] != "" ||
			suggest.Nearest(e.key, keyNames) != "" || slices.Contains(keyNames, e.key) {
			return ""
		}
		keys = append(keys, e.key)
	}
	if len(keys) < 2 { // one unknown key may be anything
		return ""
	}
	return fmt.Sprintf("this is not a sweep file: it has %s, but a sweep file has method, parameters, and a trainer, program or command", shorten(strings.Join(keys, ", ")))
}
