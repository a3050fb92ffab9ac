package outputpaths

import (
	"math"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

var (
	// pathAssignment matches a statement that builds a path, with its indentation, the object, the variable and the value.
	pathAssignment = lazyregexp.New(`(?m)(^[ \t]*|; *)((?:\w+\.)*)(\w+)(?:: *\w+)? *= *((?:f?["']|[\w.]*(?:Path|join|str)\(|[\w.]+ *(?:[/+;]|$))[^;\n]*)`)
	// callStart matches a call up to its parenthesis, with the keyword that makes it a definition.
	callStart       = lazyregexp.New(`(def |class |)([\w.]+)(?:\(|:\n)`)
	keywordArgument = lazyregexp.New(`^\s*(\w+)\s*(?::[^=]*)?=\s*`)
	// switchTest matches a condition that needs an option.
	switchTest = lazyregexp.New(`^\s*if (?:.* and )?\w+\.(\w+)(?: and .*)?:`)
	// identifier matches a variable, or a key by which a config is read.
	identifier = lazyregexp.New(`\w+`)
	noVariable = lazyregexp.New(`(?:^|[^f\[])["'][^"'\n]*["']|\bos\.path\b`)
	// pathStart matches the variable, the key or the literal that begins a path, and what follows it.
	pathStart = lazyregexp.New(`^(?:\s|\(|[\w.]*(?:Path|join|str|expanduser|abspath)\(|f["']\{|["'](?:\{\}|%s)[^"']*["'](?:\.format| *%))*` +
		`(?:f?["']([^"'\n]+)["']|(?:\w+\.)*(\w+)(?:\[["'](\w+)["']\])*)(.*)`)
)

// maxBindings bounds the values of the parameters with one name. Each definition of a method such as forward gets the arguments of each call.
const maxBindings = 1000

// expression is a part of a source, with its offset.
type expression struct {
	text string
	at   int
}

// binding is a value that a variable has between two offsets.
type binding struct {
	value    expression
	from, to int
}

type call struct {
	name      string
	at        int
	arguments []argument
}

type argument struct {
	keyword string
	value   expression
}

// pathFlow shows how paths reach the calls of a source, through its variables and the parameters of its functions.
type pathFlow struct {
	source           string
	calls, functions map[string][]call // by the last part of their name
	bindings         map[string][]binding
}

func newPathFlow(source string) pathFlow {
	f := pathFlow{source: source, calls: map[string][]call{}, functions: map[string][]call{}, bindings: map[string][]binding{}}
	class := ""
	for _, m := range callStart().FindAllStringSubmatchIndex(source, -1) {
		c := call{source[m[4]:m[5]], m[4], argumentsAt(source, m[5])}
		switch name := variableOf(c.name); source[m[2]:m[3]] {
		case "class ":
			class = name
		case "def ":
			c.name = strings.Replace(name, "__init__", class, 1)
			f.functions[c.name] = append(f.functions[c.name], c)
		default:
			f.calls[name] = append(f.calls[name], c)
		}
	}
	for _, m := range pathAssignment().FindAllStringSubmatchIndex(source, -1) {
		variable, b := source[m[6]:m[7]], binding{expression{source[m[8]:m[9]], m[8]}, 0, len(source)}
		isLocal, earlier := m[4] == m[5], f.bindings[variable]
		if isLocal && earlier != nil {
			last := &earlier[len(earlier)-1]
			indent, lastIndent := f.indentAt(m[6]), f.indentAt(last.value.at)
			if indent > 0 || lastIndent == 0 { // a function above it may use a global variable
				b.from = m[9]
			}
			isOtherBranch := strings.Contains(source[last.value.at:m[6]], "else:") || strings.Contains(source[last.value.at:m[6]], "elif ")
			if indent <= lastIndent && !isOtherBranch { // a deeper one may not run
				last.to = m[9]
			}
		}
		f.bindings[variable] = append(earlier, b)
	}
	for _, definitions := range f.functions {
		for _, definition := range definitions {
			f.bindParameters(definition)
		}
	}
	return f
}

// bindParameters gives the parameters of a function their defaults, and the arguments of its calls.
func (f pathFlow) bindParameters(definition call) {
	parameters := slices.DeleteFunc(slices.Clone(definition.arguments), func(a argument) bool { return a.value.text == "self" })
	end := len(f.source)
	if length := strings.Index(f.source[definition.at:], "\n"+f.lineBefore(definition.at).text); length >= 0 { // the next def at its level
		end = definition.at + length
	}
	for i, parameter := range parameters {
		name := parameter.keyword
		bind := func(value expression) {
			if len(f.bindings[name]) < maxBindings {
				f.bindings[name] = append(f.bindings[name], binding{value, definition.at, end})
			}
		}
		if name == "" {
			name = identifier().FindString(parameter.value.text)
		} else {
			bind(parameter.value)
		}
		for _, c := range f.calls[definition.name] {
			for j, a := range c.arguments {
				if a.keyword == name || (a.keyword == "" && i == j) {
					bind(a.value)
				}
			}
		}
	}
}

// argumentsAt returns the arguments that follow an opening parenthesis; none if something else is at that offset.
func argumentsAt(source string, parenthesis int) (arguments []argument) {
	const maxCallLength = 2000 // a parenthesis in a text may stay open
	if source[parenthesis] != '(' {
		return nil
	}
	depth, start := 0, parenthesis+1
	for i, limit := start, min(start+maxCallLength, len(source)); i < limit && depth >= 0; i++ {
		switch source[i] {
		case '"', '\'':
			i += strings.IndexByte(source[i+1:limit], source[i]) + 1
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 || (depth == 0 && source[i] == ',') {
			var a argument
			if m := keywordArgument().FindStringSubmatch(source[start:i]); m != nil {
				a.keyword, start = m[1], start+len(m[0])
			}
			a.value = expression{source[start:i], start}
			arguments, start = append(arguments, a), i+1
		}
	}
	return arguments
}

// lineBefore returns the part of a line that precedes an offset.
func (f pathFlow) lineBefore(at int) expression {
	start := strings.LastIndexAny(f.source[:at], "\n;") + 1
	return expression{f.source[start:at], start}
}

func (f pathFlow) indentAt(at int) int {
	line := f.lineBefore(at).text
	return len(line) - len(strings.TrimLeft(line, " \t"))
}

// switchesAt returns the options that the conditions around an offset need.
func (f pathFlow) switchesAt(at int) (options []string) {
	const maxDistance = 2000
	lines := strings.Split(f.source[max(at-maxDistance, 0):at], "\n")
	limit := math.MaxInt
	for _, line := range slices.Backward(lines) {
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		if indent >= limit || (line == "" && limit != math.MaxInt) {
			continue
		}
		limit = indent
		if m := switchTest().FindStringSubmatch(line); m != nil {
			options = append(options, m[1])
		}
	}
	return options
}

// trace returns some expressions, and the values of the variables that variablesIn finds in them, recursively.
func (f pathFlow) trace(found []expression, variablesIn func(text string) []string) []expression {
	isFound := map[int]bool{} // by offset
	for i := 0; i < len(found); i++ {
		for _, variable := range slices.Compact(slices.Sorted(slices.Values(variablesIn(found[i].text)))) {
			for _, b := range f.bindings[variable] {
				if !isFound[b.value.at] && b.from <= found[i].at && found[i].at < b.to {
					isFound[b.value.at], found = true, append(found, b.value)
				}
			}
		}
	}
	return found
}

// reach marks the bytes of the source from which some expressions are built.
func (f pathFlow) reach(expressions []expression) []bool {
	isReached := make([]bool, len(f.source))
	variablesIn := func(text string) []string {
		return identifier().FindAllString(noVariable().ReplaceAllString(text, " "), -1)
	}
	for _, e := range f.trace(expressions, variablesIn) {
		for i := range len(e.text) {
			isReached[e.at+i] = true
		}
	}
	return isReached
}

// beginnings returns the literals with which some paths begin. isWhole leaves out those to which the source appends anything.
func (f pathFlow) beginnings(paths []expression, isWhole bool) (literals []string) {
	start := func(text string) (literal string, variables []string) {
		m := pathStart().FindStringSubmatch(text)
		if m == nil || (isWhole && strings.Trim(m[4], ") ") != "") {
			return "", nil
		}
		return m[1], m[2:4]
	}
	for _, e := range f.trace(paths, func(text string) []string { _, variables := start(text); return variables }) {
		if literal, _ := start(e.text); literal != "" {
			literals = append(literals, literal)
		}
	}
	slices.Sort(literals)
	return slices.Compact(literals)
}
