"""Optuna as a rival of `swath bench search`: proposes points over standard input and output.

Run it through the benchmark, with a Python that has Optuna:

    swath bench search --seeds 20 --parallel 1,8 --rival 'python3 bench/search/optuna_rival.py'

The comment of type Rival in rival.go tells the messages.
"""

from __future__ import annotations

import json
import os
import sys
import warnings
from typing import Any

os.environ.setdefault("OMP_NUM_THREADS", "1")  # the matrices are small: more threads wait for each other

import optuna


def suggest(trial: optuna.Trial, space: list[dict[str, Any]]) -> list[float | None]:
    """Draw one value a dimension, None where the dimension does not exist."""
    point: list[float | None] = []
    for d in space:
        if "when" in d and point[d.get("parent", 0)] not in d["when"]:
            point.append(None)
        elif "choices" in d:
            point.append(trial.suggest_categorical(d["name"], list(range(d["choices"]))))
        elif d.get("integer"):
            point.append(trial.suggest_int(d["name"], int(d["low"]), int(d["high"]), log=d.get("log", False)))
        else:
            point.append(trial.suggest_float(d["name"], d["low"], d["high"], log=d.get("log", False)))
    return point


def sampler(method: str, seed: int, parallel: int) -> optuna.samplers.BaseSampler:
    """Make a sampler with Optuna's own settings, and for parallel trials as its manual advises."""
    if method == "optuna-gp":
        return optuna.samplers.GPSampler(seed=seed)
    return optuna.samplers.TPESampler(seed=seed, constant_liar=parallel > 1)


def pruner(method: str, epochs: int) -> optuna.pruners.BasePruner:
    """Make the pruner in the name of a method."""
    if method == "optuna-median":
        return optuna.pruners.MedianPruner()
    if method == "optuna-halving":
        return optuna.pruners.SuccessiveHalvingPruner()
    if method == "optuna-asha":  # the same rungs as swath's asha
        return optuna.pruners.SuccessiveHalvingPruner(min_resource=1, reduction_factor=3)
    if method == "optuna-hyperband":
        return optuna.pruners.HyperbandPruner(max_resource=epochs)
    return optuna.pruners.NopPruner()


# The Gaussian process takes half a second a trial.
METHODS = [{"name": "optuna-tpe"}, {"name": "optuna-gp", "seeds": 6}]


def main() -> None:
    """Answer messages until standard input ends."""
    warnings.filterwarnings("ignore")  # that a sampler is experimental
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    study = optuna.create_study()
    space: list[dict[str, Any]] = []
    running: list[tuple[list[float | None], optuna.Trial]] = []
    worst, epoch, stop = 0.0, 0, False
    for line in sys.stdin:
        message = json.loads(line)
        if "methods" in message:
            print(json.dumps({"methods": METHODS}), flush=True)
        elif "space" in message:
            space, running, worst = message["space"], [], 0.0
            study = optuna.create_study(
                study_name=str(message["seed"]),  # Hyperband assigns brackets by the name, which is random by default
                sampler=sampler(message["method"], message["seed"], message["parallel"]),
                pruner=pruner(message["method"], message["epochs"]),
            )
        elif "ask" in message:
            trial = study.ask()
            point = suggest(trial, space)
            running.append((point, trial))
            epoch, stop = 0, False
            print(json.dumps({"point": point}), flush=True)
        elif "report" in message:
            epoch += 1
            running[0][1].report(message["report"], epoch)
            stop = bool(running[0][1].should_prune())
            print(json.dumps({"stop": stop}), flush=True)
        else:
            # Trials end in the order in which they began. Optuna learns nothing from NaN, so a
            # diverged training is told as the worst value so far, as its manual advises.
            _, trial = running.pop(0)
            value = message["value"]
            if stop:
                study.tell(trial, state=optuna.trial.TrialState.PRUNED)
                continue
            worst = worst if value is None else max(worst, value)
            study.tell(trial, worst if value is None else value)


if __name__ == "__main__":
    main()
