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
	quoted := first == '"' || first == '\''
	depth := 0
	for end = from; end < len(text) && text[end] != '\n'; end++ {
		switch c := text[end]; {
		case quoted && c == '\\':
			end++
		case quoted && c == first && end > from:
			return text[from : end+1], end + 1, true
		case quoted: // marks mean nothing in a string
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
		tokenKind := token[0]
		inObject := strings.HasSuffix(x.Open, "{")
		isKey := inObject && (x.Last == '{' || x.Last == ',')
		isElement := !inObject && (x.Last == 0 || x.Last == '[' || x.Last == ',')
		isValue := x.Last == ':' || isElement
		followsValue := x.Last == 'v' || x.Last == '"'
		switch tokenKind {
		case '{', '[':
			ok = isValue && len(x.Open) < maxDepth
			x.Open += token
		case '}', ']':
			ok = x.Open != "" && inObject == (tokenKind == '}') && x.Last != 'k' && x.Last != ':'
			if ok {
				x.Open = x.Open[:len(x.Open)-1]
				tokenKind = 'v'
			}
		case ',':
			ok = followsValue
		case ':':
			ok = x.Last == 'k'
		case '"', '\'':
			ok = isKey || isValue || x.Last == '"' // Python continues a long string on the next line
			tokenKind = '"'
		default:
			ok = isValue || (isKey && !isLetter(tokenKind))
			tokenKind = 'v'
		}
		if isKey && token != "}" {
			tokenKind = 'k'
		}
		x.Last = tokenKind
		end = next
		if !ok || x.Open == "" {
			return end, ok
		}
	}
}

// parseDocument returns the document whose tokens [syntax.advance] has accepted. Brackets that are still open at the end count as closed.
func parseDocument(text string) node {
	p := documentParser{text: text}
	return p.parseValue(p.takeToken())
}

type documentParser struct {
	text   string
	offset int
}

func (p *documentParser) takeToken() (token string) {
	token, p.offset, _ = nextToken(p.text, p.offset)
	return token
}

// parseValue parses the value whose first token was just taken.
func (p *documentParser) parseValue(first string) node {
	if first != "{" && first != "[" {
		return parseScalar(first)
	}
	n := node{kind: first[0]}
	expectsMember := true
	for {
		switch token := p.takeToken(); {
		case token == "" || token == "}" || token == "]":
			return n
		case token == ",":
			expectsMember = true
		case !expectsMember: // the rest of a string
		default:
			key := ""
			if n.kind == '{' {
				key = parseScalar(token).text
				p.takeToken() // the colon
				token = p.takeToken()
			}
			child := p.parseValue(token)
			child.key = key
			n.children = append(n.children, child)
			expectsMember = false
		}
	}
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
