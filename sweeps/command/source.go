package command

import (
	"slices"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
	"swath/sweeps/pyformat"
)

// This file reads lists in source code: the arguments of a call, the parameters of a function, and the fields of a class. All have
// the form name: type = value.

// source is a file of a program.
type source struct {
	name, text  string
	cachedCode  string // what code returns, once it was asked
	lineOffset  int    // how many lines the file has before the text
	isInstalled bool   // it belongs to an installed package
}

// slice returns a piece of a file.
func (s *source) slice(from, to int) *source {
	return &source{s.name, s.text[from:to], s.code()[from:to], s.lineAt(from) - 1, s.isInstalled}
}

// stringOrComment matches what is no code in Python and R: texts and comments.
var stringOrComment = lazyregexp.New(`(?s)""".*?"""|'''.*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|#[^\n]*`)

// code returns the text with blanks in place of its comments and of what is between quotes. So all places are the same.
func (s *source) code() string {
	if s.cachedCode == "" {
		s.cachedCode = stringOrComment().ReplaceAllStringFunc(s.text, func(part string) string {
			blank := []byte(part)
			for i, c := range blank {
				if c != '\n' && (c != part[0] || c == '#') {
					blank[i] = ' '
				}
			}
			return string(blank)
		})
	}
	return s.cachedCode
}

// lineAt returns the number of the line that a place is in.
func (s *source) lineAt(at int) int { return s.lineOffset + 1 + strings.Count(s.text[:at], "\n") }

// isEnclosingFunctionParameter reports whether a name in the code at a place is a parameter of the function around it.
func (s *source) isEnclosingFunctionParameter(name string, at int) bool {
	indent := func(at int) int {
		line := s.text[strings.LastIndexByte(s.text[:at], '\n')+1:]
		return len(line) - len(strings.TrimLeft(line, " \t"))
	}

	// Walk outward through the enclosing definitions, each of which is indented less.
	heads := definitionHead().FindAllStringIndex(s.code()[:at], -1)
	for i, inner := len(heads)-1, indent(at); i >= 0 && inner >= 0; i-- {
		end := heads[i][1]
		if outer := indent(end); outer < inner || !strings.Contains(s.text[end:at], "\n") {
			if slices.ContainsFunc(s.parseFields(end), func(f field) bool { return f.name == name || (f.name == "" && f.value == name) }) {
				return true
			}
			inner = outer
		}
	}
	return false
}

// field is an argument of a call, a parameter of a function, or a field of a class. An argument by position has only a value.
type field struct {
	name, annotation, value string
	from, to                int // where it stands
}

// expressionEnd returns where the code that begins at a place ends: before one of the stops, or before the bracket that closes it.
func (s *source) expressionEnd(at int, stops string) int {
	code := s.code()
	depth := 0
	for ; at < len(code); at++ {
		switch c := code[at]; {
		case c == '(' || c == '[' || c == '{':
			depth++
		case depth == 0 && (strings.IndexByte(stops, c) >= 0 || c == ')' || c == ']' || c == '}'):
			return at
		case c == ')' || c == ']' || c == '}':
			depth--
		}
	}
	return at
}

// parseFields returns the fields between the commas that follow a place.
func (s *source) parseFields(at int) (fields []field) {
	for ; ; at++ {
		end := s.expressionEnd(at, ",")
		if strings.TrimSpace(s.code()[at:end]) != "" {
			fields = append(fields, s.parseField(at, end))
		}
		at = end
		if end == len(s.code()) || s.code()[end] != ',' {
			return fields
		}
	}
}

var fieldName = lazyregexp.New(`^\s*\**(\w+)\s*(?:(:)|=(?:[^=]|$))`)

func (s *source) parseField(from, to int) field {
	f := field{value: s.trimmedText(from, to), from: from, to: to}
	if m := fieldName().FindStringSubmatchIndex(s.code()[from:to]); m != nil {
		nameStart, nameEnd := from+m[2], from+m[3]
		f.name = s.code()[nameStart:nameEnd]
		equals := min(s.expressionEnd(nameEnd, "="), to)
		if colonEnd := m[5]; colonEnd >= 0 {
			f.annotation = s.trimmedText(from+colonEnd, equals)
		}
		f.value = s.trimmedText(min(equals+1, to), to)
	}
	return f
}

// trimmedText returns a piece of the text without the blanks and comments around it.
func (s *source) trimmedText(from, to int) string {
	code := strings.TrimLeftFunc(s.code()[from:to], unicode.IsSpace)
	return s.text[to-len(code) : to-len(code)+len(strings.TrimRightFunc(code, unicode.IsSpace))]
}

// stringLiterals returns the texts that stand in a value, such as that of R: c("-d", "--max-depth").
func stringLiterals(value string) (all []string) {
	for _, m := range pyformat.StringLiteral().FindAllStringSubmatch(value, -1) {
		all = append(all, m[1]+m[2])
	}
	return all
}
