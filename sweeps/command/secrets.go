package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// RedactedValue is the placeholder of a secret. No new sweep runs with it.
const RedactedValue = "(left out)"

// placeholderPattern also matches the placeholders of varied secrets, which have a number.
var placeholderPattern = lazyregexp.New(`\(left out( \d+)?\)`)

// HasPlaceholder reports whether a secret was hidden in a text.
func HasPlaceholder(text string) bool { return placeholderPattern().MatchString(text) }

// WithoutNumbers returns a text whose placeholders no longer distinguish varied secrets.
func WithoutNumbers(text string) string {
	return placeholderPattern().ReplaceAllString(text, RedactedValue)
}

// Secrets are values that are not for others. secretrules.go finds them.
type Secrets []secret

type secret struct {
	name   string // of its variable, option or key; empty if only its form shows it
	prefix string // the text before it, such as "HF_TOKEN=" or "://anna:"
	value  string // in a shell command, with its quotes
	number int    // distinguishes the secrets of varied values; 0 for others

	isVariable bool // of env
	isDoubtful bool // it may be an ordinary value, so it is hidden only after its prefix; see [Secrets.WithDoubtful]
	isWhole    bool // it is all of a word or a value, which has no prefix
	isLocal    bool // it is also an ordinary word, so it is hidden only after its prefix
}

// minUniqueLength is the length from which a secret does not occur by chance, so that it is hidden in any text.
const minUniqueLength = 8

func (v secret) unquoted() string { return strings.Trim(v.value, `"'`) }

func (v secret) isUnique() bool {
	return !v.isLocal && !v.isDoubtful && len(v.unquoted()) >= minUniqueLength
}

func (v secret) placeholder() string {
	if v.number > 0 {
		return fmt.Sprintf("(left out %d)", v.number)
	}
	return RedactedValue
}

// Numbered returns the secrets without duplicates, and gives each of the varied ones its own placeholder.
func (s Secrets) Numbered(varied Secrets) (all Secrets) {
	numbers := map[string]int{}
	for _, v := range varied {
		numbers[v.value] = cmp.Or(numbers[v.value], len(numbers)+1)
	}
	isListed := map[secret]bool{}
	for _, v := range slices.Concat(s, varied) {
		v.number = cmp.Or(v.number, numbers[v.unquoted()])
		if !isListed[v] {
			all, isListed[v] = append(all, v), true
		}
	}
	return all
}

// ExceptIn returns secrets that leave a public text alone. With METRIC_KEY=val_loss, others must still be able to query val_loss.
func (s Secrets) ExceptIn(public string) Secrets {
	return s.localIf(func(v secret) bool { return strings.Contains(public, v.unquoted()) })
}

// ExceptWords returns secrets that leave ordinary words alone, such as a password that is "password". In code, hiding those would break identifiers.
func (s Secrets) ExceptWords() Secrets {
	return s.localIf(func(v secret) bool { return v.prefix != "" && !randomPattern().MatchString(v.value) })
}

func (s Secrets) localIf(isLocal func(secret) bool) Secrets {
	s = slices.Clone(s)
	for i, v := range s {
		s[i].isLocal = v.isLocal || isLocal(v)
	}
	return s
}

// WithDoubtful returns secrets that also hide doubtful values wherever they occur. That suits a sweep file, a command, a log and an error, which users
// only read. In results and code, it would corrupt an ordinary value such as resnet50.
func (s Secrets) WithDoubtful() Secrets {
	s = slices.Clone(s)
	for i := range s {
		s[i].isDoubtful = false
	}
	return s
}

// DoubtfulExceptIn is [Secrets.ExceptIn] for the secrets that are probably none.
func (s Secrets) DoubtfulExceptIn(public string) Secrets {
	return s.localIf(func(v secret) bool { return v.isDoubtful && strings.Contains(public, v.unquoted()) })
}

// Without returns the secrets whose values the others lack.
func (s Secrets) Without(others Secrets) Secrets {
	return slices.DeleteFunc(slices.Clone(s), func(v secret) bool {
		return slices.ContainsFunc(others, func(other secret) bool { return other.unquoted() == v.unquoted() })
	})
}

// Hide returns a text without the secrets.
func (s Secrets) Hide(text string) string { return s.replace(text, secret.placeholder) }

// HideInParams is [Secrets.Hide] for the strings among parameters.
func (s Secrets) HideInParams(p sweeps.Params) sweeps.Params {
	if len(s) == 0 {
		return p
	}
	return mapStrings(p, s.Hide)
}

var jsonString = lazyregexp.New(`"(?:\\.|[^"\\])*"`)

