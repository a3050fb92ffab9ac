package exec

import (
	"strings"
	"testing"

	"swath/sweeps"
	"swath/trainer/protocol"
)

// What real processes cannot be made to show everywhere; the rest is in exec_test.go.
func TestOutcomeOfAnEnding(t *testing.T) {
	trace := "warming up\npanic: index out of range [3]\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:7 +0x1d\nexit status 2\n"
	for _, tc := range []struct {
		name    string
		e       exitInfo
		class   sweeps.Class
		message string
	}{
		{"the kernel's SIGKILL", exitInfo{code: -1, signal: "SIGKILL", oomKill: true}, sweeps.ClassOOM, "killed by SIGKILL: the kernel ran out of memory"},
		{"the same, seen by a shell", exitInfo{code: 137, oomKill: true}, sweeps.ClassOOM, "exit code 137: the kernel"},
		{"the kernel's SIGKILL, and then a service's end", exitInfo{code: -1, signal: "SIGKILL", oomKill: true, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}}}, sweeps.ClassOOM, "the kernel ran out of memory"},
		{"our own SIGKILL at a service's end", exitInfo{code: -1, signal: "SIGKILL", oomKill: true, killed: true, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}}}, sweeps.ClassPreempted, "m"},
		{"nobody's any more", exitInfo{code: -1, signal: "SIGKILL", oomKill: true, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}, kill: true}}, sweeps.ClassPreempted, "m"},
		{"137 without evidence", exitInfo{code: 137}, sweeps.ClassSignal, "exit code 137"},
		{"an OOM kill of somebody else", exitInfo{code: 1, oomKill: true}, sweeps.ClassExit, "exit code 1"},
		{"abort for want of memory", exitInfo{code: -1, signal: "SIGABRT", stderr: "terminate called after throwing an instance of 'std::bad_alloc'\n"}, sweeps.ClassOOM, "killed by SIGABRT"},
		{"a handled error with a similar name", exitInfo{code: 1, stderr: "caught MemoryError, going on\nValueError: x\n"}, sweeps.ClassExit, "ValueError: x"},
		{"a Go panic", exitInfo{code: 2, stderr: trace}, sweeps.ClassExit, "exit code 2: panic: index out of range [3]"},
		{"a script that is not there", exitInfo{code: 2, stderr: "python3: can't open file '/x/train.py': [Errno 2] No such file or directory\n"}, sweeps.ClassSpec, "can't open file"},
		{"arguments that the program does not know", exitInfo{code: 2, stderr: "usage: t.py [--batch-size N]\nt.py: error: unrecognized arguments: --batch_size=32 --dims=[1, 2]\n"}, sweeps.ClassSpec, "exit code 2: t.py: error: unrecognized arguments: --batch_size --dims"},
		{"an option that click does not know", exitInfo{code: 2, stderr: "Usage: t.py [OPTIONS]\n\nError: No such option: --batch_size\n"}, sweeps.ClassSpec, "exit code 2: Error: No such option: --batch_size"},
		{"our stop before all else", exitInfo{code: 0, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassTimeout, Message: "m"}}, end: &protocol.End{Class: protocol.ClassDiverged}}, sweeps.ClassTimeout, "m"},
		{"done when our stop came, and it says so", exitInfo{code: 0, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}}, end: &protocol.End{Class: protocol.ClassOK}}, sweeps.ClassOK, ""},
		{"it says so, and fails", exitInfo{code: 1, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}}, end: &protocol.End{Class: protocol.ClassOK}}, sweeps.ClassPreempted, "m"},
		{"an orderly exit after our stop", exitInfo{code: 0, stop: &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "m"}}}, sweeps.ClassPreempted, "m"},
		{"diverged on a signal", exitInfo{code: -1, signal: "SIGSEGV", end: &protocol.End{Class: protocol.ClassDiverged, Message: "NaN"}}, sweeps.ClassDiverged, "NaN"},
		{"colours and control characters", exitInfo{code: 1, stderr: "\x1b[31mError:\x1b[0m \tbad\x00 \xff thing\r\n"}, sweeps.ClassExit, "Error:  bad \uFFFD thing"},
	} {
		o := tc.e.outcome()
		if o.Class != tc.class || !strings.Contains(o.Message, tc.message) || o.ExitCode != tc.e.code {
			t.Errorf("%s: outcome %+v, want class %s and %q", tc.name, o, tc.class, tc.message)
		}
	}
}

