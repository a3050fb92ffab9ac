package coordinator_test

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
)

// Explain tells of all attempts of a trial: where they ran, how they ended, and what they ran, also
// where a session told that once; and status of a program that was changed meanwhile.
func TestExplainTellsOfAllAttempts(t *testing.T) {
	bubble(t, func(w *world) {
		old := &sweeps.Provenance{
			ID: "r1", Command: []string{"python3", "train.py", "${args}", "--out=${index}"}, Program: "/usr/bin/python3", Dir: "/w", Host: "box", Code: "aaaa",
			Commit: "0123456789abcdef", Dirty: true, GPUs: []string{"H100 (GPU-a)"},
		}
		brief := &sweeps.Provenance{ID: "r1"}
		edited := &sweeps.Provenance{ID: "r2", Command: []string{"true", "${x}"}, Program: "/bin/true", Dir: "/w", Host: "box", Code: "bbbb edited"}
		a := w.connect("a", 1)
		w.submit("s", 1, "retries: 3")
		for i, run := range []*sweeps.Provenance{old, brief, edited} {
			ref := at("s", 0, i+1)
			a.OnStarted(ref, 0, run)
			synctest.Wait()
			a.RenewLease()
			time.Sleep(5 * time.Second)
			a.RenewLease()
			out := sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 3, Message: "exit code 3"}
			if i == 2 {
				out = sweeps.Outcome{Class: sweeps.ClassOK}
			}
			must(t, a.OnExited(ref, out, 0, 0, run))
			time.Sleep(3 * time.Second) // until it is tried again
			synctest.Wait()
		}
		why, err := w.Explain(w.Context(), "name-s/0")
		must(t, err)
		want := `it finished on worker host-a (attempt 3)
it has no result, because it did not report an objective
attempt 3 on worker host-a, ran for 5s, ended TIME: ok
  command: true 0
  program: /bin/true, in /w on host box
  code: bbbb edited
  warning: the code was edited while this attempt ran, so its result may come from either version
  hint: to run the trial again, use ` + "`swath rerun name-s/0`" + `
attempt 2 on worker host-a, ran for 5s, ended TIME: exit: exit code 3
  command: python3 train.py --x=0 --out=0
  program: /usr/bin/python3, in /w on host box
  code: aaaa, git commit 0123456789ab with uncommitted changes
  GPUs: H100 (GPU-a)
attempt 1 on worker host-a, ran for 5s, ended TIME: exit: exit code 3
  ran the same`
		preamble := regexp.MustCompile(`cd /w && .* PATH=\S+ `)
		for i, line := range why {
			why[i] = preamble.ReplaceAllString(line, "")
			if before, after, is := strings.Cut(line, "ended 2000-01-01 "); is {
				why[i] = before + "ended TIME" + after[len("00:00:00 UTC"):]
			}
		}
		if diff := cmp.Diff(want, strings.Join(why, "\n")); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
		if st := w.sweep("s"); len(st.AllWarnings.Notes()) != 1 || !strings.Contains(st.AllWarnings.Notes()[0], "the code was edited while trial 0 ran") {
			t.Errorf("notes %q", st.AllWarnings.Notes())
		}
	})
}

func TestADrainedWorkerExplainsTheWaitOfVaryingRequests(t *testing.T) {
	bubble(t, func(w *world) {
		w.connect("a", 1)
		if _, err := w.SetWorkerAdmitted(w.Context(), "host-a", false); err != nil {
			t.Fatal(err)
		}
		w.submit("s", 3, "resources: {cpus: {expr: x + 1}}")
		if wait, err := w.ExplainNext(w.Context(), "s"); err != nil || !strings.Contains(strings.Join(wait.Sentences, "\n"), "no worker accepts trials") {
			t.Errorf("the explanation is %q (%v)", wait.Sentences, err)
		}
	})
}
