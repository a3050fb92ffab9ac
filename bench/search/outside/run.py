"""Simulate searches with swath and Optuna, and append one JSON line for each to a file, which score.py reads.

Searches that the file already has are skipped. Run this from the root of the repository, with a Python that has
the packages of bench/requirements.txt. tasks.py lists the tasks.
"""

from __future__ import annotations

import argparse
import heapq
import itertools
import json
import math
import os
import subprocess
import warnings
import zlib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

os.environ.setdefault("OMP_NUM_THREADS", "1")  # the matrices are small

import numpy as np
import optuna
from space import Metrics, Parameter, Params
from tasks import Task

METHODS: dict[str, dict[str, Any]] = {
    **{method: {"method": method} for method in ("random", "bayes", "tpe", "cmaes", "nsga2")},
    "bayes-stop": {"method": "bayes", "early_terminate": {"type": "asha", "guard": False}},
    "bayes-guard": {"method": "bayes", "early_terminate": {"type": "asha"}},
    "grid-stop": {"method": "grid", "early_terminate": {"type": "asha", "guard": False}},
    "grid-guard": {"method": "grid", "early_terminate": {"type": "asha"}},
    "asha": {"method": "asha", "budget": {"parameter": "epochs"}},
    "asha-guard": {"method": "asha", "budget": {"parameter": "epochs", "guard": True}},
}


class Server:
    """The program of main.go."""

    def __init__(self, command: list[str]) -> None:
        """Start the program."""
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self, **request: Any) -> Any:
        """Send a request, and return the reply."""
        assert self.process.stdin and self.process.stdout
        print(json.dumps(request), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())


class Swath:
    """A search with one of METHODS."""

    def __init__(
        self, server: Server, task: Task, method: str, seed: int, *, continues: bool = False, **keys: Any
    ) -> None:
        """Start the search, or continue the server's last one, with further keys of its sweep file."""
        self.server = server
        parameters = {p.name: self._declare(p) for p in task.space}
        sweep = {"program": "train.py", "seed": seed, "parameters": parameters, **METHODS[method], **keys}
        if task.epochs > 1:
            parameters["epochs"] = {"min": 1, "max": task.epochs} if "budget" in sweep else {"value": task.epochs}
        goals = [{"name": name, "goal": "minimize"} for name in task.goals]
        sweep |= {"metrics": goals} if len(goals) > 1 else {"metric": goals[0]}
        sweep["constraints"] = [f"metrics.{name} <= {most}" for name, most in task.limits.items()]
        server.call(sweep=json.dumps(sweep), continues=continues)

    @staticmethod
    def _declare(p: Parameter) -> dict[str, Any]:
        laws = ("int_uniform", "q_log_uniform_values") if p.integer else ("uniform", "log_uniform_values")
        keys: dict[str, Any] = {"min": p.low, "max": p.high, "distribution": laws[p.log]}
        if p.values:
            keys = {"values": p.values}
        if p.when:
            keys["when"] = " and ".join(f"{parent} in {json.dumps(values)}" for parent, values in p.when.items())
        return keys

    def ask(self) -> Any:
        """Return the next trial's index, parent and parameters, or nothing if the search must wait."""
        return self.server.call(ask=True)

    def report(self, index: int, step: int, metrics: Metrics) -> bool:
        """Record an epoch, and return whether to stop the trial."""
        return bool(self.server.call(trial=index, step=step, metrics=metrics)["stop"])

    def end(self, index: int, outcome: str, _reported: list[Metrics]) -> None:
        """End a trial."""
        self.server.call(trial=index, **{"class": outcome})


class Optuna:
    """A search with optuna-SAMPLER[-PRUNER], with Optuna's default settings and the same scales as swath.

    The defaults suit parallel trials: TPE has constant_liar, and the GP samples the results of running trials.
    """

    def __init__(self, server: Server, task: Task, method: str, seed: int, **_keys: Any) -> None:
        """Start the search."""
        _, sampler, *pruner = method.split("-")
        s, p = optuna.samplers, optuna.pruners
        samplers = {"tpe": s.TPESampler, "gp": s.GPSampler, "nsga2": s.NSGAIISampler}
        pruners = {
            "median": p.MedianPruner(),
            "halving": p.SuccessiveHalvingPruner(min_resource=1),
            "hyperband": p.HyperbandPruner(max_resource=task.epochs),
        }
        self.server, self.task, self.prunes = server, task, bool(pruner)
        self.trials: list[optuna.Trial] = []
        self.study = optuna.create_study(
            study_name=str(seed),  # Hyperband assigns brackets by the name
            directions=["minimize"] * len(task.goals),
            sampler=samplers[sampler](seed=seed),
            pruner=pruners[pruner[0]] if pruner else None,
        )

    def _suggest(self, trial: optuna.Trial, p: Parameter) -> Any:
        if p.values:
            return trial.suggest_categorical(p.name, p.values)
        if p.integer:
            return trial.suggest_int(p.name, int(p.low), int(p.high), log=p.log)
        if p.log:
            return trial.suggest_float(p.name, p.low, p.high, log=True)
        return self.server.call(range=[p.low, p.high], share=trial.suggest_float(p.name, 0, 1))["value"]

    def ask(self) -> Any:
        """Return the next trial's index, parent and parameters."""
        trial = self.study.ask()
        self.trials.append(trial)
        params: Params = {}
        for p in self.task.space:
            if p.exists(params):
                params[p.name] = self._suggest(trial, p)
        return {"index": trial.number, "parent": trial.number, "params": params}

    def report(self, index: int, step: int, metrics: Metrics) -> bool:
        """Record an epoch, and return whether to stop the trial."""
        if not self.prunes or step == self.task.epochs:
            return False
        self.trials[index].report(metrics["loss"], step)
        return bool(self.trials[index].should_prune())

    def end(self, index: int, outcome: str, reported: list[Metrics]) -> None:
        """End a trial. As in swath, a failure counts as the worst result so far, because Optuna would ignore it."""
        trial, states = self.trials[index], optuna.trial.TrialState
        for name, most in self.task.limits.items():
            trial.set_constraint(name, reported[-1][name] - most if reported else 1)
        if outcome == "stopped":
            self.study.tell(trial, state=states.PRUNED)
        elif reported:
            self.study.tell(trial, [min(metrics[goal] for metrics in reported) for goal in self.task.goals])
        elif completed := self.study.get_trials(deepcopy=False, states=[states.COMPLETE]):
            self.study.tell(trial, [max(values) for values in zip(*(t.values for t in completed))])
        else:
            self.study.tell(trial, state=states.FAIL)


