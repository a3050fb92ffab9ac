package spec

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// DecodeText returns a file's text. Some Windows programs save files as UTF-16, as PowerShell does with >. Any other
// file is taken for UTF-8.
func DecodeText(source []byte) string {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(source, []byte("\xff\xfe")), len(source) > 1 && source[0] != 0 && source[1] == 0:
		order = binary.LittleEndian
	case bytes.HasPrefix(source, []byte("\xfe\xff")), len(source) > 1 && source[0] == 0 && source[1] != 0:
		order = binary.BigEndian
	}
	if order != nil {
		units := make([]uint16, len(source)/2)
		for i := range units {
			units[i] = order.Uint16(source[2*i:])
		}
		source = []byte(string(utf16.Decode(units)))
	}
	return strings.TrimPrefix(string(source), "\ufeff")
}

// Lines returns the lines of a sweep file, so that a [FileError] can be shown where it is.
func Lines(source []byte) []string { return strings.Split(lineEnds.Replace(DecodeText(source)), "\n") }

// toUTF8 returns a file's text. If the encoding is not known, the error names the first byte that is wrong.
func (d *decoder) toUTF8(source []byte) (text string, ok bool) {
	text = DecodeText(source)
	if utf8.ValidString(text) {
		return text, true
	}
	line, column := 1, 1
	for _, r := range text {
		if r == utf8.RuneError {
			break // or a replacement character that the file has itself: near enough
		}
		column++
		if r == '\n' {
			line, column = line+1, 1
		}
	}
	wrong := text[strings.IndexFunc(text, func(r rune) bool { return r == utf8.RuneError }):]
	latin := ""
	if wrong[0] >= 0xa0 {
		latin = fmt.Sprintf(", which is %c in Latin-1", rune(wrong[0]))
	}
	d.errorAt(position{line, column}, "the file is not valid UTF-8: it has the byte 0x%X here%s; hint: save it as UTF-8", wrong[0], latin)
	return "", false
}
