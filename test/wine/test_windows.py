"""Tests of swath.exe and the Python module on Windows. run.sh runs them under Wine."""

from __future__ import annotations

import _thread
import json
import os
import re
import subprocess
import tempfile
import threading
import time
import unittest
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

import swath

README = Path(__file__).parents[2] / "README.md"
TIMEOUT = 300  # seconds; it only ends a test that hangs

README_SCRIPT = """
import argparse, math, os
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--width", type=int)
args = parser.parse_args()
with open(os.path.join(os.environ["SWATH_CHECKPOINT_DIR"], "model.txt"), "w") as model:
    model.write(f"{args.lr} {args.width}")
print("✅ loaded")
for epoch in range(1, 4):
    print(f"epoch={epoch} val_acc={0.3 * epoch - abs(math.log10(args.lr) + 2) / 10}")
"""

# Trial 1 saves a checkpoint and hangs, with a file open. Only the checkpoint can give it its loss.
RESUMING_SCRIPT = """
import time, swath
x = swath.params()["x"]
with open("starts", "a") as starts:
    starts.write(str(x))
saved = swath.latest_checkpoint()
if x == 1 and not saved:
    swath.path("model").write_text("-7")
    swath.checkpoint(swath.path("model"))
    with open("hanging", "w"):
        time.sleep(600)
print(f"loss={saved.read_text() if saved else x}")
"""

PARENT_SCRIPT = """
import subprocess, sys
with open("held", "w") as held:
    subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"], stdout=held)
print("loss=1")
"""


def write(name: str, text: str, newline: str = "\r\n") -> None:
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_bytes(text.replace("\n", newline).encode())


def write_sweep(trials: int = 1, **keys: Any) -> None:
    sweep = {
        "name": "demo",
        "method": "grid",
        "metric": {"name": "loss", "goal": "minimize"},
        "parameters": {"x": {"values": list(range(trials))}},
    }
    program = {} if "command" in keys else {"program": "train.py"}
    write("sweep.yaml", json.dumps({**sweep, **program, **keys}, indent=2))


def cli(*args: str, succeeds: bool = True) -> subprocess.CompletedProcess[str]:
    """Run swath, and check that it logs no problem."""
    done = subprocess.run(["swath", *args], input="", capture_output=True, encoding="utf-8", timeout=TIMEOUT)
    if (done.returncode == 0) != succeeds or re.search("keeper|cannot remove|warning: cannot|level=ERROR", done.stderr):
        raise AssertionError(f"swath {' '.join(args)}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def results(*args: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in cli("results", "--json", *args).stdout.splitlines()]


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.1)


def is_closed(name: str) -> bool:
    """Report whether no process has a file open, which Windows reveals by refusing to delete it."""
    try:
        os.remove(name)
    except PermissionError:
        return False
    return True


class Project(unittest.TestCase):
    def setUp(self) -> None:
        root = Path(tempfile.mkdtemp())
        self.home = root / "swath home"
        os.environ.update(SWATH_HOME=str(self.home), SWATH_HTTP="off")
        (root / "my project").mkdir()
        os.chdir(root / "my project")

    def assert_no_files(self, *patterns: str) -> None:
        self.assertEqual([], [path for pattern in patterns for path in self.home.glob(pattern)])


