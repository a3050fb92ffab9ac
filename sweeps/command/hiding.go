package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file is the one filter for all that others read. It finds a secret also where it was escaped or cut.

// Hide returns a text without the secrets.
func (s Secrets) Hide(text string) string { return s.replace(text, secret.placeholder) }

// HideInEach is [Secrets.Hide] for several texts.
func (s Secrets) HideInEach(texts []string) (shown []string) {
	for _, text := range texts {
		shown = append(shown, s.Hide(text))
	}
	return shown
}

// occurrence is where a text has a secret.
type occurrence struct {
	from, to int
	prefix   string // the beginning that stays
	secret   secret
}

func (s Secrets) replace(text string, replacement func(secret) string) string {
	return replaceOccurrences(text, s.find(text), replacement)
}

func replaceOccurrences(text string, found []occurrence, replacement func(secret) string) string {
	if len(found) == 0 {
		return text
	}
	var shown strings.Builder
	done := 0
	for _, o := range found {
		shown.WriteString(text[done:o.from] + o.prefix + replacement(o.secret))
		done = o.to
	}
	return shown.String() + text[done:]
}

// find returns the occurrences in their order. Those that overlap become one.
func (s Secrets) find(text string) (merged []occurrence) {
	if len(text) < minSecretLength {
		return nil
	}
	var found []occurrence
	cuts := cutsIn(text)
	for _, v := range s {
		if v.isWhole && !v.isLocal && text == v.value {
			return []occurrence{{to: len(text), secret: v}}
		}
		found = append(found, v.find(text, cuts)...)
	}
	start := func(o occurrence) int { return o.from + len(o.prefix) }
	slices.SortStableFunc(found, func(a, b occurrence) int { return cmp.Or(start(a)-start(b), b.to-a.to) })
	for _, o := range found {
		last := len(merged) - 1
		switch {
		case last >= 0 && start(o) < merged[last].to:
			merged[last].to = max(merged[last].to, o.to)
		case last >= 0 && o.from < merged[last].to:
			merged = append(merged, occurrence{from: start(o), to: o.to, secret: o.secret})
		default:
			merged = append(merged, o)
		}
	}
	return merged
}

func (v secret) find(text string, cuts [][]int) (found []occurrence) {
	switch {
	case v.isAnyForm && v.isInFile:
		return findForms(secretForms(), text)
	case v.isAnyForm:
		return append(findForms(secretForms(), text), findRandomAtCuts(text, cuts)...)
	}
	value := v.unquoted()
	add := func(prefix string, places [][]int) {
		for _, place := range places {
			found = append(found, occurrence{place[0], place[1], prefix, v})
		}
	}
	if strings.Contains(text, value) {
		if v.prefix != "" {
			add(v.prefix, indexAll(text, v.prefix+v.value))
		}
		if v.isUnique() {
			mayBePartOfWord := len(value) < minUniqueLength || isPlain(value)
			needsName := v.isInFile && vocabularyPattern().MatchString(value) && !looksRandom(value)
			add("", slices.DeleteFunc(indexAll(text, value), func(at []int) bool {
				if needsName {
					return !v.followsName(text[:at[0]])
				}
				return mayBePartOfWord && isInWord(text, at[0], at[1])
			}))
		}
	}
	if v.isUnique() && len(value) >= minUniqueLength {
		add("", append(findEscaped(text, value), findCut(text, value, cuts)...))
	}
	return found
}

var (
	// vocabularyPattern matches what a tokenizer or a table has for other reasons, such as the EMPTY of OPENAI_API_KEY=EMPTY.
	vocabularyPattern = lazyregexp.New(`^(\p{L}{1,11}|\d{1,6})$`)
	precedingName     = lazyregexp.New(`([\w-]+)["']?(?:\s*[:=,\x00]\s*| )["']?$`)
)

// followsName reports whether a text ends with the name of the secret or of a password, as a key, an option or in an assignment.
func (v secret) followsName(text string) bool {
	const maxName = 80
	m := precedingName().FindStringSubmatch(text[max(0, len(text)-maxName):])
	return m != nil && (hasSecretName(m[1]) || strings.Contains(strings.ToLower(m[1]), strings.ToLower(strings.TrimLeft(v.name, "-"))))
}

func indexAll(text, part string) (places [][]int) {
	for from := 0; ; from += len(part) {
		n := strings.Index(text[from:], part)
		if n < 0 {
			return places
		}
		from += n
		places = append(places, []int{from, from + len(part)})
	}
}

