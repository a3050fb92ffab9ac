//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// A name that is a column and a parameter means the column, which is said, once.
func TestResultsSayWhatElseANameIs(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "shadow", "method: grid\nparameters: {class: {values: [a, b]}}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	hint := "note: class is a column that every row has; the parameter of that name is params.class\n"
	for flags, times := range map[string]int{
		`--where class=="ok" --sort class --columns index,class`: 1,
		`--columns index,class`:                                  1,
		`--where params.class=="a" --columns index,params.class`: 0,
		`--format csv`: 0,
	} {
		o := harness.RunInProcess(t, append([]string{"results", "shadow", "--home", home}, strings.Fields(flags)...)...).Want(t, 0)
		if strings.Count(o.Err, hint) != times || strings.Contains(o.Out, "note:") {
			t.Errorf("results %s says\n%sand %d times\n%s", flags, o.Err, times, hint)
		}
	}
}

// The keys of a row and their order are a contract.
func TestJSONLinesOfResults(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "contract", "method: grid\nparameters: {exit_code: {values: [0, 3]}, x: {value: 0.25}}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 1)
	o := harness.RunInProcess(t, "results", "contract", "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0)
	want := []string{"trial", "index", "state", "params", "metrics", "best", "attempts", "worker", "duration_s"}
	lines := strings.Split(strings.TrimSpace(o.Out), "\n")
	if len(lines) != 2 {
		t.Fatalf("%d lines:\n%s", len(lines), o.Out)
	}
	for _, line := range lines {
		var keys []string
		d := json.NewDecoder(strings.NewReader(line))
		for depth := 0; d.More() || depth > 0; {
			token, err := d.Token()
			if err != nil {
				t.Fatal(err)
			}
			switch token {
			case json.Delim('{'):
				depth++
				continue
			case json.Delim('}'):
				depth--
				continue
			}
			if depth != 1 {
				continue
			}
			keys = append(keys, token.(string))
			var skip json.RawMessage
			if err := d.Decode(&skip); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(keys, want) {
			t.Errorf("keys %v, want %v", keys, want)
		}
	}
	rows := harness.ParseRows(t, o)
	failed := rows[1]
	if failed.Index != 1 || failed.State != "failed" {
		t.Errorf("the second row is trial %d (%s), want trial 1 (failed)", failed.Index, failed.State)
	}
	if failed.Attempts != 2 {
		t.Errorf("the number of attempts is %v, want 2 with the second chance", failed.Attempts)
	}
	if failed.Worker == "" || failed.Metrics["loss"] == nil {
		t.Errorf("the failed trial is %+v, want it to have a worker and a loss", failed)
	}
	o = harness.RunInProcess(t, "results", "contract", "--home", home, "--format", "jsonl", "--columns", "index,class,error", "--where", `class == "exit"`).Want(t, 0)
	if o.Out != `{"index":1,"class":"exit","error":"exit code 3"}`+"\n" {
		t.Errorf("chosen columns: %s", o.Out)
	}
}

// Each way to fail, and what becomes of the trial.
func TestRunWithFailures(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "failures", `method: grid
parameters:
  x: {value: 0.5}
  message: {value: goodbye}
  nested: {parameters: {how: {values: [fine, exit, crash, diverge]}}}
  exit_code: {expr: 'nested.how == "exit" ? 7 : 0'}
  crash_at: {expr: 'nested.how == "crash" ? 1 : 0'}
  diverge_at: {expr: 'nested.how == "diverge" ? 3 : 0'}
retries: 1`)
	o := harness.RunInProcess(t, "run", file, "--home", home, "--slots", "4").Want(t, 1).
		WantStdout(t, "2 finished, 2 failed", "failed (see `swath logs failures/1 --home ").WantStderr(t, "next:       after fixing the cause, run `swath rerun failures --home ")
	if strings.Contains("\n"+o.Err, "\nerror: ") {
		t.Errorf("failed trials are told as an error of the command:\n%s", o.Err)
	}
	o = harness.RunInProcess(t, "results", "failures", "--home", home, "--format", "csv", "--columns", "nested.how,state,class,attempts", "--sort", "index").Want(t, 0)
	want := `nested.how,state,class,attempts
fine,finished,ok,1
exit,failed,exit,2
crash,finished,ok,2
diverge,failed,diverged,1
`
	if o.Out != want {
		t.Errorf("results:\n%swant:\n%s", o.Out, want)
	}
	for _, args := range [][]string{{"failures/1"}, {"failures/1", "--attempt", "1"}} {
		o := harness.RunInProcess(t, append([]string{"logs", "--home", home}, args...)...).Want(t, 0)
		if o.Out != "" || o.Err != "goodbye\n" {
			t.Errorf("logs %v: standard output %q, error %q: want each where it was", args, o.Out, o.Err)
		}
	}
	harness.RunInProcess(t, "logs", "failures/3", "--home", home).Want(t, 0).WantStderr(t, "trial failures/3 printed nothing")
}

// A trial that would never end is ended, and one that ignores that is killed.
func TestTimeout(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "late", "method: grid\nparameters: {hang: {value: true}, ignore_term: {values: [false, true]}}\ntimeout: 500ms")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2", "--grace", "500ms").Want(t, 1).WantStdout(t, "2 failed", "stopped after its time limit of 500ms")
	o := harness.RunInProcess(t, "results", "late", "--home", home, "--format", "csv", "--columns", "state,class", "--sort", "index").Want(t, 0)
	if o.Out != "state,class\nfailed,timeout\nfailed,timeout\n" {
		t.Errorf("results:\n%s", o.Out)
	}
}

