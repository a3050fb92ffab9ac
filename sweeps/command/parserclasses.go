package command

import (
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file finds the dataclasses that a script passes to a parser such as HfArgumentParser.

var (
	// parserCall matches where a parser is created. Projects subclass HfArgumentParser under names of their own.
	parserCall  = lazyregexp.New(`(class +)?\b(\w+Parser\()`)
	optionClass = lazyregexp.New(`^[A-Z]\w*(?:Arguments|Args|Config|Options)$`)
	anyCall     = lazyregexp.New(`\w\(`)
)

// customParserClasses returns the option classes that a file passes to parsers that no library names.
func (s *source) customParserClasses() (classes []string) {
	if !strings.Contains(s.text, "Parser(") {
		return nil
	}
	for _, at := range parserCall().FindAllStringSubmatchIndex(s.code(), -1) {
		call := s.code()[at[4]:at[5]]
		args := s.parseFields(at[1])
		isDefinition := at[2] >= 0
		getsClasses := len(args) > 0 && (args[0].name == "" || args[0].name == "dataclass_types")
		if isDefinition || !getsClasses || slices.ContainsFunc(libraries, func(l library) bool { return l.marker == call }) {
			continue
		}
		names := s.withAssignedNames(identifier().FindAllString(s.code()[args[0].from:args[0].to], -1), at[0])
		classes = append(classes, slices.DeleteFunc(names, func(name string) bool { return !optionClass().MatchString(name) })...)
	}
	return classes
}

// withAssignedNames adds the names that variables among some names were given before a place, as in classes = (A, B). It does not follow calls,
// whose results may be anything.
func (s *source) withAssignedNames(names []string, before int) []string {
	const maxNames = 50
	code := s.code()[:before]
	for i := 0; i < len(names) && i < maxNames; i++ {
		assigned := regexp.MustCompile(`(?m)^[ \t]*` + regexp.QuoteMeta(names[i]) + `(?:[ \t]*(?::[^=\n]*)?\+?=|\.(?:append|extend)\()`)
		for _, at := range assigned.FindAllStringIndex(code, -1) {
			value := s.code()[at[1]:s.expressionEnd(at[1], "\n")]
			if anyCall().MatchString(strings.NewReplacer("tuple(", "(", "list(", "(").Replace(value)) {
				continue
			}
			for _, name := range identifier().FindAllString(value, -1) {
				if !slices.Contains(names, name) {
					names = append(names, name)
				}
			}
		}
	}
	return names
}

var (
	// otherParser matches an ArgumentParser that is subclassed or reads files of arguments, or names the module that it comes from.
	otherParser = lazyregexp.New(`(?m)\b(\w+)\.ArgumentParser\(|^\s*from\s+(\S+)\s+import\b.*\bArgumentParser\b|\bconfigargparse\b|` +
		`\bclass \w+\([\w.]*\bArgumentParser\)|\bfromfile_prefix_chars\b`)
	parserVariable = lazyregexp.New(`\b(\w+)\s*=\s*(?:\w+\.)?ArgumentParser\(`)
)

// findParserUsers returns the matches of the functions that get a parser, and so may add options.
func findParserUsers(code string) [][]string {
	names := `\w*parser`
	for _, m := range parserVariable().FindAllStringSubmatch(code, -1) {
		names += "|" + m[1]
	}
	return regexp.MustCompile(`\b(\w+)\(\s*(?:\w+=)?(?:`+names+`)\s*[,)]`).FindAllStringSubmatch(code, -1)
}

// hasExternalParser reports whether code other than argparse and these files takes part in parsing the arguments.
func hasExternalParser(files []*source) bool {
	for _, s := range files {
		if !strings.Contains(s.text, "arser") {
			continue // faster than the expressions, and a program may have a thousand modules
		}
		isOther := func(m []string) bool { return m[1]+m[2] != "argparse" } // either group is the module
		isUndefined := func(m []string) bool {
			return !slices.ContainsFunc(files, func(f *source) bool { return strings.Contains(f.text, "def "+m[1]+"(") })
		}
		if slices.ContainsFunc(otherParser().FindAllStringSubmatch(s.code(), -1), isOther) ||
			slices.ContainsFunc(findParserUsers(s.code()), isUndefined) {
			return true
		}
	}
	return false
}
