package spec

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file turns YAML into values as W&B's service sees them; yamlscalars.go has the scalars. A date stays the string that
// the file has.

// maxNodes limits a document after its aliases are expanded, so that a few lines of nested aliases cannot use up the
// memory.
const maxNodes = 1_000_000

var (
	yamlLine = lazyregexp.New(`^yaml: (?:line (\d+): )?`)
	// parserProblem matches messages for which the library counts lines from 0.
	parserProblem      = lazyregexp.New(`^did not find expected (<|node content|'-' indicator|key|',' or)`)
	indentationProblem = lazyregexp.New(`^did not find expected (key|'-' indicator)`)
)

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// decoder collects the mistakes of one file while it is read.
type decoder struct {
	file     string
	lines    []string // of the source, to find a column within a scalar
	errs     []*FileError
	warnings []*FileError
	// typographyWarnings are warnings about typographic characters. They are also shown with errors, which they may explain.
	typographyWarnings []*FileError
	// submitErrors are mistakes that keep a new sweep from running, but the file can still be read.
	submitErrors []*FileError
	mistakes     []*FileError // see mistakes.go
	commandLine  *yaml.Node   // the value of command, if it is a valid line
	// keyWarnings are warnings about top-level keys without an effect. They are also shown with errors, which they may
	// explain.
	keyWarnings []*FileError
	// intendedKeys are the keys that unknown keys were probably meant to be. A message that such a key is missing would be
	// redundant.
	intendedKeys map[string]bool
	// declaredNames are the parameters that the file has, whether valid or not.
	declaredNames map[string]bool
	// zippedNames are the names that the file's zip has.
	zippedNames map[string]bool
	// fixedValues are the parameters to which a point of include gives a value, while the file is decoded for that point.
	fixedValues map[string]*yaml.Node
	// derivedMetrics are the entries of metrics that have an expr.
	derivedMetrics []*derivedMetric
	// foreignGoal is the goal that another tool's key specifies, as in mode: max. Only hints use it.
	foreignGoal   sweeps.Goal
	isDefineByRun bool // the file has define_by_run, so it may have no parameters
	isStored      bool // a sweep already has the file, so the limits on the total of its values do not apply
	exactSteps    bool // see [sweeps.Sweep.ExactSteps]
	steppedValues int  // how many values all ranges with a step have produced
}

func (d *decoder) errorf(n *yaml.Node, format string, args ...any) {
	d.errorAt(positionOf(n), format, args...)
}

func (d *decoder) errorAt(at position, format string, args ...any) {
	d.errs = append(d.errs, newFileError(d.file, at, format, args...))
}

func (d *decoder) warnf(n *yaml.Node, format string, args ...any) {
	d.warnings = append(d.warnings, newFileError(d.file, positionOf(n), format, args...))
}

// warnWithKind is warnf for a warning with a kind.
func (d *decoder) warnWithKind(kind string, n *yaml.Node, format string, args ...any) {
	d.warnf(n, format, args...)
	d.warnings[len(d.warnings)-1].Kind = kind
}

func (d *decoder) submitErrorf(n *yaml.Node, format string, args ...any) {
	d.submitErrors = append(d.submitErrors, newFileError(d.file, positionOf(n), format, args...))
}

// downgradeToWarnings turns the errors from index first on into warnings, because W&B runs such a sweep. effect begins each
// message.
func (d *decoder) downgradeToWarnings(first int, effect string) {
	d.warnings = append(d.warnings, d.takeErrors(first, effect)...)
}

// takeErrors removes the errors from index first on, and returns them with effect at the beginning of each message.
func (d *decoder) takeErrors(first int, effect string) (taken []*FileError) {
	for _, e := range d.errs[first:] {
		e.Message = effect + e.Message
		taken = append(taken, e)
	}
	d.errs = d.errs[:first]
	return taken
}

func positionOf(n *yaml.Node) position { return position{max(n.Line, 1), max(n.Column, 1)} }

// parseDocument parses the source into its root node; nil if that is impossible, and then
// the reason is among the errors.
func (d *decoder) parseDocument(source []byte) *yaml.Node {
	text, ok := d.toUTF8(source)
	if !ok {
		return nil
	}
	d.lines = strings.Split(lineEnds.Replace(text), "\n")
	dec := yaml.NewDecoder(strings.NewReader(text))
	var doc yaml.Node
	err := decodeYAML(dec, &doc)
	if err != nil && strings.Contains(err.Error(), "invalid Unicode character escape") {
		if text, ok = d.joinSurrogates(text); !ok {
			return nil
		}
		dec = yaml.NewDecoder(strings.NewReader(text))
		err = decodeYAML(dec, &doc)
	}
	if errors.Is(err, io.EOF) {
		d.errorAt(position{1, 1}, "the file is empty; hint: a sweep needs at least method, parameters, and trainer or program")
		return nil
	}
	if err != nil {
		d.reportSyntaxError(err)
		return nil
	}
	var second yaml.Node
	if err := decodeYAML(dec, &second); err == nil {
		d.errorf(&second, "a second YAML document starts here; hint: put each sweep in its own file")
	} else if !errors.Is(err, io.EOF) {
		d.reportSyntaxError(err)
	}
	if len(doc.Content) == 0 {
		d.errorAt(position{1, 1}, "the file is empty; hint: a sweep needs at least method, parameters, and trainer or program")
		return nil
	}
	root := doc.Content[0]
	x := &nodeCounter{sizes: map[*yaml.Node]int{}, visiting: map[*yaml.Node]bool{}}
	if n := x.countExpanded(root); x.loop != nil {
		d.errorf(x.loop, "the alias *%s is inside the value that it refers to; hint: write the value out", x.loop.Value)
		return nil
	} else if n > maxNodes {
		d.errorf(root, "the file has more than %d values after its aliases are expanded; hint: list fewer values, or use min and max", maxNodes)
		return nil
	}
	return resolveAlias(root)
}

