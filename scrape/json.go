package scrape

import (
	"encoding/json"
	"strings"
)

// This file parses JSON, and dictionaries as Python prints them. Package encoding/json rejects those, as well as NaN and documents
// that are cut off.

// node is an object, an array or a scalar of a document.
type node struct {
	key      string // in its object; empty in an array
	kind     byte   // { or [ or ", or 0 for any other scalar
	text     string // of a scalar, without quotes
	children []node
}

// nextToken returns the token at or behind an offset: a bracket, a comma, a colon, a string with its quotes, or a bare scalar such as
// np.float64(0.3). It is empty at the end of the text. ok is false if a string or a parenthesis does not end on its line.
func nextToken(text string, from int) (token string, end int, ok bool) {
	for from < len(text) && isSpace(text[from]) {
		from++
	}
	if from == len(text) {
		return "", from, true
	}
	first := text[from]
	if strings.IndexByte("{}[],:", first) >= 0 {
		return text[from : from+1], from + 1, true
	}
	quoted, depth := first == '"' || first == '\'', 0
	for end = from; end < len(text) && text[end] != '\n'; end++ {
		switch c := text[end]; {
		case quoted && c == '\\':
			end++
		case quoted && c == first && end > from:
			return text[from : end+1], end + 1, true
		case quoted:
		case c == '(' || c == '<':
			depth++
		case c == ')' || c == '>':
			depth--
		case depth == 0 && (isSpace(c) || strings.IndexByte("{}[],:", c) >= 0):
			return text[from:end], end, true
		}
	}
	end = min(end, len(text))
	return text[from:end], end, !quoted && depth == 0
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\n' }

// syntax is the state of a document's tokens so far.
type syntax struct {
	Open string `json:"open,omitempty"` // the brackets that are not closed yet
	// Last is the last token if it is a mark. Otherwise it is k for a key, " for a string and v for another value.
	Last byte `json:"last,omitempty"`
}

// maxDepth bounds the nesting of a document.
const maxDepth = 16

// advance reads the tokens of a line until the document ends. It returns the offset behind them, and reports whether they are valid.
func (x *syntax) advance(line string) (end int, ok bool) {
	for {
		token, next, ok := nextToken(line, end)
		if token == "" || !ok {
			return next, ok
		}
		c, inObject := token[0], strings.HasSuffix(x.Open, "{")
		isKey := inObject && (x.Last == '{' || x.Last == ',')
		isElement := !inObject && (x.Last == 0 || x.Last == '[' || x.Last == ',')
		isValue := x.Last == ':' || isElement
		complete := x.Last == 'v' || x.Last == '"'
		switch c {
		case '{', '[':
			ok, x.Open = isValue && len(x.Open) < maxDepth, x.Open+token
		case '}', ']':
			if ok = x.Open != "" && inObject == (c == '}') && x.Last != 'k' && x.Last != ':'; ok {
				x.Open, c = x.Open[:len(x.Open)-1], 'v'
			}
		case ',':
			ok = complete
		case ':':
			ok = x.Last == 'k'
		case '"', '\'':
			ok, c = isKey || isValue || x.Last == '"', '"' // Python continues a long string on the next line
		default:
			ok, c = isValue || (isKey && !isLetter(c)), 'v'
		}
		if isKey && token != "}" {
			c = 'k'
		}
		x.Last, end = c, next
		if !ok || x.Open == "" {
			return end, ok
		}
	}
}

// parseDocument returns the document whose tokens [syntax.advance] has accepted. Brackets that are still open at the end count as closed.
func parseDocument(text string) node {
	at := 0
	next := func() (token string) {
		token, at, _ = nextToken(text, at)
		return token
	}
	var value func(token string) node
	value = func(token string) (n node) {
		if token != "{" && token != "[" {
			return parseScalar(token)
		}
		n.kind = token[0]
		for key, due := "", true; ; {
			switch token = next(); {
			case token == "" || token == "}" || token == "]":
				return n
			case token == ",":
				due = true
			case !due: // the rest of a string
			case n.kind == '{':
				key, _ = parseScalar(token).text, next()
				token = next()
				fallthrough
			default:
				child := value(token)
				child.key, due = key, false
				n.children = append(n.children, child)
			}
		}
	}
	return value(next())
}

func parseScalar(token string) node {
	if token == "" || (token[0] != '"' && token[0] != '\'') {
		return node{text: token}
	}
	text := token[1 : len(token)-1]
	if strings.Contains(text, `\`) {
		_ = json.Unmarshal([]byte(token), &text) // a string in Python's syntax keeps its escapes
	}
	return node{kind: '"', text: text}
}

func (n *node) isScalar() bool { return n.kind == 0 || n.kind == '"' }
