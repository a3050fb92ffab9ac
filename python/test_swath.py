"""Tests the installed package: run it with the Python of an environment that has swath.

The sweep is a real one, whose trainer imports the module.
"""

import ast
import contextlib
import hashlib
import importlib.util
import io
import json
import linecache
import math
import os
import pickle
import pkgutil
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
import warnings
from pathlib import Path

import swath
from swath import _call, _function, _travel

TRAINER = """
import sys
import swath

p = swath.params(lr=9.0, width=3)
start = 0
state = swath.path("state.txt")
found = swath.latest_checkpoint()
if found:
    start = int(found.read_text())
for step in range(start + 1, 4):
    swath.report(loss=p.lr * p["width"] / step, step=step)
    with open(state, "w") as f:
        f.write(str(step))
    swath.checkpoint(state, step=step)
    if step == 2 and not found and p.lr == 0.5:
        sys.exit("lost")
swath.report({"odd/name": float("nan")})
"""

SWEEP = """
name: from-python
program: train.py
command: ["${interpreter}", "${program}"]
method: grid
metric: {name: loss}
retries: 1
parameters:
  lr: {values: [0.5, 2.0, 1.0]}
  model: {parameters: {depth: {value: 2}}}
"""


COMMAND = ["${interpreter}", "${program}"]


class Sweep(unittest.TestCase):
    """Queries about a sweep whose trainer reports through the module."""

    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.TemporaryDirectory()
        directory = Path(cls.directory.name)
        (directory / "train.py").write_text(TRAINER)
        cls.home = str(directory / "home")
        # The environment may not be activated, so the program is taken from the interpreter's directory.
        program = Path(sys.executable).parent / "swath"
        env = {**os.environ, "PATH": f"{program.parent}{os.pathsep}{os.environ['PATH']}"}
        for name in "from-python", "again":
            (directory / "sweep.yaml").write_text(SWEEP.replace("from-python", name))
            done = subprocess.run(
                [program, "run", "sweep.yaml", "--home", cls.home, "--slots", "2"],
                cwd=directory,
                env=env,
                capture_output=True,
                text=True,
            )
            if done.returncode != 0:
                raise AssertionError(done.stdout + done.stderr)

    @classmethod
    def tearDownClass(cls):
        cls.directory.cleanup()

    def test_results(self):
        rows = swath.results("from-python", home=self.home)
        self.assertEqual([0.5, 1.0, 2.0], [row["lr"] for row in rows])
        self.assertEqual([0.5, 1.0, 2.0], [row["loss"] for row in rows])  # of step 3, with the default width
        self.assertEqual(rows[0]["best.loss"], 0.5)
        self.assertEqual(rows[0]["model.depth"], 2)
        self.assertNotEqual(rows[0]["odd/name"], rows[0]["odd/name"], "not a NaN")
        self.assertEqual({"finished"}, {row["state"] for row in rows})

    def test_question(self):
        rows = swath.results("from-python", home=self.home, where="lr > 0.5", sort="-lr", limit=1)
        self.assertEqual([2.0], [row["lr"] for row in rows])
        rows = swath.results("from-python", home=self.home, group_by="state", agg="max(loss), count()")
        self.assertEqual([{"state": "finished", "max(loss)": 2, "count()": 3}], rows)
        rows = swath.results("from-python", home=self.home, columns="lr,attempts", sort="index")
        self.assertEqual([{"lr": 0.5, "attempts": 2}, {"lr": 2, "attempts": 1}, {"lr": 1, "attempts": 1}], rows)

    def test_answer(self):
        found = swath.answer("from-python", home=self.home)
        start = "The best configuration is lr=0.5, with the lowest loss 0.5 "
        self.assertTrue(found["answer"].startswith(start), found["answer"])
        self.assertEqual([0.5, 1, 2], [setting["mean"] for setting in found["settings"]])

    def test_several_sweeps(self):
        rows = swath.results(["from-*", "again"], home=self.home, where="lr < 2", sort="lr,-sweep")
        want = [("from-python", 0.5), ("again", 0.5), ("from-python", 1), ("again", 1)]
        self.assertEqual(want, [(row["sweep"], row["lr"]) for row in rows])

    def test_series_of_a_trial_that_resumed_from_its_checkpoint(self):
        points = swath.series("from-python", "loss", trial=0, home=self.home)
        self.assertEqual([(1, 1.5), (2, 0.75), (3, 0.5)], [(p["step"], p["value"]) for p in points])

    def test_frames(self):
        for name in "pandas", "polars":
            with self.subTest(name):
                if importlib.util.find_spec(name) is None:
                    self.skipTest(f"there is no {name}")
                frame = swath.results("from-python", home=self.home, frame=name)
                self.assertEqual([0.5, 1.0, 2.0], list(frame["lr"]))
                none = swath.results("from-python", where="lr > 2", home=self.home, frame=name)
                self.assertEqual((0, list(frame.columns)), (len(none), list(none.columns)))

    def test_errors(self):
        with self.assertRaisesRegex(swath.Error, "^no sweep"):
            swath.results("nothing", home=self.home)
        with self.assertRaisesRegex(swath.Error, "--where"):
            swath.results("from-python", where="lr <", home=self.home)


CELL = """
import swath
from mine import cost

TABLE = numpy.arange(2000.0)  # large enough for a file of its own

class Model:
    kinds = {"a", "b", "c"}

def train(lr, width=2):
    for step in range(3):
        swath.report(value=step - 9, step=step)
    if lr == 1 and not os.path.exists("repaired"):
        raise ValueError("lr is too high")
    return cost(lr) + TABLE[width] + len(Model().kinds)
"""


