"""Tests `swath.optimize` with the real Optuna and optuna-dashboard: run it with a Python that has them and swath."""

import contextlib
import functools
import io
import json
import math
import operator
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock
import warnings
import wsgiref.util
from pathlib import Path

import numpy
import optuna
import swath
import tqdm
from cloudpickle import cloudpickle
from optuna.trial import TrialState
from swath import _caller, _mirror, _objective, _optuna, _program, _record

optuna.logging.set_verbosity(optuna.logging.ERROR)
warnings.simplefilter("ignore", optuna.exceptions.ExperimentalWarning)


def parabola(trial):
    return (trial.suggest_float("x", -1, 1) - 0.5) ** 2


def states(study):
    return [trial.state.name for trial in study.trials]


def content(trial):
    """Return everything about a trial that does not depend on who ran it."""
    attrs = {key: value for key, value in trial.system_attrs.items() if not key.startswith("swath:")}
    fields = ("number", "state", "values", "params", "distributions", "intermediate_values", "user_attrs")
    return {"system_attrs": attrs, **{name: getattr(trial, name) for name in fields}}


class InDirectory(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        stack.callback(os.chdir, os.getcwd())
        os.chdir(directory)
        stack.enter_context(unittest.mock.patch.dict(os.environ, SWATH_HOME=f"{directory}/home", SWATH_HTTP="off"))
        self.said = stack.enter_context(contextlib.redirect_stderr(io.StringIO()))


class Continuing(InDirectory):
    def test_ctrl_c_while_a_trial_leaves_the_queue(self):
        study = optuna.create_study()
        for x in 0.25, 0.5:
            study.enqueue_trial({"x": x})
        pop = study._pop_waiting_trial_id

        def interrupted():
            trial_id = pop()
            signal.raise_signal(signal.SIGINT)
            return trial_id

        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        patch = unittest.mock.patch.object(study, "_pop_waiting_trial_id", interrupted)
        with patch, self.assertRaises(KeyboardInterrupt):
            swath.optimize(study, parabola, n_trials=2)
        self.assertEqual(states(study), ["WAITING", "WAITING"])
        swath.optimize(study, parabola, n_trials=2)
        self.assertEqual([t.params for t in study.trials], [{"x": 0.25}, {"x": 0.5}])

    def test_pruning_without_earlier_trials_is_announced(self):
        study = optuna.create_study()
        study.add_trial(optuna.trial.create_trial(value=1.0, intermediate_values={0: 1.0}))
        swath.optimize(study, parabola, n_trials=1)
        self.assertIn("does not compare with the trials of earlier calls", self.said.getvalue())

    def test_two_directions_have_no_single_best_trial(self):
        study = optuna.create_study(directions=["minimize", "maximize"])
        swath.optimize(study, lambda trial: (trial.suggest_float("x", 0, 1),) * 2, n_trials=2)
        self.assertRegex(self.said.getvalue(), r"one of the best trade-offs is value_0 \S+, value_1 ")


class LikeOptuna(InDirectory):
    """Each test runs one program with Optuna and with swath, and compares the studies."""

    def compare(self, program):
        theirs, ours = program(optuna.Study.optimize), program(swath.optimize)
        self.assertEqual(list(map(content, theirs.trials)), list(map(content, ours.trials)))
        self.assertEqual(theirs.user_attrs, ours.user_attrs)
        return ours

    def test_trials_callbacks_and_the_study_within_an_objective(self):
        def program(optimize):
            def objective(trial):
                assert type(trial) is optuna.Trial and trial.study is study
                x = trial.suggest_int("x", 0, 8, step=2)
                trial.suggest_categorical("shape", [(1, 2), None, math.sqrt])
                trial.suggest_float("rate", 0.1, 0.1, log=True)
                trial.report(x / 2, 0)
                trial.set_user_attr("notes", {"id": "a1", "folds": [0.5, None], 3: (True,), "unit": study.user_attrs})
                trial.set_user_attr("seen", [(t.number, t.value, t.params["x"]) for t in study.trials])
                if trial.number:
                    study.set_user_attr("best", study.best_value)
                if x == 4:
                    raise optuna.TrialPruned
                if x == 6:
                    raise KeyError("caught")
                return math.nan if x == 8 else x

            def callback(study, trial):
                if trial.number == 4:
                    study.stop()
                else:
                    study.enqueue_trial({"x": [4, 6, 8, 0][trial.number], "shape": (1, 2)})

            study = optuna.create_study(direction="maximize")
            study.set_user_attr("unit", "ms")
            study.enqueue_trial({"x": 2, "shape": math.sqrt}, user_attrs={"why": "baseline"})
            with warnings.catch_warnings():
                warnings.filterwarnings("ignore", "Choices for a categorical")
                optimize(study, objective, catch=KeyError, callbacks=[callback])
            return study

        study = self.compare(program)
        self.assertEqual(["COMPLETE", "PRUNED", "FAIL", "FAIL", "COMPLETE"], states(study))
        times = [time for t in study.trials for time in (t.datetime_start, t.datetime_complete)]
        self.assertEqual(sorted(times), times)

    def test_an_exception_ends_the_call(self):
        def program(optimize):
            def objective(trial):
                return 1 / (1 - trial.number)

            study, seen = optuna.create_study(), []
            with self.assertRaisesRegex(ZeroDivisionError, "by zero"):
                optimize(study, objective, 5, callbacks=[lambda _, trial: seen.append(trial.number)])
            self.assertEqual([0], seen)
            return study

        self.compare(program)

    def test_grid_with_constraints_and_a_pruner_of_its_own(self):
        def program(optimize):
            def objective(trial):
                x = trial.suggest_float("x", 0, 9)
                if hasattr(trial, "set_constraint"):  # since Optuna 5
                    trial.set_constraint("small", 1.5 - x)
                trial.report(x, 0)
                if trial.should_prune():
                    raise optuna.TrialPruned
                return x

            sampler = optuna.samplers.GridSampler({"x": [1.0, 2.0, 7.0]}, seed=0)
            study = optuna.create_study(sampler=sampler, pruner=optuna.pruners.ThresholdPruner(upper=5))
            optimize(study, objective, n_trials=1)
            optimize(study, objective)
            return study

        self.assertEqual({"x": 2 if hasattr(optuna.Trial, "set_constraint") else 1}, self.compare(program).best_params)
        self.assertEqual(1, self.said.getvalue().count("swath runs the points of GridSampler, and keeps Threshold"))


class Optimize(InDirectory):
    def test_several_directions_and_constraints(self):
        def objective(trial):
            x = trial.suggest_float("x", 0, 1)
            return x, x

        with warnings.catch_warnings():
            warnings.simplefilter("ignore", FutureWarning)
            sampler = optuna.samplers.NSGAIISampler(constraints_func=lambda t: [t.params["x"] - 0.5])
        study = optuna.create_study(directions=["minimize", "maximize"], sampler=sampler)
        for x in 0.2, 0.9, 0.4:
            study.enqueue_trial({"x": x})
        sweep = swath.optimize(study, objective, n_trials=3, n_jobs=2)
        self.assertEqual([0.2, 0.4], [t.params["x"] for t in study.best_trials])
        self.assertEqual([0.2, 0.4], [t["x"] for t in sweep.best_trials])

    def test_a_pruned_trial_cleans_up(self):
        def objective(trial):
            try:
                for step in range(3 if trial.number == 0 else 6000):
                    trial.report(trial.number, step)
                    if trial.should_prune():
                        raise optuna.TrialPruned
                    time.sleep(300 if trial.number == 2 else 0.05)  # an epoch that outlasts the grace period
            finally:
                trial.set_user_attr("closed", True)
            return 0

        study = optuna.create_study()
        swath.optimize(study, objective, 3, early_terminate={"type": "threshold", "value": 0.5}, grace=200)
        self.assertEqual(["COMPLETE", "PRUNED", "PRUNED"], states(study))
        self.assertEqual([(n, {"closed": True}) for n in range(3)], [(t.value, t.user_attrs) for t in study.trials])

    def test_a_small_space_gets_all_trials_and_repeats_none_too_early(self):
        def objective(trial):
            seen[0] = 1
            bar.update()
            return trial.suggest_categorical("x", [1, 2])

        study, seen, bar = optuna.create_study(), numpy.zeros(2), tqdm.tqdm(total=3)
        self.addCleanup(bar.close)
        with warnings.catch_warnings(record=True) as warned:
            warnings.simplefilter("always")
            swath.optimize(study, objective, 3, callbacks=[lambda *_: seen.fill(2)])
        self.assertEqual((3, {1, 2}), (len(study.trials), {t.value for t in study.trials[:2]}))
        said = {str(w.message).partition(",")[0] for w in warned}
        self.assertLessEqual({"the objective changes seen", "a callback changes seen"}, said)

    def test_infeasible_configurations_do_not_pause_the_sweep(self) -> None:
        study = optuna.create_study()
        swath.optimize(study, lambda trial: [None, parabola(trial)][trial.number == 12], 13)
        self.assertEqual(["FAIL"] * 12 + ["COMPLETE"], states(study))

    def test_a_lost_coordinator_does_not_hide_the_exception(self) -> None:
        lost = unittest.mock.patch.object(
            _mirror.Mirror, "sync_ended_trials_to_study", side_effect=swath.Error("cannot reach it")
        )
        with lost, self.assertRaises(ZeroDivisionError):
            swath.optimize(optuna.create_study(), lambda trial: 1 / 0, 1)

    def test_timeout_lets_the_running_trial_finish(self):
        study = optuna.create_study()
        swath.optimize(study, parabola, timeout=1e-6)
        self.assertEqual(["COMPLETE"], states(study))

    def test_a_trial_that_crashes_keeps_its_parameters(self):
        study = optuna.create_study()
        with self.assertRaisesRegex(swath.Error, "trial 0 failed: .*exit code 3"):
            swath.optimize(study, lambda trial: parabola(trial) + os._exit(3), 3)
        self.assertEqual([("FAIL", ["x"])], [(t.state.name, list(t.params)) for t in study.trials])

    def test_an_object_is_not_sent_to_the_caller(self):
        with self.assertRaisesRegex(TypeError, "user attribute 'model' cannot be sent"):
            swath.optimize(optuna.create_study(), lambda trial: trial.set_user_attr("model", object()), 3)

    def test_what_cannot_be_honored_raises_before_anything_runs(self):
        class Own(optuna.samplers.TPESampler):
            pass

        for created, passed, error in [
            ({"sampler": Own()}, {}, "no search method like .*Own"),
            ({"pruner": optuna.pruners.WilcoxonPruner()}, {}, "no pruner like WilcoxonPruner"),
            ({"pruner": optuna.pruners.PercentilePruner(90)}, {}, "no pruner like PercentilePruner"),
            ({}, {"n_trails": 3}, "did you mean n_trials"),
            ({}, {"direction": "maximize"}, "pass it to optuna.create_study"),
            ({}, {"n_jobs": 0}, "must be positive"),
        ]:
            with self.subTest(error), self.assertRaisesRegex((swath.Error, TypeError, ValueError), error):
                swath.optimize(optuna.create_study(**created), parabola, **passed)
        self.assertEqual([], os.listdir())

    def test_a_loaded_study_continues_and_opens_in_the_dashboard(self):
        import optuna_dashboard

        def load():
            return optuna.create_study(storage="sqlite:///study.db", study_name="my study", load_if_exists=True)

        def objective(trial):
            trial.report(trial.number, 0)
            trial.set_user_attr("run", f"run {trial.number}")
            return parabola(trial)

        load().optimize(objective, n_trials=2)
        with swath.patch_optuna(name="second"):
            self.assertIsNone(load().optimize(objective, 1))
        self.assertEqual("optuna.study.study", optuna.Study.optimize.__module__)
        third = swath.optimize(load(), objective, 1)
        earlier = json.JSONDecoder().raw_decode("".join(third._run_sweep_command("status", "--source")))[0][
            "warm_start"
        ]
        values = [row["value"] for name in earlier for row in swath.results(name, sort="index")]
        self.assertEqual([trial.value for trial in load().trials[:3]], values)

        request = {"PATH_INFO": f"/api/studies/{load()._study_id}"}
        wsgiref.util.setup_testing_defaults(request)
        shown = json.loads(b"".join(optuna_dashboard.wsgi("sqlite:///study.db")(request, lambda *_: None)))
        self.assertEqual([load().best_trial.number], [trial["number"] for trial in shown["best_trials"]])
        for trial, row in zip(load().trials, shown["trials"]):
            self.assertEqual(("Complete", [trial.value]), (row["state"], row["values"]))
            self.assertEqual([{"step": 0, "value": trial.number}], row["intermediate_values"])
            self.assertEqual([{"key": "run", "value": f"run {trial.number}"}], row["user_attrs"])
            self.assertEqual("FloatDistribution", row["params"][0]["distribution"]["type"])
        self.assertEqual(4, len(shown["trials"]))


CRASHING = """
import os, signal, sys, time, optuna, swath

def objective(trial):
    x = trial.suggest_float("x", 0, 1)
    if trial.number == 2 and os.path.exists("crash"):
        pid, number = map(int, open("crash").read().split())
        os.remove("crash")
        os.kill(pid, number)
        time.sleep(300 if number == signal.SIGINT else 0)
    with open("ran", "a") as f:
        print(trial.number, file=f)
    return x

if len(sys.argv) > 2:
    open("crash", "w").write(f"{os.getpid()} {sys.argv[2]}")
signal.signal(signal.SIGINT, signal.default_int_handler)
study = optuna.create_study(storage=sys.argv[1] or None, study_name="s", load_if_exists=True)
swath.optimize(study, objective, n_trials=4)
print([(t.number, t.state.name, t.system_attrs["swath:trial"].split("/")[1]) for t in study.trials])
"""


class Resume(InDirectory):
    def check(self, storage, number):
        Path("tune.py").write_text(CRASHING)
        command = [sys.executable, "tune.py", storage]
        first = subprocess.run([*command, str(int(number))], capture_output=True, text=True, timeout=200)
        self.assertEqual(-number, first.returncode, first.stderr)
        second = subprocess.run(command, capture_output=True, text=True, timeout=200)
        self.assertEqual(f"{[(n, 'COMPLETE', str(n)) for n in range(4)]}\n", second.stdout, second.stderr)
        self.assertEqual(["0", "1", "3"], [n for n in Path("ran").read_text().split() if n != "2"])

    def test_after_an_error_in_the_last_callback(self):
        def fail(study, trial):
            while swath.sweep(trial.system_attrs["swath:trial"].split("/")[0]).state != "finished":
                time.sleep(0.05)
            raise OSError

        study = optuna.create_study()
        with self.assertRaises(OSError):
            swath.optimize(study, parabola, 1, callbacks=[fail])
        swath.optimize(study, parabola, 1, callbacks=[fail])
        self.assertEqual(["COMPLETE"], states(study))

    def test_after_a_crash_with_a_database(self):
        self.check("sqlite:///study.db", signal.SIGKILL)

    def test_after_an_interruption_in_memory(self):
        self.check("", signal.SIGINT)


CALLER = """
import argparse, json, logging, os, random, sys, numpy, optuna, swath

def objective(trial):
    parser = argparse.ArgumentParser()
    parser.add_argument("--epochs", type=int, default=1)
    logging.getLogger("training").info("shown")
    logging.getLogger("training").debug("hidden")
    trial.set_user_attr("drawn", [random.random(), numpy.random.rand()])
    return parser.parse_args().epochs

def crash(study, trial):
    if os.environ["CRASH"]:
        raise OSError

logging.basicConfig(level=logging.INFO)
random.seed(int(os.environ["SEED"]))
numpy.random.seed(int(os.environ["SEED"]))
study = optuna.create_study()
sweep = swath.optimize(study, objective, 2, callbacks=[crash], method="random")
print(json.dumps([[t.value for t in study.trials], [t.user_attrs["drawn"] for t in study.trials], sweep.logs(1)]))
"""


class Caller(InDirectory):
    def tune(self, epochs: int, seed: int, crash: str = "") -> list:
        Path("tune.py").write_text(CALLER)
        env = os.environ | {"SEED": str(seed), "CRASH": crash}
        done = subprocess.run(
            [sys.executable, "tune.py", f"--epochs={epochs}"], capture_output=True, text=True, env=env
        )
        self.assertEqual(bool(crash), bool(done.returncode), done.stderr)
        return json.loads(done.stdout or "[]")

    def test_arguments_logging_and_seeds(self) -> None:
        self.tune(5, seed=2, crash="yes")
        values, drawn, log = self.tune(50, seed=1)  # not resumed, because the objective has read its arguments
        self.assertEqual([50, 50], values)
        self.assertEqual(4, len({*drawn[0], *drawn[1]}))
        self.assertIn("shown", log)
        self.assertNotIn("hidden", log)
        self.tune(50, seed=1, crash="yes")
        self.assertEqual(drawn, self.tune(50, seed=2)[1])  # resumed, with the seeds of its first call

    def test_each_call_gets_other_numbers_until_the_caller_seeds_again(self) -> None:
        def draw() -> float:
            return swath.run(lambda x: numpy.random.rand(), {"x": [1]}, name=os.urandom(4).hex()).best["value"]

        numpy.random.seed(1)
        first = draw()
        self.assertNotEqual(first, draw())
        numpy.random.seed(1)
        self.assertEqual(first, draw())

    def test_concurrent_programs_do_not_share_arguments(self) -> None:
        directory = Path("function").absolute()
        self.assertEqual(directory, _caller.claim_directory_for_argv(directory, []))
        other = "import pathlib, swath._caller as c\n"
        other += "print(c.claim_directory_for_argv(pathlib.Path('function').absolute(), []))"
        chosen = subprocess.check_output([sys.executable, "-c", other, "--epochs=7"], text=True)
        self.assertNotEqual(str(directory), chosen.strip())

    def test_shared_state_of_an_imported_objective(self) -> None:
        Path("training.py").write_text(
            "record, scores = 9, []\n"
            "class Tuner:\n"
            "    def objective(self, trial):\n"
            "        global record\n"
            "        record = self.best = 1\n"
            "        scores.append(1)\n"
            "        return 1\n"
        )
        self.addCleanup(sys.modules.pop, "training")
        with unittest.mock.patch.object(sys, "path", [os.getcwd(), *sys.path]):
            import training
        for run in swath.run, functools.partial(swath.optimize, optuna.create_study()):
            with self.assertWarnsRegex(UserWarning, "the objective changes self.best, record, scores"):
                run(training.Tuner().objective, n_trials=1)


class Versions(unittest.TestCase):
    def test_names_that_stored_objectives_use(self) -> None:
        fields = ["func", "directions", "catch", "constraints", "constrained", "pruner", "always_prunes", "gates"]
        self.assertEqual([*fields, "plan"], list(_objective.Objective.__annotations__))
        self.assertIsInstance(_objective.current_study(), optuna.Study)

    def test_old_optuna_is_refused(self) -> None:
        with unittest.mock.patch.object(optuna, "__version__", "2.10.1"), self.assertRaisesRegex(swath.Error, "3.1 or"):
            swath.optimize(optuna.create_study(), parabola, 1)

    def test_private_names_exist(self) -> None:
        warnings.simplefilter("ignore", optuna.exceptions.ExperimentalWarning)
        samplers, pruners, study = optuna.samplers, optuna.pruners, optuna.create_study()
        study.ask()
        read = [
            (optuna, "storages._heartbeat.is_heartbeat_enabled"),
            (study, "_storage _study_id _stop_flag _pop_waiting_trial_id"),
            (study, "_thread_local.in_optimize_loop _thread_local.cached_all_trials"),
            (study.trials[0], "_trial_id"),
            (samplers.GridSampler({"x": [1]}), "_param_names _all_grids _search_space _same_search_space"),
            (samplers.PartialFixedSampler({}, study.sampler), "_base_sampler _fixed_params"),
            (samplers.TPESampler(), "_rng _constraints_func"),
            (samplers.NSGAIISampler(), "_rng _constraints_func"),
            (samplers.NSGAIIISampler(), "_rng _constraints_func"),
            (samplers.RandomSampler(), "_rng"),
            (samplers.CmaEsSampler(), "_cma_rng"),
            (samplers.QMCSampler(), "_seed"),
            (pruners.MedianPruner(), "_percentile _n_startup_trials _n_min_trials _n_warmup_steps"),
            (pruners.SuccessiveHalvingPruner(), "_reduction_factor _min_resource _min_early_stopping_rate"),
            (pruners.HyperbandPruner(), "_reduction_factor _min_resource"),
            (pruners.PatientPruner(None, 1), "_wrapped_pruner"),
            (cloudpickle, "_code_reduce _module_reduce _DYNAMIC_CLASS_TRACKER_BY_CLASS"),
            (cloudpickle.Pickler, "_function_reduce _function_getnewargs _dynamic_function_reduce"),
        ]
        if not optuna.__version__.startswith("3."):  # there, it needs PyTorch
            read.append((samplers.GPSampler(), "_rng _constraints_func"))
        for owner, names in read:
            with self.subTest(owner=owner):
                operator.attrgetter(*names.split())(owner)
        # A name that is read with a default would disappear silently, so the list must have each one.
        source = "".join(file.read_text(encoding="utf-8") for file in Path(swath.__file__).parent.glob("*.py"))
        optional = set(re.findall(r'getattr\([\w.]*(?:sampler|pruner|study), "(_[a-z]\w*)"', source))
        self.assertLessEqual(optional, {name for _, names in read for name in names.split()})


class Coordinator(InDirectory):
    def test_workers_fill_the_study(self):
        def start(*args):
            with open(f"{args[0]}.log", "w") as log:
                process = subprocess.Popen([_program.find_binary(), *args, f"--home={args[0]}"], stdout=log, stderr=log)
            self.addCleanup(process.wait)
            self.addCleanup(process.terminate)
            return process

        def objective(trial):
            trial.set_user_attr("number", [trial.number])
            return parabola(trial)

        def stop(study, trial):
            if trial.number == 2:
                study.stop()

        with socket.socket() as s:
            s.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{s.getsockname()[1]}"
        server = start("coordinator", f"--listen={address}", "--insecure")
        while server.poll() is None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", int(address[10:]))):
                break
            time.sleep(0.05)
        start("worker", f"--coordinator={address}", "--slots=2")
        study = optuna.create_study()
        study.enqueue_trial({"x": 0.5})
        sweep = swath.optimize(study, objective, callbacks=[stop], coordinator=address)
        rows = sweep.results(where='state == "finished"', sort="index")
        done = study.get_trials(states=[TrialState.COMPLETE])
        self.assertEqual([(row["index"], row["x"]) for row in rows], [(t.number, t.params["x"]) for t in done])
        self.assertEqual([[t.number] for t in done], [t.user_attrs["number"] for t in done])
        self.assertEqual((0, "cancelled"), (study.best_value, sweep.state))


class WithoutStudy(InDirectory):
    """Objectives in `swath.run`."""

    def test_user_attributes_come_back(self):
        attrs = {"run": "a1", "folds": [1, 0.5, None], "config": {"deep": {"on": True}}, "n": 3}

        def objective(trial):
            for key, value in {**attrs, "model": Ellipsis}.items():
                trial.set_user_attr(key, value)
            return 1

        self.assertEqual({**attrs, "model": "Ellipsis"}, swath.run(objective, n_trials=1).best.user_attrs)

    def test_data_keeps_its_types(self):
        data = [(1, {2}), {1: Path("a"), _record.TYPE_TAG: "x"}, numpy.array([1.5], "float32"), math.inf]
        self.assertEqual(
            repr(data), repr(_record.from_tagged_json(json.loads(json.dumps(_record.to_tagged_json(data)))))
        )

    def test_only_a_learning_curve_reaches_the_pruner(self):
        settings = {"declared": [], "prunes": False, "goals": ["minimize"]}
        for steps, judged in [
            ([0, 1], [0, 1]),
            ([100, 200, 300, 350], [100, 200, 300, 350]),
            ([1, 2, 4, 8, 16, 32], [1, 2, 4, 8, 16, 32]),
            ([7, 19, 20, 3, 21, 22, 23], []),
            ([0, 9, 4, 5, 6], [0]),
            ([9, 8, 7], []),
        ]:
            with self.subTest(steps), unittest.mock.patch.object(_optuna, "report") as report:
                trial = _optuna.Trial({}, {"metric": "value", "objective": settings})
                for step in steps:
                    trial.report(1, step)
                    trial.should_prune()
                self.assertEqual(judged, [c.kwargs["step"] for c in report.call_args_list if "value" in c.args[0]])


if __name__ == "__main__":
    unittest.main()
