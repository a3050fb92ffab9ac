//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// TestRoles: every role may do what the manual's table lists, and nothing else. Changing another user's sweep requires --yes.
func TestRoles(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile(harness.InCheckout("docs/admin/authentication.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, table, ok := strings.Cut(string(manual), "| Commands | viewer | researcher | admin |\n|---|---|---|---|\n")
	if table, _, _ = strings.Cut(table, "\n\n"); !ok || table == "" {
		t.Fatal("the manual has no table of the roles")
	}
	home, dir := t.TempDir(), t.TempDir()
	_, addr, secret := harness.StartTLSCoordinator(t, home)
	harness.Start(t, "worker", "--join", addr+"/"+secret, "--home", harness.WorkerHome(t), "--name", "box", "--gpus", "none").AwaitStdout("worker .* ready")
	file, csv := harness.WriteFakeSweep(t, "roles", "method: grid\nparameters: {x: {values: [1, 2]}}"), harness.WriteTempFile(t, "runs.csv", "lr,loss\n0.1,2\n")
	other := harness.WriteFakeSweep(t, "other", "method: grid\nparameters: {x: {values: [1, 2]}}\npriority: 1")
	arguments := map[string]string{
		"ls": "", "status": "SWEEP", "watch": "SWEEP", "results": "SWEEP", "series": "SWEEP", "logs": "SWEEP/0", "explain": "SWEEP/0", "log": "", "usage": "", "workers": "",
		"submit": file + " --name SWEEP-2", "edit": "SWEEP " + other, "pause": "SWEEP", "resume": "SWEEP", "cancel": "SWEEP", "stop": "SWEEP/0",
		"rerun": "SWEEP --failed", "extend": "SWEEP/0 x=3", "discard": "SWEEP/0", "reread": "SWEEP --metrics loss", "tag": "SWEEP/0 x", "import": csv + " --metric loss --name SWEEP-3", "rm": "SWEEP",
		"clean": "SWEEP --checkpoints",
		"drain": "box", "token": "ls", "backup": filepath.Join(dir, "SWEEP.tar"),
	}
	for i, role := range []string{"viewer", "researcher", "admin"} {
		member, sweep := t.TempDir(), "of-"+role
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", role, "--name", role), "--home", member).Want(t, 0)
		harness.RunInProcess(t, "submit", file, "--name", sweep, "--home", home).Want(t, 0)
		harness.RunInProcess(t, "watch", sweep, "--home", home).Want(t, 0)
		for row := range strings.Lines(table) {
			cells := strings.Split(row, "|")
			may := strings.TrimSpace(cells[2+i]) == "yes"
			changes := strings.TrimSpace(cells[3]) == "own sweeps"
			for _, m := range regexp.MustCompile("`([a-z]+)`").FindAllStringSubmatch(cells[1], -1) {
				rest, known := arguments[m[1]]
				if !known {
					t.Fatalf("the test has no arguments for %s", m[1])
				}
				if m[1] == "rm" || m[1] == "clean" {
					harness.RunInProcess(t, "watch", sweep, "--home", home) // its trials may still be ending
				}
				args := append([]string{m[1], "--home", member, "--coordinator", addr}, strings.Fields(strings.ReplaceAll(rest, "SWEEP", sweep))...)
				if changes {
					if o := harness.RunInProcess(t, args...); may && (o.Code == 0 || !strings.Contains(o.Err, "confirm with --yes")) {
						t.Errorf("%s changes the sweep of another person without a question: code %d, %s", m[1], o.Code, o.Err)
					}
					args = append(args, "--yes")
				}
				o := harness.RunInProcess(t, args...)
				if refused := strings.Contains(o.Err, "joined as "+role); refused == may {
					t.Errorf("the manual says of %s for the role %s: %t, and it ends with code %d: %s", m[1], role, may, o.Code, o.Err)
				}
				if may && o.Code != 0 && !strings.Contains(o.Err, "ended") && !strings.Contains(o.Err, "finished") {
					t.Errorf("%s fails for the role %s: %s", m[1], role, o.Err)
				}
			}
		}
	}
}

func TestViewersDoNotSeeTheSourceText(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	p := newOutputsProject(t, "", twoTrials)
	for _, name := range []string{"first", "second"} {
		p.write("train.sh", "echo score=$1 # the secret of "+name+"\n")
		harness.RunInProcess(t, "submit", filepath.Join(p.dir, "s.yaml"), "--name", name, "--home", home).Want(t, 0)
	}
	for role, sees := range map[string]bool{"viewer": false, "user": true} {
		own := t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", role, "--name", role), "--home", own).Want(t, 0)
		if o := harness.RunInProcess(t, "compare", "first", "second", "--home", own).Want(t, 0); strings.Contains(o.Out+o.Err, "the secret of second") != sees {
			t.Errorf("compare shows a %s:\n%s", role, o.Transcript())
		}
	}
}

func TestRevokeNamesTheUsersRunningSweeps(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	file := harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [1, 2]}}")
	for _, name := range []string{"anna", "ben"} {
		own := t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "researcher", "--name", name), "--home", own).Want(t, 0)
		harness.RunInProcess(t, "submit", file, "--name", "of-"+name, "--home", own).Want(t, 0)
	}
	o := harness.RunInProcess(t, "token", "revoke", "anna", "--home", home).Want(t, 0).WantStderr(t, "sweep of-anna of anna keeps running")
	if strings.Contains(o.Err, "of-ben") {
		t.Errorf("it names another user's sweep: %s", o.Err)
	}
}
