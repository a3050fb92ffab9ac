package results

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"

	"swath/internal/lazyregexp"
)

// Filters are often written as in SQL, a spreadsheet or a shell. This file rewrites such a filter for the hint of its error. The
// rewritten filter is never run unasked, because a rule may guess wrong.

// syntaxFix is a common syntax error.
type syntaxFix struct {
	pattern func() *regexp.Regexp
	fix     func(groups []string) string
	reason  string
}

var syntaxFixes = []syntaxFix{
	// heads in (2, 4)
	{lazyregexp.New(`(?i)\bin\s*\(([^()]*,[^()]*)\)`), func(m []string) string { return "in [" + m[1] + "]" }, "lists have square brackets"},
	// lr < 0,01
	{lazyregexp.New(`\[[^\]]*\]|\w\([^)]*\)|(\d),(\d)`), func(m []string) string {
		if m[1] == "" {
			return m[0] // a list, or the arguments of a call
		}
		return m[1] + "." + m[2]
	}, "numbers have a decimal point"},
	// acc > 95%
	{lazyregexp.New(`(\d*\.?\d+)\s*%(\s*(?:$|[)<>=!&|]|(?i:and|or)\b))`), func(m []string) string {
		fraction, _ := strconv.ParseFloat(m[1]+"e-2", 64) // the pattern matches only numbers
		return strconv.FormatFloat(fraction, 'f', -1, 64) + m[2]
	}, "numbers have no percent sign"},
	// acc => 0.9
	{lazyregexp.New(`=>|=<|<>|===|≥|≤|≠|−`), func(m []string) string {
		return map[string]string{"=>": ">=", "=<": "<=", "<>": "!=", "===": "==", "≥": ">=", "≤": "<=", "≠": "!=", "−": "-"}[m[0]]
	}, "the operators are ==, !=, <=, >= and -"},
	// heads = 4
	{lazyregexp.New(`([^=!<>])=([^=])`), func(m []string) string { return m[1] + "==" + m[2] }, "equality is =="},
	// acc > 0.9 & lr < 0.1
	{lazyregexp.New(`\s*(&+|\|+)\s*`), func(m []string) string {
		return cmp.Or(map[string]string{"&": " and ", "|": " or "}[m[1]], m[0])
	}, "conditions are joined by \"and\" or \"or\""},
	// acc > 0.9 AND lr < 0.1
	{lazyregexp.New(`\b(?:AND|OR|NOT|IN|And|Or)\b`), func(m []string) string { return strings.ToLower(m[0]) }, "and, or, not and in are lowercase"},
}

var (
	quotedString = lazyregexp.New(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`)
	curlyQuotes  = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "‘", `"`, "’", `"`)
	bareOperand  = lazyregexp.New(`([\w.]+)(\s*[=!]=\s*)([\pL_][\pL\d_./-]*)`)
)

// suggestRepair returns a valid filter that the user probably meant, and the reasons for the changes. It returns "" if there is none.
func (c *compiler) suggestRepair() (fixed, why string) {
	fixed = strings.TrimSpace(c.source)
	if len(fixed) > maxQuotedExpression || strings.Contains(fixed, "\n") { // a hint has one line, and joining lines could extend a comment
		return "", ""
	}
	var reasons []string
	apply := func(reason, changed string) {
		if changed != fixed {
			fixed = changed
			reasons = append(reasons, reason)
		}
	}
	apply("quotes are straight", mapOutsideStrings(fixed, curlyQuotes.Replace))
	for _, s := range syntaxFixes {
		apply(s.reason, replaceOutsideStrings(fixed, s.pattern(), s.fix))
	}
	apply("strings are quoted", replaceOutsideStrings(fixed, bareOperand(), func(m []string) string {
		name, operator := m[1], m[2] // as in optimizer == adam
		word := m[3]
		left, err := c.resolve(strings.Split(name, "."))
		mayBeString := err == nil && (left.kind == text || left.kind == unknown)
		_, unknownName := c.resolve(strings.Split(word, "."))
		isKeyword := word == "true" || word == "false" || word == "nil" || isNil(&ast.IdentifierNode{Value: word})
		if !mayBeString || unknownName == nil || isKeyword {
			return m[0]
		}
		return fmt.Sprintf("%s%s%q", name, operator, word)
	}))
	tree, err := parseExpression(fixed)
	if err == nil {
		_, err = (&compiler{source: fixed, fields: c.fields}).compile(tree.Node)
	}
	if err != nil || reasons == nil {
		return "", ""
	}
	return fixed, strings.Join(reasons, " and ")
}

// mapOutsideStrings changes an expression except for its string literals. change sees a NUL in place of each.
func mapOutsideStrings(source string, change func(string) string) string {
	literals := quotedString().FindAllString(source, -1)
	changed := change(quotedString().ReplaceAllLiteralString(source, "\x00"))
	for _, literal := range literals {
		changed = strings.Replace(changed, "\x00", literal, 1)
	}
	return changed
}

func replaceOutsideStrings(source string, pattern *regexp.Regexp, fix func(groups []string) string) string {
	return mapOutsideStrings(source, func(s string) string {
		var b strings.Builder
		end := 0
		groups := pattern.FindAllStringSubmatch(s, -1)
		for i, at := range pattern.FindAllStringIndex(s, -1) {
			b.WriteString(s[end:at[0]] + fix(groups[i]))
			end = at[1]
		}
		return b.String() + s[end:]
	})
}
