package tabular

import (
	"bytes"
	"testing"
)

// What a terminal is sent is the same wherever the pieces of the output begin and end.
func TestSanitizer(t *testing.T) {
	for s, want := range map[string]string{
		"plain\ttext, größer 学习率\r\n":                   "plain\ttext, größer 学习率\r\n",
		" 10%\r 20%\b\b\b30%\n":                         " 10%\r 20%\b\b\b30%\n",
		"\x1b[1;31mred\x1b[0m \x1b[2J\x1b[3;4Hmoved":    "red moved",
		"\x1b]0;a title\ax\x1b]8;;http://a\x1b\\link\a": "xlink",
		"\x1b(Bx\x1b7y\x1bcz\x1bP1$r\x1b\\!":            "xyz!",
		"a\u202eb\u009bc\x00d\x7f":                      `a\u202eb\u009bc\x00d\x7f`,
		"b\xffd \x1b\x01!":                              "b\xffd \\x01!",
	} {
		for size := 1; size <= len(s); size++ {
			var b bytes.Buffer
			w := NewSanitizer(&b)
			for rest := []byte(s); len(rest) > 0; {
				piece := rest[:min(size, len(rest))]
				if n, err := w.Write(piece); n != len(piece) || err != nil {
					t.Fatalf("Write returns %d, %v", n, err)
				}
				rest = rest[len(piece):]
			}
			if b.String() != want {
				t.Fatalf("%q in pieces of %d bytes becomes %q, want %q", s, size, b.String(), want)
			}
		}
	}
}