class InDirectory(unittest.TestCase):
    """Runs each test in a temporary directory."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(directory.name)
        self.home = str(Path(directory.name) / "home")


class Run(InDirectory):
    """Sweeps that are run from Python."""

    def cell(self, source):
        """Run a notebook's cell, and return its names."""
        if importlib.util.find_spec("numpy"):
            source = "import numpy" + source
        else:
            source = source.replace("numpy.arange(2000.0)", "list(range(2000))")
        source = "import os\n" + source
        linecache.cache["<cell 1>"] = (len(source), None, source.splitlines(True), "<cell 1>")
        names = {"__name__": "__main__"}
        exec(compile(source, "<cell 1>", "exec"), names)
        return names

    def test_function(self):
        Path("mine.py").write_text("def cost(lr):\n    return lr * 2\n")
        with unittest.mock.patch.object(sys, "path", [os.getcwd(), *sys.path]):
            train = self.cell(CELL)["train"]
        Path("mine.py").unlink()  # trials get it with the function
        space = {"lr": [0.5, 1, 2]}
        s = swath.run(train, space, home=self.home)
        self.assertEqual({"lr": 0.5}, s.best.params)
        self.assertEqual(6, s.best["best.value"], "the returned value, not the lowest one that was reported")
        self.assertEqual([-9, -8, -7, 6], [p["value"] for p in s.series("value", trial=0)])
        self.assertEqual([-7, 6, 9], sorted(row["value"] for row in s.results(columns="value")))
        self.assertIn("lr", str(s.plot("scatter", x="lr")))
        self.assertIn("<svg", s.plot("scatter", x="lr")._repr_svg_())
        self.assertIn("<td>0.5</td>", s._repr_html_())
        command = [sys.executable, "-m", "swath", "logs", "train/1", "--home", self.home]
        said = subprocess.run(command, capture_output=True, text=True, check=True).stderr
        self.assertIn("""File "cell `import os`", line 15, in train\n    raise ValueError("lr is too high")""", said)

        Path("repaired").touch()
        again = swath.run(train, space, home=self.home)
        self.assertEqual(("train", 3), (again.name, len(again.results(where="state == 'finished'"))))
        with unittest.mock.patch.dict(train.__globals__, {"TABLE": [1, 2, 3]}):
            self.assertEqual("train-2", swath.run(train, space, home=self.home).name)
        also = swath.run(train, space, home=self.home, name="also")

        def saved():
            found = list(Path(self.home, "functions").glob("*/*"))
            return sum(p.name == "trial.py" for p in found), sum(p.parent.name == "arrays" for p in found)

        self.assertEqual((2, 1), saved())
        for sweep, left in ("train-2", (1, 1)), ("train", (1, 1)), (also.name, (0, 0)):
            remove = [sys.executable, "-m", "swath", "rm", sweep, "--yes", "--home", self.home]
            subprocess.run(remove, check=True, capture_output=True)
            self.assertEqual(left, saved(), f"after the removal of {sweep}")

    def test_only_a_bare_result_is_minimized_without_a_goal(self):
        with contextlib.redirect_stderr(io.StringIO()) as notes:
            s = swath.run(lambda x: x, {"x": [1, 2]}, home=self.home)
        self.assertIn('minimizing value; if higher is better, pass goal="maximize"', notes.getvalue().splitlines()[0])
        self.assertEqual({"x": 1}, s.best.params)
        with self.assertRaisesRegex(swath.Error, 'spearman has no goal(.|\n)*goal="maximize".*goal="minimize"'):
            swath.run(lambda x: x, {"x": [1, 2]}, metric="spearman", home=self.home)

    def test_what_a_function_returns(self):
        returned = {"{'value': lr, 'model': object()}": {"lr": 1}, "numpy.ones(1) * lr": {"lr": 1}, "None": None}
        if not importlib.util.find_spec("numpy"):
            del returned["numpy.ones(1) * lr"]
        for value, best in returned.items():
            train = self.cell(f"\ndef train(lr):\n    return {value}\n")["train"]
            s = swath.run(train, {"lr": [1, 2]}, home=self.home)
            self.assertEqual(best, s.best and s.best.params, value)

    def test_packages_of_another_directory(self):
        package = Path("site-packages", "costly.py").absolute()
        package.parent.mkdir()
        package.write_text("def cost(lr):\n    return lr * 2\n")
        with unittest.mock.patch.object(sys, "path", [*sys.path, str(package.parent)]):
            train = self.cell("\nimport costly\ndef train(lr):\n    return costly.cost(lr)\n")["train"]
            self.assertEqual(4, swath.run(train, {"lr": 2}, home=self.home).best["value"])

    def test_program_and_extension(self):
        Path("train.py").write_text("import swath\np = swath.params(epochs=1)\nswath.report(loss=p.lr / p.epochs)\n")
        s = swath.run("train.py", {"lr": [1, 2], "epochs": 1}, metric="loss", home=self.home, command=COMMAND)
        self.assertEqual([1, 2], [row["loss"] for row in s.results()])
        self.assertEqual(0.5, s.extend(epochs=2).best["loss"])
        self.assertEqual(0.25, s.extend(epochs=4, fresh=True).best["loss"])
        self.assertEqual(0.125, s.extend(epochs=8, fresh=False).best["loss"])

    def test_coordinator(self):
        program = Path(sys.executable).parent / "swath"
        place = {"coordinator": ""}
        for subcommand, flags in {
            "coordinator": ["--listen", "127.0.0.1:0", "--http", "off"],
            "worker": ["--slots", "2"],
        }.items():
            command = [program, subcommand, *flags, "--home", f"{self.home}/{subcommand}"]
            command += ["--coordinator", place["coordinator"]] if place["coordinator"] else []
            server = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
            self.addCleanup(server.communicate)
            self.addCleanup(server.terminate)
            said = server.stdout.readline()
            place["coordinator"] = place["coordinator"] or re.search(r"127\.0\.0\.1:\d+", said)[0]

        Path("mine.py").write_text("def cost(lr):\n    return lr * 2\n")
        with unittest.mock.patch.object(sys, "path", [os.getcwd(), *sys.path]):
            train = self.cell(CELL)["train"]
        Path("mine.py").unlink()
        s = swath.submit(train, {"lr": [0.5, 2]}, home=self.home, **place)
        self.assertEqual("finished", s.wait().state)
        self.assertEqual(6, swath.sweep("train", **place).best["value"])

        def sleep(x):
            time.sleep(60)

        s = swath.submit(sleep, {"x": [1]}, home=self.home, **place)
        s.stop()
        self.assertEqual("cancelled", s.wait().state)

    def test_interrupted(self):
        def train(lr):
            Path("begun").touch()
            time.sleep(60)

        def interrupt():
            while not os.path.exists("begun"):
                time.sleep(0.01)
            os.kill(os.getpid(), signal.SIGINT)

        # Who starts the tests in the background may ignore Ctrl-C.
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        for on_interrupt in None, "return":
            Path("begun").unlink(missing_ok=True)
            thread = threading.Thread(target=interrupt)
            thread.start()
            outcome = contextlib.nullcontext() if on_interrupt else self.assertRaises(KeyboardInterrupt)
            with self.assertWarnsRegex(UserWarning, "the sweep train is incomplete"), outcome:
                s = swath.run(train, {"lr": 1}, home=self.home, on_interrupt=on_interrupt)
            thread.join()
        self.assertEqual("interrupted", s.state)

    def test_second_interrupt_does_not_wait_for_the_trial(self):
        def train(lr):
            signal.signal(signal.SIGTERM, lambda *_: Path("stopping").touch())
            Path("begun").touch()
            while not os.path.exists("released"):
                time.sleep(0.01)
            Path("ended").touch()
            return lr

        def await_file(name):
            while not os.path.exists(name):
                time.sleep(0.01)

        def interrupt():
            await_file("begun")
            os.kill(os.getpid(), signal.SIGINT)
            await_file("stopping")
            time.sleep(1.5)  # an earlier interrupt would count as part of the first
            os.kill(os.getpid(), signal.SIGINT)

        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        thread = threading.Thread(target=interrupt)
        thread.start()
        with self.assertWarnsRegex(UserWarning, "the sweep train is incomplete"):
            swath.run(train, {"lr": 1}, home=self.home, grace="2m", on_interrupt="return")
        thread.join()
        # The trial is still within its grace period. Had the call waited for it, it would have been killed.
        Path("released").touch()
        deadline = time.monotonic() + 60
        while not os.path.exists("ended") and time.monotonic() < deadline:
            time.sleep(0.01)
        self.assertTrue(os.path.exists("ended"))
        self.assertEqual("finished", swath.run(train, {"lr": 1}, home=self.home, grace="2m").state)

    def test_mistakes(self):
        def train(lr):
            return lr / 0

        with self.assertRaisesRegex(swath.Error, "all trials of train failed: trial 0 .*ZeroDivisionError"):
            swath.run(train, {"lr": 1}, home=self.home)
        with self.assertRaisesRegex(TypeError, "train does not take width"):
            swath.run(train, {"lr": 1, "width": 2}, home=self.home)
        for rates in (0.001, 0.1), swath.loguniform(0.001, 0.1):
            with self.assertRaisesRegex(swath.Error, "range of lr\nhint: .*trials=50"):
                swath.run(train, {"lr": rates}, home=self.home)
        with self.assertRaisesRegex(TypeError, "train needs lr"):
            swath.run(train, {}, home=self.home)
        with self.assertRaisesRegex(
            swath.Error,
            r'^swath.run\(train, …\): parameter "lr" needs a min below its max, but has 2 and 1\nhint: [^\n]*$',
        ):
            swath.run(train, {"lr": {"min": 2, "max": 1}}, home=self.home)
        with self.assertRaisesRegex(swath.Error, "train.py: no such file"):
            swath.run({"program": "train.py", "method": "grid", "parameters": {"a": {"value": 1}}}, home=self.home)


