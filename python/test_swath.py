"""Tests the installed package: run it with the Python of an environment that has swath.

The sweep is a real one, whose trainer imports the module.
"""

import ast
import importlib.util
import linecache
import os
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
from pathlib import Path

import swath
from swath import _function, _optuna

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
        cls.folder = tempfile.TemporaryDirectory()
        folder = Path(cls.folder.name)
        (folder / "train.py").write_text(TRAINER)
        cls.home = str(folder / "home")
        # The environment may not be activated, so the program is taken from the interpreter's folder.
        program = Path(sys.executable).parent / "swath"
        env = {**os.environ, "PATH": f"{program.parent}{os.pathsep}{os.environ['PATH']}"}
        for name in "from-python", "again":
            (folder / "sweep.yaml").write_text(SWEEP.replace("from-python", name))
            done = subprocess.run(
                [program, "run", "sweep.yaml", "--home", cls.home, "--slots", "2"],
                cwd=folder,
                env=env,
                capture_output=True,
                text=True,
            )
            if done.returncode != 0:
                raise AssertionError(done.stdout + done.stderr)

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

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
        self.assertTrue(found["answer"].startswith("Best is lr 0.5, with the lowest loss 0.5 "), found["answer"])
        self.assertEqual([0.5, 1, 2], [setting["mean"] for setting in found["settings"]])

    def test_several_sweeps(self):
        rows = swath.results(["from-*", "again"], home=self.home, where="lr < 2", sort="lr,-sweep")
        want = [("from-python", 0.5), ("again", 0.5), ("from-python", 1), ("again", 1)]
        self.assertEqual(want, [(row["sweep"], row["lr"]) for row in rows])

    def test_series_of_a_trial_that_went_on_from_its_checkpoint(self):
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


class Run(unittest.TestCase):
    """Sweeps that are run from Python."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        self.home = str(Path(folder.name) / "home")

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

        arrays = int(importlib.util.find_spec("numpy") is not None)
        self.assertEqual((2, arrays), saved())
        for sweep, left in ("train-2", (1, arrays)), ("train", (1, arrays)), (also.name, (0, 0)):
            remove = [sys.executable, "-m", "swath", "rm", sweep, "--yes", "--home", self.home]
            subprocess.run(remove, check=True, capture_output=True)
            self.assertEqual(left, saved(), f"after the removal of {sweep}")

    def test_what_a_function_returns(self):
        returned = {"{'value': lr, 'model': object()}": {"lr": 1}, "numpy.ones(1) * lr": {"lr": 1}, "None": None}
        if not importlib.util.find_spec("numpy"):
            del returned["numpy.ones(1) * lr"]
        for value, best in returned.items():
            train = self.cell(f"\ndef train(lr):\n    return {value}\n")["train"]
            s = swath.run(train, {"lr": [1, 2]}, home=self.home)
            self.assertEqual(best, s.best and s.best.params, value)

    def test_packages_of_another_folder(self):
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

    def test_coordinator(self):
        program = Path(sys.executable).parent / "swath"
        place = {"coordinator": ""}
        for verb, flags in {
            "coordinator": ["--listen", "127.0.0.1:0", "--http", "off"],
            "worker": ["--slots", "2"],
        }.items():
            command = [program, verb, *flags, "--home", f"{self.home}/{verb}"]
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

    def test_objective_for_optuna(self):
        source = """
def layers(trial, count):
    return [trial.suggest_int(f"units_{i}", 4, 128, log=True) for i in range(count)]

def objective(trial):
    kind = trial.suggest_categorical("kind", [(1, 2), None])
    if kind == (1, 2):
        trial.suggest_float("rate", 0, 1)
    assert kind in [(1, 2), None]
    signed = trial.suggest_categorical("signed", [lambda x: x, lambda x: -x])
    trial.set_user_attr("sign", signed(1))
    units = layers(trial, trial.suggest_int("n", 1, 2))
    rows = open("rows").read()
    for step in range(3):
        trial.report(units[0] + step, step)
        if trial.should_prune():
            raise RuntimeError("swath stops trials itself")
    return len(units) + trial.suggest_int("rows", 1, len(rows))