// decodeYAML guards against a panic of the YAML library: no input may take swath down.
func decodeYAML(dec *yaml.Decoder, n *yaml.Node) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("yaml: cannot be read (%v)", r)
		}
	}()
	return dec.Decode(n)
}

// reportSyntaxError adds an error of the YAML library, such as "yaml: line 3: did not find expected key", with its likely cause if one is found.
func (d *decoder) reportSyntaxError(err error) {
	text := err.Error()
	at := position{1, 1}
	if m := yamlLine().FindStringSubmatch(text); m != nil {
		text = text[len(m[0]):]
		line, _ := strconv.Atoi(cmp.Or(m[1], "1")) // the parser names no line if it is the first
		if line > 0 {
			if parserProblem().MatchString(text) {
				line++
			}
			at.line = min(line, len(d.lines))
			if indentationProblem().MatchString(text) {
				at.line = d.firstLineWithError(at.line, err)
			}
			rest := strings.TrimLeft(d.lines[at.line-1], " \t")
			indent := strings.TrimSuffix(d.lines[at.line-1], rest)
			at.column = 1 + len(indent)
			if strings.Contains(indent, "\t") {
				text = "a tab in the indentation; hint: indent with spaces"
			} else if hint, where := d.syntaxHint(at.line); hint != "" {
				at = position{where, 1 + len(d.lines[where-1]) - len(strings.TrimLeft(d.lines[where-1], " "))}
				text = hint
			}
			for i := max(at.line-2, 0); i < min(at.line+1, len(d.lines)); i++ {
				if before, _, found := strings.Cut(d.lines[i], "："); found {
					d.errorAt(position{i + 1, 1 + utf8.RuneCountInString(before)}, "a full-width colon (%U); hint: write a colon and a space", '：')
				}
			}
		}
	}
	if text == "did not find expected key" {
		text = "the indentation of this line matches no line above it"
	}
	d.errorAt(at, "not valid YAML: %s", text)
}

// firstLineWithError returns the line, from a given one on, with which the file gets an error. The library names the line where the enclosing block starts.
func (d *decoder) firstLineWithError(from int, wanted error) int {
	found := from + sort.Search(len(d.lines)-from+1, func(more int) bool {
		head := strings.Join(d.lines[:from+more], "\n")
		err := decodeYAML(yaml.NewDecoder(strings.NewReader(head)), new(yaml.Node))
		return err != nil && err.Error() == wanted.Error()
	})
	if found > len(d.lines) {
		return from
	}
	return found
}

// nodeCounter computes how many nodes a document has after its aliases are expanded.
type nodeCounter struct {
	sizes    map[*yaml.Node]int
	visiting map[*yaml.Node]bool
	loop     *yaml.Node // an alias inside the value that it names; nil for none
}

// countExpanded returns the size of n, or maxNodes + 1 for any larger size.
func (e *nodeCounter) countExpanded(n *yaml.Node) int {
	if n.Kind == yaml.AliasNode {
		if e.visiting[n.Alias] {
			e.loop = n
			return 1
		}
		n = n.Alias
	}
	if size, ok := e.sizes[n]; ok {
		return size
	}
	e.visiting[n] = true
	size := 1
	for _, c := range n.Content {
		size = min(size+e.countExpanded(c), maxNodes+1)
	}
	delete(e.visiting, n)
	e.sizes[n] = size
	return size
}