class Saved(unittest.TestCase):
    """Functions as they are saved for trials."""

    def test_names_that_stored_functions_use(self) -> None:
        called = ["_trial:run", "_travel:equip", "_caller", "_choices"]  # by trial.py and by the binary
        pickled = ["_state:register_all", "_state:load_matrix", "_optuna:_empty_trial", "_optuna:Study"]
        pickled += ["_optuna:Storage", "_stopping:Stop", "_sweep:Sweep", "_sweep:Trial", "_trainer:Params"]
        for name in called + pickled:
            with self.subTest(name):
                self.assertIsNotNone(pkgutil.resolve_name(f"swath.{name}"))
        self.assertEqual(["name", "_id", "_place", "_choices", "_shown"], list(vars(swath.Sweep("", "", {}))))

    def test_the_trial_script_is_the_released_one(self) -> None:
        digest = hashlib.sha256(_function.TRIAL_SCRIPT.encode()).hexdigest()[:16]
        self.assertEqual("611bc2d371a67081", digest, "with another text, interrupted sweeps are not resumed")

    def test_old_cloudpickle(self):
        code = "import cloudpickle; del cloudpickle.cloudpickle.Pickler; import swath._function"
        done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
        self.assertIn("pip install --upgrade cloudpickle", done.stderr)

    def test_function(self):
        import cloudpickle

        class Model:
            pass

        cloudpickle.dumps(Model())  # Python caches the slots of the class
        before = cloudpickle.dumps(Model)
        with tempfile.TemporaryDirectory() as home:
            places = {_function.save(lambda lr: Model(), {"name": "f"}, {}, Path(home), False) for _ in range(2)}
            program = ast.parse((places.copy().pop() / "trial.py").read_text())
        self.assertEqual(1, len(places), "the same function has two names")
        kinds = [type(node) for node in program.body]
        self.assertEqual([ast.Try, ast.Try, ast.Expr], kinds, "workers preload only the imports before other code")
        self.assertEqual(before, cloudpickle.dumps(Model), "other programs know the class by another id")


class TrialPruned(Exception):
    """Stands in for Optuna's exception."""


