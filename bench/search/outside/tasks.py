"""Tasks from other projects' benchmarks. All metrics are minimized.

A task is named FAMILY/INSTANCE[/VARIANT,...], such as lcbench/167152/cost. Its data is not part of swath. The directory
$SEARCH_DATA/FAMILY has model.onnx, encoding.json and config_space.json from github.com/slds-lmu/yahpo_data:

    lcbench, rbv2_xgboost, rbv2_rpart   commit efdab90
    iaml_super, nb301                   commit 615ae3b, with new_model.onnx as model.onnx
    rbv2_super                          commit 3a646b8, likewise

The last three are older than YAHPO Gym 1.0, so their results are not comparable with published ones.
wide/A+B+C joins three instances of lcbench into one task with 21 parameters. arlbench/NAME reads
$SEARCH_DATA/arlbench/NAME.csv, from results_combined/sobol of github.com/automl/arlbench at commit 1c675836.

The variants are:

    cost, size    a further objective: the logarithm of the training time, or of the number of weights (lcbench)
    limit-METRIC  a metric constraint that a fifth of all random configurations satisfy
    curves        a trial reports 50 epochs (lcbench)
    noise         results differ between runs by about a point of accuracy
    oom           the 60% of all configurations that are largest or slowest fail
    flaky         a fifth of all trials fail, whatever their parameters
"""

from __future__ import annotations

import functools
import math
from dataclasses import replace
from typing import Any, Callable

import arlbench
import numpy as np
import yahpo
from space import Metrics, Params


class Task:
    """A search space, and the metrics of its configurations."""

    def __init__(self, name: str) -> None:
        """Load a task, and sample random configurations."""
        family, instance, *rest = name.split("/")
        self.variants = rest[0].split(",") if rest else []
        self.epochs = 50 if "curves" in self.variants else 1
        self.curve: Callable[[Params], list[Metrics]]
        self.environment = arlbench.Environment(instance) if family == "arlbench" else None
        if self.environment:
            self.space, self.curve, self.epochs = self.environment.space, self.environment.final, 10
        elif family == "lcbench":
            self.space, self.curve = yahpo.LCBENCH, functools.partial(yahpo.lcbench, instance, self.epochs)
        elif family == "wide":
            parts = instance.split("+")
            self.space = [replace(p, name=f"{p.name}_{k}") for k in range(len(parts)) for p in yahpo.LCBENCH]
            self.curve = functools.partial(yahpo.wide, parts)
        else:
            self.space, self.curve = yahpo.read_space(family), functools.partial(yahpo.full_run, family, instance)
        rng = np.random.default_rng(1)
        self.sample = [self.truth(self._draw(rng)) for _ in range(300)]
        self.goals = ["loss"]
        self.limits: Metrics = {}
        for variant in self.variants:
            if variant in self.sample[0]:
                self.goals.append(variant)
            elif (metric := variant.removeprefix("limit-")) in self.sample[0]:
                self.limits[metric] = round(self.quantile(metric, 0.2), 3)
            elif variant not in ("curves", "noise", "oom", "flaky"):
                raise ValueError(f"task {name}: unknown variant {variant}")

    def _draw(self, rng: Any) -> Params:
        params: Params = {}
        for p in self.space:
            if p.exists(params):
                params[p.name] = p.draw(rng)
        return params

    def quantile(self, metric: str, share: float) -> float:
        """Return a quantile of a metric over random configurations."""
        return float(np.quantile([metrics[metric] for metrics in self.sample], share))

    def truth(self, params: Params) -> Metrics:
        """Return the result of a full run, without noise."""
        return min(self.curve(params), key=lambda metrics: metrics["loss"])

    def train(self, params: Params, rng: Any) -> tuple[list[Metrics], str]:
        """Return the metrics of each epoch of one run, and the class of its outcome."""
        curve = self.environment.run(params, rng) if self.environment else self.curve(params)
        footprint = "size" if "size" in curve[0] else "cost"
        if "oom" in self.variants and curve[0][footprint] > self.quantile(footprint, 0.4):
            return [], "oom"
        if "flaky" in self.variants and rng.random() < 0.2:
            return [], "exit"
        if "noise" in self.variants:  # an offset per run, and jitter per epoch that starts three times as large
            offset = rng.normal()
            for epoch, metrics in enumerate(curve):
                metrics["loss"] += offset + rng.normal() * (1 + 2 * math.exp(-epoch / 5))
        return curve, "ok"
