package spec

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps/pyformat"
)

// This file finds scalars that are read as something else than they look like. All of them are valid, so the file is
// accepted as it is, with a warning.

const (
	curlyQuotes = "“”„‟‘’‚‛«»＂＇"
	longDashes  = "−–—‒―‐‑－"
	// invisibleChars are invisible characters: spaces that YAML does not treat as spaces, and marks without a width.
	invisibleChars = "\u00a0\u2007\u202f\u3000\u200b\u2060\ufeff\u00ad\u200e\u200f"
)

// asciiReplacer replaces typographic characters by the ASCII characters that they stand for.
var asciiReplacer = strings.NewReplacer(
	"−", "-", "–", "-", "—", "-", "‒", "-", "―", "-", "‐", "-", "‑", "-", "－", "-", "＋", "+", "．", ".",
	"０", "0", "１", "1", "２", "2", "３", "3", "４", "4", "５", "5", "６", "6", "７", "7", "８", "8", "９", "9")

var (
	wideKey      = lazyregexp.New(`^[\w.-]+\s*：`)
	decimalComma = lazyregexp.New(`^[-+]?[0-9]+,[0-9]+$`)
)

// typographyWarning describes the characters of a text that a rich-text editor, a chat app or a keyboard for another script
// has changed; empty if there are none.
func typographyWarning(text string, plainText bool) string {
	first, width := utf8.DecodeRuneInString(text)
	next, _ := utf8.DecodeRuneInString(text[width:])
	if strings.ContainsRune(longDashes, first) && (unicode.IsLetter(next) || strings.ContainsRune("-"+longDashes, next)) {
		return fmt.Sprintf("%s starts with a typographic dash (%U); hint: write - or --", text, first)
	}
	if !plainText {
		return ""
	}
	if i := strings.IndexAny(text, invisibleChars); i >= 0 {
		r, _ := utf8.DecodeRuneInString(text[i:])
		return fmt.Sprintf("%q contains an invisible character (%U); hint: remove it, or replace it with an ordinary space", text, r)
	}
	if strings.ContainsRune(curlyQuotes, first) {
		return fmt.Sprintf("the typographic quotes of %s are part of the string (%U); hint: write \" or '", text, first)
	}
	if wideKey().MatchString(text) {
		return fmt.Sprintf("%s has a full-width colon (%U); hint: write a colon and a space", text, '：')
	}
	if isNumber(text) {
		return ""
	}
	if s := asciiReplacer.Replace(text); s != text && isNumber(s) {
		return fmt.Sprintf("%s is a string, because it has typographic characters; hint: write %s for the number", text, s)
	}
	if decimalComma().MatchString(text) {
		return fmt.Sprintf("%s is a string; hint: write %s for the number", text, strings.Replace(text, ",", ".", 1))
	}
	if parts := strings.FieldsFunc(text, func(r rune) bool { return r == '，' || r == '、' || r == ' ' }); len(parts) > 1 && isNumber(parts[0]) && isNumber(parts[1]) {
		return fmt.Sprintf("%s is a single string; hint: write ordinary commas between numbers", text)
	}
	return ""
}

func isNumber(text string) bool {
	v, err := parsePlainScalar(text)
	switch v.(type) {
	case int64, float64:
		return err == nil
	}
	return false
}

// maxTypographyWarnings limits the warnings: a file that has one usually has it everywhere.
const maxTypographyWarnings = 5

// checkTypography looks for typographic characters in a node and below it. A description may have them.
func (d *decoder) checkTypography(n *yaml.Node) {
	if len(d.typographyWarnings) == maxTypographyWarnings {
		return
	}
	if n.Kind == yaml.ScalarNode {
		if s := typographyWarning(n.Value, n.Style == 0); s != "" {
			d.typographyWarnings = append(d.typographyWarnings, newFileError(d.file, positionOf(n), "%s", s))
		}
		return
	}
	for i, c := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].Value == "description" {
			continue
		}
		d.checkTypography(c)
	}
}

var (
	thousands = lazyregexp.New(`^[-+]?[0-9]{1,3}(?:_[0-9]{3})+$`)
	// trailingZero is a number whose last zero has no meaning, unless the text is a version.
	trailingZero = lazyregexp.New(`^[1-9][0-9]*\.([1-9][0-9]*0)$`)
	yesOrNo      = lazyregexp.New(`^(?i:yes|no|on|off)$`)
	onOrOff      = lazyregexp.New(`^(?i:on|off)$`)
)

var (
	inParentheses = lazyregexp.New(`^\([^()]*$|^[^()]*\)$|^\([-\d., ]*\)$`)
	semicolons    = lazyregexp.New(`^[-+\d.eE]+(?: *; *[-+\d.eE]+)+$`)
	// otherNumber matches 10^-3, 1x10-3 and 1..3.
	otherNumber = lazyregexp.New(`^[\d.]*\d(?:\^|\*\*| ?[x×*·] ?10\^?|\.\.\.?)[-+]?\d[\d.]*$`)
	// shellVariable matches a variable that a shell would replace.
	shellVariable = lazyregexp.New(`\$(?:\{envvar:\w+\}|\{([A-Z][A-Z0-9_]+)\}|([A-Z][A-Z0-9_]+))`)
)

// notationHint says how to write a text that is meant as a list or a number, as other languages write them. It is empty if the text looks like text.
func notationHint(text string) string {
	switch {
	case inParentheses().MatchString(text):
		return "write lists in brackets, as in [[64, 32], [128]]"
	case semicolons().MatchString(text):
		return "write commas between numbers"
	case otherNumber().MatchString(text) && strings.Contains(text, ".."):
		return "write min and max for a range"
	case otherNumber().MatchString(text):
		return "write numbers as in 0.001 or 1e-3"
	}
	return ""
}

