//go:build unix

package home

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"swath/launch"
)

// failingSSH installs an ssh that fails with a message, and returns a function that counts its logins.
func failingSSH(t *testing.T, message string) func() int {
	t.Helper()
	dir := t.TempDir()
	script := "#!/bin/sh\ntest $1 = -G || echo >>$0.log\necho '" + message + "' >&2\nexit 255\n"
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	return func() int {
		log, _ := os.ReadFile(filepath.Join(dir, "ssh.log"))
		return len(log)
	}
}

func TestLoginsBackOff(t *testing.T) {
	logins := failingSSH(t, "ssh: connect to host gpu1 port 22: No route to host")
	l := &Link{remote: Remote{Host: "gpu1"}}
	var delays []int
	for range 6 {
		for _, l.notBefore = range []time.Time{time.Now(), time.Now().Add(time.Hour)} {
			if _, err := l.Dial(t.Context()); !errors.Is(err, launch.ErrUnreachable) || errors.Is(err, launch.ErrRejected) {
				t.Fatal(err)
			}
		}
		delays = append(delays, int(l.delay.Seconds()))
	}
	if want := []int{2, 4, 8, 16, 30, 30}; !slices.Equal(delays, want) || logins() != len(want) {
		t.Errorf("%d logins with the delays %v, want %v", logins(), delays, want)
	}
}

func TestARejectedLoginIsNotRepeated(t *testing.T) {
	for _, message := range []string{
		"anna@gpu1: Permission denied (publickey,password).",
		"anna@gateway: Permission denied (publickey).\r\nConnection closed by UNKNOWN port 65535",
		"Received disconnect from 192.0.2.1 port 22:2: Too many authentication failures\r\nDisconnected from 192.0.2.1 port 22",
		"Host key verification failed.",
	} {
		logins, l := failingSSH(t, message), &Link{remote: Remote{Host: "gpu1"}}
		for range 3 {
			l.notBefore = time.Time{}
			if _, err := l.Dial(t.Context()); !errors.Is(err, launch.ErrRejected) || logins() != 1 {
				t.Errorf("%q: %v after %d logins", message, err, logins())
			}
		}
	}
}