class Local(Project):
    def test_readme_sweep_and_model(self) -> None:
        file = README.read_text(encoding="utf-8").split("```yaml\n")[1].split("```")[0]
        write("sweep.yaml", re.sub(r"(?m)^outputs: .*\n", "", file))  # as its comment says; Wine has no links
        write("train.py", README_SCRIPT)
        self.assertNotIn("level=", cli("run", "sweep.yaml").stderr)
        self.assert_no_files("worker/*/unsent/*", "worker/*/attempts/*", "**/*.part", "**/environ-*")

        rows = results("lr-search")
        self.assertEqual(["finished"] * 20, [row["state"] for row in rows])
        best = min((row["params"] for row in rows), key=lambda p: max(p["lr"] / 0.01, 0.01 / p["lr"]))
        self.assertEqual(best["lr"], rows[0]["params"]["lr"])
        self.assertIn(f"lr: {best['lr']}", cli("best", "lr-search").stdout)
        self.assertIn("✅ loaded", cli("logs", "lr-search/best").stdout)
        cli("report", "lr-search", "-o", "report.html")
        self.assertIn("val_acc", Path("report.html").read_text(encoding="utf-8"))

        cli("compact")
        self.assertEqual(rows, results("lr-search"))
        cli("checkpoints", "get", "lr-search/best", "--out", "best")
        self.assertEqual(f"{best['lr']} {best['width']}", Path("best/model.txt").read_text())

    def assert_resumes(self) -> None:
        self.assertEqual("01", Path("starts").read_text())
        cli("run", "sweep.yaml", "--slots=1")
        self.assertEqual(list("0112"), sorted(Path("starts").read_text()))
        self.assertEqual([-7, 0, 2], [row["best"]["loss"] for row in results("demo")])

    def test_resume_after_kill(self) -> None:
        write("train.py", RESUMING_SCRIPT)
        write_sweep(trials=3)
        command = ["swath", "run", "sweep.yaml", "--slots=1"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as run:
            wait_until(lambda: Path("hanging").exists() or run.poll() is not None)
            run.kill()
        wait_until(lambda: is_closed("hanging"))
        self.assert_resumes()

    def test_resume_after_interrupt_in_python(self) -> None:
        def interrupt() -> None:
            wait_until(Path("hanging").absolute().exists)
            _thread.interrupt_main()  # as Jupyter does

        write("train.py", RESUMING_SCRIPT)
        write_sweep(trials=3)
        threading.Thread(target=interrupt, daemon=True).start()
        with warnings.catch_warnings(record=True), self.assertRaises(KeyboardInterrupt):
            swath.run("sweep.yaml", slots=1)
        self.assertTrue(is_closed("hanging"))
        self.assert_resumes()

    def test_children_end_with_their_trial(self) -> None:
        # The second trial checks, because the end of the worker would kill the child too.
        write("train.py", "import pathlib; pathlib.Path('held').unlink(missing_ok=True)" + PARENT_SCRIPT)
        write_sweep(trials=2, retries=0)
        cli("run", "sweep.yaml", "--slots=1")
        self.assertEqual([1, 1], [row["best"]["loss"] for row in results("demo")])

    def test_snapshot_and_memory(self) -> None:
        write("train.py", "import os; print(os.getcwd()); print('loss=1')")
        write_sweep(code="snapshot", resources={"memory": "64MiB"})
        cli("run", "sweep.yaml")
        self.assertIn(str(self.home), cli("logs", "demo/0").stdout)

    def test_missing_links_are_explained(self) -> None:
        write("train.py", "print('loss=' + open('.data/loss').read())")
        write(".data/loss", "3")  # a snapshot omits hidden files, and links to them
        cases: dict[str, dict[str, Any]] = {"view": {"outputs": ["out"]}, "snapshot": {"code": "snapshot"}}
        for name, keys in cases.items():
            with self.subTest(name):
                write_sweep(name=name, **keys)
                done = cli("run", "sweep.yaml", succeeds=False)
                self.assertIn("Developer Mode", " ".join(done.stdout.split()))
                self.assertEqual([1], [row["attempts"] for row in results(name)])

    def test_setup_is_refused(self) -> None:
        write("train.py", "print('loss=1')")
        write_sweep(setup="pip install -r requirements.txt")
        done = cli("run", "sweep.yaml", succeeds=False)
        self.assertIn("needs a Unix shell", done.stdout)
        self.assertEqual([1], [row["attempts"] for row in results("demo")])


class LinuxWorkers(Project):
    def test_scripts(self) -> None:
        coordinator = "--coordinator=" + os.environ["LINUX_COORDINATOR"]
        script = "import sys; assert sys.platform == 'linux'; print('loss=' + open('data/set/loss').read())"
        write("train.py", script)
        write("src/train.py", script)
        write("run.sh", "#!/bin/sh\necho loss=$(cat data/set/loss)\n", newline="\n")
        os.mkdir("data")
        write("data/set/loss", "3")
        cases: dict[str, dict[str, Any]] = {
            "nested": {"program": r"src\train.py"},
            "dot": {"program": r".\train.py"},
            "command": {"command": ["python", r"src\train.py", "${args}"]},
            "shell": {"command": ["./run.sh", "${args}"]},
        }
        for name, keys in cases.items():
            with self.subTest(name):
                write_sweep(name=name, data=[r"data\set"], **keys)
                cli("submit", "sweep.yaml", coordinator)
                cli("watch", name, coordinator)
                self.assertEqual([3], [row["best"]["loss"] for row in results(name, coordinator)])

    def test_function(self) -> None:
        def train(x: int) -> int:
            return x if os.name == "posix" else -1

        sweep = swath.submit(train, {"x": [4]}, metric="loss", coordinator=os.environ["LINUX_COORDINATOR"])
        self.assertEqual(4, sweep.wait().best["loss"])


if __name__ == "__main__":
    unittest.main()
