"""Runs a grid of train.py with Ray Tune, and prints a line of JSON with the seconds and the winner.

    ray_sweep.py PARAMETERS TRIALS_PER_GPU    PARAMETERS is a JSON object with the values of each parameter

Ray is at its best: it reuses its actors, so that PyTorch starts only once in each, and its own start is not timed.
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
import time
from typing import Any

import ray
from ray import tune


def objective(config: dict[str, Any]) -> dict[str, float]:
    """Runs one trial."""
    from train import train

    return {"val_loss": train(config["model"], config["lr"], config["steps"], config["device"])}


def main() -> None:
    """Runs the grid on a private Ray instance."""
    grid = {name: tune.grid_search(values) for name, values in json.loads(sys.argv[1]).items()}
    count = int(sys.argv[2])
    os.environ.update(PYTHONPATH=os.getcwd(), RAY_USAGE_STATS_ENABLED="0")
    with tempfile.TemporaryDirectory() as scratch:
        ray.init(address="local", num_gpus=1, include_dashboard=False, object_store_memory=1 << 28, _temp_dir=scratch)
        try:
            started = time.monotonic()
            results = tune.Tuner(
                tune.with_resources(objective, {"cpu": 1, "gpu": 1 / count}),
                param_space=grid,
                tune_config=tune.TuneConfig(reuse_actors=True),
                run_config=tune.RunConfig(storage_path=scratch, verbose=0),
            ).fit()
            seconds = time.monotonic() - started
        finally:
            ray.shutdown()
    if results.num_errors:
        sys.exit(f"{results.num_errors} trials failed")
    best = results.get_best_result("val_loss", "min")
    print(json.dumps({"seconds": seconds, "lr": best.config["lr"], "val_loss": best.metrics["val_loss"]}))


if __name__ == "__main__":
    main()