class Objectives(InDirectory):
    """Objectives that were written for Optuna."""

    def test_parameters_are_defined_while_trials_run(self):
        def objective(trial):
            kind = trial.suggest_categorical("kind", [(1, 2), None, {0: 1.0}])
            if kind == (1, 2):
                trial.suggest_float("rate", 0, 1)
            outer = trial.suggest_int("outer", 2, 64, log=True)
            trial.suggest_int("inner", 1, outer)
            trial.suggest_int("rows", 1, 2)
            print(repr(trial.params))
            return outer

        with contextlib.redirect_stderr(io.StringIO()) as shown:
            s = swath.run(objective, {"rows": [3]}, n_trials=8, direction="maximize", home=self.home)
        self.assertNotIn("warning", shown.getvalue(), "the default pruner has nothing to judge, which is fine")
        rows = s.results()
        self.assertEqual(max(row["outer"] for row in rows), s.best["value"])
        self.assertEqual(typed(ast.literal_eval(s.logs(s.best))), typed(s.best.params))
        for row in rows:
            self.assertEqual((row["kind"] == (1, 2), 3), ("rate" in row, row["rows"]))
            self.assertLessEqual(row["inner"], row["outer"])

    def test_draws_depend_on_the_seed_and_not_on_the_repetition(self):
        def draws(**arguments):
            s = swath.run(lambda t: t.suggest_float("x", 0, 1), trials=2, slots=2, home=self.home, **arguments)
            return [row["x"] for row in s.results(sort="index")]

        first, second = draws(repeat=2)
        self.assertEqual(first, second)
        self.assertNotEqual(first, draws(seed=1)[0])
        self.assertEqual(7.0, draws(include=[{"x": 7.0}])[0])

    def test_repetitions_are_counted_with_a_step_that_multiplies(self):
        log = {"distribution": "log_uniform_values"}
        self.assertEqual(4, _call._count_grid_values({"min": 1e-5, "max": 1e-2, "step": 10, **log}))
        self.assertEqual(3, _call._count_grid_values({"min": 16, "max": 127, "step": 2, **log}))
        self.assertEqual(4, _call._count_grid_values({"min": 2, "max": 8, "step": 2}))

    def test_grid(self):
        def objective(trial):
            return trial.suggest_float("x", 0.1, trial.suggest_categorical("top", [0.2, 0.35]), step=0.1)

        rows = swath.run(objective, home=self.home).results(sort="top,x")
        want = [(0.2, 0.1), (0.2, 0.2), (0.35, 0.1), (0.35, 0.2), (0.35, 0.3)]
        self.assertEqual(want, [(row["top"], row["x"]) for row in rows])
        with self.assertRaisesRegex(swath.Error, "range of x\nhint: .*trials=50"):
            swath.run(lambda trial: trial.suggest_float("x", 0, 1), home=self.home)

    def test_a_pruned_trial_is_never_the_best(self):
        def objective(trial):
            lucky = trial.suggest_categorical("lucky", [True, False])
            trial.report(0 if lucky else 5, 0)
            if lucky:
                raise TrialPruned
            return 3

        s = swath.run(objective, home=self.home)
        self.assertEqual({"lucky": False}, s.best.params)
        self.assertEqual([{"class": "ok"}, {"class": "stopped"}], s.results(columns="class"))

    def test_only_should_prune_enables_the_pruner(self):
        def objective(trial):
            prunes = trial.suggest_categorical("prunes", [True, False])
            for step in 0, 1, 1:
                trial.report(step + 5, step)
                if prunes:
                    trial.should_prune()
            return 1

        s = swath.run(objective, home=self.home)
        for row in s.results():
            curve = [point["value"] for point in s.series("value", trial=row["index"])]
            self.assertEqual(([5, 6, 1], None if row["prunes"] else 6), (curve, row.get("intermediate")))

    def test_early_terminate_needs_no_should_prune(self):
        def objective(trial):
            x = trial.suggest_categorical("x", [0, 1, 2, 3, 9])
            for step in range(12):
                trial.report(x, step)
                if (x, step) == (9, 5) and os.path.exists("wait"):
                    time.sleep(60)

        s = swath.run(objective, slots=1, home=self.home)
        self.assertEqual([0, 1, 2, 3, 9], [row["best.value"] for row in s.results()], "none was pruned")
        Path("wait").touch()
        rule = {"type": "hyperband", "min_iter": 2, "eta": 2}
        s = swath.run(objective, {"x": [0, 1, 2, 3, 9]}, early_terminate=rule, slots=1, home=self.home)
        self.assertEqual([{"class": "stopped"}], s.results(where="x == 9", columns="class"))

    def test_constraints_name_suggested_parameters(self):
        def objective(trial):
            width, heads = trial.suggest_int("width", 8, 64), trial.suggest_categorical("heads", [3, 7])
            assert width % heads == 0
            assert trial.suggest_categorical("act", [None, abs, max]) is max
            return trial.suggest_float("x", 0, 1)

        constraints = ["width % heads == 0", "act != 'None'", '$env["act"] != "abs"', "widht < 3"]
        with self.assertWarnsRegex(UserWarning, "does not suggest widht"):
            s = swath.run(objective, trials=5, slots=2, constraints=constraints, home=self.home)
        self.assertEqual([{"class": "ok"}] * 5, s.results(columns="class"))
        self.assertIs(max, s.best.params["act"])
        with self.assertRaisesRegex(swath.Error, "(?s)failed before it suggested x.*ZeroDivisionError"):
            swath.run(lambda trial: 1 / 0, trials=1, constraints=["x > 0"], home=self.home)

    def test_a_constrained_value_is_never_replaced(self):
        def objective(trial):
            top = trial.suggest_categorical("top", [1, 5])
            return trial.suggest_int("x", top, top + 1)

        s = swath.run(objective, {"top": [1, 5]}, constraints=["x > 1"], home=self.home)
        self.assertEqual(["finished", "failed"], [row["state"] for row in s.results()])
        self.assertIn("hint: declare x in parameters", s.logs(1))

    def test_exclude_names_a_conditional_parameter(self):
        def objective(trial):
            sgd = trial.suggest_categorical("optimizer", ["adam", "sgd"]) == "sgd"
            return trial.suggest_int("momentum", 1, 3) if sgd else 0

        rows = swath.run(objective, exclude=[{"momentum": 2}], home=self.home).results()
        self.assertEqual([("adam", None), ("sgd", 1), ("sgd", 3)], [(r["optimizer"], r.get("momentum")) for r in rows])

    def test_budget_names_a_suggested_parameter(self):
        def objective(trial):
            return trial.suggest_float("x", 0, 1) + 1 / trial.suggest_int("epochs", 1, 3)

        rows = swath.run(objective, trials=4, method="asha", budget="epochs", slots=1, home=self.home).results()
        self.assertEqual([3, 1, 1, 1], [row["epochs"] for row in rows])
        self.assertEqual(min(row["x"] for row in rows[1:]), rows[0]["x"])

    def test_first_declares_all_parameters(self):
        def objective(trial):
            act = trial.suggest_categorical("act", [None, abs])
            return trial.suggest_int("x", 1, 2) if act else 0

        s = swath.run(objective, first=[{"act": "abs", "x": 2}], include=[{"act": abs, "x": 7}], home=self.home)
        values = [row["value"] for row in s.results(sort="index")]
        self.assertEqual((2, [0, 1, 2, 7]), (values[0], sorted(values)))
        self.assertEqual({"act": None}, s.best.params)

    def test_reuse_declares_all_parameters(self):
        def objective(trial):
            x = trial.suggest_int("x", 0, 1)
            if "SWATH_PROBE" not in os.environ:
                with open("ran", "a") as f:
                    f.write(str(x))
            return x

        swath.run(objective, reuse=True, home=self.home)
        s = swath.run(objective, {"x": [0, 1, 2]}, reuse=True, name="wider", home=self.home)
        self.assertEqual([0, 1, 2], [row["value"] for row in s.results()])
        self.assertEqual(["0", "1", "2"], sorted(Path("ran").read_text()))

    def test_continue_declares_all_parameters(self):
        def objective(trial):
            epochs, resumed = trial.suggest_int("epochs", 1, 2), swath.latest_checkpoint()
            Path(swath.path("state")).write_text("saved")
            swath.checkpoint(swath.path("state"), step=epochs)
            return int(bool(resumed))

        with contextlib.redirect_stderr(io.StringIO()) as shown:
            s = swath.run(objective, home=self.home, **{"continue": "epochs"})
        self.assertNotIn("warning", shown.getvalue())
        self.assertEqual([(1, 0), (2, 1)], [(row["epochs"], row["value"]) for row in s.results()])

    def test_should_prune_enables_the_pruner_of_a_declared_space(self):
        def objective(trial):
            x = trial.suggest_categorical("x", [0, 1, 2, 3, 4, 9])
            for step in range(12):
                trial.report(x, step)
                trial.should_prune()
                if (x, step) == (9, 5) and "SWATH_PROBE" not in os.environ:
                    time.sleep(60)
            return x

        s = swath.run(objective, first=[{"x": 1}], slots=1, home=self.home)
        self.assertEqual([{"class": "stopped"}], s.results(where="x == 9", columns="class"))

    def test_a_space_that_is_not_known_in_advance_is_an_error(self):
        def dependent(trial):
            return trial.suggest_float("low", 0, trial.suggest_float("high", 1, 2))

        def hidden(trial):
            return trial.suggest_float("x" if "SWATH_PROBE" in os.environ else "missed", 0, 1)

        with self.assertRaisesRegex(swath.Error, "range of low differs between trials\nhint: declare low"):
            swath.run(dependent, trials=1, method="random", reuse=True, home=self.home)
        with self.assertRaisesRegex(swath.Error, "no value of missed"):
            swath.run(hidden, trials=1, method="random", reuse=True, home=self.home)

    def test_extend_outside_the_range(self):
        def objective(trial):
            return len(trial.suggest_categorical("size", ["s"])) - trial.suggest_int("epochs", 1, 2)

        s = swath.run(objective, home=self.home).extend(epochs=100, size="xl")
        self.assertEqual(({"epochs": 100, "size": "xl"}, -98), (s.best.params, s.best["value"]))
        self.extend(s, "--best=1", "--seeds=2")
        self.assertEqual([-98, -98, -1, 0], [row["value"] for row in s.results()])

    def test_seeds_are_added_later(self):
        s = swath.run(lambda x, seed=9: x + seed, {"x": [1]}, home=self.home)
        self.extend(s, "--best=1", "--seeds=2")
        self.assertEqual([2, 10], [row["value"] for row in s.results()])
        s = swath.run(lambda trial: trial.suggest_int("x", 0, 1), home=self.home)
        self.extend(s, "--settle", "--max-seeds=3")
        self.assertGreater(len(s.results(where="x == 0 && value == 0")), 1)

    def extend(self, sweep, *flags):
        command = [sys.executable, "-m", "swath", "extend", sweep.name, *flags, "--home", self.home]
        done = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(0, done.returncode, done.stderr)

    def test_several_values(self):
        def objective(trial):
            x = trial.suggest_int("x", 0, 2)
            return x, min(x, 1)

        s = swath.run(objective, directions=["minimize", "maximize"], home=self.home)
        self.assertEqual({0, 1}, {trial.params["x"] for trial in s.best_trials})
        with self.assertRaisesRegex(swath.Error, "returned 2 values for 1 goal"):
            swath.run(objective, trials=1, home=self.home)

    def test_bayes_searches_for_the_front_of_several_values(self):
        def objective(trial):
            x = trial.suggest_int("x", 0, 2)
            return x, min(x, 1)

        s = swath.run(objective, directions=["minimize", "maximize"], method="bayes", trials=3, slots=1, home=self.home)
        self.assertEqual({0, 1}, {trial.params["x"] for trial in s.best_trials})
        command = [sys.executable, "-m", "swath", "status", s.name, "--home", self.home]
        self.assertIn("summary  Pareto front", subprocess.run(command, capture_output=True, text=True).stdout)

    def test_the_winner_is_a_configuration_not_a_lucky_seed(self):
        def train(x, dataset, seed):
            return {1: [9, 9], 2: [1, 20]}[x][seed] + (dataset == "hard") * 100 - seed / 10

        space = {"dataset": {"values": ["hard", "easy"], "role": "separate"}, "x": [1, 2], "seed": [0, 1]}
        s = swath.run(train, space, home=self.home)
        self.assertEqual(2, s.results()[0]["x"])
        self.assertEqual({"dataset": "easy", "x": 1, "seed": 1}, s.best.params)
        self.assertIn(repr(s.best.params["x"]), repr(s).partition("'x': ")[2])
        self.assertEqual([("easy", 1, 1), ("hard", 1, 1)], [(t["dataset"], t["x"], t["seed"]) for t in s.best_trials])

    def test_the_front_has_one_trial_for_each_configuration(self):
        Path("train.sh").write_text('echo "loss=$((9 - $1 % 3 - $2)) latency=$1"\n')
        goals = [{"name": "loss", "goal": "minimize"}, {"name": "latency", "goal": "minimize"}]
        for keys in ({"metrics": goals}, {"metric": goals[0], "metrics": goals[1:]}):
            file = {
                "command": ["sh", "train.sh", "${x}", "${seed}"],
                "method": "grid",
                "parameters": {"x": {"values": [1, 2, 3]}, "seed": {"values": [0, 1]}},
            }
            s = swath.run({**file, **keys}, home=self.home)
            self.assertEqual([(2, 1), (1, 1)], [(t["x"], t["seed"]) for t in s.best_trials])

    def test_pruned_rows_are_marked(self):
        class TrialPruned(Exception):
            pass

        def objective(trial):
            trial.suggest_float("x", 0, 1)
            if trial.number == 1:
                trial.report(0.99, 0)
                raise TrialPruned
            return 0.8

        s = swath.run(objective, n_trials=3, n_jobs=1, direction="maximize", home=self.home)
        self.assertEqual([False, True, False], [row["pruned"] for row in s.results(sort="index")])
        self.assertIn("pruned", s._repr_html_())

    def test_differences_from_optuna_are_not_silent(self):
        scores = []

        def objective(trial):
            scores.append(trial.suggest_categorical("thing", [object()]))
            return 1

        with self.assertWarnsRegex(UserWarning, "the objective changes scores"):
            s = swath.run(objective, home=self.home)
        with self.assertWarnsRegex(UserWarning, "only a label for thing"):
            self.assertEqual({"thing": "`<object object>`"}, s.best.params)
        with self.assertRaisesRegex(swath.Error, "does not support trial.study.best_value"):
            swath.run(lambda trial: trial.study.best_value, trials=1, home=self.home)

    def test_function_that_an_early_release_saved_still_runs(self):
        import cloudpickle

        def objective(trial):
            return trial.suggest_categorical("size", [None, (1, 2)]) is None

        home = Path(self.home)
        how = {"name": "objective", "metric": "value", "takes": "trial", "python": sys.version_info[:2]}
        how["cwd"] = os.getcwd()
        directory = home / "functions" / "0123456789abcdef"
        directory.mkdir(parents=True)
        (directory / "function").write_bytes(cloudpickle.dumps(objective))
        (directory / "how.json").write_text(json.dumps({**how, "path": sys.path, "sources": {}}))
        (directory / "trial.py").write_text(
            _function.TRIAL_SCRIPT.format(name="objective", imports="import sys", newest="_choices")
        )
        released = {"method": "grid", "metric": {"name": "value"}}
        released |= _function.sweep_file_keys("objective", directory, False) | {
            "parameters": {"size": {"values": ["None", "(1, 2)"]}}
        }
        s = swath.run(released, home=self.home)
        self.assertEqual(("objective", [0, 1]), (s.name, [row["value"] for row in s.results()]))


