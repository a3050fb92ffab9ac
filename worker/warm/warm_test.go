//go:build linux

package warm

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/internal/testutil"
)

// python returns an interpreter for the tests: $SWATH_TEST_PYTHON, or python3.
func python(t *testing.T) string {
	t.Helper()
	name := os.Getenv("SWATH_TEST_PYTHON")
	if name == "" {
		name = "python3"
	}
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skip("needs Python")
	}
	return path
}

// result is what a process leaves.
type result struct{ Stdout, Stderr, End string }

// place is a directory with a program, and what its processes get.
type place struct {
	dir  string
	argv []string
	env  []string
}

// run runs the program with start, and returns what it leaves and what start said.
func (p place) run(t *testing.T, start func(string, []string, *os.ProcAttr) (*os.Process, string, error)) (result, string) {
	t.Helper()
	in, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = in.Close() }()
	files := []*os.File{in}
	for _, name := range []string{"stdout", "stderr"} {
		f, err := os.OpenFile(filepath.Join(t.TempDir(), name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Close() }()
		files = append(files, f)
	}
	process, how, err := start(p.argv[0], p.argv, &os.ProcAttr{Dir: p.dir, Env: p.env, Files: files, Sys: ownGroup()})
	if err != nil {
		t.Fatal(err)
	}
	state, err := process.Wait()
	if err != nil {
		t.Fatal(err)
	}
	out, err := os.ReadFile(files[1].Name())
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(files[2].Name())
	if err != nil {
		t.Fatal(err)
	}
	address := regexp.MustCompile(`0x[0-9a-f]{6,}`)
	return result{address.ReplaceAllString(string(out), "0x"), string(text), state.String()}, how
}

// warm returns a function that starts processes from templates of its own.
func warm() func(string, []string, *os.ProcAttr) (*os.Process, string, error) {
	var all Templates
	return func(path string, argv []string, attr *os.ProcAttr) (*os.Process, string, error) {
		return all.Start(path, argv, attr, nil)
	}
}

func plainly(path string, argv []string, attr *os.ProcAttr) (*os.Process, string, error) {
	p, err := os.StartProcess(path, argv, attr)
	return p, "", err
}

// program writes files into a directory; the first one is the program.
func program(t *testing.T, text string, args ...string) place {
	t.Helper()
	dir := t.TempDir()
	name := ""
	for part := range strings.SplitSeq(text, "\n== ") {
		file, content := "train.py", part
		if name != "" {
			file, content, _ = strings.Cut(part, "\n")
		}
		if name == "" {
			name = file
		}
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "PYTHONUNBUFFERED=") })
	env = append(env, "PYTHONUNBUFFERED=1", "SWATH_REPORT="+filepath.Join(dir, "report.jsonl"))
	argv := []string{python(t), name}
	if at := slices.Index(args, "@"); at >= 0 {
		argv, args = append(argv[:1], args[:at]...), args[at+1:]
		argv = append(argv, name)
	} else if slices.Contains(args, "-m") {
		argv = argv[:1]
	}
	return place{dir, append(argv, args...), env}
}

