"""Tests `swath.run` and `swath.optimize` with a worker that has none of the caller's files. It needs Optuna."""

from __future__ import annotations

import json
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from swath import _program

# Trials from the third on wait for the file go.
PRELUDE = """
import json, os, signal, time, numpy, swath
signal.signal(signal.SIGINT, signal.default_int_handler)
root, weights = os.environ["ROOT"], numpy.ones(10_000)
def train(x):
    while int(os.environ["SWATH_INDEX"]) >= 2 and not os.path.exists(root + "/go"):
        os.makedirs(root + "/waiting", exist_ok=True)
        time.sleep(0.02)
    with open(root + "/trained", "a") as f:
        print(os.environ["SWATH_INDEX"], file=f)
    return x * weights.mean() * int(open("scale").read())
"""
FUNCTION = """
sweep = swath.run(train, {"x": [1, 2, 3, 4, 5]}, slots=1, data="scale")
print(json.dumps([sweep.name, sweep.best["value"], sweep.warnings]))
"""
STUDY = """
import optuna
study = optuna.create_study(study_name="s", storage=STORAGE, load_if_exists=True)
for x in [] if study.trials else [1, 2, 3, 4]:
    study.enqueue_trial({"x": x})
def objective(trial):
    trial.set_user_attr("number", trial.number)
    return train(trial.suggest_float("x", 1, 9))
swath.optimize(study, objective, n_trials=5, data="scale")
print(json.dumps([[t.user_attrs["number"] for t in study.trials], [t.value for t in study.trials[:4]]]))
"""
SSH = """#!/bin/sh
for last; do case $last in -G|-O) exit;; esac; done
unset SWATH_HOME; export HOME="$ROOT"; cd; exec sh -c "$last"
"""
SWEEP = "{name: s, command: [echo, loss=1], metric: {name: loss}, method: grid, parameters: {x: {values: [1]}}}"
STUDIED = [[0, 1, 2, 3, 4], [10, 20, 30, 40]]


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.05)


