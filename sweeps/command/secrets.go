package command

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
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

// Secrets are values that are not for others. secretrules.go and privatetext.go find them, and hiding.go hides them.
type Secrets []secret

type secret struct {
	name   string // of its variable, option or key; empty if only its form shows it
	prefix string // the text before it, such as "HF_TOKEN=" or "://anna:"
	value  string // in a shell command, with its quotes
	number int    // distinguishes the secrets of varied values; 0 for others
	scope  Scope  // the first in which it is hidden

	isVariable bool // of env
	isWhole    bool // it is all of a word or a value, which has no prefix
	isLocal    bool // it is also an ordinary word, so it is hidden only after its prefix
	isInFile   bool // the text is the content of a file, which swath never cuts, and which may be a vocabulary or a table
	isAnyForm  bool // it stands for all secrets of the known forms
}

// Scope is a kind of text. A false replacement does the most harm in the first, and each later one loses more.
type Scope int

// The scopes, with what each loses in addition.
const (
	InResults    Scope = iota // names, parameters and metrics lose a value that is a secret by its own name or form
	InOwnersView              // a displayed sweep file and a stored error lose the variables that are secrets by name or form
	InFiles                   // artifacts, checkpoints and an owner's report lose private text that looks random
	InFreeText                // what others get of logs, errors and notes loses all private text but plain words and paths
)

// For returns the secrets that a kind of text loses.
func (s Secrets) For(scope Scope) Secrets {
	return s.without(func(v secret) bool { return v.scope > scope })
}

// ForSource returns the secrets that code, a sweep file and a command lose. Those name their own secrets, and have short words for other reasons.
func (s Secrets) ForSource() Secrets {
	return s.For(InFiles).without(func(v secret) bool { return v.prefix == "" && len(v.value) < minUniqueLength })
}

// WithForms returns secrets that also hide any text of a known form, such as a token that only the worker's shell had.
func (s Secrets) WithForms() Secrets { return append(slices.Clip(s), secret{isAnyForm: true}) }

func (s Secrets) without(isDropped func(secret) bool) Secrets {
	if !slices.ContainsFunc(s, isDropped) {
		return s
	}
	return slices.DeleteFunc(slices.Clone(s), isDropped)
}

const (
	minSecretLength = 4
	// minUniqueLength is the length from which a secret does not occur by chance, so that it is hidden in any text.
	minUniqueLength = 8
)

func (v secret) unquoted() string {
	if v.prefix == "" || v.isVariable || v.isWhole {
		return v.value
	}
	return strings.Trim(v.value, `"'`)
}

func (v secret) isUnique() bool {
	return !v.isLocal && (v.prefix == "" || len(v.unquoted()) >= minUniqueLength)
}

func (v secret) isSecretNumber() bool { return v.isWhole && isNumber(v.value) }

// HasNumber reports whether a parameter's secret is a number, which no search of texts finds.
func (s Secrets) HasNumber() bool { return slices.ContainsFunc(s, secret.isSecretNumber) }

// withShortValue returns a secret that is known by its name. If it is too short to be unique, files and free text lose it as a whole word.
func (v secret) withShortValue() Secrets {
	if v.isUnique() {
		return Secrets{v}
	}
	return Secrets{v, {name: v.name, value: v.unquoted(), scope: InFiles}}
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

// ExceptIn returns secrets of which those from a scope on leave a public text alone. With METRIC_KEY=val_loss, others must still be able to query val_loss.
func (s Secrets) ExceptIn(public string, from Scope) Secrets {
	return s.localIf(func(v secret) bool { return v.scope >= from && strings.Contains(public, v.unquoted()) })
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

// Without returns the secrets whose values the others lack.
func (s Secrets) Without(others Secrets) Secrets {
	return s.without(func(v secret) bool {
		return !v.isAnyForm && slices.ContainsFunc(others, func(other secret) bool { return other.unquoted() == v.unquoted() })
	})
}

// Restore undoes [Secrets.Hide] of an earlier text that the user may have edited since. An unchanged line becomes the earlier one, and in other
// lines a prefix identifies its secret. A placeholder that may stand for several secrets stays, so that the file is refused.
func (s Secrets) Restore(text, before string) string {
	if !HasPlaceholder(text) {
		return text
	}
	s = s.without(func(v secret) bool { return !strings.Contains(before, v.unquoted()) })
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
