package command

import (
	"slices"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
)

// This file reads lists in source code: the arguments of a call, the parameters of a function, and the fields of a class. All have
// the form name: type = value.

// source is a file of a program.
type source struct {
	name, text string
	bare       string // what code returns, once it was asked
	above      int    // how many lines the file has before the text
	installed  bool   // it belongs to an installed package
}

// part returns a piece of a file.
func (s *source) part(from, to int) *source {
	return &source{s.name, s.text[from:to], s.code()[from:to], s.line(from) - 1, s.installed}
}

// hidden matches what is no code in Python and R: texts and comments.
var hidden = lazyregexp.New(`(?s)""".*?"""|'''.*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|#[^\n]*`)

// code returns the text with blanks in place of its comments and of what is between quotes. So all places are the same.
func (s *source) code() string {
	if s.bare == "" {
		s.bare = hidden().ReplaceAllStringFunc(s.text, func(part string) string {
			blank := []byte(part)
			for i, c := range blank {
				if c != '\n' && (c != part[0] || c == '#') {
					blank[i] = ' '
				}
			}
			return string(blank)
		})
	}
	return s.bare
}

// line returns the number of the line that a place is in.
func (s *source) line(at int) int { return s.above + 1 + strings.Count(s.text[:at], "\n") }

// isParameter reports whether a name in the code at a place is a parameter of the function around it.
func (s *source) isParameter(name string, at int) bool {
	indent := func(at int) int {
		line := s.text[strings.LastIndexByte(s.text[:at], '\n')+1:]
		return len(line) - len(strings.TrimLeft(line, " \t"))
	}
	heads := headed().FindAllStringIndex(s.code()[:at], -1)
	for i, inner := len(heads)-1, indent(at); i >= 0 && inner >= 0; i-- {
		end := heads[i][1]
		if outer := indent(end); outer < inner || !strings.Contains(s.text[end:at], "\n") {
			if slices.ContainsFunc(s.list(end), func(f field) bool { return f.name == name || (f.name == "" && f.value == name) }) {
				return true
			}
			inner = outer
		}
	}
	return false
}

// field is an argument of a call, a parameter of a function, or a field of a class. An argument by position has only a value.
type field struct {
	name, kind, value string
	from, to          int // where it stands
}

// end returns where the code that begins at a place ends: before one of the stops, or before the bracket that closes it.
func (s *source) end(at int, stops string) int {
	code, depth := s.code(), 0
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

// list returns the fields between the commas that follow a place.
func (s *source) list(at int) (fields []field) {
	for ; ; at++ {
		end := s.end(at, ",")
		if strings.TrimSpace(s.code()[at:end]) != "" {
			fields = append(fields, s.field(at, end))
		}
		at = end
		if end == len(s.code()) || s.code()[end] != ',' {
			return fields
		}
	}
}

var fieldName = lazyregexp.New(`^\s*\**(\w+)\s*(?:(:)|=(?:[^=]|$))`)

func (s *source) field(from, to int) field {
	f := field{value: s.trimmed(from, to), from: from, to: to}
	if m := fieldName().FindStringSubmatchIndex(s.code()[from:to]); m != nil {
		f.name = s.code()[from+m[2] : from+m[3]]
		equals := min(s.end(from+m[3], "="), to)
		if m[4] >= 0 {
			f.kind = s.trimmed(from+m[5], equals)
		}
		f.value = s.trimmed(min(equals+1, to), to)
	}
	return f
}

// trimmed returns a piece of the text without the blanks and comments around it.
func (s *source) trimmed(from, to int) string {
	code := strings.TrimLeftFunc(s.code()[from:to], unicode.IsSpace)
	return s.text[to-len(code) : to-len(code)+len(strings.TrimRightFunc(code, unicode.IsSpace))]
}

var quotedText = lazyregexp.New(`"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'`)

// texts returns the texts that stand in a value, such as that of R: c("-d", "--max-depth").
func texts(value string) (all []string) {
	for _, m := range quotedText().FindAllStringSubmatch(value, -1) {
		all = append(all, m[1]+m[2])
	}
	return all
}
