package results

import (
	"bytes"
	"testing"
	"time"

	"swath/sweeps"
)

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

func TestOneErrorIsListedOnce(t *testing.T) {
	var rows []Row
	for i, message := range []string{"no GPU", "bad byte at 17", "bad byte at 4", "bad byte at 99"} {
		rows = append(rows, Row{Index: int64(i), State: sweeps.TrialFailed, Error: message})
	}
	var b bytes.Buffer
	WriteFailures(&b, rows, time.Time{}, nil)
	if want := "\nfailed:\n  trial 1 and 2 more: bad byte at 17\n  trial 0: no GPU\n"; b.String() != want {
		t.Errorf("got %q, want %q", &b, want)
	}
}

func TestAnErrorOfOneWorkerNamesIt(t *testing.T) {
	var rows []Row
	for i, c := range [][2]string{{"a", "no data"}, {"a", "no data"}, {"a", "bad lr"}, {"b", "bad lr"}} {
		rows = append(rows, Row{Index: int64(i), State: sweeps.TrialFailed, Worker: c[0], Error: c[1]})
	}
	var b bytes.Buffer
	WriteFailures(&b, rows, time.Time{}, nil)
	if want := "\nfailed:\n  trial 0 and 1 more, all on worker a: no data\n  trial 2 and 1 more: bad lr\n"; b.String() != want {
		t.Errorf("got %q, want %q", &b, want)
	}
}