def typed(params):
    return {name: (value, type(value)) for name, value in params.items()}


MODELS = """
import functools, multiprocessing, pickle, swath
from mine import Head

class Model:
    def __init__(self, x):
        self.x, self.head = x, Head()

@functools.singledispatch
def square(x):
    raise TypeError

square.register(int, lambda x: x * x)

@functools.lru_cache(maxsize=None)
def depth(n):
    return n and 1 + depth(n - 1)

def train(x):
    import mine
    assert depth(3) == 3 and depth.cache_info().currsize == 4
    assert mine.Head is Head and mine.OTHER == 1
    swath.path("model.pkl").write_bytes(pickle.dumps(Model(x)))
    swath.checkpoint(swath.path("model.pkl"))
    with multiprocessing.get_context("spawn" if x else "fork").Pool(1) as pool:
        return pool.map(square, [x - 2])[0]

if __name__ == "__main__":
    s = swath.run(train, {"x": [0, 1]}, home="home")
    model = pickle.loads(s.best.checkpoint("best").read_bytes())
    print([row["value"] for row in s.results()], model.x, type(model) is Model and type(model.head) is Head)
"""


SHARES_A_FILE = """
import json, os, sys
x = int(sys.argv[1].removeprefix("--x="))
w = json.load(open("checkpoint.json")) if os.path.exists("checkpoint.json") else 0
print(f"step=1 loss={w + x}")
json.dump(w + x, open("checkpoint.json", "w"))
"""


