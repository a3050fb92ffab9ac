package sweeps

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"swath/internal/lazyregexp"
)

// maxName is the length that a sweep's name may have, in bytes.
const maxName = 128

// CheckName returns an error that wraps ErrInvalid if a sweep cannot be called name. A name has letters and digits of
// any script, dots, hyphens and underscores, and begins with a letter or digit. So it needs no quotes in a shell and may
// name a directory.
func CheckName(name string) error {
	first, _ := utf8.DecodeRuneInString(name)
	ok := len(name) <= maxName && utf8.ValidString(name) && (unicode.IsLetter(first) || unicode.IsDigit(first))
	if !ok || notInNames().MatchString(name) {
		return fmt.Errorf("%w: invalid sweep name %q; hint: use at most %d letters, digits, dots, hyphens and underscores, and start with a letter or digit", ErrInvalid, name, maxName)
	}
	return nil
}

var (
	notInNames = lazyregexp.New(`[^\p{L}\p{M}\p{Nd}._-]+`)
	notASCII   = regexp.MustCompile(`[^A-Za-z0-9._-]+`)
)

// AsName reduces a text to what [CheckName] allows; empty if nothing is left. It uses Unicode's composed form (NFC),
// in which ö is one character. macOS may write ö in a file's name as two, and a typed name has to match it.
func AsName(text string) string { return reduce(norm.NFC.String(text), notInNames()) }

// ASCIIName is the name under which the first release recorded a sweep that is called name today.
// Compatibility: needed for releases up to 026a5fd.
func ASCIIName(name string) string {
	name = reduce(name, notASCII)
	if name == "" {
		return NoName
	}
	return name
}

// NoName is the name of a sweep whose file gives it no name, or a name without a letter or digit.
const NoName = "sweep"

func reduce(text string, not *regexp.Regexp) string {
	edge := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	name := strings.TrimLeftFunc(not.ReplaceAllString(text, "-"), edge)
	if len(name) > maxName {
		name = strings.ToValidUTF8(name[:maxName], "")
	}
	return strings.TrimRight(name, "._-")
}
