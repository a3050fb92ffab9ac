package columns

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"swath/sweeps"
)

// A token is the text of a value: the JSON of a parameter, or the string of a field. A column begins as a dictionary of tokens, with a
// code for each trial. A parameter whose numbers are mostly distinct is then converted to plain numbers.

// columnBuilder is a column of strings, of JSON, or of integers, while the batch is built.
type columnBuilder struct {
	key         Key
	path        []string
	jsonPrefix  string   // the quoted name and the colon before a parameter's value; empty if JSON may spell the name in other ways
	codes       []uint32 // positions in tokens plus 1; 0 for none
	tokens      []string
	shortTokens []uint64 // the first tokens as numbers, see packShortToken
	codeByToken map[string]uint32
	numbers     []int64 // the values of a field or parameter that has numbers
	texts       []byte  // of a field that has a text for each trial, one after the other
	ends        []uint32

	// numericKind is Int or Float once nearly every trial has a different number. Then numbers has the values, and tokens
	// only the first one. hasMixedKinds says that not all values are numbers of one kind, so that no further attempt is made.
	numericKind   Kinds
	hasMixedKinds bool
}

// When a parameter has this many distinct values, add decides whether to store numbers. At fewTokens it does so only if
// hardly any value came twice.
const (
	fewTokens  = 256
	manyTokens = 1024
)

// add sets the value of the latest trial. rows is the number of trials so far.
func (e *columnBuilder) add(rows int, token []byte) {
	if e.numericKind != 0 {
		if n, ok := parseNumber(token, e.numericKind); ok {
			e.setNumber(rows, n)
			return
		}
		e.convertToTokens()
	}
	e.setCode(rows, e.internToken(token))
	n := len(e.tokens)
	isMostlyDistinct := (n == manyTokens && rows < 2*n) || (n == fewTokens && rows < n+n/32)
	if isMostlyDistinct && e.key.Space == Param && !e.hasMixedKinds {
		e.convertToNumbers()
	}
}

// addFast adds the value at the beginning of p if it is a usual one: a short value that was seen before, or a float
// in a numeric column. It returns the value's length, or 0 if it added nothing.
func (e *columnBuilder) addFast(rows int, p []byte) int {
	if e.numericKind == Float {
		f, n := parseDecimal(p)
		if n > 0 {
			e.setNumber(rows, int64(floatBits(f)))
		}
		return n
	}
	if e.numericKind != 0 || len(p) < 8 {
		return 0
	}

	// Find the first comma or closing brace in eight bytes at once: XOR makes it a zero byte, and (x-each)&^x sets the top bit of that.
	const each = 0x0101010101010101
	word := binary.LittleEndian.Uint64(p)
	comma, brace := word^','*each, word^'}'*each
	n := bits.TrailingZeros64(((comma-each)&^comma|(brace-each)&^brace)&(0x80*each)) / 8
	if n == 8 {
		return 0
	}
	short := word&(1<<(8*n)-1) | uint64(n)<<56 // as in packShortToken
	code := 0
	for i, s := range e.shortTokens { // no early exit: a mispredicted branch takes more time than the other comparisons
		if s == short {
			code = i + 1
		}
	}
	if code == 0 {
		return 0
	}
	e.setCode(rows, uint32(code))
	return n
}

// setCode sets the code of the latest trial. rows is the number of trials so far.
func (e *columnBuilder) setCode(rows int, code uint32) {
	for len(e.codes) < rows {
		e.codes = append(e.codes, 0)
	}
	e.codes[rows-1] = code
}

// internToken returns the position of a token plus 1, and adds a new token. Short tokens are compared first, because most
// parameters have few values, and short ones.
func (e *columnBuilder) internToken(token []byte) uint32 {
	short := packShortToken(token)
	if short != 0 {
		for i, s := range e.shortTokens {
			if s == short {
				return uint32(i + 1)
			}
		}
	} else if n := len(e.codes); n > 0 && e.codes[n-1] > 0 && e.tokens[e.codes[n-1]-1] == string(token) {
		return e.codes[n-1]
	}
	code := e.codeByToken[string(token)]
	if code == 0 {
		if e.codeByToken == nil {
			e.codeByToken = map[string]uint32{}
		}
		e.tokens = append(e.tokens, string(token))
		code = uint32(len(e.tokens))
		e.codeByToken[e.tokens[code-1]] = code
		if len(e.shortTokens) < maxShorts {
			e.shortTokens = append(e.shortTokens, short)
		}
	}
	return code
}