func TestTheCauseOfAnEnd(t *testing.T) {
	silence := &stopRequest{outcome: sweeps.Outcome{Class: sweeps.ClassTimeout, Cause: sweeps.CauseSilence}}
	for e, want := range map[exitInfo]sweeps.Cause{
		{code: -1, signal: "SIGTERM"}: sweeps.CauseInterrupt,
		{code: -1, signal: "SIGINT"}:  sweeps.CauseInterrupt,
		{code: 143}:                   sweeps.CauseInterrupt,
		{code: 1, stderr: "Traceback (most recent call last):\n  File \"t.py\", line 1\nKeyboardInterrupt\n"}: sweeps.CauseInterrupt,
		{code: -1, signal: "SIGKILL"}: "",
		{code: -1, signal: "SIGSEGV"}: "",
		{code: 137}:                   "",
		{code: 1, stderr: "RuntimeError: the child was killed by SIGTERM\n"}: "",
		{code: -1, signal: "SIGTERM", stop: silence}:                         sweeps.CauseSilence,
	} {
		if got := e.outcome(); got.Cause != want {
			t.Errorf("%+v has the outcome %+v, want the cause %q", e, got, want)
		}
	}
}

func TestOneLineIsBoundedAndWhole(t *testing.T) {
	for _, text := range []string{strings.Repeat("ä", 300), "x" + strings.Repeat("ä", 300), strings.Repeat("a\xff", 200)} {
		got := oneLine(text)
		if len(got) > 200 || len(got) < 190 || strings.Count(got, "…") != 1 || strings.ToValidUTF8(got, "") != got {
			t.Errorf("%d bytes: %q", len(got), got)
		}
	}
	tensor := "ValueError: tensor " + strings.Repeat("0.123, ", 10_000) + " has the shape (3, 4)"
	if got := oneLine(tensor); !strings.HasPrefix(got, "ValueError: tensor 0.1") || !strings.HasSuffix(got, "has the shape (3, 4)") {
		t.Errorf("a long message is cut to %q", got)
	}
	if got := oneLine(" short "); got != "short" {
		t.Errorf("got %q", got)
	}
}

func TestTheDirectCausesOfAnExceptionMayBeTransient(t *testing.T) {
	raise := func(exception string) string {
		return "Traceback (most recent call last):\n  File \"train.py\", line 7, in <module>\n    main()\n" + exception + "\n"
	}
	const (
		caused  = "\nThe above exception was the direct cause of the following exception:\n\n"
		handled = "\nDuring handling of the above exception, another exception occurred:\n\n"
	)
	refused, wrapped := raise("httpx.ConnectError: [Errno 111] Connection refused"), raise("StoreError: no such dataset")
	for stderr, want := range map[string]bool{
		refused + caused + wrapped:                    true,
		refused + caused + wrapped + caused + wrapped: true,
		raise("TimeoutError") + caused + wrapped:      true,
		raise("OSError: " + strings.Repeat("long ", 40) + "Connection refused" + strings.Repeat(" advice", 20)): true,
		refused + handled + wrapped:                                                false,
		refused + caused + wrapped + handled + wrapped:                             false,
		wrapped + "wandb: Network error (ConnectionError), entering retry loop.\n": false,
	} {
		if o := (exitInfo{code: 1, stderr: stderr}).outcome(); o.IsTransient() != want {
			t.Errorf("%q: transient is %v, want %v; the output was\n%s", o.Message, !want, want, stderr)
		}
	}
}
