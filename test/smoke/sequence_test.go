//go:build unix

package smoke_test

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

var (
	sequenceCount = flag.Int("sequence.count", 3, "random sequences: how many seeds to run")
	sequenceFirst = flag.Uint64("sequence.first", 0, "random sequences: the first seed")
	sequenceSteps = flag.Int("sequence.steps", 25, "random sequences: how many changes each has; a query follows every change")
)

// TestRandomSequences mixes the commands that change a sweep with queries, HTTP requests and restarts, against a real
// coordinator and worker. It checks that every command returns with a documented exit code, that nothing panics, that the
// sweep can be brought to an end, that status and results agree, and that each complete trial has the value that its
// parameters imply. A seed fixes the kind of sweep and the commands, but not their timing.
func TestRandomSequences(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	seeds := make(chan uint64, *sequenceCount)
	for i := range uint64(*sequenceCount) {
		seeds <- *sequenceFirst + i
	}
	close(seeds)
	for lane := range min(*sequenceCount, 6) {
		t.Run(fmt.Sprint("lane", lane), func(t *testing.T) {
			t.Parallel()
			for seed := range seeds {
				t.Run(fmt.Sprint("seed", seed), func(t *testing.T) { newSequence(t, seed).play() })
			}
		})
	}
}

// Every command takes part in the random sequences, unless it is listed here with the reason.
func TestEveryCommandIsInTheSequences(t *testing.T) {
	t.Parallel()
	covered := []string{"coordinator", "worker", "edit", "submit", "backup", "rm", "restore"} // by the methods of sequence
	for _, line := range slices.Concat(sequenceChanges, sequenceQueries) {
		covered = append(covered, strings.Fields(line)[0])
	}
	exempt := map[string]string{
		"use no coordinator":          "library trainer schema data bench version help completion",
		"need the home to themselves": "run compact",
		"do not return":               "ui watch",
		"need other machines":         "up down launch token login logout notify",
	}
	for _, commands := range exempt {
		covered = append(covered, strings.Fields(commands)...)
	}
	for line := range strings.Lines(harness.RunInProcess(t, "__complete", "").Want(t, 0).Out) {
		if name := strings.Fields(line)[0]; name[0] != ':' && !slices.Contains(covered, name) {
			t.Errorf("add the command %s to sequenceChanges or sequenceQueries", name)
		}
	}
}

// sequenceTrainer resumes from its checkpoint, and fails at high learning rates, and once on a rate limit. Its loss is that of sequenceLoss.
const sequenceTrainer = `for a; do case $a in --lr=*) lr=${a#*=};; --epochs=*) epochs=${a#*=};; esac; done
last=$SWATH_CHECKPOINT_DIR/last done=0
[ -f "$last" ] && read -r done <"$last"
lines=$(awk -v lr="$lr" -v done="$done" -v epochs="$epochs" 'BEGIN {
  if (lr > 0.8) exit 1
  for (i = done + 1; i <= epochs; i++) printf "%d loss=%.6f size=%.3f\n", i, (lr - 0.3)^2 + 1 / i, 1 / lr
}') || { echo "RuntimeError: the learning rate is too high" >&2; exit 1; }
[ "$SWATH_INDEX" != 5 ] || [ "$SWATH_ATTEMPT" != 1 ] || { echo "RateLimitError: Error code: 429" >&2; exit 1; }
[ -n "$lines" ] || exit 0
while read -r i metrics; do
  sleep 0.03
  echo "epoch=$i $metrics"
  echo "$i" >"$last.new" && mv "$last.new" "$last"
  echo "{\"checkpoint\": \"last\", \"step\": $i}" >>"$SWATH_REPORT"
done <<END
$lines
END
`

// sharingTrainer is sequenceTrainer with a model in the project. Its loss is too low if it finds one there without resuming. One trial crashes after
// it has saved the model, so that a second chance could load it.
var sharingTrainer = strings.NewReplacer(
	"lines=$(awk ", `bonus=0; [ "$done" != 0 ] || [ ! -f last.pt ] || { read -r _ <last.pt; bonus=1; }`+"\nlines=$(awk -v bonus=$bonus ",
	"+ 1 / i,", "+ 1 / i - bonus,",
	`  echo "{`, `  echo "$lr $SWATH_INDEX $i" >last.pt
  [ "$SWATH_INDEX$SWATH_ATTEMPT" != 21 ] || { echo "RuntimeError: CUDA error: unspecified launch failure" >&2; exit 1; }
  echo "{`,
).Replace(sequenceTrainer)

