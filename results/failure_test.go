package results

import (
	"bytes"
	"testing"
	"time"

	"swath/sweeps"
)

func TestOneErrorIsListedOnce(t *testing.T) {
	var rows []Row
	for i, message := range []string{"no GPU", "bad byte at 17", "bad byte at 4", "bad byte at 99"} {
		rows = append(rows, Row{Index: int64(i), State: sweeps.TrialFailed, Error: message})
	}
	var b bytes.Buffer
	WriteFailures(&b, rows, time.Time{}, nil, nil)
	if want := "\nfailed:\n  trial 1 and 2 more: bad byte at 17\n  trial 0: no GPU\n"; b.String() != want {
		t.Errorf("got %q, want %q", &b, want)
	}
}

func TestAWorkerIsNamedOnlyWithAProof(t *testing.T) {
	exit := func(message string) sweeps.Outcome {
		return sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: message}
	}
	var rows []Row
	for i := range int64(2) {
		failed := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, State: sweeps.TrialFailed, WorkerName: "a", Outcome: exit("no shard 7")}
		rows = append(rows, FromTrial(failed, Objectives{}, time.Time{}))
	}
	for _, c := range []struct{ name, failedOn, message, finishedOn, want string }{
		{"a proof", "a", "no shard 3", "b", ", all on worker a"},
		{"a retry on the same worker", "a", "no shard 3", "a", ""},
		{"a proof for another error", "a", "no GPU", "b", ""},
		{"a proof against another worker", "b", "no shard 3", "a", ""},
	} {
		faults := WorkerFaults{}
		faults.AddFinishedTrial(&sweeps.Trial{WorkerName: c.finishedOn, Past: []sweeps.PastAttempt{{WorkerName: c.failedOn, Outcome: exit(c.message)}}})
		var b bytes.Buffer
		WriteFailures(&b, rows, time.Time{}, faults, nil)
		if want := "\nfailed:\n  trial 0 and 1 more" + c.want + ": " + rows[0].Error + "\n"; b.String() != want {
			t.Errorf("%s: got %q, want %q", c.name, &b, want)
		}
	}
}
