package tabular

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"
)

// widthRules measures alike on every machine. By default the library takes the language from the environment, but
// terminals draw boxes and ellipses in one cell in any language.
var widthRules = &runewidth.Condition{StrictEmojiNeutral: true}

const ellipsis = "…"

// Width is the number of terminal cells that s takes.
func Width(s string) int { return widthRules.StringWidth(s) }

// Cut shortens s to a width, and replaces the missing end by an ellipsis.
func Cut(s string, width int) string {
	switch {
	case Width(s) <= width:
		return s
	case width < 1:
		return ""
	}
	return widthRules.Truncate(s, width, ellipsis)
}

// Shorten shortens s to a width, and replaces the missing middle by an ellipsis. Long values, such as paths and
// prompts, often differ at their end. A decimal number is kept or dropped as a whole, because a part of it is misleading.
func Shorten(s string, width int) string {
	if width < minShortened || Width(s) <= width {
		return Cut(s, width)
	}
	from := len(s) - len(widthRules.TruncatePrefix(s, width/3, ""))
	if start, end := numberAround(s, from); Width(s[start:]) < width-1 {
		from = start
	} else {
		from = end
	}
	to, _ := numberAround(s, len(widthRules.Truncate(s, width-Width(s[from:])-Width(ellipsis), "")))
	return s[:to] + ellipsis + s[from:]
}

var decimal = regexp.MustCompile(`-?\d+(?:\.\d+(?:[eE][-+]?\d+)?|[eE]-\d+)`)

// numberAround returns the bounds of the decimal number that a cut at a byte offset would split, or else the offset twice.
func numberAround(s string, at int) (start, end int) {
	for _, m := range decimal.FindAllStringIndex(s, -1) {
		if m[0] < at && at < m[1] {
			return m[0], m[1]
		}
	}
	return at, at
}

// ShortenAll shortens the texts of a column. Different texts that would look the same show the part in which they differ. If the
// width does not suffice for that, they are numbered.
func ShortenAll(texts []string, width int) []string {
	short := make([]string, len(texts))
	for i, s := range texts {
		short[i] = Shorten(s, width)
	}
	if width < minShortened || slices.Equal(short, texts) {
		return short
	}
	const rounds = 4 // each separates texts that the previous one left alike
	for round := 0; round <= rounds; round++ {
		groups := collidingTexts(texts, short)
		if len(groups) == 0 {
			break
		}
		labels := map[string]string{}
		for _, group := range groups {
			prefixLength, suffixLength := commonAffixLengths(group)
			for _, s := range group {
				labels[s] = excerpt(s, prefixLength, len(s)-suffixLength, width)
				if round == rounds {
					number := " #" + strconv.Itoa(len(labels))
					labels[s] = Cut(labels[s], width-len(number)) + number
				}
			}
		}
		for i, s := range texts {
			if label, is := labels[s]; is && Width(s) > width {
				short[i] = label
			}
		}
	}
	return short
}

// minShortened is the least width in which both ends of a text have room.
const minShortened = 8

// collidingTexts returns the groups of different texts that have the same short form.
func collidingTexts(texts, short []string) (groups [][]string) {
	place, seen := map[string]int{}, map[string]bool{}
	for i, s := range texts {
		if seen[s] {
			continue
		}
		seen[s] = true
		if _, known := place[short[i]]; !known {
			place[short[i]] = len(groups)
			groups = append(groups, nil)
		}
		groups[place[short[i]]] = append(groups[place[short[i]]], s)
	}
	return slices.DeleteFunc(groups, func(group []string) bool { return len(group) < 2 })
}

// commonAffixLengths returns the lengths in bytes of the start and the end that all texts share. Both end between words, unless a word is long.
func commonAffixLengths(texts []string) (start, end int) {
	const separators, longWord = "/\\ _-,", 12
	first := texts[0]
	start, end = len(first), len(first)
	for _, s := range texts {
		n := 0
		for n < min(start, len(s)) && s[n] == first[n] {
			n++
		}
		start = n
	}
	for _, s := range texts {
		n := 0
		for n < min(end, len(s)-start, len(first)-start) && s[len(s)-1-n] == first[len(first)-1-n] {
			n++
		}
		end = n
	}
	if word := strings.LastIndexAny(first[:start], separators) + 1; start-word <= longWord {
		start = word
	}
	for start > 0 && start < len(first) && !utf8.RuneStart(first[start]) {
		start--
	}
	if word := strings.IndexAny(first[len(first)-end:], separators); word >= 0 {
		return start, end - word
	}
	return start, 0
}

// excerpt returns the bytes from and to of s within a width, with an ellipsis for each missing end.
func excerpt(s string, from, to, width int) string {
	before, after := "", ""
	if from > 0 {
		before = ellipsis
	}
	if rest := before + s[from:]; Width(rest) <= width {
		return rest
	}
	if to < len(s) {
		after = ellipsis
	}
	return Cut(before+s[from:to]+after, width)
}

// colorSequence matches the escape sequences that only set colors.
var colorSequence = regexp.MustCompile("\x1b\\[[0-9;:]*m")

// Clean makes one harmless line of s. Line breaks and tabs become spaces, and colors are removed. Other
// control characters, and marks that change the direction of text, are escaped as in Go: \x1b, \u202e.
func Clean(s string) string {
	if isClean(s) {
		return s
	}
	var b strings.Builder
	s = colorSequence.ReplaceAllString(s, "")
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1, !isPrintable(r) && !unicode.IsSpace(r):
			quoted := strconv.QuoteToASCII(s[:n])
			b.WriteString(quoted[1 : len(quoted)-1])
		case isPrintable(r):
			b.WriteRune(r)
		default:
			b.WriteByte(' ')
		}
		s = s[n:]
	}
	return b.String()
}

func isClean(s string) bool {
	for i, r := range s {
		isInvalidUTF8 := r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError))
		if !isPrintable(r) || isInvalidUTF8 {
			return false
		}
	}
	return true
}

// isPrintable reports whether a terminal shows r, or joins its neighbors, and does nothing else.
func isPrintable(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	isPrintableASCII := r >= ' ' && r < 0x7f
	return isPrintableASCII || unicode.IsGraphic(r) || r == nonJoiner || r == joiner
}