// TestSameAsPlain runs programs plainly and as forks. They must leave the same.
func TestSameAsPlain(t *testing.T) {
	testutil.E2E(t)
	for name, test := range map[string]struct {
		text string
		args []string // with the interpreter's options, if one of them is @, which stands for the program
	}{
		"options":      {"import sys\nprint(sys.flags, sys.argv, sys.warnoptions, sys._xoptions, __debug__)\nassert False", []string{"-O", "-u", "-Wignore", "-X", "dev", "@", "-x"}},
		"module":       {"import sys\nprint(sys.argv[1:], sys.path, __spec__, __package__ == '', __file__)\n1 / 0", []string{"-m", "train", "a"}},
		"main package": {"\n== pkg/__init__.py\nimport json, sys\nprint(sys.argv)\n== pkg/__main__.py\nfrom . import b\nimport sys\nprint(sys.argv, b, __package__)\n== pkg/b.py\nimport csv", []string{"-m", "pkg", "a"}},
		"isolated":     {"import sys\nprint(sys.path, sys.flags)", []string{"-I", "@"}},
		"arguments":    {"import sys, os\nprint(sys.argv, sys.orig_argv[1:] if hasattr(sys, 'orig_argv') else 0, sys.path[0] == os.path.dirname(os.path.abspath(__file__)))", []string{"--lr=0.1", "", "a b", "ü"}},
		"main":         {"'a doc'\nprint({k: str(v) for k, v in sorted(globals().items())})", nil},
		"path":         {"import sys\nprint(sys.path, sys.flags, sys.executable, sys.warnoptions, sys.meta_path, sys.dont_write_bytecode)", nil},
		"exit code":    {"import sys\nprint('x')\nsys.exit(7)", nil},
		"exit text":    {"raise SystemExit('too bad')", nil},
		"exception":    {"import json\ndef f():\n    return 1 / 0\ntry:\n    f()\nexcept ZeroDivisionError as e:\n    raise ValueError('bad') from e", nil},
		"syntax":       {"import json\nprint(1\n", nil},
		"warning":      {"import warnings\nwarnings.warn('w')\nprint('\\d')", nil},
		"own module":   {"import model\nmodel.f()\n== model.py\nimport json\nprint('imported')\ndef f():\n    raise KeyError('k')", nil},
		"package":      {"from pkg.a import x\nprint(x)\n== pkg/__init__.py\nimport json\n== pkg/a.py\nfrom . import b\nfrom .b import y as x\n== pkg/b.py\nimport csv\ny = 5", nil},
		"interrupt":    {"raise KeyboardInterrupt", nil},
		"signal":       {"import os, signal\nos.kill(os.getpid(), signal.SIGTERM)", nil},
		"handler":      {"import os, signal\nprint([str(signal.getsignal(s)) for s in signal.valid_signals()], signal.pthread_sigmask(0, []))", nil},
		"group":        {"import os, resource\nprint(os.getpgrp() == os.getpid(), os.getsid(0), os.getppid(), os.nice(0), os.umask(0), [resource.getrlimit(i) for i in range(16)], os.sched_getaffinity(0))", nil},
		"oom":          {"print(open('/proc/self/oom_score_adj').read())", nil},
		"callers":      {"import os, signal, traceback\nsignal.alarm(9)\nr, w = os.pipe()\nos.dup(w)\nos.dup2(r, 4)\ntraceback.format_stack()\nprint('read')", nil},
		"descriptors":  {"import os\nfor f in sorted(os.listdir('/proc/self/fd')):\n    try: print(f, os.path.basename(os.readlink('/proc/self/fd/' + f)))\n    except OSError: pass", nil},
		"environment":  {"import os, subprocess, sys\nprint(sorted(os.environ.items()))\nsubprocess.run('env | sort', shell=True)\nprint(dict(os.environb) == {os.fsencode(k): os.fsencode(v) for k, v in os.environ.items()})", nil},
		"at exit":      {"import atexit, logging\natexit.register(print, 'bye')\nclass A:\n    def __del__(self): print('deleted')\na = A()\nb = [a]\nprint('x')", nil},
		"threads":      {"import threading, time\ndef f():\n    time.sleep(0.05)\n    print('late', threading.current_thread().name, threading.main_thread().native_id == threading.get_native_id())\nprint(threading.active_count(), threading.main_thread().native_id == __import__('os').getpid())\nthreading.Thread(target=f).start()", nil},
		"pickle":       {"import pickle\nfrom dataclasses import dataclass\n@dataclass\nclass C:\n    x: int\nprint(pickle.loads(pickle.dumps(C(3))), C.__module__)", nil},
		"processes":    {"import multiprocessing as mp\ndef f(x): return x * x\nif __name__ == '__main__':\n    for kind in 'fork', 'spawn', 'forkserver':\n        with mp.get_context(kind).Pool(2) as p: print(kind, p.map(f, range(5)))", nil},
		"seeded":       {"import random\nrandom.seed(3)\nprint(random.random())", nil},
		"stack":        {"import traceback, inspect\ndef f():\n    raise OSError('x')\ntry: f()\nexcept OSError: print(traceback.format_exc())", nil},
		"hook":         {"import sys\nsys.excepthook = lambda *a: print('hook', a[0], len(__import__('traceback').extract_tb(a[2])))\n1 / 0", nil},
		"stdin":        {"import sys\nprint(repr(sys.stdin.read()), sys.stdout.isatty(), sys.stdout.encoding, sys.stdout.write_through, sys.stdout.line_buffering)", nil},
		"command":      {"print(open('/proc/self/cmdline').read().rstrip('\\0').split('\\0')[1:], open('/proc/self/comm').read())", []string{"--lr=0.1"}},
		"modules":      {"import sys\nprint('socket' in sys.modules, 'ast' in sys.modules, 'json' in sys.modules)", nil},
		"hidden":       {"import json\nprint(json.x)\n== json.py\nx = 5", nil},
		"cwd":          {"import os, tempfile, time\nprint(os.getcwd(), tempfile.gettempdir(), time.process_time() < 5)", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := program(t, test.text, test.args...)
			want, _ := p.run(t, plainly)
			start := warm()
			for i := range 3 {
				got, how := p.run(t, start)
				if !strings.HasPrefix(how, "forked") && name != "syntax" {
					t.Errorf("start %d: %s", i, how)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("a fork differs from a plain start (-plain +fork):\n%s", diff)
				}
			}
		})
	}
}

