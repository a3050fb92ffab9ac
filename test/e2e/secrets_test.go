//go:build e2e && unix

package e2e_test

import (
	"os"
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

func TestFilesForOthersHaveNoSecrets(t *testing.T) {
	t.Setenv("SWATH_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	const script = `import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float)
p.add_argument("--hub_token")
a = p.parse_args()
assert a.lr < 0.25, "the hub refused " + a.hub_token
print(f"val_loss={a.lr}")
`
	if err := os.WriteFile("train.py", []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", "--slots", "1", "--vary", "lr=0.1,0.2,0.3", "--", "python3", "train.py", "--hub_token", "Qq7secret")
	if info, err := os.Stat("train.yaml"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("want a private sweep file: %v, %v", info, err)
	}
	harness.RunInProcess(t, "logs", "train/2").Want(t, 0).WantStderr(t, "the hub refused Qq7secret")

	harness.RunInProcess(t, "report", "train", "-o", "report.md").Want(t, 0)
	harness.RunInProcess(t, "export", "train", "-o", "export.csv").Want(t, 0)
	for _, name := range []string{"report.md", "export.csv"} {
		text, err := os.ReadFile(name)
		if err != nil || strings.Contains(string(text), "Qq7") || !strings.Contains(string(text), "(left out)") {
			t.Errorf("want a placeholder in %s (%v):\n%s", name, err, text)
		}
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