// resolveAlias follows an alias.
func resolveAlias(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// entry is one key of a mapping, with its value.
type entry struct {
	key   string
	at    *yaml.Node // the key
	value *yaml.Node // never an alias
}

// valueOf returns the value of a key; nil if it has none.
func valueOf(entries []entry, key string) *yaml.Node {
	for _, e := range entries {
		if e.key == key && !isNull(e.value) {
			return e.value
		}
	}
	return nil
}

// decodeMapping returns the entries of a mapping in the file's order, merges (<<) resolved. If a key is given twice, its
// last value counts, as in W&B, and there is a warning. If n is no mapping, ok is false and there is an error that
// names it as what.
func (d *decoder) decodeMapping(n *yaml.Node, what string) (out []entry, ok bool) {
	n = resolveAlias(n)
	if n.Kind != yaml.MappingNode {
		d.errorf(n, "%s must be a mapping (key: value), not %s", what, describeNode(n))
		return nil, false
	}
	index := map[string]int{}
	var merges []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := resolveAlias(n.Content[i]), resolveAlias(n.Content[i+1])
		if k.ShortTag() == "!!merge" {
			merges = append(merges, v)
			continue
		}
		key, ok := d.decodeKey(k)
		if !ok {
			continue
		}
		e := entry{key: key, at: k, value: v}
		if j, dup := index[key]; dup {
			d.warnWithKind(KindDuplicateKey, k, "%q appears twice, here and on line %d; the value here is used", key, out[j].at.Line)
			out[j] = e
			continue
		}
		index[key] = len(out)
		out = append(out, e)
	}
	for _, m := range merges {
		list := []*yaml.Node{m}
		if m.Kind == yaml.SequenceNode {
			list = m.Content
		}
		for _, x := range list {
			merged, ok := d.decodeMapping(x, "the value of <<")
			if !ok {
				continue
			}
			for _, e := range merged {
				if _, dup := index[e.key]; !dup {
					index[e.key] = len(out)
					out = append(out, e)
				}
			}
		}
	}
	return out, true
}

// decodeKey returns a mapping's key as it is written: no and 007 are names there.
func (d *decoder) decodeKey(k *yaml.Node) (string, bool) {
	if k.Kind != yaml.ScalarNode {
		d.errorf(k, "a key must be a name, not %s", describeNode(k))
		return "", false
	}
	return strings.ToValidUTF8(k.Value, "\uFFFD"), true
}

// decodeValue returns a node as a canonical parameter value.
func (d *decoder) decodeValue(n *yaml.Node) (any, bool) {
	n = resolveAlias(n)
	switch n.Kind {
	case yaml.SequenceNode:
		out := make([]any, 0, len(n.Content))
		good := true
		for _, c := range n.Content {
			v, ok := d.decodeValue(c)
			good = good && ok
			out = append(out, v)
		}
		return out, good
	case yaml.MappingNode:
		entries, good := d.decodeMapping(n, "the value")
		out := make(map[string]any, len(entries))
		for _, e := range entries {
			v, ok := d.decodeValue(e.value)
			good = good && ok
			out[e.key] = v
		}
		return out, good
	}
	v, err := parseScalar(n)
	if err != nil {
		d.errorf(n, "%v", err)
		return nil, false
	}
	if !strings.Contains(n.Value, ".") {
		v = sweeps.IntIfIntegral(v) // 1e6 is a million, which programs want as an integer
	}
	d.warnOfSurprisingType(n, v)
	return v, true
}

// parseScalar returns a scalar's canonical value. W&B's client drops the quotes of "1e-5", so the quotes do not make it
// text.
func parseScalar(n *yaml.Node) (any, error) {
	quoted := n.Style == yaml.DoubleQuotedStyle || n.Style == yaml.SingleQuotedStyle
	if n.Style == 0 || (quoted && plainExponent().MatchString(n.Value)) {
		v, err := parsePlainScalar(n.Value)
		if err != nil {
			return nil, err
		}
		return sweeps.CanonicalValue(v)
	}
	if n.Style&yaml.TaggedStyle == 0 {
		return sweeps.CanonicalValue(n.Value)
	}
	switch tag := n.ShortTag(); tag {
	case "!!str", "!!timestamp":
		return sweeps.CanonicalValue(n.Value)
	case "!!null":
		return nil, nil
	case "!!bool", "!!int", "!!float":
		var v any
		if err := n.Decode(&v); err != nil {
			return nil, fmt.Errorf("%q is not a valid %s", n.Value, tag)
		}
		c, err := sweeps.CanonicalValue(v)
		if err != nil {
			return nil, fmt.Errorf("%s is not a supported number; hint: quote it if it is meant as a string", n.Value)
		}
		return c, nil
	default:
		return nil, fmt.Errorf("YAML tag %s is not supported; hint: write a plain value", tag)
	}
}

// describeNode names what a node is, for messages.
func describeNode(n *yaml.Node) string {
	n = resolveAlias(n)
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	v, err := parseScalar(n)
	if err != nil {
		return strconv.Quote(n.Value)
	}
	switch v := v.(type) {
	case nil:
		return "nothing"
	case bool:
		return fmt.Sprintf("the boolean %t", v)
	case string:
		return fmt.Sprintf("the string %q", shorten(v))
	default:
		return fmt.Sprintf("the number %s", n.Value)
	}
}

// shorten cuts a long text, and makes it one line.
func shorten(s string) string {
	s = strings.ReplaceAll(s, "\n", " ")
	if r := []rune(s); len(r) > 60 {
		return string(r[:57]) + "..."
	}
	return s
}

// isNull reports whether a node is null or left empty.
func isNull(n *yaml.Node) bool {
	n = resolveAlias(n)
	return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null"
}
