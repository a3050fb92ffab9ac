//go:build linux

package launch

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestProgramNeeds(t *testing.T) {
	dynamic := Program{File: "swath", system: "linux/amd64", loader: "/lib64/ld-linux-x86-64.so.2", glibc: "2.34"}
	static := Program{File: "swath", system: "linux/amd64"}
	if dynamic.Requirement() != "glibc 2.34 or later" || static.Requirement() != "" {
		t.Errorf("the requirements are %q and %q", dynamic.Requirement(), static.Requirement())
	}
	for _, c := range []struct {
		p           Program
		facts, want string
	}{
		{dynamic, "system Linux x86_64\nlibc glibc 2.34", ""},
		{dynamic, "system Linux x86_64\nlibc glibc 2.100", ""},
		{dynamic, "system Linux x86_64\nlibc sh: ldd: not found", ""},
		{dynamic, "system Linux x86_64\nlibc glibc 2.4", "needs glibc 2.34, but the host has 2.4"},
		{dynamic, "system Linux x86_64\nlibc musl libc (x86_64)\nnoloader", "the host has musl"},
		{dynamic, "system Linux x86_64\nnoloader", "needs the dynamic linker /lib64/"},
		{static, "system Linux x86_64\nlibc musl libc (x86_64)", ""},
		{static, "system Linux aarch64", "the host is linux/arm64, but swath is for linux/amd64"},
	} {
		err := c.p.CheckMachine(parseMachine(outputMark + strings.ReplaceAll(c.facts, "\n", "\n"+outputMark)))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v on %q: got %v, want %q", c.p, c.facts, err, c.want)
		}
	}
}

// fakeSSH replaces ssh with a script, in which $line is the remote command.
func fakeSSH(t *testing.T, script string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\nfor line; do :; done\n"+script+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// The system's own shell stands for a dynamically linked binary.
func TestInspectAndCopy(t *testing.T) {
	fakeSSH(t, `printf Welcome; exec sh -c "$line"`)
	p, err := ReadProgram("/bin/sh")
	if err != nil {
		t.Fatal(err)
	}
	s := SSH{Host: "pod", Home: filepath.Join(t.TempDir(), "my volume")}
	m, err := s.Inspect(t.Context(), p)
	if err = errors.Join(err, p.CheckMachine(m), s.CheckHome(m, p)); err != nil || m.HasBinary {
		t.Fatalf("%+v: %v", m, err)
	}
	if exec.Command("getconf", "GNU_LIBC_VERSION").Run() == nil && (m.glibc == "" || compareVersions(p.glibc, "2.4") < 0 || p.loader == "") {
		t.Errorf("the host is %+v, and the binary %+v", m, p)
	}
	if _, err := s.Run(t.Context(), s.Path(p), nil, "-c", "exit"); !errors.Is(err, ErrNoProgram) {
		t.Errorf("before the copy, running it gives %v", err)
	}
	if err := s.Copy(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if m, err = s.Inspect(t.Context(), p); err != nil || !m.HasBinary {
		t.Errorf("after the copy: %+v, %v", m, err)
	}
	if files, _ := os.ReadDir(filepath.Join(s.Home, "bin")); len(files) != 1 {
		t.Errorf("the host has %v", files)
	}

	s.Home = filepath.Join(s.Home, "unmounted", "swath")
	if m, err = s.Inspect(t.Context(), p); err != nil || !strings.Contains(errText(s.CheckHome(m, p)), "unmounted does not exist") {
		t.Errorf("without the volume: %+v, %v", m, err)
	}
	full := parseMachine(outputMark + "disk my nas:/x 1000 999 1 100% /work space")
	if got := errText(s.CheckHome(full, p)); full.OnRootDisk || !strings.Contains(got, "free, but the swath binary needs") {
		t.Errorf("on a full volume: %+v, %s", full, got)
	}
}

func errText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestServerThatRunsNoCommands(t *testing.T) {
	const says = `echo "Error: Your SSH client doesn't support PTY"`
	for _, script := range []string{says, says + "; exit 1", says + " >&2", says + " >&2; exit 1", says + "; exit 255"} {
		fakeSSH(t, script)
		_, err := SSH{Host: "proxy"}.Inspect(t.Context(), Program{})
		if !errors.Is(err, ErrNoCommands) || !strings.Contains(err.Error(), "doesn't support PTY") || !strings.Contains(err.Error(), "direct SSH") {
			t.Errorf("%s: %v", script, err)
		}
	}
}