func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// installed adds a directory of installed packages to a program's search path.
func (p place) installed() place {
	p.env = append(p.env, "PYTHONPATH="+filepath.Join(p.dir, "site-packages"))
	return p
}

// TestRefused runs programs whose forks would differ from a new process. They start plainly, and the reason is said.
func TestRefused(t *testing.T) {
	testutil.E2E(t)
	for name, test := range map[string]struct{ text, why string }{
		"thread":      {"import m\n== site-packages/m.py\nimport threading, time\nthreading.Thread(target=time.sleep, args=(0.5,)).start()", "an imported module started a thread (python"},
		"process":     {"import m\n== site-packages/m.py\nimport subprocess\np = subprocess.Popen(['sleep', '0.5'])", "an imported module started a process"},
		"file":        {"import m\n== site-packages/m.py\nf = open(__file__)", "site-packages/m.py"},
		"memory":      {"import m\n== site-packages/m.py\nimport mmap\nx = mmap.mmap(-1, 4096)", "an imported module shares memory"},
		"variable":    {"import m\n== site-packages/m.py\nimport os\nx = os.environ.get('SWATH_REPORT')", "the variable SWATH_REPORT had another value"},
		"own module":  {"import m\n== site-packages/m.py\nimport n\n== n.py\nprint('own')", "an installed module imports n, which belongs to the program"},
		"failure":     {"import m\n== site-packages/m.py\n1 / 0", "the import of m fails: ZeroDivisionError"},
		"unreadable":  {"import (", "its source cannot be read"},
		"later":       {"import os\nos.environ['X'] = '1'\nimport m\nprint(m.x)\n== site-packages/m.py\nimport os\nx = os.environ['X']", "m is imported after other code (train.py, line 2)"},
		"types only":  {"from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    import nothing\nimport m\nprint(m.x)\n== site-packages/m.py\nprint('imported')\nx = 1", "forked from a process with preloaded imports"},
		"every value": {"import m\nprint(m.n)\n== site-packages/m.py\nimport os\nn = len([v for k, v in os.environ.items() if k == 'X'])", "forked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, start := program(t, test.text).installed(), warm()
			want, _ := p.run(t, plainly)
			for i := range 3 {
				got, how := p.run(t, start)
				if !strings.Contains(how, test.why) && !(i == 0 && name == "variable") { // the first one has the same variables
					t.Errorf("start %d: %s; want %q", i, how, test.why)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("start %d differs from a plain start (-plain +start):\n%s", i, diff)
				}
			}
		})
	}
}

// TestOtherCommands starts plainly what is no script of Python, and what was started with other variables.
func TestOtherCommands(t *testing.T) {
	testutil.E2E(t)
	start := warm()
	p := program(t, "print('x')")
	for _, words := range [][]string{{"/bin/sh", "-c", "echo x"}, {p.argv[0], "-c", "print('x')"}, {p.argv[0], "-u", "-Wignore", "-c", "print('x')"}} {
		if got, how := (place{p.dir, words, p.env}).run(t, start); got.Stdout != "x\n" || !strings.Contains(how, "the command is not") {
			t.Errorf("%q: %+v, %s", words, got, how)
		}
	}
	p.run(t, start)
	p.env = append(p.env, "OMP_NUM_THREADS=3")
	if got, how := p.run(t, start); got.Stdout != "x\n" || !strings.Contains(how, "the variable OMP_NUM_THREADS had another value") {
		t.Errorf("with another variable: %+v, %s", got, how)
	}
}