func TestTrainTime(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "fair", "method: grid\nparameters: {hang: {value: true}, ignore_term: {values: [false, true]}}\ntrain_time: 500ms")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2", "--grace", "500ms").Want(t, 0)
	o := harness.RunInProcess(t, "results", "fair", "--home", home, "--format", "csv", "--columns", "state,class,error", "--sort", "index").Want(t, 0)
	if o.Out != "state,class,error\nfinished,ok,\nfinished,ok,\n" {
		t.Errorf("results:\n%s", o.Out)
	}
}

func TestRunJSONEvents(t *testing.T) {
	t.Parallel()
	file := harness.WriteFakeSweep(t, "events", "method: grid\nretries: 0\nparameters: {x: {values: [0.1, 0.2, 0.3, 0.4]}, exit_code: {expr: 'x < 0.15 ? 2 : 0'}}")
	home := t.TempDir()
	o := harness.RunInProcess(t, "run", file, "--home", home, "--json").Want(t, 1)
	type event struct {
		Event, Name, State, Class, Error string
		Page                             string
		Total, Finished, Failed          int
		Trial                            *harness.Row
		Best                             *harness.Row
	}
	var events []event
	for line := range strings.Lines(o.Out) {
		var e event
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%v in %q", err, line)
		}
		if e.Name != "events" || e.Total != 4 {
			t.Errorf("event %s", line)
		}
		events = append(events, e)
	}
	first, last := events[0], events[len(events)-1]
	if first.Event != "sweep" || !strings.Contains(first.Page, "/sweep/events") {
		t.Errorf("the first event is %q with the page %q, want sweep with /sweep/events", first.Event, first.Page)
	}
	if last.Event != "end" || last.State != "finished" {
		t.Errorf("the last event is %q with the state %q, want end with finished", last.Event, last.State)
	}
	if last.Finished != 3 || last.Failed != 1 {
		t.Errorf("%d trials finished and %d failed, want 3 and 1", last.Finished, last.Failed)
	}
	if last.Best == nil || last.Best.Index != 3 {
		t.Errorf("the best trial is %+v, want trial 3", last.Best)
	}
	if o := harness.RunInProcess(t, "watch", "events", "--home", home, "--json").Want(t, 1); strings.Count(o.Out, `"best":{"trial":`) != 2 {
		t.Errorf("the best trial is not in both the progress and the end:\n%s", o.Out)
	}
	var ended []int
	for _, e := range events {
		if e.Event != "trial" {
			continue
		}
		ended = append(ended, e.Trial.Index)
		if failed := e.Trial.State == "failed"; failed != (e.Error != "") || failed != (e.Class == "exit") {
			t.Errorf("trial %d: state %s, class %q, error %q", e.Trial.Index, e.Trial.State, e.Class, e.Error)
		}
	}
	slices.Sort(ended)
	if !slices.Equal(ended, []int{0, 1, 2, 3}) {
		t.Errorf("told of the ends of trials %v, want each once", ended)
	}
	if o.Err != "" {
		t.Errorf("standard error: %s", o.Err)
	}
}

