//go:build unix

package cli

import (
	"syscall"
	"testing"
	"time"
)

func TestSignalsThatForceAnExit(t *testing.T) {
	const interrupt, term, hangup, warning = syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGUSR1
	type signals = []syscall.Signal
	for _, test := range []struct {
		name             string
		trials, terminal bool
		signals          signals
		apart            time.Duration
		forced           bool // by the last signal
	}{
		{"scheduler", true, false, signals{warning, interrupt, interrupt, term, term, hangup}, time.Minute, false},
		{"interactive job", true, true, signals{warning, interrupt, term, term, hangup}, time.Minute, false},
		{"first Ctrl-C after SIGTERM", true, true, signals{term, interrupt}, time.Minute, false},
		{"second Ctrl-C", true, true, signals{interrupt, interrupt}, repeatWindow, true},
		{"second Ctrl-C after SIGTERM", true, true, signals{term, interrupt, interrupt}, repeatWindow, true},
		{"timeout in a terminal", true, true, signals{interrupt, interrupt}, time.Millisecond, false},
		{"no trials", false, false, signals{term, term}, repeatWindow, true},
		{"no trials, timeout", false, false, signals{term, term}, time.Millisecond, false},
		{"closed terminal", true, true, signals{hangup, hangup}, time.Minute, false},
		{"no trials, closed terminal", false, false, signals{hangup, hangup}, time.Minute, false},
		{"no trials, SIGTERM after a closed terminal", false, false, signals{hangup, hangup, term}, time.Minute, true},
		{"no trials, closed terminal after Ctrl-C", false, true, signals{interrupt, hangup}, time.Minute, true},
		{"no trials, warnings", false, false, signals{warning, warning}, time.Minute, false},
	} {
		s := shutdownPolicy{holdsTrials: func() bool { return test.trials }, inTerminal: func() bool { return test.terminal }}
		now := time.Unix(1, 0)
		for i, sig := range test.signals {
			if got, want := s.mustExitAfter(sig, now), test.forced && i == len(test.signals)-1; got != want {
				t.Errorf("%s: signal %d (%v) forces an exit: %t, want %t", test.name, i+1, sig, got, want)
			}
			now = now.Add(test.apart)
		}
	}
}