// TestRandomness checks that forks differ as new processes do, also where a package made its own generator.
func TestRandomness(t *testing.T) {
	testutil.E2E(t)
	text := `import random, uuid, tempfile, secrets
import m
from multiprocessing import current_process
print(random.random())
print(uuid.uuid4())
print(m.own.random())
print(current_process().authkey.hex())
print(next(tempfile._get_candidate_names()))
print(m.numpy and m.numpy.random.rand())
print(m.numpy and m.other.random())
print("same", m.seeded.random(), m.numpy and m.fixed.random())
== site-packages/m.py
import random
own, seeded = random.Random(), random.Random(5)
try:
    import numpy
    other, fixed = numpy.random.default_rng(), numpy.random.default_rng(7)
except ImportError:
    numpy = None
`
	p, start := program(t, text).installed(), warm()
	seen := map[string]bool{}
	first, _ := p.run(t, plainly)
	for range 3 {
		got, how := p.run(t, start)
		if !strings.HasPrefix(how, "forked") || got.Stderr != "" {
			t.Fatalf("%s: %s", how, got.Stderr)
		}
		lines, before := strings.Split(got.Stdout, "\n"), strings.Split(first.Stdout, "\n")
		for i, line := range lines {
			if strings.HasPrefix(line, "same") && line != before[i] {
				t.Errorf("a generator with a seed gives %s, and plainly %s", line, before[i])
			}
			if line != "" && line != "None" && !strings.HasPrefix(line, "same") && seen[line] {
				t.Errorf("two forks print %s in line %d", line, i+1)
			}
			seen[line] = true
		}
	}
}

// PyTorch draws its seed on import, outside Python. The stand-in does the same, so that the test also runs without PyTorch.
func TestPyTorchSeed(t *testing.T) {
	testutil.E2E(t)
	const standIn = `
== site-packages/torch/__init__.py
from torch._C import default_generator
import torch.random
initial_seed, manual_seed = default_generator.initial_seed, default_generator.manual_seed
== site-packages/torch/random.py

== site-packages/torch/_C.py
import os
class Generator:
    def manual_seed(self, value): self.value = value
    def initial_seed(self): return self.value
    def seed(self): self.value = int.from_bytes(os.urandom(8), "big")
default_generator = Generator()
default_generator.seed()
`
	for _, c := range []struct {
		name, onImport string
		results        int
	}{
		{"unseeded", "", 3},
		{"seeded by an import", "torch.manual_seed(2**63 + 5)", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := "import m, torch\nprint(torch.initial_seed())\n== site-packages/m.py\nimport torch\n" + c.onImport
			if exec.Command(python(t), "-c", "import torch").Run() != nil {
				text += standIn
			}
			p, start := program(t, text).installed(), warm()
			plain, _ := p.run(t, plainly)
			seeds := map[string]bool{plain.Stdout: true}
			for range 2 {
				got, how := p.run(t, start)
				if !strings.HasPrefix(how, "forked") || got.Stderr != "" {
					t.Fatalf("%s: %s", how, got.Stderr)
				}
				seeds[got.Stdout] = true
			}
			if len(seeds) != c.results {
				t.Errorf("a plain run and two forks have the seeds %v, want %d different ones", seeds, c.results)
			}
		})
	}
}

// templates returns the templates that this process has started.
func templates(t *testing.T) (pids []int) {
	t.Helper()
	names, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		command, _ := os.ReadFile(name) // it may have ended
		stat, _ := os.ReadFile(filepath.Join(filepath.Dir(name), "stat"))
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if strings.HasPrefix(string(command), "swath-template") && len(fields) > 1 && fields[1] == strconv.Itoa(os.Getpid()) {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			if err != nil {
				t.Fatal(err)
			}
			pids = append(pids, pid)
		}
	}
	return pids
}