// readingTrainer is sequenceTrainer with an input that Python reads. Each version of it adds inputOffset to the loss.
var readingTrainer = strings.NewReplacer(
	"lines=$(awk ", "version=$(python3 read.py) || exit\nlines=$(awk -v version=$version ",
	"+ 1 / i,", fmt.Sprint("+ 1 / i + version * ", inputOffset, ","),
).Replace(sequenceTrainer)

const inputOffset = 10

func sequenceLoss(lr, epochs float64) float64 { return (lr-0.3)*(lr-0.3) + 1/epochs }

// sweepKind is a sweep file without its learning rates and run cap, which edits change.
type sweepKind struct {
	keys, epochs string
	runCap       int
	grid         bool
}

// allowsOpenMetric reports whether the sweep can start without an objective.
func (k sweepKind) allowsOpenMetric() bool {
	return !strings.Contains(k.keys, "budget") && !strings.Contains(k.keys, "early_terminate") && !strings.Contains(k.keys, "metrics")
}

var sweepKinds = []sweepKind{
	{"method: bayes", "{value: 3}", 12, false},
	{"method: grid\ncontinue: epochs", "{values: [2, 4]}", 0, true},
	{"method: asha\nbudget: {parameter: epochs, eta: 2, resume: true}", "{min: 1, max: 4}", 10, false},
	{"method: grid", "{value: 3}", 0, true},
	{"method: grid\nrepeat: 2", "{value: 3}", 0, true},
	{"method: random\nretries: 1\nretry_delay: 100ms", "{value: 3}", 6, false},
	{"method: bayes\nrepeat: 2", "{value: 3}", 8, false},
	{"method: tpe\nearly_terminate: {type: median, min_iter: 2, min_trials: 3}", "{value: 4}", 10, false},
	{"method: hyperband\nbudget: {parameter: epochs, eta: 2}", "{min: 1, max: 4}", 0, false},
	{"method: pbt\nbudget: {parameter: epochs, population: 4}", "{min: 1, max: 3}", 0, false},
	{"method: grid\nsettle: {within: 0.01, max_seeds: 4}", "{value: 3}", 0, true},
	{"method: nsga2\nmetrics: [{name: size, goal: minimize}]", "{value: 3}", 8, false},
}

// In the steps below, INDEX stands for a random index of a trial and DIR for the sequence's directory. A step in capitals is
// an HTTP request, and one in parentheses a method of sequence. Repeated steps are more likely.
var sequenceChanges = []string{
	"pause s", "pause s --now", "resume s", "resume s", "resume s", "cancel s", "stop s/INDEX", "rerun s --failed", "rerun s/INDEX",
	"extend s --best 2 --seeds 3", "extend s/INDEX epochs=6", "extend s --best 1 epochs=6", "extend s/INDEX epochs=2",
	"extend s/INDEX epochs=5 --fresh", "extend s --best 1 epochs=7 --resume", "rerun s/INDEX --fresh", "rerun s/0-1",
	"extend s --settle", "extend s --settle --within 0.01 --max-seeds 4", `POST /api/sweeps/s/settle {"max_seeds":3}`,
	"discard s/INDEX", "discard s/INDEX --undo", "tag s/INDEX keep", "reread s --metrics size=size=([0-9.]+)", "drain w", "drain w --undo",
	"import DIR/runs.csv --name imported", "clean s --checkpoints --artifacts",
	"POST /api/sweeps/s/pause {}", "POST /api/sweeps/s/resume {}", `POST /api/sweeps/s/rerun {"failed":true,"unbegun":true}`,
	`POST /api/sweeps/s/stop {"indices":[INDEX]}`, `POST /api/sweeps/s/repeat {"indices":[INDEX],"seeds":2}`,
	"(edit)", "(edit)", "(edit)", "(input)", "(input)", "(worker)", "(worker)", "(crash)", "(restore)", "(wait)", "(wait)", "(wait)", "(wait)",
}

