"""Print how many trials, and how much compute, swath needs for the regret of Optuna's searches.

The files are those of run.py with --capped, with several budgets for swath. Optuna does not know its budget, so a
shorter search of it is the beginning of a longer one. Regret is that of score.py. Between two budgets,
its logarithm is interpolated. Compute is counted in full training runs.
"""

from __future__ import annotations

import json
import math
import sys
from collections import defaultdict
from pathlib import Path
from statistics import mean
from typing import Any, NamedTuple

from score import mean_over_tasks, regret, volume

RIVAL_BUDGETS = (20, 50)


class Result(NamedTuple):
    """The means of a method's searches with one budget."""

    trials: int
    compute: float
    regret: float
    error: float


def summarize(runs: list[Any], trials: int, best: dict[str, float]) -> Result:
    """Return the result of the first trials of some searches."""
    regrets, computes = defaultdict(list), []
    for run in runs:
        task, first = run["search"]["task"], run["trials"][:trials]
        regrets[task].append(regret(run | {"trials": first}, best[task]))
        computes.append(sum(t["step"] for t in first) / max(t["step"] for t in first))
    return Result(trials, mean(computes), *mean_over_tasks(list(regrets.values())))


def needed(results: list[Result], target: float) -> str:
    """Return the trials and the compute with which the regret first falls to a target."""
    if results[0].regret <= target:
        return f"at most {results[0].trials} trials"
    for before, after in zip(results, results[1:]):
        if after.regret <= target:
            share = math.log(before.regret / target) / math.log(before.regret / after.regret)
            trials = before.trials + share * (after.trials - before.trials)
            return f"{trials:.0f} trials, {before.compute + share * (after.compute - before.compute):.0f} runs"
    return f"over {results[-1].trials} trials"


def main() -> None:
    """Print each method's results, and what swath needs to match Optuna's."""
    runs = [json.loads(line) for file in sys.argv[1:] for line in Path(file).read_text().splitlines()]
    tasks = {run["search"]["task"] for run in runs}
    best = {task: volume([run for run in runs if run["search"]["task"] == task]) for task in tasks}
    groups = defaultdict(list)
    for run in runs:
        search = run["search"]
        for trials in RIVAL_BUDGETS if search["method"].startswith("optuna-") else [search["budget"]]:
            groups[search["workers"], search["method"], trials].append(run)
    results: dict[int, dict[str, list[Result]]] = defaultdict(lambda: defaultdict(list))
    for (workers, method, trials), group in sorted(groups.items()):
        r = summarize(group, trials, best)
        results[workers][method].append(r)
        figures = f"regret {r.regret:.3f} ± {r.error:.3f}, {r.compute:.1f} runs, {len(group)} searches"
        print(f"{workers} slots, {method}, {trials} trials: {figures}")
    for workers, by_method in results.items():
        rivals = [(name, r) for name in by_method if name.startswith("optuna-") for r in by_method[name]]
        for method in (name for name in by_method if not name.startswith("optuna-")):
            for name, r in rivals:
                print(f"{workers} slots, {method} for {r.trials} of {name}: {needed(by_method[method], r.regret)}")


if __name__ == "__main__":
    main()