class Notebook(InDirectory):
    """What a user needs before and after a sweep."""

    def test_types_survive(self):
        constants = {"one": 1.0, "none": None, "keys": {"values": [{0: 1}]}, "sizes": [(64,)], "function": [math.tanh]}

        def train(**params):
            assert params == {"one": 1, "none": None, "keys": {0: 1}, "sizes": (64,), "function": math.tanh}
            return 0

        want = typed({"one": 1.0, "none": None, "keys": {0: 1}, "sizes": (64,), "function": math.tanh})
        self.assertEqual(want, typed(swath.run(train, constants, home=self.home).best.params))
        self.assertEqual(want, typed(swath.sweep("train", home=self.home).best.params))

    def test_the_best_model_comes_back(self):
        Path("mine.py").write_text("class Head:\n    pass\nOTHER = 1\n")
        Path("tune.py").write_text(MODELS)
        done = subprocess.run([sys.executable, "tune.py"], capture_output=True, text=True)
        self.assertEqual("[1, 4] 1 True\n", done.stdout, done.stderr)

    def test_cached_bytecode_is_the_same_function(self):
        module = "class Net:\n    best = float('nan')\ndef loss(x):\n    return sum([x * len(s) for s in ('a', %r)])\n"
        script = (
            "import sys, swath._call; sys.dont_write_bytecode = False; import mine\n"
            "print(swath._call.Call('run', lambda x: mine.loss(x), {'x': 1}, {}, 'home').spec['program'])"
        )

        def program():
            return subprocess.check_output([sys.executable, "-c", script])

        Path("mine.py").write_text(module % "b")
        first = program()
        self.assertEqual(first, program())
        Path("mine.py").write_text(module % "loss")
        edited = program()
        self.assertNotEqual(first, edited)
        self.assertEqual(edited, program())

    def test_result_warnings_are_issued_once(self):
        Path("train.py").write_text(SHARES_A_FILE)
        with contextlib.redirect_stderr(io.StringIO()):
            s = swath.run("train.py", {"x": [1, 2, 3]}, metric="loss", goal="minimize", slots=1, home=self.home)
        self.assertEqual([("shared", "results")], list({(w["kind"], w["level"]) for w in s.warnings}))
        for rank in (lambda s: s.best, lambda s: s.best_trials, lambda s: s.results(), lambda s: s.series()):
            s = swath.sweep("train", home=self.home)
            with contextlib.redirect_stderr(io.StringIO()) as shown:
                with self.assertWarnsRegex(UserWarning, "checkpoint.json") as caught:
                    rank(s)
                with warnings.catch_warnings():
                    warnings.simplefilter("error")
                    self.assertNotIn("warnings", s.results()[-1])
                    self.assertEqual([], s.results(where="x > 3"))
            self.assertEqual(__file__, caught.filename)
            self.assertNotIn("checkpoint.json", shown.getvalue())

    def test_a_failure_shows_its_traceback(self):
        def train(x):
            print("dividing")
            return 1 / x

        with contextlib.redirect_stderr(io.StringIO()) as shown:
            s = swath.run(train, {"x": [0, 1]}, home=self.home)
        self.assertRegex(shown.getvalue(), r"line \d+, in train\n +return 1 / x")
        self.assertRegex(s.logs(0), "^dividing\nTraceback")
        with self.assertRaisesRegex(swath.Error, "trial 1 of train has no checkpoint"):
            s.best.checkpoint()

    def test_the_variable_that_cannot_be_pickled_is_named(self):
        data = {"rows": [1], "lock": threading.Lock()}

        def helper():
            return data

        with self.assertRaisesRegex(swath.Error, r"uses the variable data\['lock'\]"):
            swath.run(lambda x: helper(), {"x": 1}, home=self.home)

    def test_special_modules_and_globals(self):
        package = Path("site-packages/special").absolute()
        package.mkdir(parents=True)
        (package / "__init__.py").write_text("from . import backend")
        (package / "backend.py").write_text(
            "import sys, types\n"
            "class Backend(types.ModuleType):\n    speed = property(lambda self: 10)\n"
            "sys.modules[__name__] = Backend(__name__)"
        )
        source = (
            "import special, threading\n"
            "lock, data_b = threading.Lock(), 5\n"
            "def locked(): return lock\n"
            "def b(): return 100\n"
            "def train(name): return special.backend.speed + globals()[name]() + globals()[f'data_{name}']"
        )
        names = {"__name__": "__main__"}
        with unittest.mock.patch.object(sys, "path", [*sys.path, str(package.parent)]):
            exec(source, names)
            self.assertEqual(115, swath.run(names["train"], {"name": ["b"]}, home=self.home).best["value"])

    def test_an_unknown_argument_is_refused(self) -> None:
        for arguments, hint in ({"trails": 3}, "did you mean trials"), ({"epochs": 3}, "as parameters"):
            with self.assertRaisesRegex(TypeError, f"unknown argument .*\nhint: .*{hint}"):
                swath.run(lambda x: x, {"x": 1}, home=self.home, **arguments)

    def test_warnings_come_before_anything_runs(self):
        generator = random.Random(0)
        for arguments, text in (
            ({"sampler": object()}, "hint: pass method"),
            ({"repeat": 2}, "random generator generator in the same state"),
        ):
            with warnings.catch_warnings(), self.assertRaisesRegex(UserWarning, text):
                warnings.simplefilter("error")
                swath.run(lambda x: generator.random(), {"x": 1}, home=self.home, **arguments)
        self.assertFalse(os.path.exists(self.home))
        with self.assertRaisesRegex(TypeError, "only one of goal and direction"):
            swath.run(lambda x: x, {"x": 1}, goal="minimize", direction="maximize", home=self.home)

    def test_messages_call_only_the_sweep_file_a_call(self) -> None:
        Path("c.json").write_text('{"lr": 0.1}')
        Path("train.py").write_text("import json\nprint('loss:', json.load(open('c.json'))['lr'])\n")
        with contextlib.redirect_stderr(io.StringIO()) as notes:
            swath.run("train.py", {"momentum": [1]}, settings="c.json", metric="loss", home=self.home)
        self.assertIn("add the key to the file", notes.getvalue())
        with self.assertRaisesRegex(swath.Error, "seed, which the call already has"):
            swath.run("train.py", {"seed": [1]}, repeat=2, home=self.home)

    def test_a_worker_with_an_older_module_uses_the_copy(self):
        Path("old/swath").mkdir(parents=True)
        Path("old/swath/__init__.py").touch()
        Path("old/swath/_trial.py").write_text("def run(program):\n    print('old')\n")
        how = {"name": "f", "metric": "value", "takes": [], "python": sys.version_info[:2], "cwd": "."}
        directory = _function.save(lambda: print("new"), how, {}, Path(self.home), True)
        _travel.equip(directory, [])
        env = {**os.environ, "PYTHONPATH": "old"}
        done = subprocess.run([sys.executable, directory / "trial.py"], env=env, capture_output=True, text=True)
        self.assertEqual("new\n", done.stdout, done.stderr)

    def test_large_collections_bypass_the_slow_pickler(self):
        def saved(words):
            return _function.pickle_function(lambda: words, {}, False)

        shared, distinct = saved(["ab"] * 5000), saved(["".join("ab") for _ in range(5000)])
        self.assertLess(len(shared.data), 5000)
        self.assertEqual(shared.digest({}), distinct.digest({}))
        self.assertEqual(["ab"] * 5000, pickle.loads(shared.data, buffers=shared.arrays)[0]())


