//go:build e2e

package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/cli/home"
	"swath/internal/testutil"
	"swath/results/apijson"
	"swath/sweeps"
	"swath/test/harness"
)

// TestUsageAndLimits: nobody gets more slots than the settings allow, status says so, and usage counts what was used, also after
// the sweep is removed and where no coordinator runs.
func TestUsageAndLimits(t *testing.T) {
	dir, done := t.TempDir(), filepath.Join(t.TempDir(), "go")
	settings := harness.WriteTempFile(t, "settings.yaml", "quota:\n  everybody: slots=3\n  anna: slots=1\n")
	c, addr := harness.StartCoordinator(t, dir, "--config", settings)
	harness.StartWorker(t, addr, "--slots", "4", "--gpus", "none")
	cl, err := home.Route{Home: t.TempDir()}.Dial(addr)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	source := "method: grid\nparameters: {x: {values: [1, 2, 3]}}\ncommand: [sh, -c, 'until [ -e " + done + " ]; do sleep 0.05; done']\n"
	if _, err := cl.Submit(t.Context(), sweeps.Submission{ID: "s0000000000000001", Source: []byte(source), File: "a.yaml", Name: "a", By: "anna"}); err != nil {
		t.Fatal(err)
	}
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	const limit = "anna has 1 slot, a trial of the sweep needs 1, and the quota is 1"
	testutil.WaitUntil(t, "the limit in status", func() bool { return strings.Contains(do("status", "a").Out, limit) })
	do("explain", "a/2").Want(t, 0).WantStdout(t, limit)
	usage := func(args ...string) (u apijson.UserUsage) {
		t.Helper()
		if err := json.Unmarshal([]byte(harness.RunInProcess(t, append([]string{"usage", "--json"}, args...)...).Want(t, 0).Out), &u); err != nil {
			t.Fatal(err)
		}
		return u
	}
	if u := usage("--coordinator", addr); u.Name != "anna" || u.Slots != 1 || u.Limits.Slots != 1 || u.Trials != 0 {
		t.Errorf("while a trial runs: %+v", u)
	}
	if err := os.WriteFile(done, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	testutil.WaitUntil(t, "the end of the sweep", func() bool { return strings.Contains(do("status", "a").Out, "3/3 ended") })
	do("usage", "--since", "today").Want(t, 0).WantStdout(t, "anna  0/1")
	do("usage", "--since", "soon").Want(t, 2)
	do("rm", "a", "--yes").Want(t, 0)
	c.Stop()
	if u := usage("--home", dir, "--since", "all"); u.Trials != 3 || u.SlotHours <= 0 || u.Slots != 0 {
		t.Errorf("after the sweep was removed: %+v", u)
	}
}
