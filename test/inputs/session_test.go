//go:build linux && system

package inputs_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/internal/testutil"
	"swath/test/harness"
)

// script reads its code and data before and after its gate, so it notices every edit that can reach it.
const script = `set -e
x=${1#--x=}
. ./lib.py
before="$version $(cat data/labels.csv)"
case $CACHE in
once) [ -e data/features.bin ] || echo features > data/features.bin ;;
alike) echo words > data/vocab.txt ;;
varying) echo "words of $x" > data/vocab.txt ;;
esac
turn=0
while [ -e "$GATES/started$turn" ]; do turn=$((turn + 1)); done
: > "$GATES/started$turn"
while [ -e "$GATES/closed$turn" ]; do sleep 0.02; done
. ./lib.py
echo "$before $version $(cat data/labels.csv)" > "$GATES/read$x"
echo "loss=$x.5"
`

// pythonScript does the same in Python, through a wrapper.
const (
	pythonWrapper = `exec python3 train.py "$@"`
	pythonScript  = `import importlib, os, sys, time
from pathlib import Path
import lib
x, gates, cache = sys.argv[1].removeprefix("--x="), Path(os.environ["GATES"]), os.environ["CACHE"]
before = [lib.version, Path("data/labels.csv").read_text()]
if cache == "once" and not Path("data/features.bin").exists():
    Path("data/features.bin").write_text("features")
if cache in ("alike", "varying"):
    Path("data/vocab.txt").write_text("words\n" if cache == "alike" else f"words of {x}\n")
turn = len(list(gates.glob("started*")))
(gates / f"started{turn}").touch()
while (gates / f"closed{turn}").exists():
    time.sleep(0.02)
importlib.reload(lib)
(gates / f"read{x}").write_text(" ".join(str(v).strip() for v in [*before, lib.version, Path("data/labels.csv").read_text()]))
print(f"loss={x}.5")
`
)

const sweepFile = `name: s
method: grid
metric: {name: loss, goal: minimize}
program: train.sh
command: [sh, "${program}", "${args}"]
data: [data]
retries: 0
env: {GATES: %q, CACHE: %q}
parameters: {x: {min: 0, max: %d}}
`

// session is the state of one seed.
type session struct {
	scenario
	t                    *testing.T
	project, gates, home string
	workerHome           string
	workerArgs           []string // nil without a worker
	run, worker          *harness.Process
	edits                int
}

func newSession(t *testing.T, scenario scenario) *session {
	s := &session{scenario: scenario, t: t, home: newHome(t), project: t.TempDir(), gates: t.TempDir()}
	sweep := fmt.Sprintf(sweepFile, s.gates, s.cache, trials-1)
	if s.mode == snapshot {
		sweep += "code: snapshot\n"
	}
	s.check(os.Mkdir(filepath.Join(s.project, "data"), 0o755))
	yesterday := time.Now().Add(-24 * time.Hour)
	files := map[string]string{
		"sweep.yaml": sweep, "train.sh": script, "data/vocab.txt": "words\n", codeFile: contentOf(codeFile, 0), dataFile: contentOf(dataFile, 0),
	}
	if s.isPython {
		files["train.sh"], files["train.py"] = pythonWrapper, pythonScript
	}
	for name, text := range files {
		path := filepath.Join(s.project, name)
		s.check(errors.Join(os.WriteFile(path, []byte(text), 0o644), os.Chtimes(path, yesterday, yesterday)))
	}
	for turn := range s.during {
		s.check(os.WriteFile(s.gateFile("closed", turn), nil, 0o644))
	}
	s.workerHome = s.home
	if s.mode != local {
		s.workerHome = newHome(t)
		_, address := harness.StartCoordinator(t, s.home)
		s.workerArgs = []string{"worker", "--home", s.workerHome, "--coordinator", address, "--slots", "1", "--gpus", "none"}
		s.worker = s.start(s.workerArgs...)
	}
	return s
}