// isInWord reports whether a part of a text belongs to a longer name or number, as in training_loss or 0.123456.
func isInWord(text string, from, to int) bool {
	followsEscape := from >= 2 && text[from-2] == '\\'
	followsWord := from > 0 && (isWordByte(text[from-1]) || (text[from-1] == '.' && isNumber(text[from:to])))
	return (followsWord && !followsEscape) || (to < len(text) && isWordByte(text[to]))
}

func mayBeEscaped(r rune) bool {
	return r >= utf8.RuneSelf || (!unicode.IsLetter(r) && !unicode.IsDigit(r))
}

// findEscaped finds a value as JSON, Python, a shell or a URL would write it, or several of them in turn. They change only symbols and non-ASCII letters.
func findEscaped(text, value string) [][]int {
	if !strings.ContainsFunc(value, mayBeEscaped) || !strings.ContainsAny(text, `\'"%`) {
		return nil
	}
	for piece := range strings.FieldsFuncSeq(value, mayBeEscaped) {
		if !strings.Contains(text, piece) {
			return nil
		}
	}
	if isPlain(value) && !strings.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return nil
	}
	var pattern strings.Builder
	for _, r := range value {
		switch quoted := regexp.QuoteMeta(string(r)); {
		case r == '\'':
			pattern.WriteString(`(?:[\\'"]*'|%27|\\+u0027)`)
		case mayBeEscaped(r):
			pattern.WriteString(`(?:\\*` + quoted + `|\\+[nrt]|(?:\\+(?:u\w{4}|U\w{8}|x\w\w|\d{3})|%\w\w){1,4})`)
		default:
			pattern.WriteString(quoted)
		}
	}
	compiled, err := regexp.Compile(pattern.String())
	if err != nil { // the value is too long, and its lines and words are secrets of their own
		return nil
	}
	return compiled.FindAllStringIndex(text, -1)
}

// ellipsis marks where swath has shortened a text. Workers do that to an error before the coordinator has it, and stored texts are short already.
const ellipsis = "…"

// cutsIn returns the places of the ellipses, with the spaces around those of [sweeps.BriefError].
func cutsIn(text string) [][]int {
	return append(indexAll(text, ellipsis), indexAll(text, " "+ellipsis+" ")...)
}

// findCut finds the beginning of a value before an ellipsis, and its end after one.
func findCut(text, value string, cuts [][]int) (places [][]int) {
	for _, at := range cuts {
		before, after := text[max(0, at[0]-minSecretLength):at[0]], text[at[1]:min(len(text), at[1]+minSecretLength)]
		isNear := strings.Contains(value, before) || strings.Contains(value, after)
		for n := minSecretLength; isNear && n < len(value); n++ {
			if strings.HasSuffix(text[:at[0]], value[:n]) {
				places = append(places, []int{at[0] - n, at[0]})
			}
			if strings.HasPrefix(text[at[1]:], value[len(value)-n:]) {
				places = append(places, []int{at[1], at[1] + n})
			}
		}
	}
	return places
}

// findRandomAtCuts finds random text beside an ellipsis, where the cut may have removed what shows a token's form.
func findRandomAtCuts(text string, cuts [][]int) (found []occurrence) {
	isInToken := func(r rune) bool { return r < utf8.RuneSelf && (isWordByte(byte(r)) || strings.ContainsRune("+/-", r)) }
	for _, at := range cuts {
		from, to := len(strings.TrimRightFunc(text[:at[0]], isInToken)), len(text)-len(strings.TrimLeftFunc(text[at[1]:], isInToken))
		for _, o := range []occurrence{{from: from, to: at[0]}, {from: at[1], to: to}} {
			if o.to-o.from >= minUniqueLength && looksRandom(text[o.from:o.to]) {
				found = append(found, o)
			}
		}
	}
	return found
}

// HideInParams hides the secrets that results lose.
func (s Secrets) HideInParams(p sweeps.Params) sweeps.Params {
	s = s.For(InResults)
	if len(s) == 0 {
		return p
	}
	hidden := mapStrings(p, s.Hide)
	for _, v := range s {
		if value, has := p[v.name]; has && v.isSecretNumber() && sweeps.FormatValue(value) == v.value {
			hidden[v.name] = v.placeholder()
		}
	}
	return hidden
}

