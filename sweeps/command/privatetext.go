package command

import (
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
		return !isRandomRun(run) || (isPath && len(run) < minRandomLength)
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

// privateParts returns what a script may print of a private text: all of it, a line, a word, the value of an assignment, or a random part.
func privateParts(name, text string) (found Secrets) {
	text = macroPattern().ReplaceAllString(text, " ")
	parts := slices.AppendSeq([]string{text}, strings.Lines(text))
	for word := range strings.FieldsSeq(text) {
		if !strings.HasPrefix(word, "--") && strings.HasPrefix(word, "-") { // as in mysql -pVALUE
			word = word[min(2, len(word)):]
		}
		_, value, _ := strings.Cut(word, "=")
		word, value = strings.Trim(word, `"';,`), strings.Trim(value, `"';,`)
		parts = append(append(parts, word, value), randomRuns(word)...)
	}
	for _, part := range parts {
		part = strings.TrimSpace(part)
		if len(part) < minUniqueLength || isPlain(part) || HasPlaceholder(part) {
			continue
		}
		scope := InFreeText
		if !strings.ContainsAny(part, " \n") && looksRandom(part) {
			scope = InFiles
		}
		found = append(found, secret{name: name, value: part, scope: scope})
	}
	return found
}

// privateSetup returns the parts of a setup, and its commands as a worker quotes them in a log and in an error.
func privateSetup(setup []string) (found Secrets) {
	commands := []string{strings.Join(setup, "; ")}
	for _, item := range setup {
		for line := range strings.Lines(item) {
			commands = append(append(commands, line), setupSeparator().Split(line, -1)...)
			for _, separator := range setupSeparator().FindAllStringIndex(line, -1) {
				commands = append(commands, line[separator[1]:])
			}
		}
	}
	for _, text := range commands {
		if text = strings.TrimSpace(text); text != "" && text != RedactedValue {
			found = append(append(found, privateParts("", text)...),
				secret{prefix: "+ ", value: text, scope: InFiles, isLocal: true},
				secret{prefix: " ", value: "(" + text + ")", scope: InFiles, isLocal: true})
		}
	}
	return found
}