// maxShorts is the number of tokens up to which comparing one after the other is faster than a map.
const maxShorts = 16

// packShortToken packs a token of up to 7 bytes into a number; 0 for a longer one.
func packShortToken(token []byte) uint64 {
	if len(token) > 7 {
		return 0
	}
	n := uint64(len(token)) << 56
	for i, c := range token {
		n |= uint64(c) << (8 * i)
	}
	return n
}

// setNumber sets the number of the latest trial. rows is the number of trials so far.
func (e *columnBuilder) setNumber(rows int, n int64) {
	e.pad(rows)
	e.numbers[rows-1] = n
}

// pad extends numbers to this many trials. The added trials have no number.
func (e *columnBuilder) pad(rows int) {
	for len(e.numbers) < rows {
		e.numbers = append(e.numbers, missingMarker(e.numericKind))
	}
}

// missingMarker returns the number that marks a trial without a value.
func missingMarker(k Kinds) int64 {
	if k == Float {
		return missingFloat
	}
	return missingInt
}

// convertToNumbers replaces the tokens by numbers, if all of them are numbers of one kind.
func (e *columnBuilder) convertToNumbers() {
	kind := kindOf(e.tokens[0])
	numbers := make([]int64, len(e.tokens))
	for i, token := range e.tokens {
		n, ok := parseNumber([]byte(token), kind)
		if !ok {
			e.hasMixedKinds = true
			return
		}
		numbers[i] = n
	}
	e.numericKind = kind
	for i, code := range e.codes {
		if code > 0 {
			e.setNumber(i+1, numbers[code-1])
		}
	}
	e.codes = e.codes[:0]
	e.tokens = e.tokens[:1]
	e.shortTokens = e.shortTokens[:0]
	clear(e.codeByToken)
}

// convertToTokens replaces the numbers by tokens again, because a value of another kind came.
func (e *columnBuilder) convertToTokens() {
	numbers, kind := e.numbers, e.numericKind
	e.codes = e.codes[:0]
	e.tokens = e.tokens[:0]
	e.shortTokens = e.shortTokens[:0]
	e.numbers = nil
	e.numericKind = 0
	e.hasMixedKinds = true
	for i, n := range numbers {
		if n != missingMarker(kind) {
			var v any = n
			if kind == Float {
				v = math.Float64frombits(uint64(n))
			}
			e.add(i+1, sweeps.AppendJSON(nil, v))
		}
	}
	e.numbers = numbers[:0]
}

// firstRow is the row of the first trial that has a value.
func (e *columnBuilder) firstRow() int {
	if e.numericKind != 0 {
		return slices.IndexFunc(e.numbers, func(n int64) bool { return n != missingMarker(e.numericKind) })
	}
	return slices.IndexFunc(e.codes, func(code uint32) bool { return code > 0 })
}

// reset removes the trials and keeps the memory.
func (e *columnBuilder) reset() {
	e.codes = e.codes[:0]
	e.tokens = e.tokens[:0]
	e.shortTokens = e.shortTokens[:0]
	e.numbers = e.numbers[:0]
	e.texts = e.texts[:0]
	e.ends = e.ends[:0]
	e.numericKind, e.hasMixedKinds = 0, false
	clear(e.codeByToken)
}

// parseNumber parses the JSON of a number of a kind. It returns an integer itself, and the bits of a float.
func parseNumber(token []byte, kind Kinds) (n int64, ok bool) {
	if kindOf(token) != kind {
		return 0, false
	}
	if kind == Int {
		n, err := strconv.ParseInt(string(token), 10, 64)
		return n, err == nil && n != missingInt
	}
	if kind != Float {
		return 0, false
	}
	if f, n := parseDecimal(token); n == len(token) {
		return int64(floatBits(f)), true
	}
	f, err := strconv.ParseFloat(string(token), 64)
	return int64(floatBits(f)), err == nil
}

// kindOf returns the kind of a value from its JSON.
func kindOf[T string | []byte](token T) Kinds {
	switch token[0] {
	case 'n':
		return Null
	case 't', 'f':
		return Bool
	case '"':
		return Text
	case '[':
		return List
	case '{':
		return Group
	}
	const surelyWhole = 18 // an int64 holds any number of this many characters
	for i := range len(token) {
		if c := token[i]; c == '.' || c == 'e' || c == 'E' {
			return Float
		}
	}
	if len(token) > surelyWhole {
		if _, err := strconv.ParseInt(string(token), 10, 64); err != nil {
			return Float
		}
	}
	return Int
}
