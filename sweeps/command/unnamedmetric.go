package command

import (
	"regexp"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file finds results that a program prints without a name, as in print(epoch, loss). The name is only in the source.

// UnnamedMetric is a result that a program prints without a name.
type UnnamedMetric struct {
	sweeps.Objective
	Pattern string // finds its values in the output: see [sweeps.MetricRule]
	Line    int    // of the source
}

// printedExpression is where a program prints the value of an expression.
type printedExpression struct {
	expression string
	prefix     string // what is printed between the previous value and this one
	isNumber   bool   // it is formatted as a number
}

var (
	printCall = lazyregexp.New(`\bprint[ \t]*\(`)
	// metricLogging matches other ways to report results, which have names.
	metricLogging = lazyregexp.New(`(?i)\blogg(?:er|ing)\b|\blog_|wandb|mlflow|SummaryWriter|\.fit\(|callbacks`)
	// formatExpression matches a text into which values are put: "…" % (a, b) or "…".format(a, b).
	formatExpression = lazyregexp.New(`(?s)^[rRuU]?("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')\s*(?:%\s*(.+)|\.format\((.*)\))$`)
	stringLiteral    = lazyregexp.New(`^([rRuUfF]*)("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')$`)
	percentField     = lazyregexp.New(`%[-+ #0]*[\d.*]*[a-zA-Z]`)
	braceField       = lazyregexp.New(`\{([^{}:!]*)[^{}]*\}`)
	anyLetter        = lazyregexp.New(`\pL`)
	// dictLiteral matches a dict, which is printed with its names.
	dictLiteral = lazyregexp.New(`["']\s*:|\bdict\(`)
)

// escapes are what stands for blanks in texts of Python.
var escapes = strings.NewReplacer(`\t`, "\t", `\n`, "\n", `\r`, "\n")

// findUnnamedMetric finds the likeliest result that the first file prints without a name. There is none if any file reports a result with a name.
func findUnnamedMetric(files []*source) (found UnnamedMetric) {
	for i, s := range files {
		result, named := s.findUnnamedMetric()
		if named || (i == 0 && result.Name == "") {
			return UnnamedMetric{}
		}
		if i == 0 {
			found = result
		}
	}
	return found
}

// findUnnamedMetric finds the likeliest result that a file prints without a name, and whether it reports any with a name.
func (s *source) findUnnamedMetric() (found UnnamedMetric, named bool) {
	if metricLogging().MatchString(s.code()) {
		return found, true
	}
	var names []string
	at := map[string]UnnamedMetric{}
	for _, call := range printCall().FindAllStringIndex(s.code(), -1) {
		holes, end := s.printedExpressions(call[1])
		for i, h := range holes {
			o := sweeps.LikelyObjective(identifier().FindAllString(h.expression, -1))
			switch {
			case o.Name == "":
			case anyLetter().MatchString(h.prefix), dictLiteral().MatchString(h.expression):
				return UnnamedMetric{}, true
			case at[o.Name].Pattern == "":
				after := end
				if i+1 < len(holes) {
					after = holes[i+1].prefix
				}
				names, at[o.Name] = append(names, o.Name), UnnamedMetric{o, patternForLastValue(holes[:i+1], after, i+1 == len(holes)), s.lineAt(call[0])}
			}
		}
	}
	return at[sweeps.LikelyObjective(names).Name], false
}

// printedExpressions returns the values that a call of print prints, and the text behind the last one.
func (s *source) printedExpressions(at int) (all []printedExpression, end string) {
	text := ""
	add := func(expression, format string) {
		all, text = append(all, printedExpression{strings.TrimSpace(expression), strings.ReplaceAll(text, "\x00", "%"), strings.Contains(format, ".")}), ""
	}
	fill := func(template string, places *regexp.Regexp, values []string) {
		template = escapes.Replace(template)
		from := 0
		for i, m := range places.FindAllStringSubmatchIndex(template, -1) {
			text += template[from:m[0]]
			from = m[1]
			switch {
			case i < len(values):
				add(values[i], template[m[0]:m[1]])
			case len(m) > 2:
				add(template[m[2]:m[3]], template[m[0]:m[1]])
			default:
				add("", "")
			}
		}
		text += template[from:]
	}
	for i, f := range s.parseFields(at) {
		if f.name != "" { // sep, end, file or flush
			continue
		}
		if i > 0 {
			text += " "
		}
		if m := formatExpression().FindStringSubmatch(f.value); m != nil {
			list, places := &source{text: m[3]}, braceField()
			if m[2] != "" {
				list, places = &source{text: strings.TrimSuffix(strings.TrimPrefix(m[2], "("), ")")}, percentField()
			}
			var values []string
			for _, v := range list.parseFields(0) {
				values = append(values, v.value)
			}
			fill(strings.ReplaceAll(m[1][1:len(m[1])-1], "%%", "\x00"), places, values)
			text = strings.ReplaceAll(text, "\x00", "%")
		} else if m := stringLiteral().FindStringSubmatch(f.value); m == nil {
			add(f.value, "")
		} else if strings.ContainsAny(m[1], "fF") {
			fill(m[2][1:len(m[2])-1], braceField(), nil)
		} else {
			text += escapes.Replace(m[2][1 : len(m[2])-1])
		}
	}
	return all, text
}

// patternForLastValue returns the expression that finds the last value in a printed line.
func patternForLastValue(holes []printedExpression, after string, last bool) string {
	value := `([-+.\w]+)`
	if target := holes[len(holes)-1]; !target.isNumber && identifier().FindString(target.expression) == target.expression { // PyTorch prints 0.25 as tensor(0.25, device='cuda:0')
		value = `(?:tensor\()?` + value + `(?:, [^)]*\)|\))?`
	}
	var b strings.Builder
	for i, h := range holes {
		if line := strings.LastIndexByte(h.prefix, '\n'); line >= 0 {
			b.Reset()
			h.prefix = h.prefix[line+1:]
		}
		if b.Len() == 0 {
			b.WriteString("^")
		}
		b.WriteString(regexp.QuoteMeta(h.prefix))
		if i+1 < len(holes) {
			b.WriteString(".*?")
		}
	}
	after, _, ends := strings.Cut(after, "\n")
	b.WriteString(value + regexp.QuoteMeta(after))
	if ends || last {
		b.WriteString(`\s*$`)
	}
	return b.String()
}
