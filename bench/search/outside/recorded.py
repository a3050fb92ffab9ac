"""Replay recorded learning curves with pruners, as whole grids and as searches. Print means with two standard errors.

The curves are not part of swath. Each file $SEARCH_DATA/curves/*.json.gz maps the names of grids to lists of runs,
such as {"params": {"lr": 0.001}, "curve": [3.1, 2.9]}. Smaller values are better. A name begins with its family:

    llm       validation loss at 25 steps, from data/ of github.com/fabian-sp/lr-scheduling at commit 8ace3a32;
              a cooldown is joined to the run from which it branched
    finetune  validation perplexity of the LoRA runs in lc_datasets/nmtlc.pkl of github.com/Este1le/hpo_nmt at
              commit 7bd0a402
    vision    validation error at 25 epochs, from output/ and stepback/records/ of github.com/fabian-sp/step-back at
              commit 6d033ec9

The family "patience" is trained on demand by patience.py.
"""

from __future__ import annotations

import argparse
import gzip
import heapq
import json
import zlib
from statistics import mean, median
from typing import Any

import numpy as np
import optuna
from patience import train_grids
from run import Optuna, Server, Swath
from score import mean_over_tasks
from space import Parameter, data
from tasks import Task

LONGEST = 27  # values of a recorded curve
GRID_SIZE = 32
FULL_RUNS = 10  # the compute of a search

Curve = list[float]


class Recording(Task):
    """A space whose curves are looked up. Scripts may end at any epoch, so no parameter tells the length."""

    def __init__(self, space: list[Parameter]) -> None:
        """Declare the space."""
        self.space, self.epochs = space, 0
        self.goals, self.limits = ["loss"], {}


def start(server: Server, space: list[Parameter], method: str, seed: int) -> Swath | Optuna:
    """Start a search."""
    return (Optuna if method.startswith("optuna-") else Swath)(server, Recording(space), method, seed)


def advance(search: Swath | Optuna, index: int, curve: Curve, step: int) -> bool:
    """Report a trial's value at a step, and return whether the trial has ended."""
    is_stopped = search.report(index, step, {"loss": curve[step - 1]})
    is_complete = step == len(curve)
    if is_stopped or is_complete:
        search.end(index, "ok" if is_complete else "stopped", [{"loss": min(curve[:step])}])
    return is_stopped or is_complete


def replay_grid(server: Server, runs: list[Any], method: str, seed: int, args: Any) -> dict[str, float]:
    """Run a random sample of the configurations. Return whether its best run wins, and the share of the compute."""
    rng = np.random.default_rng(seed)
    curves = [runs[i]["curve"] for i in rng.permutation(len(runs))[:GRID_SIZE]]
    paces = rng.lognormal(0, args.spread, len(curves))
    search = start(server, [Parameter("curve", values=list(range(len(curves))))], method, seed)
    steps: list[int] = []
    running: list[tuple[float, int]] = []  # when the current step of each trial ends
    now = 0.0
    while running or len(steps) < len(curves):
        while len(running) < args.slots and len(steps) < len(curves):
            heapq.heappush(running, (now + paces[len(steps)], search.ask()["index"]))
            steps.append(0)
        now, index = heapq.heappop(running)
        steps[index] += 1
        if not advance(search, index, curves[index], steps[index]):
            heapq.heappush(running, (now + paces[index], index))
    winner, _ = min(zip(curves, steps), key=lambda run: min(run[0][: run[1]]))
    return {"best wins": float(min(winner) == min(map(min, curves))), "compute": sum(steps) / sum(map(len, curves))}


def replay_search(server: Server, runs: list[Any], method: str, seed: int, _args: Any) -> dict[str, float]:
    """Return the regret of a sequential search: 0 for the best run, and 1 for the median one.

    A missing configuration has the curve of its nearest neighbor. Epochs that a search repeats cost nothing.
    """
    axes = {name: sorted({run["params"][name] for run in runs}) for name in runs[0]["params"]}
    axes = {name: values for name, values in axes.items() if len(values) > 1}
    cells = np.array([[values.index(run["params"][name]) for name, values in axes.items()] for run in runs])
    curves = [run["curve"] for run in runs]
    space = [
        Parameter(name, values=list(map(str, range(len(values)))))
        if isinstance(values[0], str)
        else Parameter(name, 0, len(values) - 1, integer=True)
        for name, values in axes.items()
    ]
    search = start(server, space, method, seed)
    budget = FULL_RUNS * mean(map(len, curves))
    seen: dict[tuple[int, int], float] = {}  # by run and step
    for _ in range(12 * FULL_RUNS):
        trial = search.ask() if len(seen) < budget else None
        if not trial:
            break
        run = int(np.abs(cells - [int(trial["params"][name]) for name in axes]).sum(axis=1).argmin())
        for step, value in enumerate(curves[run], 1):
            seen[run, step] = value
            if advance(search, trial["index"], curves[run], step) or len(seen) >= budget:
                break
    winner, _ = min(seen, key=seen.__getitem__)
    results = [min(curve) for curve in curves]
    return {"regret": (results[winner] - min(results)) / (median(results) - min(results))}


def main() -> None:
    """Print a line for each family and method."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("replay", choices=["grids", "searches"])
    parser.add_argument("--families", nargs="+", required=True)
    parser.add_argument("--methods", nargs="+", required=True)
    parser.add_argument("--seeds", type=int, default=50, help="replays per grid and method")
    parser.add_argument("--slots", type=int, default=4, help="of a grid")
    parser.add_argument("--spread", type=float, default=0, help="the standard deviation of the log of a run's speed")
    parser.add_argument("--server", default="go run ./bench/search/outside", help="the command that runs main.go")
    args = parser.parse_args()
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    server, replay = Server(args.server.split()), replay_grid if args.replay == "grids" else replay_search
    grids: dict[str, Any] = {}
    for file in sorted(data("curves").glob("*.json.gz")):
        grids |= json.loads(gzip.decompress(file.read_bytes()))
    for runs in grids.values():
        for run in runs:
            del run["curve"][LONGEST:]
    if "patience" in args.families:
        grids |= train_grids()
    seeds = range(args.seeds)
    for family in args.families:
        for method in args.methods:
            by_grid = [
                [replay(server, runs, method, zlib.crc32(f"{name} {n}".encode()) >> 4, args) for n in seeds]
                for name, runs in grids.items()
                if name.startswith(family)
            ]
            line = f"{family:9} {method:18}"
            for figure in by_grid[0][0]:
                value, error = mean_over_tasks([[result[figure] for result in results] for results in by_grid])
                line += f" {figure} {value:.3f} ± {error:.3f}"
            print(line, flush=True)
    server.process.communicate()


if __name__ == "__main__":
    main()
