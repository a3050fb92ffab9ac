//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

func TestSecretOfSetupIsHiddenAndSurvivesAnEdit(t *testing.T) {
	t.Setenv("SWATH_HOME", t.TempDir())
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
parameters: {x: {values: [1]}}
setup: export DB_PASSWORD=Qq7pass
command: [sh, -c, 'test $(printenv DB_PASSWORD | wc -c) = 8']
`)
	harness.RunInProcess(t, "run", file, "--slots", "1").Want(t, 0)
	shown := harness.RunInProcess(t, "status", "s", "--source").Want(t, 0).Out
	log := harness.RunInProcess(t, "logs", "s/0").Want(t, 0)
	if text := shown + log.Out + log.Err; strings.Count(text, "DB_PASSWORD=(left out)") != 2 {
		t.Errorf("want the secret hidden in the file and in the log:\n%s", text)
	}
	edited := harness.WriteTempFile(t, "s.yaml", strings.Replace(shown, "[1]", "[1, 2]", 1))
	if r := harness.RunInProcess(t, "edit", "s", edited, "--yes").Want(t, 0); strings.Contains(r.Out+r.Err, "setup") {
		t.Errorf("the edit changed the setup:\n%s%s", r.Out, r.Err)
	}
}

func TestSubmitProposesNoCredentialsAsData(t *testing.T) {
	p := harness.NewProject(t, "")
	p.Write("exp/trial.sh", `cat "table.npz" "api_keys.json"`)
	p.Write("exp/table.npz", "step=1 loss=0.5\n")
	p.Write("exp/api_keys.json", "made up\n")
	p.Write("exp/.gitignore", "api_keys.json\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	r := harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0)
	r.WantStderr(t, "data: [table.npz]")
	r.WantStderr(t, "workers do not get api_keys.json")
}
