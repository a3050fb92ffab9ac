//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// twinSweeps runs the sweeps "listed" and "unlisted" with the same random scores, and returns their home. Trial 0 has the best scores
// and is discarded. Trial 1 prints no objective, trial 2 fails, and trial 3 prints only the objective.
func twinSweeps(t *testing.T, random *rand.Rand) string {
	t.Helper()
	script := `case $1 in
0) echo val_loss=0.01; echo test_acc=0.99 latency_ms=1;;
1) echo test_acc=0.55 latency_ms=5;;
2) echo val_loss=0.5; echo test_acc=0.65 latency_ms=6; exit 3;;
3) echo val_loss=0.6;;
`
	for x := 4; x < 10; x++ {
		script += fmt.Sprintf("%d) echo val_loss=0.%d; echo test_acc=0.%d latency_ms=%d;;\n", x, 1+random.IntN(9), 1+random.IntN(9), 2+random.IntN(8))
	}
	file := "method: grid\nmetric: {name: val_loss}\nparameters: {x: {min: 0, max: 9}}\n" +
		"command: [sh, " + harness.WriteTempFile(t, "t.sh", script+"esac\n") + ", '${x}']\n"
	home := t.TempDir()
	for name, keys := range map[string]string{"listed": "metrics: [test_acc, latency_ms]\n", "unlisted": ""} {
		harness.RunInProcess(t, "run", harness.WriteTempFile(t, "s.yaml", file+keys), "--name", name, "--slots", "1", "--home", home).Want(t, 1)
		harness.RunInProcess(t, "discard", name+"/0", "--home", home).Want(t, 0)
	}
	return home
}

func TestListedAndUnlistedMetricsGiveTheSameRows(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
	const columns = "index,test_acc,latency_ms"
	random := rand.New(rand.NewPCG(1, 2))
	home := twinSweeps(t, random)
	address := strings.TrimSuffix(harness.Start(t, "ui", "--no-browser", "--home", home, "--http", "127.0.0.1:0").AwaitStdout(`(http://\S+)`), "/")
	results := func(sweep string, flags ...string) harness.Outcome {
		return harness.RunInProcess(t, append([]string{"results", sweep, "--home", home, "--format=csv", "--columns", columns}, flags...)...).Want(t, 0)
	}
	filters := []string{"", "test_acc > 0.%d", "latency_ms <= %d", "test_acc.mean > 0.%d"}
	orders := []string{"-test_acc", "test_acc", "latency_ms,-test_acc", "-test_acc.max"}
	for _, where := range filters {
		if where != "" {
			where = fmt.Sprintf(where, 3+random.IntN(3))
		}
		sort := orders[random.IntN(len(orders))]
		want := results("listed", "--where", where, "--sort", sort).Out
		wantFront := results("listed", "--where", where, "--pareto=-test_acc,latency_ms").Out
		if strings.Contains(want+wantFront, "0.99") || (where != "" && strings.Contains(want, "\n0,")) {
			t.Errorf("where %q: the discarded trial has a result:\n%s%s", where, want, wantFront)
		}
		query := url.Values{"where": {where}, "sort": {sort}, "columns": {columns}, "format": {"csv"}}
		for _, sweep := range []string{"listed", "unlisted"} {
			for client, got := range map[string]string{
				"the command line": results(sweep, "--where", where, "--sort", sort).Out,
				"HTTP":             responseText(t, address+"/api/sweeps/"+sweep+"/trials?"+query.Encode()),
				"Python":           pythonRows(t, home, sweep, where, sort, columns),
			} {
				if got != want {
					t.Errorf("%s, where %q, sort %q: %s returns\n%swant\n%s", sweep, where, sort, client, got, want)
				}
			}
			front := results(sweep, "--where", where, "--pareto=test_acc,latency_ms").WantStderr(t, "maximizes test_acc, minimizes latency_ms")
			if front.Out != wantFront {
				t.Errorf("%s, where %q: the front is\n%swant\n%s", sweep, where, front.Out, wantFront)
			}
		}
	}
}

func TestParetoPrefersAStatedDirection(t *testing.T) {
	t.Parallel()
	_, swath := scripted(t, "echo attack_acc=0.$1 val_loss=0.$1",
		"command: [sh, t.sh, '${reward}']\nmetric: {name: attack_acc, goal: minimize}\nparameters: {reward: {values: [1, 2]}}\n")
	swath("results", "s", "--pareto=attack_acc,-val_loss,reward").Want(t, 0).WantStderr(t, "minimizes attack_acc, maximizes val_loss, minimizes reward")
}

func responseText(t *testing.T, address string) string {
	t.Helper()
	r, err := http.Get(address) //nolint:noctx // of this test's own server
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }() // it was read
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// pythonRows returns some columns of swath.results(all_metrics=True) as CSV.
func pythonRows(t *testing.T, home, sweep, where, sort, columns string) string {
	t.Helper()
	const program = `import sys, swath
home, sweep, where, sort, columns = sys.argv[1:]
print(columns)
for row in swath.results(sweep, where=where, sort=sort, all_metrics=True, home=home):
    print(",".join(format(row[name], "g") if name in row else "" for name in columns.split(",")))`
	bin := t.TempDir()
	if err := os.Symlink(harness.TestBinary(t), filepath.Join(bin, "swath")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "python3", "-B", "-c", program, home, sweep, where, sort, columns)
	cmd.Env = append(os.Environ(), harness.AsProgram+"=1", "PYTHONPATH="+harness.InCheckout("python"), "PATH="+bin+":"+os.Getenv("PATH"))
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	return string(out)
}
