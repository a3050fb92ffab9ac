package explain

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestEndSaysHowATrialEnded(t *testing.T) {
	origin := sweeps.Origin{AttemptRef: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "id", Index: 4}, Attempt: 2}, SweepName: "first"}
	for want, trial := range map[string]sweeps.Trial{
		"it finished on worker a":                 {State: sweeps.TrialFinished, Attempt: 1, WorkerName: "a"},
		"it finished elsewhere":                   {State: sweeps.TrialFinished, Attempt: 1},
		"it failed without an attempt: bad value": {State: sweeps.TrialFailed, Outcome: sweeps.Outcome{Message: "bad value"}},
		"it was cancelled":                        {State: sweeps.TrialCancelled, Attempt: 1},
		"its result was discarded":                {State: sweeps.TrialCancelled, Attempt: 1, Unranked: sweeps.UnrankedDiscarded},
		"a user stopped it":                       {State: sweeps.TrialCancelled, Outcome: sweeps.Outcome{Cause: sweeps.CauseUserStop}},
		"stopped early":                           {State: sweeps.TrialFinished, Attempt: 1, Outcome: sweeps.Outcome{Class: sweeps.ClassStopped}},
		"its result is that of first/4":           {State: sweeps.TrialFinished, ReusedFrom: origin},
	} {
		if got := TrialEnd(&trial); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestHistoryListsAttemptsLatestFirst(t *testing.T) {
	start := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	sw := &sweeps.Sweep{ID: "id", Name: "s", WorkDir: "/project"}
	run := &sweeps.Provenance{
		ID: "r", Command: []string{"train", "${args}"}, Program: "/bin/train", Dir: "/copy", Host: "h",
		Commit: "0123456789abcdef", Dirty: true, CPUModel: "Xeon", Cores: 2, GPUs: []string{"A100"}, Warm: "torch",
	}
	trial := &sweeps.Trial{Params: sweeps.Params{"lr": 0.5}, Attempt: 4, WorkerName: "b", Started: start, Run: run, Past: []sweeps.PastAttempt{
		{Attempt: 2, WorkerName: "a", Ended: start, Outcome: sweeps.Outcome{Class: sweeps.ClassLost}},
		{Attempt: 3, WorkerName: "a", Started: start.Add(-1500 * time.Millisecond), Ended: start, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, Message: "code 1"}, Run: run},
	}}
	want := `attempt 4 on worker b: running for 1m0s
  command: ` + strings.ReplaceAll(Command(sw, trial), "\n", " && ") + `
  program: /bin/train, in /copy on host h
  code: git commit 0123456789ab with uncommitted changes
  CPU: Xeon, 2 cores
  GPUs: A100
  preloading: torch
attempt 3 on worker a, ran for 1.5s, ended 2026-01-02 03:00:00 UTC: exit: code 1
  ran the same
attempt 2 on worker a, never started, ended 2026-01-02 03:00:00 UTC: lost
attempts before 2 were returned before they started, or are no longer recorded`
	if got := strings.Join(AttemptHistory(sw, trial, start.Add(time.Minute+time.Millisecond), false), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := AttemptHistory(sw, &sweeps.Trial{}, start, false); got != nil {
		t.Errorf("without an attempt: %q", got)
	}
	if got := AttemptHistory(sw, &sweeps.Trial{Attempt: 1}, start, true); !strings.Contains(got[0], "queued for a slot, or for the sweep's setup") {
		t.Errorf("a queued attempt: %q", got)
	}
}

func TestCommandRecreatesTheFilesThatATrialNeeds(t *testing.T) {
	sw := &sweeps.Sweep{ID: "id", Name: "s"}
	const preamble = `mkdir -p /tmp/id-0/artifacts /tmp/id-0/checkpoint
printf '%s\n' '{"lr":0.5}' >/tmp/id-0/params.json
env SWATH_PARAMS=/tmp/id-0/params.json SWATH_ARTIFACT_DIR=/tmp/id-0/artifacts SWATH_CHECKPOINT_DIR=/tmp/id-0/checkpoint ` +
		`SWATH_TRIAL= SWATH_INDEX=0 SWATH_SLOT=0 SWATH_ATTEMPT=1 SWATH_REPORT=/tmp/id-0/report.jsonl SWATH_SWEEP=s `
	for arg, want := range map[string]string{
		"${args}":        preamble + "train --lr=0.5",
		"plain":          preamble + "train plain",
		"${artifacts}":   preamble + "train /tmp/id-0/artifacts",
		"${checkpoints}": preamble + "train /tmp/id-0/checkpoint",
	} {
		trial := &sweeps.Trial{Attempt: 1, Params: sweeps.Params{"lr": 0.5}, Run: &sweeps.Provenance{ID: "r", Dir: "/my project", Command: []string{"train", arg}}}
		if got := Command(sw, trial); got != "cd '/my project'\n"+want {
			t.Errorf("%s: got\n%s\nwant\n%s", arg, got, want)
		}
		if got := strings.Join(AttemptHistory(sw, trial, time.Time{}, false), "\n"); strings.Contains(got, "swath explain s/0 --code") != (arg == "${artifacts}") {
			t.Errorf("%s: the history is\n%s", arg, got)
		}
	}
}

func TestCommandEnvironment(t *testing.T) {
	for _, c := range []struct {
		run         sweeps.Provenance
		want, omits string
	}{
		{sweeps.Provenance{Command: []string{"python"}, Program: "/old worker/python"}, `'PATH=/old worker:'"${PATH-}" python`, "envvar"},
		{sweeps.Provenance{Command: []string{"train"}, Env: []string{"A=${envvar:B}/${index} $C"}}, `A="${B?}"'/0 $C' train`, "PATH"},
		{sweeps.Provenance{Command: []string{"swath", "trainer", "vit"}}, " SWATH_REPORT= SWATH_SWEEP=s swath trainer vit", "report.jsonl"},
		{sweeps.Provenance{Command: []string{"env", "SWATH_OPTIMIZE=1", "python"}}, ".jsonl SWATH_OPTIMIZE=1 python", "SWATH_SWEEP"},
	} {
		got := Command(&sweeps.Sweep{ID: "id", Name: "s"}, &sweeps.Trial{Run: &c.run})
		if !strings.HasSuffix(got, c.want) || strings.Contains(got, c.omits) {
			t.Errorf("got\n%s\nwant it to end with %s, and to omit %s", got, c.want, c.omits)
		}
	}
}

func TestLastLineIsWhatATerminalShowsLast(t *testing.T) {
	for text, want := range map[string]string{
		"":                       "",
		"a\nb\n  \n":             "b",
		"10%\r20%\r":             "20%",
		"cut \xe6":               "cut",
		strings.Repeat("é", 200): strings.Repeat("é", 160) + "…",
	} {
		if got := LastLine(text); got != want {
			t.Errorf("LastLine(%q) = %q, want %q", text, got, want)
		}
	}
}