// TestTemplateDies kills templates while trials start. Each trial must run once.
func TestTemplateDies(t *testing.T) {
	testutil.E2E(t)
	p, start := program(t, "import sys\nopen('ran', 'a').write(sys.argv[1] + '\\n')"), warm()
	works := make(chan struct{}, 1) // a template has forked a trial
	var killer sync.WaitGroup
	killer.Go(func() {
		rng := rand.New(rand.NewPCG(1, 0))
		for range works {
			time.Sleep(time.Duration(rng.IntN(60)) * time.Millisecond)
			for _, pid := range templates(t) {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
	forked := 0
	var want []string
	for i := range 60 {
		one := p
		one.argv = append(slices.Clone(p.argv), strconv.Itoa(i))
		if got, how := one.run(t, start); got.End == "exit status 0" {
			want = append(want, strconv.Itoa(i))
			if strings.HasPrefix(how, "forked") {
				forked++
				select {
				case works <- struct{}{}:
				default:
				}
			}
		} else if !strings.Contains(got.End, "killed") { // the template's name is the fork's for a moment
			t.Errorf("trial %d: %+v", i, got)
		}
	}
	close(works)
	killer.Wait()
	ran, err := os.ReadFile(filepath.Join(p.dir, "ran"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, strings.Fields(string(ran))); diff != "" {
		t.Errorf("trials that ended well, and trials that ran (-want +got):\n%s", diff)
	}
	if forked < 5 {
		t.Errorf("only %d trials were forked", forked)
	}
}

// TestFileChanges edits a program: the next trial runs the new text, and later ones are forked from a new template.
func TestFileChanges(t *testing.T) {
	p, start := program(t, "import m\nprint('old', m.x)\n== m.py\nx = 1"), warm()
	p.run(t, start)
	if got, how := p.run(t, start); got.Stdout != "old 1\n" || !strings.HasPrefix(how, "forked") {
		t.Fatalf("before: %+v, %s", got, how)
	}
	if err := os.WriteFile(filepath.Join(p.dir, "m.py"), []byte("x = 22"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got, how := p.run(t, start); got.Stdout != "old 22\n" || !strings.Contains(how, "m.py") {
		t.Errorf("after the change: %+v, %s", got, how)
	}
	p.run(t, start)
	if got, how := p.run(t, start); got.Stdout != "old 22\n" || !strings.HasPrefix(how, "forked") {
		t.Errorf("later: %+v, %s", got, how)
	}
}

// TestImportsOnce starts several trials at the same time. The first ones wait for the template, so a package is imported
// once. After a change of the package, it is imported again.
func TestImportsOnce(t *testing.T) {
	p, start := program(t, "import m\n== site-packages/m.py\nwith open('imports', 'a') as f: f.write('x')").installed(), warm()
	var trials sync.WaitGroup
	for range 4 {
		trials.Go(func() { p.run(t, start) })
	}
	trials.Wait()
	done, err := os.ReadFile(filepath.Join(p.dir, "imports"))
	if err != nil || string(done) != "x" {
		t.Errorf("the package was imported %d times (%v)", len(done), err)
	}
	if err := os.WriteFile(filepath.Join(p.dir, "site-packages", "m.py"), []byte("x = 1"), 0o644); err != nil {
		t.Fatal(err)
	}
	for how := ""; !strings.Contains(how, "m.py"); { // packages are looked at now and then
		_, how = p.run(t, start)
	}
}

// TestLibraries runs small training runs with the usual libraries, if they are installed. Forks must print the same digits.
func TestLibraries(t *testing.T) {
	for name, text := range map[string]string{
		"torch": `import torch
from torch import nn
torch.manual_seed(1)
x = torch.randn(256, 20)
net = nn.Sequential(nn.Linear(20, 64), nn.ReLU(), nn.Dropout(), nn.Linear(64, 1))
optimizer = torch.optim.Adam(net.parameters())
data = torch.utils.data.DataLoader(torch.utils.data.TensorDataset(x), batch_size=32, shuffle=True, num_workers=1)
for epoch in range(2):
    for (batch,) in data:
        loss = (net(batch) - batch[:, :1]).square().mean()
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
    print(epoch, loss.item(), torch.get_num_threads(), torch.initial_seed(), torch.cuda.is_available())`,
		"sklearn": `from sklearn.datasets import load_digits
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import cross_val_score
x, y = load_digits(return_X_y=True)
print(cross_val_score(RandomForestClassifier(10, random_state=0, n_jobs=2), x, y, cv=3))
print(LogisticRegression(max_iter=50).fit(x, y).coef_.sum())`,
	} {
		t.Run(name, func(t *testing.T) {
			testutil.E2E(t)
			if exec.Command(python(t), "-c", "import "+name).Run() != nil {
				t.Skipf("needs the Python package %s", name)
			}
			p, start := program(t, text), warm()
			want, _ := p.run(t, plainly)
			for range 2 {
				got, how := p.run(t, start)
				if !strings.HasPrefix(how, "forked") {
					t.Error(how)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("a fork differs from a plain start (-plain +fork):\n%s", diff)
				}
			}
		})
	}
}

// callerPlace makes TestCallerDies the caller that it kills.
const callerPlace = "SWATH_TEST_CALLER"

// TestCallerDies kills a process that starts trials one after the other, at any moment. No trial may run twice, or without
// being asked for, and no process may be left.
func TestCallerDies(t *testing.T) {
	testutil.E2E(t)
	if dir := os.Getenv(callerPlace); dir != "" {
		start := warm()
		p := place{dir, nil, os.Environ()}
		for i := 0; ; i++ {
			// A trial is asked for by an empty file, which is there or not at any moment.
			if err := os.WriteFile(filepath.Join(dir, "asked", strconv.Itoa(i)), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			p.argv = []string{python(t), "train.py", strconv.Itoa(i)}
			p.run(t, start)
		}
	}
	rng := rand.New(rand.NewPCG(1, 0))
	for range 8 {
		p := program(t, "import sys\nopen('ran', 'a').write(sys.argv[1] + '\\n')")
		ran := func() []string {
			b, _ := os.ReadFile(filepath.Join(p.dir, "ran")) // missing until the first trial
			return strings.Fields(string(b))
		}
		if err := os.Mkdir(filepath.Join(p.dir, "asked"), 0o700); err != nil {
			t.Fatal(err)
		}
		caller := exec.Command(os.Args[0], "-test.run=^TestCallerDies$")
		caller.Env = append(os.Environ(), callerPlace+"="+p.dir, "TMPDIR="+t.TempDir()) // it cannot remove its directories
		if err := caller.Start(); err != nil {
			t.Fatal(err)
		}
		for len(ran()) < 3 { // the second one waited for the template
			time.Sleep(time.Millisecond)
		}
		time.Sleep(time.Duration(rng.IntN(50)) * time.Millisecond)
		if err := caller.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = caller.Wait() // it was killed
		for left(t, p.dir) {
			time.Sleep(time.Millisecond)
		}
		list := ran()
		for i, trial := range list {
			if trial != strconv.Itoa(i) {
				t.Fatalf("the trials %v ran", list)
			}
		}
		asked, err := os.ReadDir(filepath.Join(p.dir, "asked"))
		if err != nil || len(list) > len(asked) {
			t.Errorf("%d trials ran, and %d were asked for (%v)", len(list), len(asked), err)
		}
	}
}

// left reports whether a process works in a directory.
func left(t *testing.T, dir string) bool {
	t.Helper()
	links, err := filepath.Glob("/proc/[0-9]*/cwd")
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(links, func(link string) bool {
		to, err := os.Readlink(link)
		return err == nil && to == dir
	})
}

// A template that timed out is not replaced by the next trial: its successor would probably wait in vain, too.
func TestIdleTemplateIsNeitherUsedNorReplaced(t *testing.T) {
	ours, theirs, err := socketPair()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ours.Close() }() // nothing is in flight
	if err := theirs.Close(); err != nil {
		t.Fatal(err)
	}
	closed := make(chan struct{})
	close(closed)
	idle := &template{startTime: time.Now(), conn: ours, importsDone: closed, done: closed, idle: true}
	const key = "python3\x00work\x00python3\x00train.py"
	all := Templates{byProgram: map[string]*template{key: idle}}
	attr := &os.ProcAttr{Dir: "work", Files: []*os.File{os.Stdin}}
	if p, why := all.fork("python3", []string{"python3", "train.py"}, 1, 2, attr, nil); p != nil || !strings.Contains(why, "trials start too rarely") {
		t.Errorf("got the process %v and the reason %q", p, why)
	}
	if all.byProgram[key] != idle {
		t.Error("the template was forgotten, so the next trial would start another")
	}
}
