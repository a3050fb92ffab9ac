package protocol

import (
	"bytes"
	"unicode/utf16"
	"unicode/utf8"
)

// byteOrderMark often begins texts on Windows, and also texts that were appended to a file
// there.
var byteOrderMark = []byte("\ufeff")

// toUTF8 returns a line as UTF-8, without a byte-order mark. PowerShell writes UTF-16.
// Such a line was split at the byte of the line feed, so it may begin or end with the other
// half of that character.
func toUTF8(line []byte) []byte {
	if len(line) == 0 {
		return line
	}
	if line[0] == byteOrderMark[0] {
		line = bytes.TrimPrefix(line, byteOrderMark)
	}
	if bytes.IndexByte(line, 0) < 0 {
		return line
	}
	withoutMark := bytes.TrimPrefix(bytes.TrimPrefix(line, []byte{0xff, 0xfe}), []byte{0xfe, 0xff})
	// Try little-endian, little-endian after the second byte of a line feed, and big-endian.
	for _, order := range []struct{ low, from int }{{0, 0}, {0, 1}, {1, 0}} {
		if text, ok := fromUTF16(withoutMark[min(order.from, len(withoutMark)):], order.low); ok {
			return text
		}
	}
	return line
}

// fromUTF16 decodes UTF-16 with the lower byte of each unit at index low: 0 or 1. It reports
// whether the text is likely UTF-16: at least half of its characters must be among the first
// 256.
func fromUTF16(b []byte, low int) (text []byte, ok bool) {
	units := make([]uint16, 0, len(b)/2)
	latin := 0
	for ; len(b) > 1; b = b[2:] {
		unit := uint16(b[low]) | uint16(b[1-low])<<8
		if unit == 0 {
			return nil, false
		}
		if unit < 256 {
			latin++
		}
		units = append(units, unit)
	}
	hasExtraByte := len(b) == 1 && b[0] != 0
	if 2*latin < len(units) || hasExtraByte {
		return nil, false
	}
	text = make([]byte, 0, len(units))
	for _, r := range utf16.Decode(units) {
		text = utf8.AppendRune(text, r)
	}
	return text, true
}
