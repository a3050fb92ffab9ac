package spec

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/pyformat"
)

// This file parses the assignments of --vary.

// VaryHint shows the two forms of --vary.
const VaryHint = "write a list, as in --vary lr=0.01,0.1, or a range, as in --vary lr=1e-5..1e-2"

// Variation is a parameter of --vary.
type Variation struct {
	name      string
	values    []*yaml.Node // the list, or the two ends of a range
	isRange   bool
	lineValue *yaml.Node // what the user's own line trains with; nil if that is unknown
	// IsLeftToLine says that the baseline of a search passes no value, so that the line trains as it does by hand.
	IsLeftToLine bool
}

var (
	numberRange = lazyregexp.New(`^([-+]?\d*\.?\d+(?:[eE][-+]?\d+)?)\.\.\.?([-+]?\d*\.?\d+(?:[eE][-+]?\d+)?)$`)
	// digitsWithLayout matches what YAML reads as an integer, although a script may use its form: 007 and 128_128.
	digitsWithLayout = lazyregexp.New(`^(?:0\d+|\d+(?:_\d+)+)$`)
)

// ParseVariation parses NAME=VALUE,VALUE or NAME=LOW..HIGH for a script. lineValues has what the user's line trains with, as YAML.
func ParseVariation(assignment string, script *command.Program, lineValues map[string]string) (v Variation, err error) {
	name, text, _ := strings.Cut(assignment, "=")
	words := splitValues(text)
	if name == "" || name[0] == '-' || slices.Contains(words, "") {
		return v, varyError(assignment, "expected NAME=VALUE,VALUE or NAME=LOW..HIGH")
	}
	v.name = name
	if lineValues[name] != "" {
		v.lineValue = flowStyleCopy(parseNode(lineValues[name]))
	}
	kind := script.ValueKind(name, valueOfNode(v.lineValue))
	if ends := numberRange().FindStringSubmatch(text); ends != nil && kind != command.DeclaredString {
		if strings.Contains(text, "...") { // 0...5 may end at 5 or at 0.5
			return v, varyError(assignment, "a range has two dots, and its end must begin with a digit")
		}
		if problem := v.setRange(ends[1], ends[2], kind); problem != "" {
			return v, varyError(assignment, problem)
		}
		return v, nil
	}
	for _, word := range words {
		isQuoted := strings.ContainsAny(word[:1], `"'`)
		if !isQuoted && strings.Count(word, "(") != strings.Count(word, ")") {
			return v, varyError(assignment, fmt.Sprintf("the value %s has an unbalanced parenthesis", word))
		}
		node := typedNode(word, kind, script.TakesList(name))
		if _, err := parseValue(marshalNode(node)); err != nil {
			return v, varyError(assignment, err.Error())
		}
		v.values = append(v.values, node)
	}
	return v, nil
}

func varyError(assignment, problem string) error {
	return fmt.Errorf("%w: --vary %s: %s\nhint: %s", sweeps.ErrInvalid, shorten(assignment), problem, VaryHint)
}

// setRange sets a range, or the list of its integers. It returns the problem if the range is invalid.
func (v *Variation) setRange(lowText, highText string, kind command.ValueKind) (problem string) {
	const maxListed, maxAveraged = 10, 10_000
	low, _ := strconv.ParseFloat(lowText, 64) // the pattern has matched; a huge number is infinite
	high, _ := strconv.ParseFloat(highText, 64)
	isAveraged := InferRole(v.name, []any{low, low + 1}) == Average
	isWhole := low == math.Trunc(low) && high == math.Trunc(high) && max(-low, high) < 1<<53
	_, lineHasFloat := valueOfNode(v.lineValue).(float64)
	looksLikeIntegers := !strings.ContainsAny(lowText+highText, ".eE") && kind != command.Float && !lineHasFloat
	hasIntegers := isWhole && (looksLikeIntegers || kind == command.Integer || isAveraged)
	switch {
	case low > high:
		return "the range begins above its end"
	case isAveraged && (!hasIntegers || high-low >= maxAveraged):
		return fmt.Sprintf("seeds and folds are integers, and at most %d", maxAveraged)
	case hasIntegers && (isAveraged || high-low < maxListed):
		for n := int64(low); n <= int64(high); n++ {
			v.values = append(v.values, parseNode(pyformat.Str(n)))
		}
		return ""
	}
	v.isRange = true
	for _, end := range []float64{low, high} {
		text := pyformat.Str(end)
		if hasIntegers {
			text = pyformat.Str(int64(end))
		}
		v.values = append(v.values, parseNode(text))
	}
	return ""
}

