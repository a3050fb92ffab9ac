package sweeps

import (
	"strings"
	"testing"
)

func TestBlankTruncationNotes(t *testing.T) {
	for _, c := range []struct {
		heading, want string
		omits         Omission
	}{
		{SampleHeading(false), "a=1 b=0.912 c=3", OmitsBars},
		{SampleHeading(true), "a=1 b=0.912 c=3", OmitsLines},
		{"", "a=1 c=3", OmitsLines}, // a released worker has cut two lines
	} {
		text := []byte("a=1\nb=0.9" + ShortenedNote + "64 MiB]\n" + c.heading + "12\nc=3\n")
		if omits := BlankTruncationNotes(text); omits != c.omits || strings.Join(strings.Fields(string(text)), " ") != c.want {
			t.Errorf("with the heading %q, the text is %q, and omits %d", c.heading, text, omits)
		}
	}
}