@dataclass
class Trial:
    """A simulated trial."""

    curve: list[Metrics]
    outcome: str
    truth: Metrics
    pace: float  # the time of an epoch
    length: int
    step: int = 0
    reported: list[Metrics] = field(default_factory=list)


def simulate(task: Task, search: Swath | Optuna, budget: int, workers: int, seed: int, cap: float) -> list[Any]:
    """Spend the epochs of `budget` full runs on at most `cap` trials, and return the trials that have a result."""
    trials: list[Trial] = []
    running: list[tuple[float, int]] = []  # when the current epoch of each trial ends
    now = 0.0
    for _ in range(budget * task.epochs):
        while len(running) < workers and len(trials) < cap and (proposal := search.ask()):
            index, params = proposal["index"], proposal["params"]
            length, rng = params.pop("epochs", task.epochs), np.random.default_rng([seed, index])
            if proposal["parent"] == index:
                trials.append(Trial(*task.train(params, rng), task.truth(params), rng.lognormal(0, 0.3), length))
            else:  # a promoted trial trains from the beginning
                parent = trials[proposal["parent"]]
                trials.append(Trial(parent.curve, "ok", parent.truth, parent.pace, length))
            heapq.heappush(running, (now + trials[index].pace, index))
        if not running:
            break
        now, index = heapq.heappop(running)
        t = trials[index]
        if t.curve:
            t.reported.append(t.curve[t.step])
            t.step += 1
            if search.report(index, t.step, t.reported[-1]):
                t.outcome = "stopped"
        if t.outcome != "ok" or t.step == t.length:
            search.end(index, t.outcome, t.reported)
        else:
            heapq.heappush(running, (now + t.pace, index))
    return [
        {"seen": min(m["loss"] for m in t.reported), "step": t.step, "truth": t.truth} for t in trials if t.reported
    ]


def main() -> None:
    """Run the searches that the file lacks."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("--tasks", nargs="+", required=True)
    parser.add_argument("--methods", nargs="+", required=True, help="METHOD, or METHOD:SEEDS")
    parser.add_argument("--budget", type=int, default=50, help="full training runs per search")
    parser.add_argument("--capped", action="store_true", help="the budget is also run_cap, so pruning adds no trials")
    parser.add_argument("--workers", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=10, help="searches per method and task")
    parser.add_argument("--first-seed", type=int, default=0)
    parser.add_argument("--server", default="go run ./bench/search/outside", help="the command that runs main.go")
    args = parser.parse_args()
    warnings.filterwarnings("ignore")  # that a sampler is experimental
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    args.file.touch()
    done = [json.loads(line)["search"] for line in args.file.read_text().splitlines()]
    server, tasks = Server(args.server.split()), {name: Task(name) for name in args.tasks}
    for entry in args.methods:
        method, _, seeds = entry.partition(":")
        numbers = range(args.first_seed, args.first_seed + int(seeds or args.seeds))
        for number, (name, task) in itertools.product(numbers, tasks.items()):
            key = {"task": name, "method": method, "seed": number, "workers": args.workers, "budget": args.budget}
            if key in done:
                continue
            seed = zlib.crc32(f"{name} {number}".encode()) >> 4
            keys = {"run_cap": args.budget} if args.capped else {}
            search = (Optuna if method.startswith("optuna-") else Swath)(server, task, method, seed, **keys)
            reference = {goal: task.quantile(goal, 0.5 if goal == "loss" else 0.9) for goal in task.goals}
            trials = simulate(task, search, args.budget, args.workers, seed, keys.get("run_cap", math.inf))
            with args.file.open("a") as out:
                print(
                    json.dumps({"search": key, "reference": reference, "limits": task.limits, "trials": trials}),
                    file=out,
                )
    server.process.communicate()


if __name__ == "__main__":
    main()