// typedNode returns a word of the command line as a value that reaches a script of this kind as it was typed.
func typedNode(word string, kind command.ValueKind, takesList bool) *yaml.Node {
	n := flowStyleCopy(parseNode(word))
	if n.Kind == yaml.SequenceNode && takesList {
		for i, item := range n.Content {
			if item.Kind == yaml.ScalarNode && item.Style == 0 {
				n.Content[i] = typedNode(item.Value, kind, false)
			}
		}
		return n
	}
	value := valueOfNode(n)
	_, isBool := value.(bool)
	hasOwnMeaning := word == "null" || n.Style&(yaml.TaggedStyle|yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0
	printsBack := n.Kind == yaml.ScalarNode && value != nil && !isBool && pyformat.Str(value) == word
	var isText bool
	switch kind {
	case command.DeclaredString, command.UntypedString:
		isText = true
	case command.StringKey: // a config may also take other types there, as in lr: auto
		isText = (isBool && n.Tag != "!!bool") || digitsWithLayout().MatchString(word)
	case command.OtherArgument:
		isText = digitsWithLayout().MatchString(word)
	case command.Integer, command.Float, command.OtherKey:
	}
	if !isText || hasOwnMeaning || printsBack {
		return n
	}
	n = &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: word, Style: yaml.DoubleQuotedStyle}
	if valueOfNode(n) != word { // as in W&B, "1e-3" is a number even in quotes
		n.Style = yaml.TaggedStyle
	}
	return n
}

// ArgumentYAML returns the words that a line gives to a parameter as a value of a sweep file.
func ArgumentYAML(script *command.Program, name string, words []string) string {
	list := parseNode("[]")
	for _, word := range words {
		list.Content = append(list.Content, typedNode(word, script.ValueKind(name, nil), false))
	}
	if len(words) == 1 {
		return marshalNode(list.Content[0])
	}
	return marshalNode(list)
}

// valueOfNode returns a node's value; nil if there is no node, or if it is invalid.
func valueOfNode(n *yaml.Node) any {
	if n == nil {
		return nil
	}
	value, _ := (&decoder{}).decodeValue(n)
	return value
}

// CheckValues returns an error if the type or the choices that a script declares reject a value.
func (v Variation) CheckValues(script *command.Program) error {
	if v.isRange && script.HasChoices(v.name) {
		return varyError(v.name, "the script takes only the values of its choices, not a range")
	}
	for _, n := range v.values {
		if expected := script.ExpectedIfInvalid(v.name, valueOfNode(n)); expected != "" && !isNull(n) {
			return varyError(v.name, fmt.Sprintf("the script takes %s, not %s", expected, sweeps.FormatValue(valueOfNode(n))))
		}
	}
	return nil
}

// IsLoneList reports whether the only value is in brackets, which other tools take for a list of values.
func (v Variation) IsLoneList() bool {
	return len(v.values) == 1 && (v.values[0].Kind == yaml.SequenceNode || strings.HasPrefix(v.values[0].Value, "["))
}

func (v Variation) role() Role {
	if v.isRange {
		return Tune
	}
	var values []any
	for _, n := range v.values {
		values = append(values, valueOfNode(n))
	}
	return InferRole(v.name, values)
}

// listedLineValue returns the listed value that equals the line's own; nil for none.
func (v Variation) listedLineValue() *yaml.Node {
	own := valueOfNode(v.lineValue)
	for _, n := range v.values {
		if !v.isRange && isLineValue(valueOfNode(n), own) {
			return n
		}
	}
	return nil
}

// isLineValue reports whether a script gets the same for a value of a sweep file as for the line's own.
func isLineValue(value, own any) bool {
	return equalValues(value, own) || equalValues(value, []any{own}) || pyformat.Str(value) == pyformat.Str(own)
}

// splitValues splits a text at the commas outside brackets and quotes, so that a value may be a list.
func splitValues(text string) (values []string) {
	depth, start := 0, 0
	var quote rune
	for i, r := range text {
		switch {
		case quote != 0:
			if r == quote {
				quote = 0
			}
		case (r == '"' || r == '\'') && (i == start || depth > 0):
			quote = r
		case r == '[' || r == '{':
			depth++
		case r == ']' || r == '}':
			depth--
		case r == ',' && depth == 0:
			values = append(values, strings.TrimSpace(text[start:i]))
			start = i + 1
		}
	}
	return append(values, strings.TrimSpace(text[start:]))
}

// IsRange reports whether the parameter is a range, which makes the sweep a search.
func (v Variation) IsRange() bool { return v.isRange }

// ends returns the ends of a range.
func (v Variation) ends() (low, high float64) {
	return asNumber(valueOfNode(v.values[0])), asNumber(valueOfNode(v.values[1]))
}

// IsSmallRangeFromZero reports whether a range most likely needs the log scale that its start rules out, as that of a weight decay.
func (v Variation) IsSmallRangeFromZero() bool {
	if !v.isRange {
		return false
	}
	low, high := v.ends()
	return low == 0 && high <= 0.1
}

// rangeDefinition returns a range as a parameter of a sweep file. A wide one gets a log scale.
func (v Variation) rangeDefinition() *yaml.Node {
	const wideRatio = 30
	definition := flowStyleCopy(nil)
	setEntry(definition, "min", v.values[0])
	setEntry(definition, "max", v.values[1])
	low, high := v.ends()
	_, hasIntegers := valueOfNode(v.values[0]).(int64)
	switch {
	case low <= 0, high/low < wideRatio*(1-sweeps.RoundingError):
	case hasIntegers:
		setEntry(definition, "distribution", parseNode(string(roundedPrefix+LogUniform)))
		setEntry(definition, "q", parseNode("1"))
	case high < 0.9 || high > 1: // in between, the values near 1 may matter most, as for a momentum
		setEntry(definition, "distribution", parseNode(string(LogUniform)))
	}
	return definition
}
