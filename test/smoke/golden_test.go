package smoke_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/cli"
	"swath/internal/testutil"
	"swath/test/harness"
)

// commandNames are the contract's, in the order of its table; what came later is beside them.
var commandNames = []string{
	"run", "plan", "coordinator", "worker", "submit", "ls", "status", "watch", "cancel", "rerun", "logs",
	"results", "series", "data", "data ls", "data fetch", "version",
	"importance", "compare", "plot", "schema",
}

// Every command of the contract is there, with a help text that has an example, and the
// examples' flags exist.
func TestHelp(t *testing.T) {
	t.Parallel()
	examples := regexp.MustCompile(`(?s)Examples:\n(.*?)\n\n`)
	for _, command := range commandNames {
		args := append(strings.Fields(command), "--help")
		o := harness.RunInProcess(t, args...).Want(t, 0)
		m := examples.FindStringSubmatch(o.Out)
		if m == nil || !strings.Contains(m[1], "swath "+command) {
			t.Errorf("the help of %s has no example of it:\n%s", command, o.Out)
			continue
		}
		if o.Err != "" {
			t.Errorf("help on standard error: %s", o.Err)
		}
		flags := regexp.MustCompile(`--[a-z-]+`)
		for _, flag := range flags.FindAllString(m[1], -1) {
			if _, listed, _ := strings.Cut(o.Out, m[0]); !slices.Contains(strings.Fields(listed), flag) && !strings.Contains(m[1], "swath submit") {
				t.Errorf("an example of %s has %s, which it does not have", command, flag)
			}
		}
		same := harness.RunInProcess(t, append([]string{"help"}, strings.Fields(command)...)...).Want(t, 0)
		if same.Out != o.Out {
			t.Errorf("swath help %s and swath %s --help differ", command, command)
		}
	}
	root := harness.RunInProcess(t, "help", "all").Want(t, 0)
	for _, command := range commandNames {
		if name := strings.Fields(command)[0]; !strings.Contains(root.Out, "\n  "+name+" ") {
			t.Errorf("the help lacks %s", name)
		}
	}
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		if o := harness.RunInProcess(t, "completion", shell).Want(t, 0); len(o.Out) < 500 {
			t.Errorf("completion for %s: %q", shell, o.Out)
		}
	}
	if o := harness.RunInProcess(t, "version").Want(t, 0); !regexp.MustCompile(`^swath \S+ go\S+ \S+/\S+\n$`).MatchString(o.Out) {
		t.Errorf("version printed %q", o.Out)
	}
}

// What sweep files expand to: standard output, the summary on standard error, exit codes.
func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name string
		args []string
	}{
		{"grid", []string{"testdata/plan/grid.yaml"}},
		{"grid-json", []string{"testdata/plan/grid.yaml", "--json"}},
		{"grid-limit", []string{"testdata/plan/grid.yaml", "--limit", "2"}},
		{"grid-none", []string{"testdata/plan/grid.yaml", "--limit", "0"}},
		{"command-json", []string{"testdata/plan/command.yaml", "--json"}},
		{"repeat-json", []string{"testdata/plan/repeat.yaml", "--json"}},
		{"random-json", []string{"testdata/plan/random.yaml", "--json", "--limit", "3"}},
		{"random-cap", []string{"testdata/plan/random-cap.yaml"}},
		{"huge", []string{"testdata/plan/huge.yaml", "--limit", "5"}},
		{"huge-json", []string{"testdata/plan/huge.yaml", "--json", "--limit", "2"}},
		{"run-cap", []string{"testdata/plan/run-cap.yaml"}},
		{"hyperband", []string{"testdata/plan/hyperband.yaml"}},
		{"long", []string{"testdata/plan/long.yaml", "--limit", "1"}},
		{"warnings", []string{"testdata/plan/warnings.yaml"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			o := harness.RunInProcess(t, append([]string{"plan", "--home", home, "--data", home}, c.args...)...).Want(t, 0)
			for line := range strings.Lines(o.Out) {
				if strings.HasSuffix(c.name, "json") && !json.Valid([]byte(line)) {
					t.Errorf("no JSON: %s", line)
				}
			}
			cwd, _ := os.Getwd()
			golden(t, "plan-"+c.name, harness.Scrub(o.Transcript(), cwd, "$PWD", home, "$HOME"))
		})
	}
}

