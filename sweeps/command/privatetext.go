package command

import (
	"cmp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// The values of env and the text of setup are private, whatever they look like. Their look only decides how far they are hidden in other text.

var (
	macroPattern = lazyregexp.New(`\$\{[^{}]*\}`)
	// plainPattern matches a word, a path, a file name, an option and a variable, which other text may well have for reasons of its own.
	plainPattern = lazyregexp.New(`^(\p{L}+|(~|\.{0,2})/\S*|[\w.-]+(/[\w.-]*)+|[\w-]+\.[a-z]{1,4}|--[\w-]+|\$\w+)$`)
	// runPattern matches letters and digits, with the symbols between them that passwords have and names lack.
	runPattern      = lazyregexp.New(`[A-Za-z\d]+(?:[!@#$%^&*+?~"'\\]+[A-Za-z\d]+)*`)
	piecePattern    = lazyregexp.New(`[A-Z]?[a-z]+|[A-Z]+|\d+|.`)
	syllablePattern = lazyregexp.New(`(?i)^(([^aeiouy]h?){0,3}[aeiouy]+)+([^aeiouy]h?){0,3}$`)
	hexPattern      = lazyregexp.New(`^[\da-fA-F-]{20,}$`)

	// labelNamePattern matches the names of variables whose values a model's files need, even if they look random.
	labelNamePattern = lazyregexp.New(`(?i)(^|_)(rev|revision|commit|sha|version|model|name)$`)

	setupSeparator = lazyregexp.New(`;|&&|\n| #`)
)

// minRandomLength is the length from which text can look random although it has few pieces, or is a part of a path.
const minRandomLength = 16

// isRandomRun tells Qq7Zr1Tt5 from ResNet50v2 and GPT2LMHeadModel, by the pieces that cannot be pronounced.
func isRandomRun(run string) bool {
	pieces := piecePattern().FindAllString(run, -1)
	noisyPieces, noise := 0, 0
	for _, piece := range pieces {
		if len(piece) < 3 || !syllablePattern().MatchString(piece) {
			noisyPieces, noise = noisyPieces+1, noise+len(piece)
		}
	}
	switch {
	case len(run) < minUniqueLength:
		return false
	case len(run) < minRandomLength:
		return noisyPieces >= 5 || (noisyPieces == 4 && 2*noise >= len(run))
	}
	return noisyPieces >= 5 || 3*noise >= len(run) || 3*len(pieces) > len(run)
}

// randomRuns returns the parts of a word that look random.
func randomRuns(word string) []string {
	if hexPattern().MatchString(word) {
		return []string{word}
	}
	isPath := strings.HasPrefix(word, "/")
	return slices.DeleteFunc(runPattern().FindAllString(word, -1), func(run string) bool {
		isUsualInPath := len(run) < minRandomLength || hexPattern().MatchString(run)
		return !isRandomRun(run) || (isPath && isUsualInPath)
	})
}

func looksRandom(word string) bool { return len(randomRuns(word)) > 0 }

func isPlain(text string) bool {
	return (isNumber(text) || plainPattern().MatchString(text)) && !looksRandom(text)
}

// IsPrivateValue reports whether only the owner of a sweep gets the value of a variable in env.
func IsPrivateValue(name, value string) bool {
	saysNothing := macroPattern().ReplaceAllString(value, "") == "" || isNumber(value) || isBoolean(value)
	return !saysNothing || IsSecretVariable(name, value)
}

// privateParts returns what a script may print of a private text: all of it, a line, a word, or a part of a word.
func privateParts(name, text string) (found Secrets) {
	text = macroPattern().ReplaceAllString(text, " ")
	parts := slices.AppendSeq([]string{text}, strings.Lines(text))
	for word := range strings.FieldsSeq(text) {
		if HasPlaceholder(text) { // the original text has given the words
			break
		}
		if !strings.HasPrefix(word, "--") && strings.HasPrefix(word, "-") { // as in mysql -pVALUE
			word = word[min(2, len(word)):]
		}
		_, value, _ := strings.Cut(word, "=")
		word, value = strings.Trim(word, `"';,`), strings.Trim(value, `"';,`)
		parts = append(append(parts, word, value), randomRuns(word)...)
		if !isPlain(word) { // a script may parse it
			parts = append(parts, strings.FieldsFunc(cmp.Or(value, word), func(r rune) bool { return strings.ContainsRune(`"',:;=@{}[]`, r) })...)
		}
	}
	for _, part := range parts {
		part = strings.TrimSpace(part)
		if len(part) < minUniqueLength || isPlain(part) || part == RedactedValue {
			continue
		}
		scope := InFreeText
		if !strings.ContainsAny(part, " \n") && looksRandom(part) && !labelNamePattern().MatchString(name) {
			scope = InFiles
		}
		found = append(found, secret{name: name, value: part, scope: scope})
	}
	return found
}

// privateSetup returns the parts of a setup, and its commands as a worker quotes them in a log and in an error.
func privateSetup(setup []string) (found Secrets) {
	addQuoted := func(text string) {
		if text != "" && text != RedactedValue {
			found = append(found, secret{prefix: "+ ", value: text, scope: InFiles, isLocal: true},
				secret{prefix: " ", value: "(" + text + ")", scope: InFiles, isLocal: true})
		}
	}
	for _, item := range setup {
		found = append(found, privateParts("", item)...)
		for _, text := range setupSeparator().Split(item, -1) {
			found = append(found, privateParts("", text)...)
			addQuoted(strings.TrimSpace(text))
		}
		// A worker quotes the rest of an item at once, from the first command that it does not understand.
		for _, separator := range append(setupSeparator().FindAllStringIndex(item, -1), []int{0, 0}) {
			rest := strings.TrimSpace(item[separator[1]:])
			line, _, _ := strings.Cut(rest, "\n")
			addQuoted(rest)
			addQuoted(line)
			if len(line) >= minUniqueLength && line != RedactedValue { // an error ends with the last line of the log
				found = append(found, secret{prefix: ": ", value: strings.TrimSpace(line), scope: InFiles, isLocal: true})
			}
		}
	}
	return found
}