// HideInAnswer is [Secrets.Hide] for a field of an answer. A field that is only a name or a value is a result, and any other is free text.
func (s Secrets) HideInAnswer(field string) string {
	shown := s.Hide(field)
	if shown != field && !strings.ContainsAny(field, " \n=:,;\"'"+ellipsis) {
		return s.For(InResults).Hide(field)
	}
	return shown
}

var jsonString = lazyregexp.New(`"(?:\\.|[^"\\])*"`)

// HideInJSON is [Secrets.HideInAnswer] for the strings of a JSON text.
func (s Secrets) HideInJSON(text []byte) []byte {
	if len(s) == 0 {
		return text
	}
	return jsonString().ReplaceAllFunc(text, func(quoted []byte) []byte {
		plain := string(quoted[1 : len(quoted)-1])
		if strings.Contains(plain, `\`) && json.Unmarshal(quoted, &plain) != nil {
			return quoted
		}
		if shown := s.HideInAnswer(plain); shown != plain {
			return sweeps.AppendJSON(nil, shown)
		}
		return quoted
	})
}

// maxHeldBack is more than the length of a private key, in bytes.
const maxHeldBack = 16 << 10

// HideInStream is [Secrets.Hide] for a piece of a stream. It holds back an unfinished line or private key, which may be the beginning of a secret.
func (s Secrets) HideInStream(piece []byte) (shown, heldBack []byte) {
	if len(s) == 0 {
		return piece, nil
	}
	text := string(piece)
	end := strings.LastIndexAny(text, "\r\n") + 1
	if key := strings.LastIndex(text[:end], "-----BEGIN"); key > strings.LastIndex(text[:end], "-----END") && len(text)-key < maxHeldBack {
		end = key
	}
	end = max(end, len(text)-maxHeldBack)
	found := slices.DeleteFunc(s.find(text), func(o occurrence) bool { return o.from >= end })
	if len(found) > 0 {
		end = max(end, found[len(found)-1].to)
	}
	return []byte(replaceOccurrences(text[:end], found, secret.placeholder)), piece[end:]
}

// The sizes of the largest files in which secrets are hidden, in bytes.
const (
	MaxFilteredFile       = 8 << 20
	maxFilteredBinaryFile = 1 << 20
)

// HideInContent returns an artifact, or a file of a checkpoint, without the secrets. A binary file that has one must be left out, because a
// replacement would corrupt it. leftOutFor then describes that secret.
func (s Secrets) HideInContent(content []byte) (shown []byte, leftOutFor string) {
	s = slices.Clone(s.For(InFiles))
	for i := range s {
		s[i].isInFile = true
	}
	switch isText := utf8.Valid(content) && !bytes.ContainsRune(content, 0); {
	case isText && len(content) <= MaxFilteredFile:
		return []byte(s.Hide(string(content))), ""
	case len(content) > maxFilteredBinaryFile:
		return content, ""
	}

	// Weights would have short texts by chance.
	texts := bytes.FieldsFunc(content, func(r rune) bool { return r == utf8.RuneError || (r != '\n' && !unicode.IsPrint(r)) })
	texts = slices.DeleteFunc(texts, func(text []byte) bool { return len(text) < minSecretLength })
	switch found := s.find(string(bytes.Join(texts, []byte("\x00 ")))); {
	case len(found) == 0:
		return content, ""
	case found[0].secret.name == "":
		return nil, "a secret"
	default:
		return nil, "the private value of " + found[0].secret.name
	}
}

var notInVariable = lazyregexp.New(`\W+`)

// HideInCommand returns words of a recorded command or environment that refer to variables, instead of having private values and named secrets.
func (s Secrets) HideInCommand(words []string) (hidden []string) {
	reference := func(v secret) string {
		if v.name == "" {
			return v.placeholder()
		}
		return "${envvar:" + strings.ToUpper(strings.Trim(notInVariable().ReplaceAllString(v.name, "_"), "_")) + "}"
	}
	inWords := s.ForSource()
	for _, word := range words {
		isSetByWord := func(v secret) bool { return v.isVariable && strings.HasPrefix(word, v.prefix) } // the recorded value may have expanded macros
		if i := slices.IndexFunc(s, isSetByWord); i >= 0 {
			word = s[i].prefix + reference(s[i])
		}
		hidden = append(hidden, inWords.replace(word, reference))
	}
	return hidden
}