// Between the trials of a sweep there may be any number of points that are excluded; the
// search for the next one can be interrupted.
func TestPlanCanBeInterrupted(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "sparse.yaml", "method: grid\ncommand: [x]\nparameters: {a: {min: 1, max: 1000000}, b: {min: 1, max: 1000000}}\nconstraints: [a == 1 || a == 999999]\n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &interrupting{cancel: cancel}
	code := cli.Run(ctx, []string{"plan", file, "--json", "--limit", "2000000"}, strings.NewReader(""), out, io.Discard)
	if code != 130 || out.n > 1<<20 {
		t.Errorf("exit code %d after %d bytes", code, out.n)
	}
}

// interrupting is a reader of the output who has seen enough at once.
type interrupting struct {
	cancel context.CancelFunc
	n      int
}

func (w *interrupting) Write(b []byte) (int, error) {
	w.cancel()
	w.n += len(b)
	return len(b), nil
}

// The read side, over a sweep that has ended: every format, filters, orders, columns.
func TestReadSide(t *testing.T) {
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "reads", `method: grid
parameters:
  lr: {values: [0.25, 0.5, 1.5]}
  steps: {value: 4}
  exit_code: {expr: 'lr > 1 ? 3 : 0'}
  message: {value: "two\nlines, \"quoted\""}`)
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "reads", "--slots", "1").Want(t, 1)
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	durations := regexp.MustCompile(`"duration_s":[0-9.e-]+`)
	for _, c := range []struct {
		name string
		code int
		args []string
	}{
		{"results-jsonl", 0, []string{"results", "reads", "--format", "jsonl"}},
		{"results-columns", 0, []string{"results", "reads", "--columns", "index,lr,loss,best.loss,state,error,attempts"}},
		{"results-csv", 0, []string{"results", "reads", "--format", "csv", "--columns", "index,lr,message,loss,state"}},
		{"results-markdown", 0, []string{"results", "reads", "--format", "markdown", "--columns", "index,lr,message,loss"}},
		{"results-json", 0, []string{"results", "reads", "--format", "json", "--columns", "index,lr,loss"}},
		{"results-where", 0, []string{"results", "reads", "--where", "lr <= 0.5 && accuracy > 0.95", "--columns", "index,lr,accuracy"}},
		{"results-sort", 0, []string{"results", "reads", "--sort", "-lr", "--limit", "2", "--columns", "index,lr"}},
		{"results-groups", 0, []string{"results", "reads", "--group-by", "state", "--agg", "count(), mean(loss), ci(loss)"}},
		{"results-bad-agg", 2, []string{"results", "reads", "--group-by", "lr", "--agg", "avg(loss)"}},
		{"results-groups-columns", 2, []string{"results", "reads", "--group-by", "lr", "--columns", "lr"}},
		{"results-keys", 0, []string{"results", "reads", "--sort", "state,-loss.at(1)", "--columns", "index,state,loss.at(1),loss.min,loss.mean"}},
		{"results-pivot", 0, []string{"results", "reads", "--group-by", "state", "--pivot", "lr"}},
		{"results-pareto", 0, []string{"results", "reads", "--pareto=loss,-lr", "--columns", "lr,loss"}},
		{"results-pareto-one", 2, []string{"results", "reads", "--pareto"}},
		{"results-pareto-space", 2, []string{"results", "reads", "--pareto", "loss,lr"}},
		{"results-no-view", 2, []string{"results", "reads", "--columns", "loss.least"}},
		{"results-no-pattern", 2, []string{"results", "--sweeps", "x*"}},
		{"results-all", 0, []string{"results", "--sweeps", "r*", "--columns", "index,lr,loss", "--format", "csv"}},
		{"compare-one", 2, []string{"compare", "reads/0"}},
		{"compare-itself", 2, []string{"compare", "reads", "reads"}},
		{"importance", 0, []string{"importance", "reads"}},
		{"importance-pairs", 0, []string{"importance", "reads", "--pairs"}},
		{"plot", 0, []string{"plot", "reads"}},
		{"plot-scatter", 0, []string{"plot", "reads", "--x", "lr", "--metric", "loss"}},
		{"plot-any-column", 0, []string{"plot", "reads", "--x", "loss.points"}},
		{"plot-no-trial", 0, []string{"plot", "reads", "scatter", "--x", "lr", "--metric", "loss", "--where", "lr > 7"}},
		{"plot-bad-x", 2, []string{"plot", "reads", "--x", "learning_rate"}},
		{"plot-bad-metric", 2, []string{"plot", "reads", "--metric", "nope"}},
		{"plot-heatmap", 0, []string{"plot", "reads", "heatmap", "--x", "lr", "--y", "message"}},
		{"plot-importance", 0, []string{"plot", "reads", "importance"}},
		{"plot-bad-kind", 2, []string{"plot", "reads", "pie"}},
		{"plot-bad-file", 2, []string{"plot", "reads", "-o", "curves.jpeg"}},
		{"plot-bad-width", 2, []string{"plot", "reads", "-o", "curves.svg", "--width", "12"}},
		{"plot-none", 0, []string{"plot", "reads", "--where", "lr > 7"}},
		{"results-none", 0, []string{"results", "reads", "--where", "lr > 7"}},
		{"results-bad-where", 2, []string{"results", "reads", "--where", "lr <"}},
		{"results-bad-name", 2, []string{"results", "reads", "--where", "learning_rate < 1"}},
		{"results-bad-sort", 2, []string{"results", "reads", "--sort", "nope"}},
		{"results-bad-column", 2, []string{"results", "reads", "--columns", "nope"}},
		{"results-no-sweep", 2, []string{"results", "nope"}},
		{"results-near-sweep", 2, []string{"results", "read"}},
		{"series-near-sweep", 2, []string{"series", "raeds", "--metric", "loss"}},
		{"status-near-sweep", 2, []string{"status", "readss"}},
		{"watch-near-sweep", 2, []string{"watch", "READS"}},
		{"logs-near-sweep", 2, []string{"logs", "reds/0"}},
		{"series-csv", 0, []string{"series", "reads", "--metric", "loss", "--format", "csv"}},
		{"series-trial", 0, []string{"series", "reads", "--metric", "accuracy", "--trial", "1", "--format", "jsonl"}},
		{"series-table", 0, []string{"series", "reads", "--metric", "loss", "--trial", "2"}},
		{"series-bad-metric", 2, []string{"series", "reads", "--metric", "nope"}},
		{"series-bad-trial", 2, []string{"series", "reads", "--metric", "loss", "--trial", "77"}},
		{"logs", 0, []string{"logs", "reads/0"}},
		{"logs-no-trial", 2, []string{"logs", "reads/9"}},
		{"logs-no-id", 2, []string{"logs", "ffffffffffff"}},
		{"logs-no-number", 2, []string{"logs", "reads/x"}},
		{"logs-no-attempt", 2, []string{"logs", "reads/0", "--attempt", "2"}},
		{"status", 0, []string{"status", "reads"}},
		{"status-json", 0, []string{"status", "reads", "--json"}},
		{"ls", 0, []string{"ls"}},
		{"ls-json", 0, []string{"ls", "--json"}},
		{"watch-ended", 1, []string{"watch", "reads", "--json"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			o := harness.RunInProcess(t, append(c.args, "--home", home)...).Want(t, c.code)
			o.Args = c.args
			text := strings.ReplaceAll(o.Transcript(), " --home "+home, "") // which every hint has, as the command had it
			text = harness.Scrub(text, host, "HOST", harness.TestBinary(t), "BINARY")
			text = durations.ReplaceAllString(text, `"duration_s":SECONDS`)
			golden(t, "read-"+c.name, regexp.MustCompile(`(^|[^.0-9a-f])[0-9a-f]{16}\b`).ReplaceAllString(text, "${1}TRIAL-ID--------"))
		})
	}
}

func TestListOfNoSweeps(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	if o := harness.RunInProcess(t, "data", "ls", "--home", home, "--data", home).Want(t, 0); !strings.Contains(o.Out, "cifar10") || !strings.Contains(o.Out, "shapes") {
		t.Errorf("data ls printed %s", o.Out)
	}
	if o := harness.RunInProcess(t, "trainer").Want(t, 0); !strings.Contains(o.Out, "vit  ") {
		t.Errorf("trainer printed %s", o.Out)
	}
	harness.RunInProcess(t, "trainer", "vit").Want(t, 0).WantStdout(t, "patch_size", "heads", "PARAMETER", "DEFAULT")
}

// golden compares text with a file in testdata/golden.
func golden(t *testing.T, name, got string) {
	t.Helper()
	testutil.Golden(t, filepath.Join("testdata", "golden", name+".txt"), got)
}
