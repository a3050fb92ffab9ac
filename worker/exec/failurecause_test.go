package exec

import (
	"strings"
	"testing"
)

func TestTheCauseOfAFailureIsTheException(t *testing.T) {
	for _, tc := range []struct{ name, stderr, want string }{
		{"advice after a CUDA error", `Traceback (most recent call last):
  File "train.py", line 7, in <module>
    loss.backward()
RuntimeError: CUDA error: device-side assert triggered
CUDA kernel errors might be asynchronously reported at some other API call, so the stacktrace below might be incorrect.
For debugging consider passing CUDA_LAUNCH_BLOCKING=1.
`, "RuntimeError: CUDA error: device-side assert triggered"},
		{"a chain", `Traceback (most recent call last):
  File "train.py", line 3, in load
    return cache["x"]
KeyError: 'x'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "train.py", line 9, in <module>
    raise ValueError("no data in /data")
ValueError: no data in /data
wandb: You can sync this run to the cloud by running: wandb sync offline-run
`, "ValueError: no data in /data"},
		{"Hydra", `Error executing job with overrides: ['lr=0.1']
Traceback (most recent call last):
  File "train.py", line 9, in main
    model = Net(cfg.width)
ZeroDivisionError: division by zero

Set the environment variable HYDRA_FULL_ERROR=1 for a complete stack trace.
`, "ZeroDivisionError: division by zero"},
		{"torchrun", `[rank0]: Traceback (most recent call last):
[rank0]:   File "train.py", line 3, in <module>
[rank0]:     raise ValueError("bad shape")
[rank0]: ValueError: bad shape
E0301 12:00:00.123 torch/distributed/elastic/multiprocessing/api.py:826] failed (exitcode: 1) local_rank: 0 (pid: 77)
Traceback (most recent call last):
  File "/usr/local/bin/torchrun", line 8, in <module>
    sys.exit(main())
torch.distributed.elastic.multiprocessing.errors.ChildFailedError:
============================================================
train.py FAILED
`, "ValueError: bad shape"},
		{"a message that begins on the next line", `Traceback (most recent call last):
  File "train.py", line 3, in <module>
    net.load_state_dict(state)
RuntimeError: Error(s) in loading state_dict for Net:
	size mismatch for fc.weight
`, "RuntimeError: Error(s) in loading state_dict for Net: size mismatch for fc.weight"},
		{"a message without a trace", "ValueError: x\nPlease report this at https://example.org\n", "ValueError: x"},
		{"a refusal above the usage", "bowtie2-align: option '--no-1mm' doesn't allow an argument\nBowtie 2 version 2.5\nUsage:\n  bowtie2 [options]\nError: Encountered internal Bowtie 2 exception (#1)\n", "bowtie2-align: option '--no-1mm' doesn't allow an argument"},
		{"Go", "panic: index out of range [3]\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:7 +0x1d\nexit status 2\n", "panic: index out of range [3]"},
		{"Rust", "thread 'main' panicked at src/main.rs:4:5:\nno such shard\nnote: run with `RUST_BACKTRACE=1` environment variable to display a backtrace\n", "thread 'main' panicked at src/main.rs:4:5: no such shard"},
		{"C++", "terminate called after throwing an instance of 'std::runtime_error'\n  what():  bad file\nAborted (core dumped)\n", "terminate called after throwing an instance of 'std::runtime_error' what():  bad file"},
		{"a Fortran program's frame, and MPI's", " %%%%%%\n     Error in routine setup (1):\n      no cutoff\n %%%%%%\n\n     stopping ...\n------\nMPI_ABORT was invoked on rank 0\n------\n", "Error in routine setup (1): no cutoff"},
		{"a notice between rules", strings.Repeat("-", 74) + "\nmpirun has detected an attempt to run as root.\n\nYou can override this protection by adding the\n--allow-run-as-root option.\n" + strings.Repeat("-", 74) + "\n",
			"mpirun has detected an attempt to run as root."},
		{"a colon behind a space", "--> FOAM FATAL ERROR :\n    no file controlDict\n", "--> FOAM FATAL ERROR : no file controlDict"},
		{"R", "Error in eval(expr) : object 'y' not found\nCalls: source -> eval\nExecution halted\n", "Error in eval(expr) : object 'y' not found"},
		{"R with a warning", "Error in file(file, \"rt\") : cannot open the connection\nCalls: read.csv -> read.table -> file\nIn addition: Warning message:\nIn file(file, \"rt\") :\n  cannot open file 'a.csv': No such file or directory\nExecution halted\n",
			"Error in file(file, \"rt\") : cannot open the connection: cannot open file 'a.csv': No such file or directory"},
		{"Julia", "ERROR: LoadError: UndefVarError: `x` not defined\nStacktrace:\n [1] top-level scope\n", "ERROR: LoadError: UndefVarError: `x` not defined"},
		{"Node", "/x/a.js:3\n  throw new Error('no data')\n  ^\n\nError: no data\n    at Object.<anonymous> (/x/a.js:3:9)\n\nNode.js v20.1.0\n", "Error: no data"},
		{"a tool's advice", "mytool: error: unknown option --lr\nTry 'mytool --help' for more information.\n", "mytool: error: unknown option --lr"},
		{"a shell", "train.sh: line 3: pyhton: command not found\n", "train.sh: line 3: pyhton: command not found"},
		{"what is cleaned up fails, too", trace("ValueError: x") + "Exception ignored in: <function f>\n" + trace("OSError: y"), "ValueError: x"},
		{"a thread that failed, and nothing else", "Exception in thread Thread-3:\n" + trace("OSError: no"), "OSError: no"},
		{"syntax", "  File \"a.py\", line 1\n    foo bar\n        ^^^\nSyntaxError: invalid syntax\n", "SyntaxError: invalid syntax"},
		{"an assertion without words", "Traceback (most recent call last):\n  File \"t.py\", line 3, in f\n    assert n % 8 == 0\n           ^^^^^^^^^^\nAssertionError\n", "AssertionError: assert n % 8 == 0"},
		{"rich, which frames tracebacks and wraps messages", `╭──────── Traceback (most recent call last) ────────╮
│ /x/train.py:6 in <module>                         │
│ ❱ 6 load("/data")                                 │
╰───────────────────────────────────────────────────╯
KeyError: 'x'

During handling of the above exception, another exception occurred:

╭──────── Traceback (most recent call last) ────────╮
│ /x/train.py:4 in load                             │
│ ╭─ locals ─╮                                      │
│ │ x = 3    │                                      │
│ ╰──────────╯                                      │
╰───────────────────────────────────────────────────╯
FileNotFoundError: there is no data set in the folder 
/data: download it first
`, "FileNotFoundError: there is no data set in the folder /data: download it first"},
		{"a framed message", `Usage: train.py [OPTIONS]
Try 'train.py --help' for help.
╭─ Error ───────────────────────────────────────────╮
│ No such option: --batch_size (Possible options:   │
│ --batch-size)                                     │
╰───────────────────────────────────────────────────╯
`, "Error: No such option: --batch_size (Possible options: --batch-size)"},
		{"a group of exceptions", `  + Exception Group Traceback (most recent call last):
  |   File "t.py", line 6, in <module>
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "t.py", line 2, in f
    | ValueError: bad shard 1
    +------------------------------------
`, "ValueError: bad shard 1"},
		{"Hydra refuses an override", "Could not override 'lrr'.\nTo append to your config use +lrr=3\nKey 'lrr' is not in struct\n    full_key: lrr\n\nSet the environment variable HYDRA_FULL_ERROR=1 for a complete stack trace.\n", "Could not override 'lrr'."},
		{"a linker", linker, "t.c:(.text+0xa): undefined reference to `foo'"},
		{"a linker that Python runs", linker + trace("subprocess.CalledProcessError: Command '['gcc']' returned non-zero exit status 1."), "t.c:(.text+0xa): undefined reference to `foo'"},
		{"a linker's output in a message", trace("RuntimeError: Error building extension 'fused': [1/2] c++ -c fused.cpp\nFAILED: fused.so\n/usr/bin/ld: cannot find -lblas: No such file or directory\ncollect2: error: ld returned 1 exit status\nninja: build stopped: subcommand failed."), "RuntimeError: /usr/bin/ld: cannot find -lblas: No such file or directory"},
		{"a refusal before a long usage", "Unknown argument: --epoch=2\n\nThe following arguments are optional:\n  -lr     learning rate [0.1]\n  -dim    size of word vectors [100]\n", "Unknown argument: --epoch=2"},
		{"a refusal above a usage", "--fast must not have an argument\nUsage:\n    t.py fit [options]\n    t.py test MODEL\n", "--fast must not have an argument"},
		{"a launcher that names its process before each line", `2026-12-21 19:19:42.755 [17/start/1 (pid 212)] Traceback (most recent call last):
2026-12-21 19:19:42.755 [17/start/1 (pid 212)] File "flow.py", line 9, in start
2026-12-21 19:19:42.756 [17/start/1 (pid 212)] fit(depth)
2026-12-21 19:19:42.756 [17/start/1 (pid 212)] KeyError: 'x'
2026-12-21 19:19:42.756 [17/start/1 (pid 212)]
2026-12-21 19:19:42.756 Workflow failed.
`, "KeyError: 'x'"},
		{"a chain below torchrun", "[rank0]: Traceback (most recent call last):\n[rank0]:   File \"t.py\", line 3, in f\n[rank0]: KeyError: 'x'\n[rank0]: \n[rank0]: During handling of the above exception, another exception occurred:\n[rank0]: \n[rank0]: Traceback (most recent call last):\n[rank0]:   File \"t.py\", line 5, in f\n[rank0]: ValueError: no x\n", "ValueError: no x"},
		{"an empty line of a message below torchrun", "[rank0]: Traceback (most recent call last):\n[rank0]:   File \"t.py\", line 3, in f\n[rank0]: RuntimeError: CUDA error: out of memory\n[rank0]: Compile with `TORCH_USE_CUDA_DSA` to enable device-side assertions.\n[rank0]: \n", "RuntimeError: CUDA error: out of memory"},
		{"a launcher that names the function", "(train pid=77) Traceback (most recent call last):\n(train pid=77)   File \"t.py\", line 9, in start\n(train pid=77) KeyError: 'x'\n", "KeyError: 'x'"},
		{"a notebook", trace("papermill.exceptions.PapermillExecutionError: \n------\nException encountered at \"In [3]\":\n------\nKeyError                Traceback (most recent call last)\nCell In[3], line 1\n----> 1 data['x']\n\nKeyError: 'x'\n"), "KeyError: 'x'"},
		{"a process that loads data", trace("KeyError: Caught KeyError in DataLoader worker process 0.\nOriginal Traceback (most recent call last):\n  File \"t.py\", line 3, in f\n    return data[k]\nKeyError: 'x'\n"), "KeyError: 'x'"},
		{"a metric by the name of error", "step 3 error: 0.25\nno shards left\n", "no shards left"},
		{"a progress bar", "10%\r20%\rcannot go on\n", "cannot go on"},
		{"a traceback that was cut off", tracebackHeader + "\n", tracebackHeader},
		{"only words", "reading\nno shards left\n\n", "no shards left"},
		{"nothing", "", ""},
	} {
		if got := causeOf(tc.stderr, "").line; got != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}

const linker = "/usr/bin/ld: /tmp/t.o: in function `main':\nt.c:(.text+0xa): undefined reference to `foo'\ncollect2: error: ld returned 1 exit status\n"

func TestStandardOutputExplainsWhereStandardErrorDoesNot(t *testing.T) {
	for _, tc := range []struct{ name, stderr, stdout, want string }{
		{"nothing on standard error", "", "reading\nERROR: no file train.csv\nbye\n", "ERROR: no file train.csv"},
		{"a warning there", "train.py:2: UserWarning: old option\n  warnings.warn(\"old option\")\n", "Error: cannot read config.json\n", "Error: cannot read config.json"},
		{"usage", "", "Usage: train [options] training_set_file\noptions:\n-s type : set type of solver\n", "Usage: train [options] training_set_file"},
		{"an exception there", trace("ValueError: x"), "Error: y\n", "ValueError: x"},
		{"metrics", "no shards left\n", "epoch 1 error: 0.25\n", "no shards left"},
		{"only metrics", "", "epoch 1 error: 0.25\n", ""},
	} {
		if got := causeOf(tc.stderr, tc.stdout).line; got != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}
