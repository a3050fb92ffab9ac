package sweeps

import "testing"

func TestErrorKind(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"exit code 1: can't decode byte 0x9c in position 417820", "exit code 1: can't decode byte 0xff in position 9", true},
		{"out of memory. Tried to allocate 20.00 MiB", "out of memory. Tried to allocate 512 MiB", true},
		{"no file out/69c6ff5b52cae89a/model.pt", "no file out/a97940e76de96fc0/model.pt", true},
		{"exit code 1", "exit code 3", false},
		{"exit code 1: KeyError: 'lr'", "exit code 1: KeyError: 'width'", false},
	} {
		if got := ErrorKind(c.a) == ErrorKind(c.b); got != c.same {
			t.Errorf("%q and %q: same is %t", c.a, c.b, got)
		}
	}
}
