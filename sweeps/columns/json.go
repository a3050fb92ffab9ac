package columns

import (
	"bytes"

	"swath/sweeps"
)

// SetParamsJSON sets the trial's parameters from JSON that sweeps.Params.JSON wrote. Most trials have no groups, and
// their parameters are read without building a map.
func (b *Builder) SetParamsJSON(object []byte) error {
	if b.setFlatParams(object) {
		return nil
	}
	p, err := sweeps.ParamsFromJSON(object)
	if err == nil {
		b.SetParams(p)
	}
	return err
}

// setFlatParams reads an object without groups. It returns false for any other object, and for JSON in another form. Some
// parameters are set by then, so the caller sets every parameter again.
func (b *Builder) setFlatParams(p []byte) bool {
	if len(p) < 2 || p[0] != '{' || p[len(p)-1] != '}' {
		return false
	}
	for p = p[1:]; len(p) > 1; {
		predicted := b.predictedParam(p)
		if predicted != nil {
			valueLength := predicted.addFast(len(b.indices), p[len(predicted.jsonPrefix):])
			if n := len(predicted.jsonPrefix) + valueLength; valueLength > 0 && n < len(p) {
				b.nextParam++
				p = p[n+1:]
				continue
			}
		}
		var name, value []byte
		if predicted != nil {
			value = p[len(predicted.jsonPrefix):]
		} else {
			end := jsonStringEnd(p)
			if end < 2 || end >= len(p) || p[end] != ':' || bytes.IndexByte(p[:end], '\\') >= 0 {
				return false
			}
			name, value = p[1:end-1], p[end+1:]
		}
		end := jsonValueEnd(value)
		if end <= 0 || end >= len(value) {
			return false
		}
		if isLast := value[end] == '}' && end == len(value)-1; value[end] != ',' && !isLast {
			return false
		}
		if predicted != nil {
			predicted.add(len(b.indices), value[:end])
			b.nextParam++
		} else {
			b.SetParam(name, value[:end])
		}
		p = value[end+1:]
	}
	return true
}

// predictedParam returns the parameter that most trials have next, if p begins with it.
func (b *Builder) predictedParam(p []byte) *columnBuilder {
	if b.nextParam < len(b.params) {
		if e := b.params[b.nextParam]; e.jsonPrefix != "" && len(p) > len(e.jsonPrefix) && string(p[:len(e.jsonPrefix)]) == e.jsonPrefix {
			return e
		}
	}
	return nil
}

// jsonStringEnd is the length of the JSON text that p begins with; -1 if there is none.
func jsonStringEnd(p []byte) int {
	if len(p) == 0 || p[0] != '"' {
		return -1
	}
	for i := 1; i < len(p); i++ {
		switch p[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return -1
}

// jsonValueEnd is the length of the value that p begins with; -1 if the value is a group or malformed.
func jsonValueEnd(p []byte) int {
	if len(p) == 0 || p[0] == '{' {
		return -1
	}
	switch p[0] {
	case '"':
		return jsonStringEnd(p)
	case '[': // a list is scanned below
	default: // a number, true, false or null
		for i, c := range p {
			if c == ',' || c == '}' {
				return i
			}
		}
		return -1
	}
	depth := 0
	for i := 0; i < len(p); i++ {
		switch p[i] {
		case '"':
			n := jsonStringEnd(p[i:])
			if n < 0 {
				return -1
			}
			i += n - 1
		case '[', '{':
			depth++
		case ']':
			depth--
		case ',', '}':
			if depth == 0 {
				return i
			}
			if p[i] == '}' {
				depth--
			}
		}
	}
	return -1
}
