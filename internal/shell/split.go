package shell

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/internal/lazyregexp"
)

// Line is a simple command.
type Line struct {
	Env       map[string]string // the assignments before the first word
	Words     []string
	Variables []string // the names of the variables that it reads
}

// The errors of [Split] for what only a shell can run. Each has its remedy.
var (
	errSeveralCommands = errors.New("it has several commands; hint: keep only the one that trains, and move preparations to `setup`")
	errRedirection     = errors.New("it has a pipe or a redirection; hint: remove it, because swath records the output of each trial")
	errSubstitution    = errors.New("it has a command substitution; hint: write its result instead")
	errParenthesis     = errors.New("it has a parenthesis outside quotes; hint: quote that argument")
	errOpenQuote       = errors.New("a quote is not closed; hint: close it")
)

const maxLength = 1 << 20

// ErrTooLong is the error of [Split] for a line that no system could run.
var ErrTooLong = errors.New("it is longer than 1 MiB; hint: put long values into a file that the script reads")

// masked stands for a character without a meaning in [splitter.syntax].
const masked = '"'

var (
	assignment   = lazyregexp.New(`^[A-Za-z_]\w*=`)
	variableName = lazyregexp.New(`^(?:[A-Za-z_]\w*|[\d@*#?$!-])`)
	// glob matches what a shell expands to file names or alternatives. Brackets at the start of a word or a value are a list, as in Hydra.
	glob = lazyregexp.New(`[*?]|^[^=[]+\[[^=]*\][^=]*$|^[^=]*\{.*(?:,|\.\.).*\}`)
)

// Split splits a command line into words as a shell does, but runs and expands nothing. variable returns the text that stands for $NAME, and
// ~ stands for $HOME. It differs from a shell in these ways, so that a line can be pasted into YAML:
//
//   - ${…} stays as it is, unless isVariable, which may be nil, accepts its content. That function also gets the words before this one.
//   - A backslash between spaces continues the line, because YAML folds line breaks.
//   - A backslash before a letter, a digit, a dot or an underscore stays, as in a Windows path.
//   - ~ is also the home directory after the = of an option.
func Split(text string, variable func(name string) (string, error), isVariable func(name string, before []string) bool) (Line, error) {
	if len(text) > maxLength {
		return Line{}, ErrTooLong
	}
	s := splitter{rest: strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), variable: variable, isVariable: isVariable, line: Line{Env: map[string]string{}}}
	for s.rest != "" {
		if err := s.readPart(); err != nil {
			return Line{}, err
		}
	}
	err := s.endWord()
	return s.line, err
}

type splitter struct {
	rest         string
	variable     func(name string) (string, error)
	line         Line
	isVariable   func(name string, before []string) bool
	hasOpenBrace bool // a search for a closing brace has failed; repeating it would take quadratic time
	hasValue     bool // the word has an = after its first character
	word         []byte
	syntax       []byte // the word so far, with masked in place of each part that is quoted or expanded
}

func (s *splitter) next() rune {
	r, size := utf8.DecodeRuneInString(s.rest)
	s.rest = s.rest[size:]
	return r
}

func (s *splitter) addMasked(text string) {
	s.word = append(s.word, text...)
	s.syntax = append(s.syntax, masked)
}

