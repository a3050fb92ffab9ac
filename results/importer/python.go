package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
)

// parsePythonValue parses a dict as Python prints it, or JSON, which is nearly the same. The values have the types
// that encoding/json returns.
func parsePythonValue(text string) (any, error) {
	p := &pythonReader{rest: text}
	v, err := p.parseValue(0)
	if err == nil && p.skipSpace() != "" {
		err = errors.New("text follows the value")
	}
	if err != nil {
		return nil, fmt.Errorf("it is not a Python dict: %w", err)
	}
	return v, nil
}

type pythonReader struct{ rest string }

// skipSpace skips white space, and returns the rest of the text.
func (p *pythonReader) skipSpace() string {
	p.rest = strings.TrimLeft(p.rest, " \t\r\n")
	return p.rest
}

// consume consumes the next character, after white space, if it is c.
func (p *pythonReader) consume(c byte) bool {
	if rest := p.skipSpace(); rest != "" && rest[0] == c {
		p.rest = rest[1:]
		return true
	}
	return false
}

// maxDepth limits the depth of nested values.
const maxDepth = 100

func (p *pythonReader) parseValue(depth int) (any, error) {
	rest := p.skipSpace()
	if rest == "" {
		return nil, errors.New("it ends early")
	}
	if depth > maxDepth {
		return nil, errors.New("it is nested too deeply")
	}
	switch rest[0] {
	case '{':
		p.rest = rest[1:]
		group := map[string]any{}
		for !p.consume('}') {
			key, err := p.parseValue(depth + 1)
			if err != nil {
				return nil, err
			}
			if !p.consume(':') {
				return nil, fmt.Errorf("a colon is missing after %v", key)
			}
			if group[fmt.Sprint(key)], err = p.parseValue(depth + 1); err != nil {
				return nil, err
			}
			if !p.consume(',') && !strings.HasPrefix(p.skipSpace(), "}") {
				return nil, fmt.Errorf("a comma is missing after the value of %v", key)
			}
		}
		return group, nil
	case '[', '(':
		end := map[byte]byte{'[': ']', '(': ')'}[rest[0]]
		p.rest = rest[1:]
		list := []any{}
		for !p.consume(end) {
			v, err := p.parseValue(depth + 1)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
			if !p.consume(',') && !strings.HasPrefix(p.skipSpace(), string(end)) {
				return nil, errors.New("a comma is missing in a list")
			}
		}
		return list, nil
	case '\'', '"':
		return p.parseString(rest[0])
	}
	word := rest
	if i := strings.IndexAny(rest, ",:]}) \t\r\n"); i >= 0 {
		word = rest[:i]
	}
	p.rest = rest[len(word):]
	switch word {
	case "True", "true":
		return true, nil
	case "False", "false":
		return false, nil
	case "None", "null":
		return nil, nil
	}
	n, ok := asNumber(word)
	switch {
	case !ok:
		return nil, fmt.Errorf("%s is not a value", word)
	case math.IsNaN(n) || math.IsInf(n, 0):
		return word, nil
	}
	return json.Number(word), nil
}

// parseString parses a string that begins with the given quote.
func (p *pythonReader) parseString(quote byte) (string, error) {
	var b strings.Builder
	for rest := p.rest[1:]; rest != ""; {
		if rest[0] == quote {
			p.rest = rest[1:]
			return b.String(), nil
		}
		if c, ok := surrogatePair(rest); ok {
			b.WriteRune(c)
			rest = rest[len(`\ud83d\ude00`):]
			continue
		}
		c, _, tail, err := strconv.UnquoteChar(rest, quote)
		switch {
		case err != nil && rest[0] == '\\' && len(rest) > 1: // an escaped quote of the other kind, or JSON's \/
			c = rune(rest[1])
			tail = rest[2:]
		case err != nil:
			return "", fmt.Errorf("a string is invalid: %w", err)
		}
		b.WriteRune(c)
		rest = tail
	}
	return "", errors.New("a string has no closing quote")
}

// surrogatePair decodes the two escapes with which JSON writes a character such as an emoji, if text starts with them.
func surrogatePair(text string) (c rune, ok bool) {
	var high, low rune
	if !strings.HasPrefix(text, `\u`) {
		return 0, false
	}
	_, err := fmt.Sscanf(text, `\u%4x\u%4x`, &high, &low)
	c = utf16.DecodeRune(high, low)
	return c, err == nil && c > 0xffff
}
