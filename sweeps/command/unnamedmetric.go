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
	// namedValue matches an expression that prints a name itself: a dict, or "loss=" + str(loss).
	namedValue = lazyregexp.New(`["']\s*:|\bdict\(|["'][^"']*\pL{2}[^"'()]*["']\s*\+`)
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
func (s *source) findUnnamedMetric() (found UnnamedMetric, hasNamedResult bool) {
	if metricLogging().MatchString(s.code()) {
		return found, true
	}
	var names []string
	byName := map[string]UnnamedMetric{}
	for _, call := range printCall().FindAllStringIndex(s.code(), -1) {
		printed, suffix := s.printedExpressions(call[1])
		for i, value := range printed {
			objective := sweeps.LikelyObjective(identifier().FindAllString(value.expression, -1))
			switch {
			case objective.Name == "": // no result, such as the epoch
			case anyLetter().MatchString(value.prefix), namedValue().MatchString(value.expression):
				return UnnamedMetric{}, true
			case byName[objective.Name].Pattern == "": // the first print of a result counts
				after := suffix
				if i+1 < len(printed) {
					after = printed[i+1].prefix
				}
				names = append(names, objective.Name)
				pattern := patternForLastValue(printed[:i+1], after, i+1 == len(printed))
				byName[objective.Name] = UnnamedMetric{Objective: objective, Pattern: pattern, Line: s.lineAt(call[0])}
			}
		}
	}
	return byName[sweeps.LikelyObjective(names).Name], false
}

// printedExpressions returns the values that a call of print prints, and the text behind the last one.
// argumentsStart is the offset after the call's opening parenthesis.
func (s *source) printedExpressions(argumentsStart int) (all []printedExpression, suffix string) {
	var output printOutput
	for i, f := range s.parseFields(argumentsStart) {
		if f.name != "" { // sep, end, file or flush
			continue
		}
		if i > 0 {
			output.pendingText += " "
		}
		output.addArgument(f.value)
	}
	return output.expressions, output.pendingText
}

// printOutput collects what a call of print prints, from left to right.
type printOutput struct {
	expressions []printedExpression
	pendingText string // the literal text since the last expression
}

// escapedPercent stands for %% while a template is searched for fields.
const escapedPercent = "\x00"

// addArgument adds a positional argument of print, given as Python source.
func (o *printOutput) addArgument(argument string) {
	if m := formatExpression().FindStringSubmatch(argument); m != nil {
		quoted := m[1]
		percentOperand, formatArguments := m[2], m[3]
		list := &source{text: formatArguments}
		fieldPattern := braceField()
		if percentOperand != "" {
			list = &source{text: strings.TrimSuffix(strings.TrimPrefix(percentOperand, "("), ")")}
			fieldPattern = percentField()
		}
		var values []string
		for _, v := range list.parseFields(0) {
			values = append(values, v.value)
		}
		o.addTemplate(strings.ReplaceAll(quoted[1:len(quoted)-1], "%%", escapedPercent), fieldPattern, values)
		o.pendingText = strings.ReplaceAll(o.pendingText, escapedPercent, "%")
		return
	}

	m := stringLiteral().FindStringSubmatch(argument)
	if m == nil {
		o.addExpression(argument, "")
		return
	}
	stringPrefix, quoted := m[1], m[2]
	content := quoted[1 : len(quoted)-1]
	if strings.ContainsAny(stringPrefix, "fF") {
		o.addTemplate(content, braceField(), nil)
	} else {
		o.pendingText += escapes.Replace(content)
	}
}

// addTemplate adds a format string whose fields take the values in order.
func (o *printOutput) addTemplate(template string, fieldPattern *regexp.Regexp, values []string) {
	template = escapes.Replace(template)
	from := 0
	for i, m := range fieldPattern.FindAllStringSubmatchIndex(template, -1) {
		start, end := m[0], m[1]
		o.pendingText += template[from:start]
		from = end
		switch {
		case i < len(values):
			o.addExpression(values[i], template[start:end])
		case len(m) > 2: // the field has its expression, as in {loss:.3f}
			o.addExpression(template[m[2]:m[3]], template[start:end])
		default: // a % field whose value is unknown
			o.addExpression("", "")
		}
	}
	o.pendingText += template[from:]
}

func (o *printOutput) addExpression(expression, format string) {
	o.expressions = append(o.expressions, printedExpression{
		expression: strings.TrimSpace(expression),
		prefix:     strings.ReplaceAll(o.pendingText, escapedPercent, "%"),
		isNumber:   strings.Contains(format, "."),
	})
	o.pendingText = ""
}

// patternForLastValue returns the regular expression that captures the last of the printed values. suffix is the text after it.
func patternForLastValue(printed []printedExpression, suffix string, endsCall bool) string {
	value := `([-+.\w]+)`
	if target := printed[len(printed)-1]; !target.isNumber && identifier().FindString(target.expression) == target.expression { // PyTorch prints 0.25 as tensor(0.25, device='cuda:0')
		value = `(?:tensor\()?` + value + `(?:, [^)]*\)|\))?`
	}
	var b strings.Builder
	for i, p := range printed {
		if line := strings.LastIndexByte(p.prefix, '\n'); line >= 0 {
			b.Reset()
			p.prefix = p.prefix[line+1:]
		}
		if b.Len() == 0 {
			b.WriteString("^")
		}
		b.WriteString(regexp.QuoteMeta(p.prefix))
		if i+1 < len(printed) {
			b.WriteString(".*?")
		}
	}
	suffix, _, endsLine := strings.Cut(suffix, "\n")
	b.WriteString(value + regexp.QuoteMeta(suffix))
	if endsLine || endsCall {
		b.WriteString(`\s*$`)
	}
	return b.String()
}