class Inputs(InDirectory):
    """What results depend on besides the function."""

    def setUp(self):
        super().setUp()
        self.stderr = io.StringIO()
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(contextlib.redirect_stderr(self.stderr))
        stack.enter_context(unittest.mock.patch.object(sys, "path", [os.getcwd(), *sys.path]))

    def write(self, name, text):
        """Write a file that is clearly older than the next trial."""
        Path(name).parent.mkdir(exist_ok=True, parents=True)
        Path(name).write_text(text)
        self.age = getattr(self, "age", 100) - 1
        for path in (name, Path(name).parent):
            os.utime(path, (time.time() - self.age,) * 2)

    def test_changed_inputs_start_a_new_sweep(self):
        def objective(trial):
            import lazy

            Path("log.txt").write_text(Path("log.txt").read_text() + "ran")
            named = os.stat("native.h5").st_size  # as native code would, without an audit event
            read = int(Path("train" + os.extsep + "csv").read_text())
            return trial.suggest_float("x", 0, 0.1) + lazy.N + read + named + len(os.listdir("images"))

        files = {"lazy.py": "N = 0", "train.csv": "0", "native.h5": "", "images/a": "", "log.txt": ""}
        for name, text in files.items():
            self.write(name, text)
        first = swath.run(objective, trials=1, slots=1, home=self.home)
        self.write("train.csv", "0")
        self.assertEqual(first.name, swath.run(objective, trials=2, slots=1, home=self.home).name)
        for value, change in enumerate(
            {"lazy.py": "N = +1", "train.csv": "1", "native.h5": "1", "images/b": ""}.items()
        ):
            self.write(*change)
            sweep = swath.run(objective, trials=2, slots=1, home=self.home)
            self.assertEqual([value + 2] * 2, [int(row["value"]) for row in swath.results(sweep.name, home=self.home)])
        self.assertIn("train.csv has changed since objective last ran", self.stderr.getvalue())

    def test_a_change_between_trials_withholds_the_winner(self):
        def train(x):
            value = int(Path("data").read_text())
            os.system("echo 1 > data; touch -t 200001010000 data")
            return value

        self.write("data", "0")
        s = swath.run(train, {"x": [1, 2]}, slots=1, home=self.home)
        self.assertEqual(["input-changed", "mixed-results"], [w["kind"] for w in s.warnings])
        self.assertIsNone(s.best)

    def test_other_package_versions_are_named(self):
        def train(x):
            for name in "lib", "unused":
                os.rename(f"site-packages/{name}-1.0.dist-info", f"site-packages/{name}-2.0.dist-info")
            return importlib.import_module("library").N

        self.write("site-packages/library.py", "N = 1")
        self.write("site-packages/lib-1.0.dist-info/RECORD", "library.py,,")
        self.write("site-packages/unused-1.0.dist-info/RECORD", "unused.py,,")
        sys.path.append(os.path.abspath("site-packages"))
        (warning,) = swath.run(train, {"x": 1}, home=self.home).warnings
        self.assertEqual(("packages", "results"), (warning["kind"], warning["level"]))
        self.assertIn("with lib 2.0 instead of 1.0, so", warning["message"])

    def test_the_users_model_survives(self):
        def train(x):
            with open("model.pt", "w") as f:
                f.write(Path("teacher.pt").name)
            return x

        for name in "model.pt", "teacher.pt":
            Path(name).write_text("mine")
        os.truncate("teacher.pt", 2 << 30)
        s = swath.run(train, {"x": [0]}, home=self.home)
        self.assertEqual("mine", Path(self.home, "originals", s._id, "files", "model.pt").read_text())

        Path("model.pt").write_text("large")
        os.truncate("model.pt", 2 << 30)
        try:
            s = swath.run(train, {"x": [1]}, home=self.home)
            kept = Path(self.home, "originals", s._id, "files", "model.pt")  # the file system has made a clone
        except swath.Error as err:
            self.assertRegex(str(err), r"(?s)model.pt.*swath.path.*move these files")
            kept = Path("model.pt")
        self.assertEqual(2 << 30, kept.stat().st_size)

    def test_a_scratch_file_is_shared_only_by_concurrent_trials(self):
        def train(x, path, together):
            Path(path).write_text(str(x))
            Path(f"began{x}").touch()
            while together and not Path(f"began{1 - x}").exists():
                time.sleep(0.01)
            return int(Path(path).read_text())

        for directory, path, slots in ("a", "best.pkl", 1), ("b", "best.pkl", 2), ("c", os.path.abspath("m.pt"), 2):
            os.mkdir(directory)
            os.chdir(directory)
            s = swath.run(train, {"x": [0, 1], "path": path, "together": slots > 1}, slots=slots, home=self.home)
            kinds = {w["kind"] for w in s.warnings}
            if slots == 1:
                self.assertEqual(set(), kinds, path)
            else:  # if swath has seen only one of the two saves, it can only warn
                self.assertTrue(kinds & {"spoiled", "shared"}, (path, kinds))
            os.chdir("..")

    def test_only_a_specific_filter_hides_a_warning(self):
        for text, shown in ("the argument sampler", False), ("", True):
            with warnings.catch_warnings(), self.assertRaisesRegex(TypeError, "no search space"):
                warnings.filterwarnings("ignore", text)
                swath.run(lambda x, y: x, sampler=object(), home=self.home)
            self.assertEqual(shown, "hint: pass method" in self.stderr.getvalue())

    def test_a_missing_return_is_named(self):
        (warning, *_) = swath.run(lambda x: None, {"x": 1}, home=self.home).warnings
        self.assertIn("the function returned None", warning["message"])