func TestRunOfAShellScriptThatOnlyPrints(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "run", "../../examples/shell/sweep.yaml", "--home", home, "--slots", "4").Want(t, 0).WantStdout(t, "8 finished", "best trial:")
	o := harness.RunInProcess(t, "series", "shell-descent", "--metric", "loss", "--home", home, "--trial", "0", "--format", "csv").Want(t, 0)
	if n := strings.Count(o.Out, ",0,loss,"); n != 10 {
		t.Errorf("%d points of trial 0, want 10:\n%s", n, o.Out)
	}
}

// A module of Python is found beside the sweep file, as a program is.
func TestAModuleBesideTheSweepFile(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric: {name: loss}\ncommand: [python3, -m, net.fit, '${args}']\nparameters: {lr: {values: [0.5]}}\n")
	module := filepath.Join(filepath.Dir(file), "net", "fit.py")
	if err := os.Mkdir(filepath.Dir(module), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(module, []byte("import sys\nprint('loss:', sys.argv[1][5:])\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", file, "--home", t.TempDir(), "--http", "off").Want(t, 0).WantStdout(t, "best trial: 0", "loss 0.5")
}

// Metrics by a pattern, several on a line, exponents, NaN, steps by name and counted.
func TestMetricsThatArePrinted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := `echo "epoch=5 loss=1e-3 acc=.5 other=9"
echo "loss=nan"
echo "Accuracy is 12.5 % now"
echo "step=9, loss=-2.5E+2"
`
	if err := os.WriteFile(filepath.Join(dir, "p.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "s.yaml")
	text := "name: printed\nmethod: grid\nmetric: {name: loss}\nmetrics: [acc, {name: percent, pattern: 'Accuracy is ([0-9.]+)'}]\ncommand: [sh, p.sh]\nparameters: {x: {value: 1}}\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	o := harness.RunInProcess(t, "series", "printed", "--home", home, "--format", "csv").Want(t, 0)
	var got []string
	for _, line := range strings.Split(strings.TrimSpace(o.Out), "\n")[1:] {
		f := strings.Split(line, ",")
		got = append(got, strings.Join(f[2:5], " "))
	}
	want := []string{"acc 5 0.5", "loss 5 0.001", "loss 6 NaN", "loss 9 -250", "percent 5 12.5"}
	if !slices.Equal(got, want) {
		t.Errorf("points %q, want %q", got, want)
	}
	if r := harness.ParseRows(t, harness.RunInProcess(t, "results", "printed", "--home", home, "--format", "jsonl").Want(t, 0)); r[0].Best["loss"] != -250.0 {
		t.Errorf("best %v", r[0].Best)
	}
}

// Programs that misbehave take nothing down with them.
func TestHostilePrograms(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := `case ${1#how=} in
binary) head -c 300000 /dev/urandom; echo; echo loss=1;;
floods) yes 'epoch=1 loss=0.5 and then some more words to read' | head -c 8000000;;
longline) printf 'loss=1'; head -c 1000000 /dev/zero | tr '\0' 9; echo; echo loss=2;;
lingers) echo loss=3; (trap '' TERM; echo $$ >> lingering; exec sleep 600) & while [ ! -e lingering ]; do sleep 0.01; done;;
closes) echo loss=4; exec >&- 2>&-;;
reads) cat; echo loss=5;;
quick) ;;
garbage) printf 'no json\n[1]\n{"loss":\n\377\376\n' >> "$SWATH_REPORT"; echo '{"loss": 6}' >> "$SWATH_REPORT";;
dies) kill -9 $$;;
cleans) echo loss=7; rm -rf "$(dirname "$SWATH_REPORT")";;
esac
`
	if err := os.WriteFile(filepath.Join(dir, "p.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "s.yaml")
	text := "name: hostile\nmethod: grid\nmetric: {name: loss, last: false}\ncommand: [sh, p.sh, \"${args_no_hyphens}\"]\n" +
		"parameters: {how: {values: [binary, floods, longline, lingers, closes, reads, quick, garbage, dies, cleans]}}\ntimeout: 60s\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "4").Want(t, 1).WantStdout(t, "9 finished (2 with no result), 1 failed")
	want := map[string]any{"binary": 1.0, "floods": 0.5, "longline": 2.0, "lingers": 3.0, "closes": 4.0, "reads": 5.0, "garbage": 6.0, "cleans": 7.0}
	for _, r := range harness.ParseRows(t, harness.RunInProcess(t, "results", "hostile", "--home", home, "--format", "jsonl").Want(t, 0)) {
		how := r.Params["how"].(string)
		if state := r.State; state != "finished" && how != "dies" || r.Metrics["loss"] != want[how] && how != "cleans" {
			t.Errorf("%s is %s with %v", how, state, r.Metrics)
		}
	}
	if _, err := exec.LookPath("pgrep"); err == nil {
		if b, err := exec.Command("pgrep", "-f", "^sleep 600$").CombinedOutput(); err == nil {
			pid, _ := os.ReadFile(filepath.Join(dir, "lingering"))
			if strings.Contains(string(b), strings.TrimSpace(string(pid))) {
				t.Errorf("the process that its trial left behind lives: %s", b)
			}
		}
	}
	o := harness.RunInProcess(t, "logs", "hostile/1", "--home", home).Want(t, 0)
	if len(o.Out) != 8000000 {
		t.Errorf("logs printed %d bytes of 8000000", len(o.Out))
	}
}

// Names, paths and values with whatever a user may type.
func TestUnusualNames(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a folder, with spaces")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"the program.sh": `for a; do printf '<%s>' "$a"; done; echo; echo "learning rate=3 val/loss=0.25"`,
		"größe.yaml": `name: "größe & more"
method: grid
metric: {name: "val/loss"}
program: the program.sh
command: [sh, "${program}", "${args}"]
parameters:
  "learning rate": {values: [0.1, "it's \"quoted\""]}
  größe: {value: "ü漢字 🎉"}
  lines: {value: "one\ntwo"}
  empty: {value: ""}
  list: {value: [1, {a: null}]}
`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	file, home := filepath.Join(dir, "größe.yaml"), filepath.Join(dir, "home")
	o := harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStderr(t, ":1:7: warning: the sweep is named größe-more")
	// The arguments of the suggested command work in a shell. They are passed to plot, because ui does not exit.
	plot := regexp.MustCompile("`swath ui ([^`]*)`").FindStringSubmatch(o.Err)
	if plot == nil {
		t.Fatalf("no command is suggested:\n%s", o.Err)
	}
	cmd := exec.Command("sh", "-c", `exec "$0" plot `+plot[1], harness.TestBinary(t))
	cmd.Env = append(os.Environ(), harness.AsProgram+"=1")
	if b, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(b), "0.25") {
		t.Errorf("%s: %v\n%s", plot[1], err, b)
	}
	harness.RunInProcess(t, "logs", "größe-more/1", "--home", home).Want(t, 0).
		WantStdout(t, `<--empty=><--größe=ü漢字 🎉><--learning rate=it's "quoted"><--lines=one`+"\ntwo><--list=[1, {'a': None}]>")
	harness.RunInProcess(t, "results", "größe-more", "--home", home, "--where", `params["learning rate"] == 0.1`, "--format", "csv", "--columns", "index,größe").
		Want(t, 0).WantStdout(t, "0,ü漢字 🎉")
}

func TestNameOfARun(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "named", "method: grid\nparameters: {x: {value: 0.5}}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "named: 1 trial: 1 finished")
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "named").Want(t, 2).WantStderr(t, `a sweep named "named" already exists`, "--name")
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "other").Want(t, 0).WantStdout(t, "other: 1 trial: 1 finished")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "named-2: 1 trial: 1 finished")
	o := harness.RunInProcess(t, "ls", "--home", home, "--json").Want(t, 0)
	var names []string
	for line := range strings.Lines(o.Out) {
		var s struct{ Name, ID, State string }
		if err := json.Unmarshal([]byte(line), &s); err != nil || s.ID == "" || s.State != "finished" {
			t.Errorf("%v: %q", err, line)
		}
		names = append(names, s.Name)
		// By its id a sweep is known as well as by its name.
		harness.RunInProcess(t, "status", s.ID, "--home", home).Want(t, 0).WantStdout(t, s.Name)
	}
	if want := []string{"named-2", "other", "named"}; !slices.Equal(names, want) {
		t.Errorf("ls has %v, want %v", names, want)
	}
}

func TestSubmitRerunAndNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "flaky.yaml")
	text := fmt.Sprintf("method: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'echo loss=$SWATH_ATTEMPT; test -e %s/mended || test $0 = --x=0', \"${args}\"]\nparameters: {x: {values: [0, 1, 2]}}\nretries: 0\n", dir)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	_, addr := harness.StartCoordinator(t, filepath.Join(dir, "home"))
	at := []string{"--coordinator", addr}
	run := func(code int, args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, at...)...).Want(t, code)
	}

	run(0, "submit", file)
	run(2, "submit", file).WantStderr(t, "flaky.yaml", `a sweep named "flaky" already exists`, "--name")
	if o := run(0, "submit", file, "--name", "flaky-again"); o.Out != "flaky-again\n" {
		t.Errorf("submit printed %q", o.Out)
	}
	harness.RunInProcessWithStdin(t, strings.NewReader(strings.Replace(text, "method", "name: piped\nmethod", 1)), "submit", "-", "--coordinator", addr).Want(t, 0)
	run(0, "status", "flaky").WantStdout(t, "0/3")
	run(0, "cancel", "flaky-again").WantStdout(t, "flaky-again is cancelled")
	run(0, "cancel", "piped")

	harness.StartWorker(t, addr, "--slots", "2")
	run(1, "watch", "flaky").WantStdout(t, "1 finished, 2 failed")
	run(2, "rerun", "flaky").WantStderr(t, "--failed")
	if err := os.WriteFile(filepath.Join(dir, "mended"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	run(0, "rerun", "flaky", "--failed").WantStdout(t, "2 trials of flaky will run again")
	run(0, "watch", "flaky").WantStdout(t, "3 finished")
	if got := harness.AttemptCounts(t, harness.ParseRows(t, run(0, "results", "flaky", "--format", "jsonl"))); !slices.Equal(got, []int{1, 2, 2}) {
		t.Errorf("attempts %v", got)
	}
	run(0, "rerun", "flaky", "--failed").WantStdout(t, "0 trials")
	run(2, "rerun", "nobody", "--failed").WantStderr(t, `no sweep "nobody"`)
}

// An objective that only some trials report is one, also where they come late in a large sweep.
func TestObjectiveOfSomeTrials(t *testing.T) {
	t.Parallel()
	const head = "method: grid\ntrainer: vit\nmetric: {name: %s, goal: maximize}\nparameters:\n  dataset: {value: shapes}\n"
	for name, c := range map[string]struct {
		metric, parameters string
		code               int
	}{
		"deep":          {"test_accuracy_layer_4", "  probe_layers: {value: true}\n  encoder_layers: {values: [2, 4]}\n", 0},
		"too deep":      {"test_accuracy_layer_5", "  probe_layers: {value: true}\n  encoder_layers: {values: [2, 4]}\n", 2},
		"large":         {"test_accuracy_layer_4", "  encoder_layers: {values: [2, 4]}\n  probe_layers: {value: true}\n  seed: {min: 1, max: 20000}\n", 0},
		"large, absurd": {"test_accuracy_layers", "  encoder_layers: {values: [2, 4]}\n  seed: {min: 1, max: 20000}\n", 2},
	} {
		file := harness.WriteTempFile(t, "s.yaml", fmt.Sprintf(head, c.metric)+c.parameters)
		t.Run(name, func(t *testing.T) {
			harness.RunInProcess(t, "plan", "--limit", "0", file, "--home", t.TempDir()).Want(t, c.code)
		})
	}
}
