// Package testutil has the helpers that tests of many packages need: isolation from the machine, waiting for a condition, and
// comparing with golden files. Only tests and test/harness import it. It registers the flag -update.
package testutil

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

// Patience is how long a test waits for something that must happen. Only a failing test waits that long. With the race detector
// and busy CPUs, a training run takes minutes.
const Patience = 4 * time.Minute

// WaitUntil waits until ok returns true, and fails the test after [Patience]. It polls less often as time passes, because some
// conditions run a whole command.
func WaitUntil(t testing.TB, what string, ok func() bool) {
	t.Helper()
	end := time.Now().Add(Patience)
	for pause := 2 * time.Millisecond; !ok(); pause = min(pause+time.Millisecond, 20*time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(pause)
	}
}

// Golden compares got with the file at path. With -update, it rewrites the file instead.
func Golden(t testing.TB, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v: run the test with -update to create the file", err)
	}
	if want := string(content); got != want {
		same := 0
		for same < min(len(got), len(want)) && got[same] == want[same] {
			same++
		}
		line := 1 + strings.Count(got[:same], "\n")
		t.Errorf("%s differs from line %d on: run the test with -update and review the change\n--- got\n%s--- want\n%s", path, line, got, want)
	}
}

// Parallel lets at least n tests run concurrently, unless -parallel is given. It is for the TestMain of packages whose tests spend more
// time waiting for processes than computing.
func Parallel(n int) {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if n > runtime.GOMAXPROCS(0) && !given {
		if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
			panic(err)
		}
	}
}
