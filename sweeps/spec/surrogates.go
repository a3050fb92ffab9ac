package spec

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"swath/internal/lazyregexp"
)

// surrogateEscape also matches an escaped backslash, so that the text after it is not taken for an escape. Its two groups are
// the high and the low half of a pair such as \ud83d\ude00.
var surrogateEscape = lazyregexp.New(`\\\\|\\u([dD][89abAB][[:xdigit:]]{2})\\u([dD][c-fC-F][[:xdigit:]]{2})|\\u[dD][89a-fA-F][[:xdigit:]]{2}`)

// joinSurrogates rewrites the surrogate pairs with which JSON escapes characters such as emoji, because the YAML library accepts
// only the form \U0001F600. Half a pair is an error.
func (d *decoder) joinSurrogates(text string) (joined string, ok bool) {
	var b strings.Builder
	end := 0
	for _, m := range surrogateEscape().FindAllStringSubmatchIndex(text, -1) {
		escape := text[m[0]:m[1]]
		if escape == `\\` {
			continue
		}
		if isPair := m[2] >= 0; !isPair {
			before := text[:m[0]]
			at := position{1 + strings.Count(before, "\n"), 1 + utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])}
			d.errorAt(at, "%s is only half of a surrogate pair\nhint: remove it, or write the character itself", escape)
			return "", false
		}
		high, _ := strconv.ParseInt(text[m[2]:m[3]], 16, 32) // four hexadecimal digits
		low, _ := strconv.ParseInt(text[m[4]:m[5]], 16, 32)
		fmt.Fprintf(&b, `%s\U%08X`, text[end:m[0]], utf16.DecodeRune(rune(high), rune(low)))
		end = m[1]
	}
	return b.String() + text[end:], true
}