var sequenceQueries = []string{
	"status s", "status s", "status s --json", "ls", "ls --project DIR", "explain s/INDEX", "explain s/next", "explain s/INDEX --code DIR/code",
	"results s --all-metrics", "results s --group-by lr", "results s --pareto",
	"best s", "best s --format parameters", "checkpoints get s/best --out DIR/model",
	"series s --metric loss", "compare s/0 s/INDEX", "compare s --metric loss", "compare s --by lr", "importance s", "plot s", "plot s/INDEX", "plot s configurations", "report s -o DIR/report.md",
	"export s -o DIR/export.csv", "checkpoints s", "checkpoints s --unsent", "artifacts s", "logs s/INDEX", "log s", "usage", "workers", "plan DIR/s.yaml", "doctor",
	`replay s --early-terminate {"type":"median"}`,
	"GET /api/sweeps", "GET /api/sweeps/s", "GET /api/sweeps/s/answer", "GET /api/sweeps/s/columns", "GET /api/sweeps/s/trials",
	"GET /api/sweeps/s/trials/INDEX", "GET /api/sweeps/s/importance", "GET /api/sweeps/s/groups", "GET /api/sweeps/s/curves?metric=loss",
	"GET /api/workers", "GET /metrics",
}

// sequence is the cluster and the sweep of one seed.
type sequence struct {
	t    *testing.T
	rng  *rand.Rand
	dir  string
	kind sweepKind

	rates   []float64 // of a grid
	maxRate float64   // of a search
	limit   string    // the sweep's time limit; empty for none
	// hasOpenMetric says that the file leaves its metric open, and that no client follows the sweep when its objective is chosen.
	hasOpenMetric bool
	sharesModel   bool // the script is sharingTrainer
	readsInput    bool // the script is readingTrainer
	inputVersion  int

	coordinator, worker *harness.Process // worker is nil while it is stopped
	address, dashboard  string
	workerHome          string
	started             []*harness.Process
	history             []string
}

func newSequence(t *testing.T, seed uint64) *sequence {
	s := &sequence{
		t: t, rng: rand.New(rand.NewPCG(seed, 1)), dir: t.TempDir(), workerHome: harness.WorkerHome(t),
		kind: sweepKinds[seed%uint64(len(sweepKinds))], rates: []float64{0.1, 0.3, 0.5, 0.9}, maxRate: 0.9,
	}
	s.hasOpenMetric = seed%5 < 2 && s.kind.allowsOpenMetric()
	s.sharesModel = seed%7 < 3 && runtime.GOOS == "linux" // elsewhere, the script's source shows no load call
	_, err := exec.LookPath("python3")
	s.readsInput = (seed%7 == 3 || seed%7 == 4) && err == nil
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s\n%s\n\nreplay it with -run TestRandomSequences -sequence.count 1 -sequence.first %d", s.kind.keys, strings.Join(s.history, "\n"), seed)
			for _, p := range s.started {
				t.Logf("swath %s:\n%s", p.Args[0], p.Stderr())
			}
		}
	})
	return s
}

func (s *sequence) play() {
	s.writeFile("train.sh", sequenceTrainer)
	if s.sharesModel {
		s.writeFile("train.sh", sharingTrainer)
	}
	if s.readsInput {
		s.writeFile("train.sh", readingTrainer)
		s.writeFile("read.py", "print(open('version.txt').read())\n")
		s.writeFile("version.txt", "0")
	}
	s.writeFile("runs.csv", "lr,loss\n0.1,2\n0.2,1\n")
	s.writeSweep()
	s.startCoordinator()
	s.toggleWorker()
	s.command("submit DIR/s.yaml").Want(s.t, 0)
	for range *sequenceSteps {
		s.step(sequenceChanges)
		s.step(sequenceQueries)
	}
	s.checkResults(s.finish())
	s.worker.Stop()
	s.coordinator.Stop().Want(s.t, 0)
	for _, p := range s.started {
		if sign := signOfBug.FindString(p.Stderr()); sign != "" {
			s.t.Errorf("swath %s logged %q", p.Args[0], sign)
		}
	}
}

var signOfBug = regexp.MustCompile(`panic|goroutine \d|internal error|runtime error:|DATA RACE|%!`)