"""
        objective = self.cell(source)["objective"]
        with self.assertRaisesRegex(
            swath.Error, r"the cell, line 19: trial.suggest_int\('rows', 1, len\(rows\)\) depends"
        ):
            swath.run(objective, trials=4, home=self.home)
        Path("rows").write_text("abc")
        s = swath.run(objective, {"rows": [3]}, trials=4, home=self.home)
        for row in s.results():
            self.assertEqual(("finished", row["n"] + 3), (row["state"], row["value"]))
            self.assertEqual((row["kind"] != "None", row["n"] > 1), ("rate" in row, "units_1" in row))
            self.assertEqual(-1 if row["signed"].endswith(" 2") else 1, row["sign"])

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
        thread = threading.Thread(target=interrupt)
        thread.start()
        with self.assertRaises(KeyboardInterrupt):
            swath.run(train, {"lr": 1}, home=self.home)
        thread.join()
        self.assertEqual("interrupted", swath.sweep("train", home=self.home).state)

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
        with self.assertRaisesRegex(swath.Error, r"^swath.run\(train, …\): lr: min 2 is not less than max 1[^\n]*$"):
            swath.run(train, {"lr": {"min": 2, "max": 1}}, home=self.home)
        with self.assertRaisesRegex(swath.Error, "train.py: no such file"):
            swath.run({"program": "train.py", "method": "grid", "parameters": {"a": {"value": 1}}}, home=self.home)


class Saved(unittest.TestCase):
    """Functions as they are saved for trials."""

    def test_function(self):
        import cloudpickle

        class Model:
            pass

        cloudpickle.dumps(Model())  # Python notes the slots of the class
        before = cloudpickle.dumps(Model)
        with tempfile.TemporaryDirectory() as home:
            places = {_function.save(lambda lr: Model(), {"lr": 1}, "value", Path(home), False)[1] for _ in range(2)}
            program = ast.parse((places.copy().pop() / "trial.py").read_text())
        self.assertEqual(1, len(places), "the same function has two names")
        kinds = [type(node) for node in program.body]
        self.assertEqual([ast.Try, ast.Try, ast.Expr], kinds, "warm starts do only the imports before other code")
        self.assertEqual(before, cloudpickle.dumps(Model), "other programs know the class by another id")


class Objectives(unittest.TestCase):
    """What is read from the source of objective functions."""

    maxDiff = None

    def test_read(self):
        ranges = {"lr": {"low": 0.1, "high": 1, "log": True}, "decay": {"low": 0, "high": 0.5}}
        layers = (1, 3)

        def objective(trial):
            given = {name: trial.suggest_float(name, **how) for name, how in ranges.items()}
            given["kind"] = trial.suggest_categorical("kind", [2**i for i in range(3)])
            if given["kind"] not in (1, 2):
                trial.suggest_int("wide", 10, 50, step=20)
            for i in range(trial.suggest_int("layers", *layers)):
                trial.suggest_float(f"dropout_{i}", 0, given["decay"] if i > 5 else 0.5)

        want = {
            "lr": {"min": 0.1, "max": 1, "distribution": "log_uniform_values"},
            "decay": {"min": 0, "max": 0.5, "distribution": "uniform"},
            "kind": {"values": [1, 2, 4]},
            "wide": {"min": 10, "max": 50, "step": 20, "when": "not (kind in [1, 2])"},
            "layers": {"values": [1, 2, 3]},
            "dropout_0": {"min": 0, "max": 0.5, "distribution": "uniform"},
            "dropout_1": {"min": 0, "max": 0.5, "distribution": "uniform", "when": "layers > 1"},
            "dropout_2": {"min": 0, "max": 0.5, "distribution": "uniform", "when": "layers > 2"},
        }
        self.assertEqual((want, False), _optuna.read(objective, {}))

    def test_attributes(self):
        class Objective:
            def __init__(self):
                self.params = {"kind": "a"}  # another value than when the ranges are read

            def __call__(self, trial):
                self.params = {"kind": trial.suggest_categorical("kind", ["a", "b"])}
                self.params["fast"] = self.fast(trial)
                if self.params["fast"]:
                    trial.suggest_int("steps", 1, 3)

            def fast(self, trial):
                return self.params["kind"] == "b" and trial.suggest_categorical("fast", [True, False])

        space, _ = _optuna.read(Objective(), {})
        self.assertEqual(["kind", "fast", "steps"], list(space))

    def test_unclear(self):
        def objective(trial):
            if trial.suggest_categorical("model", ["a", "b"]) == "a":
                return trial.suggest_float("lr", 0.1, 1)
            top = trial.suggest_float("top", 0, 1)
            return trial.suggest_float("lr", 0.01, 0.1) + trial.suggest_float("low", 0, top)

        with self.assertRaisesRegex(
            swath.Error, "gives lr another range than before\n.*suggest_float.'low', 0, top. depends"
        ):
            _optuna.read(objective, {})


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
        with tempfile.TemporaryDirectory() as folder:
            env = {"SWATH_CHECKPOINT_DIR": folder, "SWATH_REPORT": f"{folder}/.report"}
            with unittest.mock.patch.dict(os.environ, env):
                own = swath.path("a/model.pt")
                own.write_text("1")
                self.assertIn(Path(folder), own.parents)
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


if __name__ == "__main__":
    unittest.main()