// readPart reads one character outside quotes, with all that it begins.
func (s *splitter) readPart() error {
	r := s.next()
	isWordStart := len(s.syntax) == 0
	beginsPath := s.hasValue && bytes.ContainsAny(s.syntax[len(s.syntax)-1:], "=:")
	endsName := s.rest == "" || strings.ContainsAny(s.rest[:1], "/ \t\n")
	switch {
	case r == '\n' && len(s.line.Words)+len(s.line.Env) == 0 && isWordStart: // after a comment
	case r == '\n' && strings.HasPrefix(strings.TrimSpace(s.rest), "#"):
		s.rest = strings.TrimSpace(s.rest)
		return s.endWord()
	case r == ' ', r == '\t':
		return s.endWord()
	case r == '#' && isWordStart:
		comment, _, _ := strings.Cut(s.rest, "\n")
		s.rest = s.rest[len(comment):]
	case r == '\n', r == ';', r == '&':
		return errSeveralCommands
	case r == '|', r == '<', r == '>':
		return errRedirection
	case r == '(', r == ')':
		return errParenthesis
	case r == '`':
		return errSubstitution
	case r == '\\':
		s.readEscape()
	case r == '\'':
		text, rest, isClosed := strings.Cut(s.rest, "'")
		if !isClosed {
			return errOpenQuote
		}
		s.addMasked(text)
		s.rest = rest
	case r == '"':
		return s.readDoubleQuoted()
	case r == '$':
		return s.readDollar()
	case r == '~' && endsName && (isWordStart || beginsPath):
		return s.addVariable("HOME")
	default:
		s.word = utf8.AppendRune(s.word, r)
		s.hasValue = s.hasValue || (r == '=' && !isWordStart)
		s.syntax = utf8.AppendRune(s.syntax, r)
	}
	return nil
}

func (s *splitter) readEscape() {
	if s.rest == "" {
		return
	}
	isWordStart := len(s.syntax) == 0
	switch r := s.next(); {
	case r == '\n', r == ' ' && isWordStart: // the line continues
	case unicode.IsLetter(r), unicode.IsDigit(r), r == '.', r == '_':
		s.addMasked(`\` + string(r))
	default:
		s.addMasked(string(r))
	}
}

func (s *splitter) readDoubleQuoted() error {
	s.addMasked("")
	for s.rest != "" {
		switch r := s.next(); {
		case r == '"':
			return nil
		case r == '`':
			return errSubstitution
		case r == '$':
			if err := s.readDollar(); err != nil {
				return err
			}
		case r == '\\' && strings.HasPrefix(s.rest, "\n"):
			s.next()
		case r == '\\' && strings.IndexAny(s.rest, "$`\"\\") == 0:
			s.word = utf8.AppendRune(s.word, s.next())
		default:
			s.word = utf8.AppendRune(s.word, r)
		}
	}
	return errOpenQuote
}

func (s *splitter) readDollar() error {
	if strings.HasPrefix(s.rest, "(") {
		return errSubstitution
	}
	if strings.HasPrefix(s.rest, "{") || strings.HasPrefix(s.rest, "${") {
		braces := ""
		if !s.hasOpenBrace {
			braces = s.rest[:endOfBraces(s.rest)]
		}
		s.hasOpenBrace = braces == ""
		s.rest = s.rest[len(braces):]
		if name := strings.Trim(braces, "{}"); s.isVariable != nil && s.isVariable(name, s.line.Words) {
			return s.addVariable(name)
		}
		s.addMasked("$" + braces)
		return nil
	}
	name := variableName().FindString(s.rest)
	if name == "" {
		s.addMasked("$")
		return nil
	}
	s.rest = s.rest[len(name):]
	return s.addVariable(name)
}

// endOfBraces returns the position after the brace that closes the first one; 0 if none does.
func endOfBraces(text string) int {
	depth := 0
	for i, r := range text {
		switch r {
		case '{':
			depth++
		case '}':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}
	return 0
}

func (s *splitter) addVariable(name string) error {
	text, err := s.variable(name)
	s.line.Variables = append(s.line.Variables, name)
	s.addMasked(text)
	return err
}

func (s *splitter) endWord() error {
	word, syntax := string(s.word), string(s.syntax)
	s.word, s.syntax, s.hasValue = nil, nil, false
	switch {
	case syntax == "": // no word has begun
	case s.line.Words == nil && assignment().MatchString(syntax):
		name, value, _ := strings.Cut(word, "=")
		s.line.Env[name] = value
	case glob().MatchString(syntax):
		return fmt.Errorf("%s is a pattern that a shell expands; hint: list its matches, or quote it if the script expands it", word)
	default:
		s.line.Words = append(s.line.Words, word)
	}
	return nil
}