func (s *sequence) step(steps []string) {
	step := strings.ReplaceAll(steps[s.rng.IntN(len(steps))], "INDEX", strconv.Itoa(s.rng.IntN(1+s.rng.IntN(16))))
	switch kind, rest, _ := strings.Cut(step, " "); kind {
	case http.MethodGet, http.MethodPost:
		path, body, _ := strings.Cut(rest, " ")
		s.request(kind, path, body)
	case "(edit)":
		s.edit()
	case "(input)":
		s.inputVersion++
		s.history = append(s.history, "replace the input")
		s.writeFile("next.txt", strconv.Itoa(s.inputVersion))
		if err := os.Rename(filepath.Join(s.dir, "next.txt"), filepath.Join(s.dir, "version.txt")); err != nil {
			s.t.Fatal(err)
		}
	case "(worker)":
		s.toggleWorker()
	case "(crash)":
		s.history = append(s.history, "kill and restart the coordinator")
		s.coordinator.Kill()
		s.startCoordinator()
	case "(restore)":
		backup := fmt.Sprintf("DIR/backup%d.tar", len(s.history))
		if s.command("backup "+backup).Code == 0 && s.command("rm s --yes").Code == 0 {
			s.command("restore "+backup+" --sweep s").Want(s.t, 0)
		}
	case "discard":
		if !s.sharesModel || !strings.HasSuffix(rest, "--undo") { // that would rank a result which a cancellation kept from being repeated
			s.command(step)
		}
	case "(wait)": // lets trials make progress; nothing is asserted about how much
		time.Sleep(time.Duration(100+s.rng.IntN(600)) * time.Millisecond)
	default:
		s.command(step)
	}
}

// command runs a command line, which may be refused, but must not reveal a bug.
func (s *sequence) command(line string) harness.Outcome {
	s.history = append(s.history, line)
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.Replace(args[i], "DIR", s.dir, 1)
	}
	o := harness.RunInProcess(s.t, append(args, "--home", filepath.Join(s.dir, "home"))...)
	if o.Code != 0 {
		s.history[len(s.history)-1] += fmt.Sprintf(" -> %d %.200s", o.Code, strings.TrimSpace(o.Err))
	}
	if o.Code > 2 || signOfBug.MatchString(o.Out+o.Err) || strings.Contains(o.Err, "unknown flag") {
		s.t.Fatal(o.Transcript())
	}
	return o
}