// newHome returns a directory that may get read-only copies, and that a keeper may still write to when the test ends.
func newHome(t *testing.T) string {
	home := t.TempDir()
	t.Cleanup(func() {
		testutil.WaitUntil(t, "the removal of a home", func() bool { return chunk.Remove(home) == nil })
	})
	return home
}

func contentOf(file string, version int) string {
	if file == codeFile {
		return fmt.Sprintf("version=%d%*s\n", version, version, "") // Python's bytecode knows only the size and the second
	}
	return fmt.Sprintln(version)
}

func (s *session) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *session) gateFile(kind string, number int) string {
	return filepath.Join(s.gates, kind+strconv.Itoa(number))
}

func (s *session) start(args ...string) *harness.Process {
	cmd := exec.Command(harness.TestBinary(s.t), args...)
	cmd.Dir = s.project
	return harness.StartCommand(s.t, cmd, args)
}

func (s *session) startRun(runCap int) {
	args := []string{"run", "sweep.yaml", "--home", s.home, "--run-cap", strconv.Itoa(runCap)}
	if s.mode == local {
		args = append(args, "--slots", "1")
	}
	s.run = s.start(args...)
}

func (s *session) play() {
	if s.betweenRuns != (event{}) {
		s.startRun(firstRunTrials)
		s.run.Wait().Want(s.t, 0)
		s.apply(s.betweenRuns)
	}
	s.startRun(trials)
	for turn := range trials {
		e, hasEvent := s.during[turn]
		if !hasEvent {
			continue
		}
		s.awaitTurn(turn)
		if e.restart {
			s.awaitRecord()
		}
		switch {
		case !e.restart:
			s.apply(e)
		case s.mode == local:
			s.run.Kill()
			s.apply(e)
			s.startRun(trials)
		default:
			s.worker.Kill()
			s.apply(e)
			s.worker = s.start(s.workerArgs...)
			s.worker.AwaitStdout(`worker \S+ ready`)
		}
		s.check(os.Remove(s.gateFile("closed", turn)))
	}
	s.run.Wait().Want(s.t, 0)
}

// awaitTurn waits until a trial is at its gate, and the coordinator knows that the earlier ones have ended.
func (s *session) awaitTurn(turn int) {
	testutil.WaitUntil(s.t, fmt.Sprint("the trial of turn ", turn), func() bool {
		select {
		case <-s.run.Done:
			s.t.Fatalf("the sweep ended before turn %d:\n%s", turn, s.run.Wait().Transcript())
		default:
		}
		if !fileio.Exists(s.gateFile("started", turn)) {
			return false
		}
		running := 0
		for _, row := range s.results() {
			if row.State == "running" {
				running++
			}
		}
		return running == 1
	})
}

// awaitRecord waits until the worker has saved what the running trial found at its start. That takes a moment, so as not to delay the script.
func (s *session) awaitRecord() {
	testutil.WaitUntil(s.t, "the record of the running attempt", func() bool {
		attempts, _ := filepath.Glob(filepath.Join(s.workerHome, "worker", "*", "attempts", "*")) // the pattern is valid
		return slices.ContainsFunc(attempts, func(dir string) bool {
			return fileio.Exists(filepath.Join(dir, "attempt.json")) && !fileio.Exists(filepath.Join(dir, "ended.json"))
		})
	})
}

func (s *session) apply(e event) {
	path := filepath.Join(s.project, e.file)
	content, err := os.ReadFile(path)
	s.check(err)
	switch e.action {
	case edit:
		s.edits++
		s.check(os.WriteFile(path, []byte(contentOf(e.file, s.edits)), 0o644))
	case touch:
		s.check(os.Chtimes(path, time.Time{}, time.Now()))
	case rewrite:
		s.check(os.WriteFile(path, content, 0o644))
	case replace:
		s.check(os.Rename(harness.WriteTempFile(s.t, "new", string(content)), path))
	case nothing:
	}
}

// query runs a command for the latest sweep.
func (s *session) query(args ...string) harness.Outcome {
	return s.start(append(args, "--home", s.home)...).Wait().Want(s.t, 0)
}

func (s *session) results() []harness.Row {
	return harness.ParseRows(s.t, s.query("results", "--format", "jsonl"))
}