class ByHand(unittest.TestCase):
    """The same calls outside of a sweep."""

    def test_trainer(self):
        code = "import swath; p = swath.params(lr=0.1); swath.report(loss=p.lr, step=2); swath.checkpoint('x')"
        code += "; print(swath.latest_checkpoint())"
        env = {k: v for k, v in os.environ.items() if not k.startswith("SWATH_")}
        done = subprocess.run([sys.executable, "-c", code], env=env, capture_output=True, text=True, check=True)
        self.assertEqual("step=2 loss=0.1\nNone\n", done.stdout)

    def test_path(self):
        self.assertEqual(Path("model.pt"), swath.path("model.pt"))
        with tempfile.TemporaryDirectory() as directory:
            env = {"SWATH_CHECKPOINT_DIR": directory, "SWATH_REPORT": f"{directory}/.report"}
            with unittest.mock.patch.dict(os.environ, env):
                own = swath.path("a/model.pt")
                own.write_text("1")
                self.assertIn(Path(directory), own.parents)
                self.assertIsNone(swath.latest_checkpoint(), "a file that is no checkpoint yet")
                swath.checkpoint(own)
                own.write_text("2")
                self.assertEqual("1", swath.latest_checkpoint().read_text())

    def test_mistakes(self):
        with self.assertRaisesRegex(TypeError, "metric loss: None is not a number"):
            swath.report(loss=None)
        with self.assertRaisesRegex(AttributeError, "no parameter width; there are: lr"):
            _ = swath.params(lr=1).width

    def test_program(self):
        done = subprocess.run([sys.executable, "-m", "swath", "library"], capture_output=True, text=True, check=True)
        self.assertIn("quickstart", done.stdout)


class Build(unittest.TestCase):
    """The build of the package."""

    def test_go_is_a_package_where_there_is_none(self):
        sys.path.insert(0, str(Path(__file__).parent))
        import build_swath

        if shutil.which("go"):
            self.assertEqual([], build_swath.get_requires_for_build_wheel())
        with unittest.mock.patch.dict(os.environ, {"PATH": ""}):
            self.assertEqual([build_swath.COMPILER], build_swath.get_requires_for_build_wheel())

    def test_wheels_for_laptops_have_the_linux_binary(self):
        sys.path.insert(0, str(Path(__file__).parent))
        import zipfile

        import build_swath

        def go(*args, **target):
            if args[0] == "build":
                Path(args[args.index("-o") + 1]).write_text("{GOOS} {GOARCH}".format(**target))
            return platform

        for platform, expected in {
            "linux arm64": {"swath": b"linux arm64"},
            "darwin arm64": {"swath": b"darwin arm64", "swath-linux-amd64": b"linux amd64"},
            "windows amd64": {"swath.exe": b"windows amd64", "swath-linux-amd64": b"linux amd64"},
        }.items():
            with tempfile.TemporaryDirectory() as directory, unittest.mock.patch.object(build_swath, "_run_go", go):
                file = Path(directory, build_swath.build_wheel(directory))
                with zipfile.ZipFile(file) as wheel:
                    executables = [entry for entry in wheel.infolist() if entry.external_attr >> 16 & 0o111]
                    self.assertEqual(expected, {Path(e.filename).name: wheel.read(e) for e in executables}, platform)


if __name__ == "__main__":
    unittest.main()
