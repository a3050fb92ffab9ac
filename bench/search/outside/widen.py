"""Compare a search that continues in wider ranges with a fresh one that gets the same number of new trials.

The first search has half of each range: the half around a task's best configuration, or the half at the far end from
it. Regret is that of score.py.
"""

from __future__ import annotations

import argparse
import copy
import zlib
from collections import defaultdict
from dataclasses import replace

import numpy as np
from run import Server, Swath
from score import mean_over_tasks
from space import Parameter, Params
from tasks import Task

Results = list[tuple[float, Params]]


def search(server: Server, task: Task, seed: int, trials: int, earlier: int = 0) -> Results:
    """Run more trials after the earlier ones of the server's search, and return their losses and parameters."""
    swath = Swath(server, task, "bayes", seed, continues=earlier > 0, run_cap=earlier + trials)
    results = []
    for _ in range(trials):
        proposal = swath.ask()
        metrics = task.truth(proposal["params"])
        swath.report(proposal["index"], 1, metrics)
        swath.end(proposal["index"], "ok", [metrics])
        results.append((metrics["loss"], proposal["params"]))
    return results


def halve(p: Parameter, best: float, *, includes_best: bool) -> Parameter:
    """Return half of a parameter's range, on its scale."""
    low, high, at = np.log([p.low, p.high, best]) if p.log else (p.low, p.high, best)
    share = (at - low) / (high - low)
    start = min(max(share - 0.25, 0), 0.5) if includes_best else 0.5 * (share < 0.5)
    ends = low + (high - low) * np.array([start, start + 0.5])
    ends = np.clip(np.exp(ends) if p.log else ends, p.low, p.high)
    new_low, new_high = (round(end) if p.integer else float(end) for end in ends)
    return replace(p, low=new_low, high=new_high)


def measure(server: Server, name: str, trials: int, seeds: int) -> dict[str, list[float]]:
    """Return the regrets of each kind of search on a task."""
    task = Task(name)
    least_loss, best = min(search(server, task, 0, 4 * trials), key=lambda result: result[0])
    losses: dict[str, list[float]] = defaultdict(list)
    for number in range(seeds):
        seed = zlib.crc32(f"{name} {number}".encode()) >> 4
        losses["fresh"].append(min(loss for loss, _ in search(server, task, seed, trials)))
        for kind, includes_best in (("optimum inside", True), ("optimum outside", False)):
            narrow = copy.copy(task)
            narrow.space = [halve(p, best[p.name], includes_best=includes_best) for p in task.space]
            first = search(server, narrow, seed, trials)
            losses[f"{kind}, first search"].append(min(loss for loss, _ in first))
            both = first + search(server, task, seed, trials, earlier=trials)
            losses[f"{kind}, widened"].append(min(loss for loss, _ in both))
    least_loss = min(least_loss, *map(min, losses.values()))
    gain = task.quantile("loss", 0.5) - least_loss
    return {kind: [(loss - least_loss) / gain for loss in values] for kind, values in losses.items()}


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tasks", nargs="+", required=True)
    parser.add_argument("--trials", type=int, default=20, help="trials per search")
    parser.add_argument("--seeds", type=int, default=10, help="searches per task")
    parser.add_argument("--server", default="go run ./bench/search/outside", help="the command that runs main.go")
    args = parser.parse_args()
    server = Server(args.server.split())
    by_task = [measure(server, name, args.trials, args.seeds) for name in args.tasks]
    for kind in by_task[0]:
        regret, error = mean_over_tasks([regrets[kind] for regrets in by_task])
        print(f"{kind:30} {regret:.3f} ± {error:.3f}")
    server.process.communicate()


if __name__ == "__main__":
    main()
