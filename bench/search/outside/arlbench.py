"""The recorded reinforcement learning runs of ARLBench (Becktepe et al. 2024)."""

from __future__ import annotations

import csv
import math
from typing import Any

import numpy as np
from sklearn.ensemble import ExtraTreesRegressor
from space import Metrics, Parameter, Params, data

PREFIX = "hp_config."
LOG_SCALE = ("learning_rate", "buffer_epsilon", "reward_scale")


def _parameter(name: str, column: list[str]) -> Parameter:
    """Infer a parameter from its recorded values, which are empty where it does not exist."""
    values = sorted(set(column) - {""})
    switch = "buffer_prio_sampling" if name.startswith("buffer_") else "use_target_network"
    when = {switch: ["True"]} if "" in column else {}
    if len(values) <= 4:
        return Parameter(name, values=values if "True" in values else sorted(map(int, values)), when=when)
    numbers = [float(v) for v in values]
    integer = all(v.is_integer() for v in numbers)
    kind = int if integer else float
    return Parameter(name, kind(min(numbers)), kind(max(numbers)), name in LOG_SCALE, integer, when=when)


class Environment:
    """An algorithm in an environment: 256 configurations with 10 seeds, and 10 evaluations per run.

    A forest interpolates the mean curves. The loss is the negative return.
    """

    def __init__(self, name: str) -> None:
        """Read the recorded runs, and fit the forest."""
        with data("arlbench", f"{name}.csv").open() as file:
            rows = {(int(r["run_id"]), int(r["seed"]), float(r["budget"])): r for r in csv.DictReader(file)}
        configurations = list({key[0]: rows[key] for key in sorted(rows)}.values())
        losses = np.array([-float(rows[key]["performance"] or "nan") for key in sorted(rows)])
        losses[np.isnan(losses)] = np.nanmax(losses)  # a run that diverged
        self.runs = losses.reshape(len(configurations), len({key[1] for key in rows}), -1)
        self.means = self.runs.mean(axis=1)
        columns = {k.removeprefix(PREFIX): [c[k] for c in configurations] for k in configurations[0] if PREFIX in k}
        self.space = sorted((_parameter(*item) for item in columns.items()), key=lambda p: bool(p.when))
        x = [self._features({k.removeprefix(PREFIX): v for k, v in c.items() if v}) for c in configurations]
        self.forest = ExtraTreesRegressor(40, min_samples_leaf=2, random_state=0).fit(x, self.means[:, -1])
        self.leaves = self.forest.apply(x)

    def _features(self, params: Params) -> list[float]:
        def feature(p: Parameter) -> float:
            if p.name not in params:
                return -100
            if p.values:
                return [str(v) for v in p.values].index(str(params[p.name]))
            return math.log(float(params[p.name])) if p.log else float(params[p.name])

        return [feature(p) for p in self.space]

    def _weights(self, params: Params) -> Any:
        """Return the share that each recorded configuration has in the forest's prediction."""
        x = np.array([self._features(params)], np.float32)
        same = self.leaves == [tree.tree_.apply(x)[0] for tree in self.forest.estimators_]
        return (same / same.sum(axis=0)).mean(axis=1)

    def final(self, params: Params) -> list[Metrics]:
        """Return the expected loss at the end of a run."""
        return [{"loss": float(self._weights(params) @ self.means[:, -1])}]

    def run(self, params: Params, rng: Any) -> list[Metrics]:
        """Return the expected curve, plus the deviation of one recorded seed of a similar configuration."""
        weights = self._weights(params)
        similar = rng.choice(len(weights), p=weights)
        deviation = rng.choice(self.runs[similar]) - self.means[similar]
        return [{"loss": float(loss)} for loss in weights @ self.means + deviation]
