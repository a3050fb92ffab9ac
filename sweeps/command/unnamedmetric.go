package command

import (
	"regexp"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file finds results that a program prints without a name, as in print(epoch, loss). The name is only in the source.

// Nameless is a result that a program prints without a name.
type Nameless struct {
	sweeps.Objective
	Pattern string // finds its values in the output: see [sweeps.MetricRule]
	Line    int    // of the source
}

// hole is where a program prints the value of an expression.
type hole struct {
	expression string
	before     string // what is printed between the hole before it and this one
	number     bool   // it is formatted as a number
}

var (
	printing = lazyregexp.New(`\bprint[ \t]*\(`)
	// reporting matches other ways to report results, which have names.
	reporting = lazyregexp.New(`(?i)\blogg(?:er|ing)\b|\blog_|wandb|mlflow|SummaryWriter|\.fit\(|callbacks`)
	// formatted matches a text into which values are put: "…" % (a, b) or "…".format(a, b).
	formatted = lazyregexp.New(`(?s)^[rRuU]?("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')\s*(?:%\s*(.+)|\.format\((.*)\))$`)
	verbatim  = lazyregexp.New(`^([rRuUfF]*)("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')$`)
	percents  = lazyregexp.New(`%[-+ #0]*[\d.*]*[a-zA-Z]`)
	braces    = lazyregexp.New(`\{([^{}:!]*)[^{}]*\}`)
	lettered  = lazyregexp.New(`\pL`)
	// pairs matches a dict, which is printed with its names.
	pairs = lazyregexp.New(`["']\s*:|\bdict\(`)
)

// escapes are what stands for blanks in texts of Python.
var escapes = strings.NewReplacer(`\t`, "\t", `\n`, "\n", `\r`, "\n")

// findNameless finds the likeliest result that the first file prints without a name. There is none if any file reports a result with a name.
func findNameless(files []*source) (found Nameless) {
	for i, s := range files {
		result, named := s.nameless()
		if named || (i == 0 && result.Name == "") {
			return Nameless{}
		}
		if i == 0 {
			found = result
		}
	}
	return found
}

// nameless finds the likeliest result that a file prints without a name, and whether it reports any with a name.
func (s *source) nameless() (found Nameless, named bool) {
	if reporting().MatchString(s.code()) {
		return found, true
	}
	var names []string
	at := map[string]Nameless{}
	for _, call := range printing().FindAllStringIndex(s.code(), -1) {
		holes, end := s.holes(call[1])
		for i, h := range holes {
			o := sweeps.LikelyObjective(word().FindAllString(h.expression, -1))
			switch {
			case o.Name == "":
			case lettered().MatchString(h.before), pairs().MatchString(h.expression):
				return Nameless{}, true
			case at[o.Name].Pattern == "":
				after := end
				if i+1 < len(holes) {
					after = holes[i+1].before
				}
				names, at[o.Name] = append(names, o.Name), Nameless{o, patternOf(holes[:i+1], after, i+1 == len(holes)), s.line(call[0])}
			}
		}
	}
	return at[sweeps.LikelyObjective(names).Name], false
}

// holes returns the values that a call of print prints, and the text behind the last one.
func (s *source) holes(at int) (all []hole, end string) {
	text := ""
	add := func(expression, format string) {
		all, text = append(all, hole{strings.TrimSpace(expression), strings.ReplaceAll(text, "\x00", "%"), strings.Contains(format, ".")}), ""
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
	for i, f := range s.list(at) {
		if f.name != "" { // sep, end, file or flush
			continue
		}
		if i > 0 {
			text += " "
		}
		if m := formatted().FindStringSubmatch(f.value); m != nil {
			list, places := &source{text: m[3]}, braces()
			if m[2] != "" {
				list, places = &source{text: strings.TrimSuffix(strings.TrimPrefix(m[2], "("), ")")}, percents()
			}
			var values []string
			for _, v := range list.list(0) {
				values = append(values, v.value)
			}
			fill(strings.ReplaceAll(m[1][1:len(m[1])-1], "%%", "\x00"), places, values)
			text = strings.ReplaceAll(text, "\x00", "%")
		} else if m := verbatim().FindStringSubmatch(f.value); m == nil {
			add(f.value, "")
		} else if strings.ContainsAny(m[1], "fF") {
			fill(m[2][1:len(m[2])-1], braces(), nil)
		} else {
			text += escapes.Replace(m[2][1 : len(m[2])-1])
		}
	}
	return all, text
}

// patternOf returns the expression that finds the value of the last hole in a printed line.
func patternOf(holes []hole, after string, last bool) string {
	value := `([-+.\w]+)`
	if target := holes[len(holes)-1]; !target.number && word().FindString(target.expression) == target.expression { // PyTorch prints 0.25 as tensor(0.25, device='cuda:0')
		value = `(?:tensor\()?` + value + `(?:, [^)]*\)|\))?`
	}
	var b strings.Builder
	for i, h := range holes {
		if line := strings.LastIndexByte(h.before, '\n'); line >= 0 {
			b.Reset()
			h.before = h.before[line+1:]
		}
		if b.Len() == 0 {
			b.WriteString("^")
		}
		b.WriteString(regexp.QuoteMeta(h.before))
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
