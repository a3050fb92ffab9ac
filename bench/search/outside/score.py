"""Print each method's mean regret in files of run.py, with two standard errors, and its mean on each task.

With one objective, the regret is that of a full, noiseless run of the trial that looks best among the longest ones.
It is 0 for the best trial of any search, and 1 for a typical random trial; more than 1.5 counts as 1.5. With several
objectives, it is the missing share of the hypervolume of all searches together. The reference point has the median
loss of random trials, and the 90th percentile of their other objectives. The best result depends on the files, so
compare only figures from one call.
"""

from __future__ import annotations

import json
import sys
from collections import defaultdict
from pathlib import Path
from statistics import mean, variance
from typing import Any

Costs = tuple[float, ...]
WORST = 1.5


def hypervolume(points: list[Costs], reference: Costs) -> float:
    """Return the volume below the reference point that the points dominate."""
    front: list[Costs] = []
    for p in sorted(points):
        if all(a < b for a, b in zip(p, reference)) and not any(all(a <= b for a, b in zip(q, p)) for q in front):
            front.append(p)
    if not front or len(reference) == 1:
        return reference[0] - front[0][0] if front else 0.0
    ends = [p[0] for p in front[1:]] + [reference[0]]
    return sum(
        (end - front[i][0]) * hypervolume([p[1:] for p in front[: i + 1]], reference[1:]) for i, end in enumerate(ends)
    )


def feasible(run: Any) -> list[Any]:
    """Return the trials of a search that satisfy the constraints."""
    return [t for t in run["trials"] if all(t["truth"][name] <= most for name, most in run["limits"].items())]


def volume(runs: list[Any]) -> float:
    """Return the hypervolume of searches on one task. With one objective, it is the gain over a typical trial."""
    reference = runs[0]["reference"]
    points = [tuple(t["truth"][goal] for goal in reference) for run in runs for t in feasible(run)]
    return hypervolume(points, tuple(reference.values()))


def regret(run: Any, best: float) -> float:
    """Return the regret of a search, given the volume of all searches."""
    if len(run["reference"]) > 1:
        return 1 - volume([run]) / best
    winner = min(feasible(run), key=lambda t: (-t["step"], t["seen"]), default=None)
    return min(1 - float(run["reference"]["loss"] - winner["truth"]["loss"]) / best, WORST) if winner else WORST


def mean_over_tasks(groups: list[list[float]]) -> tuple[float, float]:
    """Return the mean of each task's results, and two standard errors. The tasks are fixed, so only seeds vary."""
    error = sum(variance(g) / len(g) if len(g) > 1 else float("nan") for g in groups) ** 0.5 / len(groups)
    return mean(map(mean, groups)), 2 * error


def main() -> None:
    """Print the table."""
    by_task = defaultdict(list)
    for file in sys.argv[1:]:
        for run in map(json.loads, Path(file).read_text().splitlines()):
            by_task[run["search"]["task"]].append(run)
    rows: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for task, runs in by_task.items():
        best = volume(runs)
        for run in runs:
            rows["{method}, {budget} runs, {workers} at a time".format(**run["search"])][task].append(regret(run, best))
    print("tasks:", *by_task)
    for label, row in rows.items():
        groups = list(row.values())
        figure, error = mean_over_tasks(groups)
        each = " ".join(f"{mean(row[task]):.3f}" if task in row else "    -" for task in by_task)
        print(f"{label:45} {figure:.3f} ± {error:.3f} {sum(map(len, groups)):4} searches: {each}")


if __name__ == "__main__":
    main()