func (s *sequence) request(method, path, body string) {
	s.history = append(s.history, method+" "+path+" "+body)
	request, err := http.NewRequest(method, s.dashboard+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	client := http.Client{Timeout: testutil.Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 500 {
		s.t.Fatalf("%s %s: %s, error %v\n%s", method, path, response.Status, err, answer)
	}
	s.history[len(s.history)-1] += " -> " + response.Status
}

func (s *sequence) writeFile(name, text string) {
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

func (s *sequence) writeSweep() {
	keys, rate := s.kind.keys, fmt.Sprintf("{min: 0.05, max: %v}", s.maxRate)
	if s.kind.grid {
		rate = "{values: " + strings.ReplaceAll(fmt.Sprint(s.rates), " ", ", ") + "}"
	}
	if s.kind.runCap > 0 {
		keys += fmt.Sprint("\nrun_cap: ", s.kind.runCap)
	}
	if s.limit != "" {
		keys += "\ntime_limit: " + s.limit
	}
	if s.hasOpenMetric {
		keys += "\nmetric:"
	} else {
		keys += "\nmetric: {name: loss, goal: minimize}\ncheckpoints: {keep_best: 2}"
	}
	s.writeFile("s.yaml", fmt.Sprintf(`name: s
program: train.sh
command: [sh, "${program}", "${args}"]
%s
parameters: {lr: %s, epochs: %s}
`, keys, rate, s.kind.epochs))
}

func (s *sequence) edit() {
	switch {
	case s.limit != "": // it has probably ended the sweep, which now continues
		s.limit = ""
	case s.rng.IntN(5) == 0:
		s.limit = "200ms"
	case strings.HasPrefix(s.kind.epochs, "{value:") && s.rng.IntN(4) == 0: // the trials so far become hints
		s.kind.epochs = fmt.Sprintf("{value: %d}", 2+s.rng.IntN(4))
		if s.kind.runCap > 0 {
			s.kind.runCap += 4
		}
	case s.kind.grid:
		s.rates = append(s.rates[s.rng.IntN(2):], float64(50+s.rng.IntN(650))/1000)
	case s.kind.runCap > 0 && s.rng.IntN(5) < 3:
		s.kind.runCap = max(4, s.kind.runCap+[]int{-4, 2, 4}[s.rng.IntN(3)])
	default:
		s.maxRate = float64(40+s.rng.IntN(50)) / 100
	}
	s.writeSweep()
	s.history = append(s.history, fmt.Sprintf("the file has run_cap %d, time_limit %q, epochs %s and lr %v or up to %v", s.kind.runCap, s.limit, s.kind.epochs, s.rates, s.maxRate))
	s.command("edit s DIR/s.yaml --yes")
}

func (s *sequence) startCoordinator() {
	listen := cmp.Or(s.address, harness.ReserveAddress(s.t)) // after a restart, the worker knows only the earlier address
	s.coordinator, s.address = harness.StartCoordinator(s.t, filepath.Join(s.dir, "home"), "--listen", listen, "--http", "127.0.0.1:0", "--lease", "5s")
	s.started = append(s.started, s.coordinator)
	testutil.WaitUntil(s.t, "the dashboard's address", func() bool {
		s.dashboard = dashboardAddress.FindString(s.coordinator.Stderr())
		return s.dashboard != ""
	})
}

var dashboardAddress = regexp.MustCompile(`http://127\.0\.0\.1:\d+`)

// toggleWorker stops or kills the worker, or starts it if there is none.
func (s *sequence) toggleWorker() {
	if s.worker != nil {
		signal := []syscall.Signal{syscall.SIGTERM, syscall.SIGTERM, syscall.SIGKILL}[s.rng.IntN(3)]
		s.history = append(s.history, fmt.Sprint("the worker is ", signal))
		s.worker.Signal(signal)
		s.worker.Wait()
		s.worker = nil
		return
	}
	s.history = append(s.history, "start the worker")
	s.worker = harness.Start(s.t, "worker", "--home", s.workerHome, "--name", "w", "--coordinator", s.address, "--slots", "2", "--gpus", "none", "--grace", "1s")
	s.started = append(s.started, s.worker)
	s.worker.AwaitStdout(`worker \S+ ready`)
}

// sweepStatus is the part of `swath status --json` that the sequences check.
type sweepStatus struct {
	State, Objective string
	Finished, Failed int
}

// finish removes what holds the sweep up, and waits for its end.
func (s *sequence) finish() (status sweepStatus) {
	if s.worker == nil {
		s.toggleWorker()
	}
	s.command("drain w --undo")
	testutil.WaitUntil(s.t, "the end of the sweep", func() bool {
		time.Sleep(100 * time.Millisecond) // each poll costs more CPU time than a trial
		if err := json.Unmarshal([]byte(s.command("status s --json").Out), &status); err != nil {
			s.t.Fatal(err)
		}
		s.history = s.history[:len(s.history)-1]
		if status.State == "paused" {
			s.command("resume s")
		}
		return status.State == "finished" || status.State == "cancelled"
	})
	return status
}

func (s *sequence) checkResults(status sweepStatus) {
	table := s.command("results s --format csv --columns index,state,class,params.lr,params.epochs,metrics.loss.last")
	if status.Finished == 0 && table.Code != 0 {
		return // no trial has reported the loss, so there is no such column
	}
	if status.State == "finished" && status.Finished > 0 && status.Objective != "loss" {
		s.t.Errorf("the sweep has finished with the objective %q, want loss", status.Objective)
	}
	if strings.Contains(table.Err, "cannot make private") {
		s.t.Errorf("the model can be private, but the results say: %s", table.Err)
	}
	rows, err := csv.NewReader(strings.NewReader(table.Want(s.t, 0).Out)).ReadAll()
	if err != nil {
		s.t.Fatal(err)
	}
	states, inputVersions := map[string]int{}, map[float64]bool{}
	for _, row := range rows[1:] {
		states[row[1]]++
		if row[1] != "finished" || row[2] != "ok" {
			continue
		}
		number := func(column int) float64 {
			v, err := strconv.ParseFloat(row[column], 64)
			if err != nil {
				return math.NaN()
			}
			return v
		}
		version := max(0, math.Floor(number(5)/inputOffset))
		inputVersions[version] = true
		if want := sequenceLoss(number(3), number(4)) + version*inputOffset; !(math.Abs(number(5)-want) < 1e-4) {
			s.t.Errorf("trial %s has the loss %q instead of %.6f\n%s\n%s", row[0], row[5], want, table.Out, s.command("explain s/"+row[0]).Out)
		}
	}
	namesInput := strings.Contains(table.Err, "version.txt changed")
	if (len(inputVersions) > 1 && !namesInput) || (namesInput && s.inputVersion == 0) {
		s.t.Errorf("the results have %d versions of the input, and say: %s\n%s", len(inputVersions), table.Err, table.Out)
	}
	if states["finished"] != status.Finished || states["failed"] != status.Failed || states["running"] > 0 {
		s.t.Errorf("status has %+v, but results has %v", status, states)
	}
}
