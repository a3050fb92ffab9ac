//go:build system && unix

package system_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestUpReportsAndAppliesHostSettings(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	if b.crate == nil {
		t.Skip("cannot create a second host")
	}
	b.crate()
	b.hasProgram()
	t.Cleanup(func() { b.swath("down", "--home", home) })
	swath := func(args ...string) harness.Outcome {
		t.Helper()
		return b.swath(append(args, "--home", home)...).Want(t, 0)
	}
	if err := errors.Join(
		os.WriteFile(filepath.Join(b.home, ".profile"), []byte("export SWATH_DATA=$HOME/from-login PATH=$HOME:$PATH\n"), 0o600),
		os.WriteFile(filepath.Join(b.home, "python"), []byte("#!/bin/sh\ntest $(hostname) = crate && echo 3.8 || echo 3.12\n"), 0o700),
	); err != nil {
		t.Fatal(err)
	}
	wantDataDir := func(name string) {
		t.Helper()
		swath("submit", harness.WriteTempFile(t, "s.yaml", "name: "+name+`
method: grid
metric: {name: loss}
command: [sh, -c, "printenv SWATH_DATA; echo loss=1"]
parameters: {x: {values: [`+name+"]}}\n"))
		swath("watch", name)
		swath("logs", name+"/0").WantStdout(t, filepath.Join(b.home, name))
	}

	if o := swath("up", "box"); strings.Contains(o.Err, "Python versions") {
		t.Errorf("want no note about versions for one host, got:\n%s", o.Err)
	}
	wantDataDir("from-login")
	swath("up", "crate").WantStderr(t, "different Python versions (box: 3.12; crate: 3.8)")

	swath("up", "box", "crate", "--data", "~/from-flag")
	wantDataDir("from-flag")
	swath("down")
	swath("up", "box", "crate").WantStderr(t, "box, crate: no longer using --data")
}