// warnOfShellVariable warns of a variable that stays text, because no shell reads the word.
func (d *decoder) warnOfShellVariable(n *yaml.Node, remedy string) {
	m := shellVariable().FindStringSubmatch(n.Value)
	if m == nil {
		return
	}
	written := m[0]
	name := cmp.Or(m[1], m[2]) // of ${NAME} or $NAME; empty for ${envvar:NAME}, which is wrong only in a parameter's value
	if name != "" || remedy == envInCommandHint {
		d.warnf(n, "%s is passed literally, because no shell expands it; hint: "+remedy, written, cmp.Or(name, strings.TrimSuffix(strings.TrimPrefix(written, "${envvar:"), "}")))
	}
}

// The remedies for a variable that stays text.
const (
	envMacroHint     = "write ${envvar:%[2]s}"
	envInCommandHint = "parameter values do not expand ${envvar:%[2]s}, so use it in command, as in command: [python, train.py, \"--data=${envvar:%[2]s}/data\", \"${args}\"]"
)

// warnOfSurprisingType warns of a parameter's value that YAML reads as something else than it looks like.
func (d *decoder) warnOfSurprisingType(n *yaml.Node, v any) {
	if text, ok := v.(string); ok {
		if how := notationHint(text); how != "" && n.Style == 0 {
			d.warnf(n, "%s is a string; hint: %s", text, how)
		}
		d.warnOfShellVariable(n, envInCommandHint)
		d.checkResumePattern(n, text)
	}
	if text, ok := v.(string); ok && n.Style == 0 && (plainInt().MatchString(n.Value) || plainNonFinite().MatchString(n.Value)) {
		d.warnf(n, "%s is passed as the string %s, because numbers must be finite and fit in 64 bits", n.Value, text)
	}
	i, ok := v.(int64)
	if !ok || n.Style != 0 {
		return
	}
	digits := strings.TrimLeft(n.Value, "+-")
	octal := len(digits) > 1 && digits[0] == '0' && unicode.IsDigit(rune(digits[1]))
	hasOddGrouping := strings.Contains(digits, "_") && !strings.HasPrefix(digits, "0") && !thousands().MatchString(digits)
	if octal || strings.Contains(digits, ":") || hasOddGrouping {
		d.warnf(n, "%s is read as the number %d, as in W&B; hint: quote it to pass it as written", n.Value, i)
	}
}

// UnquotedValue is a value such as no or 3.10, which may be meant as a string, but is read as a boolean or a number.
type UnquotedValue struct {
	Written string
	Value   any
}

// checkUnquotedStrings warns of values that are probably meant as text, judging by their neighbours: 3.10 after 3.9, or no for
// Norway. Programs that take on and off mostly want the words. It returns the values of which the script may prove that.
func (d *decoder) checkUnquotedStrings(list []*yaml.Node, values []any) (unquoted []UnquotedValue) {
	hasStrings := false
	decimals := map[int]bool{} // the numbers of decimal places in use: beside 1.25, 1.50 is only aligned
	for i, v := range values {
		_, text := v.(string)
		hasStrings = hasStrings || text
		if _, real := v.(float64); real && !strings.HasSuffix(list[i].Value, "0") {
			_, fraction, _ := strings.Cut(list[i].Value, ".")
			decimals[len(fraction)] = true
		}
	}
	for i, v := range values {
		n := resolveAlias(list[i])
		if n.Style != 0 {
			continue
		}
		b, isBool := v.(bool)
		if isBool && yesOrNo().MatchString(n.Value) {
			unquoted = append(unquoted, UnquotedValue{n.Value, v})
			if hasStrings || onOrOff().MatchString(n.Value) {
				d.warnf(n, "%s is read as %t, as in W&B; hint: quote it if it is meant as a string", n.Value, b)
			}
		}
		if m := trailingZero().FindStringSubmatch(n.Value); m != nil && !decimals[len(m[1])] {
			d.warnf(n, "%s is read as the number %s; hint: quote it if it is a version", n.Value, pyformat.Str(v))
			return append(unquoted, UnquotedValue{n.Value, v})
		}
	}
	return unquoted
}

// clockNotationHint says how to write a length of time that is given as on a clock; empty if the text is not such a time.
func clockNotationHint(text string) string {
	parts := strings.Split(text, ":")
	if len(parts) < 2 || len(parts) > 3 {
		return ""
	}
	for _, p := range parts {
		if _, err := strconv.ParseUint(p, 10, 32); err != nil {
			return ""
		}
	}
	if len(parts) == 3 {
		return fmt.Sprintf("for %s write %sh%sm%ss", text, parts[0], parts[1], parts[2])
	}
	return fmt.Sprintf("%s could be hours and minutes, or minutes and seconds; hint: write %sh%sm or %sm%ss", text, parts[0], parts[1], parts[0], parts[1])
}

// WithQuotedVersions returns a sweep file in which a parameter's numbers such as 1.10 are strings, so that they keep their last zero.
func WithQuotedVersions(source []byte, parameter string) []byte {
	return replaceValues(source, func(v fileValue) *yaml.Node {
		if v.name != parameter || v.node.Style != 0 || !trailingZero().MatchString(v.node.Value) {
			return nil
		}
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: v.node.Value, Style: yaml.DoubleQuotedStyle}
	})
}