// HideInJSON is [Secrets.Hide] for the strings of a JSON text, whose escapes would disguise a secret.
func (s Secrets) HideInJSON(text []byte) []byte {
	if len(s) == 0 {
		return text
	}
	return jsonString().ReplaceAllFunc(text, func(quoted []byte) []byte {
		var plain string
		if json.Unmarshal(quoted, &plain) != nil || s.Hide(plain) == plain {
			return quoted
		}
		return sweeps.AppendJSON(nil, s.Hide(plain))
	})
}

// HideInStream is [Secrets.Hide] for a piece of a stream. It holds back an end that may be the beginning of a secret.
func (s Secrets) HideInStream(piece []byte) (shown, heldBack []byte) {
	if len(s) == 0 {
		return piece, nil
	}
	shown = []byte(s.Hide(string(piece)))
	end := len(shown)
	for _, v := range s {
		value := []byte(v.unquoted())
		for from := max(0, len(shown)-len(value)); from < end && v.isUnique(); from++ {
			if bytes.HasPrefix(value, shown[from:]) {
				end = from
			}
		}
	}
	return shown[:end:end], shown[end:]
}

var notInVariable = lazyregexp.New(`\W+`)

// HideInCommand returns words of a recorded command or environment that refer to variables, instead of having the values of named secrets.
func (s Secrets) HideInCommand(words []string) (hidden []string) {
	s = s.WithDoubtful()
	reference := func(v secret) string {
		if v.name == "" {
			return v.placeholder()
		}
		return "${envvar:" + strings.ToUpper(strings.Trim(notInVariable().ReplaceAllString(v.name, "_"), "_")) + "}"
	}
	for _, word := range words {
		for _, v := range s {
			if v.isVariable && strings.HasPrefix(word, v.prefix) { // the recorded value may differ, because its macros are expanded
				word = v.prefix + reference(v)
			}
		}
		hidden = append(hidden, s.replace(word, reference))
	}
	return hidden
}

// replace replaces the secrets after their prefixes. It also replaces them elsewhere, as in a comment or a log, unless they may occur by chance.
func (s Secrets) replace(text string, replacement func(secret) string) string {
	var present Secrets
	for _, v := range s {
		if v.isWhole && !v.isLocal && text == v.value {
			return replacement(v)
		}
		if strings.Contains(text, v.unquoted()) {
			present = append(present, v)
		}
	}
	if present == nil {
		return text
	}
	slices.SortStableFunc(present, func(a, b secret) int { return len(b.value) - len(a.value) }) // one secret may begin with another
	var pairs []string
	for _, v := range present {
		pairs = append(pairs, v.prefix+v.value, v.prefix+replacement(v))
		if v.isUnique() {
			pairs = append(pairs, v.unquoted(), replacement(v))
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Restore undoes [Secrets.Hide] of an earlier text that the user may have edited since. An unchanged line becomes the earlier one, and in other
// lines a prefix identifies its secret. A placeholder that may stand for several secrets stays, so that the file is refused.
func (s Secrets) Restore(text, before string) string {
	if !HasPlaceholder(text) {
		return text
	}
	s = slices.DeleteFunc(slices.Clone(s), func(v secret) bool { return !strings.Contains(before, v.unquoted()) })
	originals := map[string][]string{} // by their hidden forms
	for line := range strings.Lines(before) {
		line = strings.TrimSpace(line) // a displayed file may have other line endings and indentation
		if hidden := s.Hide(line); hidden != line {
			originals[hidden] = append(originals[hidden], line)
		}
	}
	var restored strings.Builder
	for line := range strings.Lines(text) {
		hidden := strings.TrimSpace(line)
		if candidates := slices.Compact(slices.Clone(originals[hidden])); len(candidates) == 1 {
			line = strings.Replace(line, hidden, candidates[0], 1)
		}
		restored.WriteString(s.restoreAfterPrefixes(line))
	}
	return restored.String()
}

func (s Secrets) restoreAfterPrefixes(line string) string {
	for _, v := range s {
		hidden := v.prefix + v.placeholder()
		isRival := func(other secret) bool { return other.prefix+other.placeholder() == hidden && other.value != v.value }
		if v.prefix == "" || !strings.Contains(line, hidden) || slices.ContainsFunc(s, isRival) {
			continue
		}
		pattern := regexp.QuoteMeta(hidden)
		if isWordByte(v.prefix[0]) { // TOKEN= is not the end of HF_TOKEN=
			pattern = `\b` + pattern
		}
		line = regexp.MustCompile(pattern).ReplaceAllLiteralString(line, v.prefix+v.value)
	}
	return line
}