@unittest.skipIf(subprocess.call("unshare -rm true 2>/dev/null", shell=True), "needs mount namespaces")
class Servers(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)
        self.project = self.root / "project"
        self.project.mkdir()
        (self.project / "scale").write_text("10")
        # The home is below the working directory, as for a notebook in the user's home directory.
        own = {"ROOT": str(self.root), "SWATH_HOME": str(self.project / ".swath"), "SWATH_HTTP": "off"}
        self.env = _program.environ_with_active_python() | own

    def start(self, *args: str, cwd: Path | None = None) -> subprocess.Popen[str]:
        process = subprocess.Popen(
            args, cwd=cwd or self.project, env=self.env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE
        )
        self.addCleanup(lambda: process.returncode is not None or (process.terminate(), process.communicate()))
        return process

    def finish(self, *args: str) -> str:
        process = self.start(*args)
        printed, self.notes = process.communicate(timeout=300)
        self.assertEqual(process.returncode, 0, self.notes)
        return printed

    def up(self, *flags: str) -> None:
        """Start a coordinator, and a worker that has old data in place of the project."""
        coordinator = self.start(_program.find_binary(), "coordinator", "--listen=127.0.0.1:0", "--json", *flags)
        self.coordinator = coordinator
        assert coordinator.stdout
        address = json.loads(coordinator.stdout.readline())["address"]
        hide = 'mount -t tmpfs none project && echo 7 > project/scale && exec "$@"'
        worker = [_program.find_binary(), "worker", "--home=worker", "--slots=2", f"--coordinator={address}"]
        self.start("unshare", "-rm", "sh", "-c", hide, "sh", *worker, cwd=self.root)
        until(lambda: "slots" in self.finish(_program.find_binary(), "workers", "--json", *flags))

    def log_in(self) -> None:
        """Start the coordinator in another account's home, and reach it through a stand-in for ssh."""
        self.up(f"--home={self.root}/.swath")
        (self.root / "ssh").write_text(SSH)
        (self.root / "ssh").chmod(0o755)
        self.env["PATH"] = f"{self.root}:{self.env['PATH']}"
        self.finish(_program.find_binary(), "login", "ssh://server")

    def interrupt(self, script: str) -> str:
        process = self.start(sys.executable, "-c", PRELUDE + script)
        until(lambda: (self.root / "waiting").exists() or process.poll() is not None)
        process.send_signal(signal.SIGINT)
        return process.communicate()[1]

    def complete(self, script: str) -> Any:
        (self.root / "go").touch()
        printed = self.finish(sys.executable, "-c", PRELUDE + script)
        self.assertEqual(sorted((self.root / "trained").read_text().split()), list("01234"), self.notes)
        self.assertNotIn("the objective changes", self.notes)
        self.assertEqual("slots=1" in script, "slots=1 has no effect" in self.notes, self.notes)
        return json.loads(printed)

    def test_function(self) -> None:
        self.up()
        self.assertEqual(self.complete(FUNCTION), ["train", 10, []])

    def test_study_with_only_workers_of_its_home(self) -> None:
        for command in (["coordinator", "--listen=127.0.0.1:0"], ["worker", "--slots=2"]):
            ready = self.start(_program.find_binary(), *command).stdout
            assert ready
            ready.readline()
        finished = "sum(t.state.is_finished() for t in trial.study.trials)"
        reads_its_study = STUDY.replace("STORAGE", "None").replace("trial.number", finished)
        self.assertEqual(self.complete(reads_its_study), STUDIED)

    def test_missing_data(self) -> None:
        (self.project / "tables").mkdir()
        (self.project / "tables/a.csv").touch()
        self.up()
        for call in ("swath.run(read, {'x': 1})", "import optuna; swath.optimize(optuna.create_study(), read, 1)"):
            script = f"import swath\ndef read(x): open('tables/a.csv')\n{call}"
            self.assertIn("pass data='tables'", self.start(sys.executable, "-c", script).communicate()[1])

    def test_outage_is_shown_at_once(self) -> None:
        self.up()
        self.interrupt(FUNCTION)
        script = "import swath; swath._progress.Progress.INTERVAL = 0; swath.sweep('train').wait()"
        waiting = self.start("timeout", "-s", "INT", "60", sys.executable, "-c", script)
        assert waiting.stderr
        waiting.stderr.readline()
        self.coordinator.kill()
        (self.root / "go").touch()
        self.assertTrue(any("lost the connection" in line for line in waiting.stderr))
        waiting.send_signal(signal.SIGINT)
        waiting.communicate()

    def test_function_moves(self) -> None:
        self.assertIn("repeat the call", self.interrupt(FUNCTION))
        self.up()
        self.assertEqual(self.complete(FUNCTION), ["train", 10, []])

    def test_resume_sends_the_function(self) -> None:
        self.interrupt(FUNCTION)
        self.up()
        self.finish(_program.find_binary(), "resume", "train")
        self.assertEqual(self.complete('print(swath.sweep("train").wait().best["value"])'), 10)

    def test_files_of_setup(self) -> None:
        (self.project / "install.sh").write_text("cat lists/all.txt lists/*.in\n")
        (self.project / "lists").mkdir()
        (self.project / "lists/all.txt").write_text("-r base.in\n")
        (self.project / "lists/base.in").touch()
        self.env.pop("VIRTUAL_ENV", None)
        self.up()
        script = "import sys; sys.base_prefix = sys.prefix"  # a worker that has the caller's environment skips setup
        script += FUNCTION.replace("slots=1", 'setup="sh install.sh && touch $ROOT/installed"')
        self.assertEqual(self.complete(script), ["train", 10, []])
        self.assertTrue((self.root / "installed").exists())

    def test_study_detaches(self) -> None:
        self.up()
        self.assertIn("keeps running", self.interrupt("STORAGE = None" + STUDY))
        self.assertEqual(self.complete("STORAGE = None" + STUDY), STUDIED)

    def test_study_moves(self) -> None:
        self.interrupt("STORAGE = None" + STUDY)
        self.up()
        self.assertEqual(self.complete("STORAGE = None" + STUDY), STUDIED)

    def test_worker_flags(self) -> None:
        self.up()
        (self.project / "s.yaml").write_text(SWEEP)
        self.finish(_program.find_binary(), "run", "s.yaml", "--slots=1", "--grace=1s")
        self.assertRegex(self.notes, "--slots 1 has no effect.*\n.*max_concurrent_trials.*\n.*--grace has no effect")
        self.env |= {"SWATH_SLOTS": "1", "SWATH_GRACE": "1s"}
        self.finish(_program.find_binary(), "run", "s.yaml")
        self.assertNotIn("no effect", self.notes)

    def test_stored_study_moves(self) -> None:
        script = "STORAGE = 'sqlite:///study.db'" + STUDY
        self.interrupt(script)
        self.up()
        self.assertEqual(self.complete(script), STUDIED)

    def test_ssh_function(self) -> None:
        self.log_in()
        self.assertEqual(self.complete(FUNCTION), ["train", 10, []])
        self.assertIn("runs on ssh://server", self.notes)

    def test_ssh_names_a_finished_local_sweep(self) -> None:
        (self.project / "s.yaml").write_text(SWEEP)
        self.finish(_program.find_binary(), "run", "s.yaml")
        self.log_in()
        for flags in (["--name=s"], []):
            self.finish(_program.find_binary(), "run", "s.yaml", *flags)
            (command,) = re.findall("s already ran on this machine.*`swath (.*)`", self.notes)
            self.assertIn("loss", self.finish(_program.find_binary(), *shlex.split(command)))

    def test_ssh_study(self) -> None:
        self.log_in()
        self.assertIn("runs on ssh://server", self.interrupt("STORAGE = None" + STUDY))
        self.assertEqual(self.complete("STORAGE = None" + STUDY), STUDIED)

    def test_ssh_leaves_an_unfinished_study_here(self) -> None:
        self.interrupt("STORAGE = None" + STUDY)
        self.log_in()
        self.assertEqual(self.complete("STORAGE = None" + STUDY), STUDIED)
        self.assertIn("continues here", self.notes)


if __name__ == "__main__":
    unittest.main()
