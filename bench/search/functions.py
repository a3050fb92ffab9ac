"""Times swath.run beside Optuna, by turns, on a function that takes about 0.4 s.

Optuna works with two processes and a journal file, as its manual advises for one machine. swath uses two slots.

    python3 bench/search/functions.py --seeds 10

needs a Python that has swath, Optuna and scikit-learn.
"""

from __future__ import annotations

import argparse
import multiprocessing
import os
import statistics
import tempfile
import time

os.environ["OMP_NUM_THREADS"] = "1"  # two trials run at the same time

import optuna
import swath
from optuna.storages.journal import JournalFileBackend
from sklearn.datasets import load_diabetes
from sklearn.kernel_ridge import KernelRidge
from sklearn.model_selection import RepeatedKFold, cross_val_score

TRIALS = 50


def objective(trial: optuna.Trial) -> float:
    """Return the error of a model in cross-validation."""
    alpha = trial.suggest_float("alpha", 1e-6, 1e2, log=True)
    gamma = trial.suggest_float("gamma", 1e-4, 1e2, log=True)
    kernel = trial.suggest_categorical("kernel", ["rbf", "laplacian"])
    model = KernelRidge(alpha=alpha, gamma=gamma, kernel=kernel)
    folds = RepeatedKFold(n_splits=5, n_repeats=14, random_state=0)
    x, y = load_diabetes(return_X_y=True)
    return -float(cross_val_score(model, x, y, cv=folds, scoring="neg_root_mean_squared_error").mean())


def work(file: str, seed: int) -> None:
    """Run half of the trials of a study."""
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    storage = optuna.storages.JournalStorage(JournalFileBackend(file))
    sampler = optuna.samplers.TPESampler(seed=seed, constant_liar=True)
    optuna.load_study(study_name="s", storage=storage, sampler=sampler).optimize(objective, n_trials=TRIALS // 2)


def with_optuna(seed: int) -> float:
    """Return the best value that Optuna finds."""
    with tempfile.TemporaryDirectory() as directory:
        file = os.path.join(directory, "journal")
        study = optuna.create_study(study_name="s", storage=optuna.storages.JournalStorage(JournalFileBackend(file)))
        workers = [multiprocessing.Process(target=work, args=(file, 2 * seed + i)) for i in range(2)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
        return float(study.best_value)


def with_swath(seed: int) -> float:
    """Return the best value that swath finds."""
    return float(swath.run(objective, trials=TRIALS, seed=seed, slots=2, name=f"functions-{seed}").best["value"])


def main() -> None:
    """Print the medians of both."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=10)
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    found: dict[str, list[tuple[float, float]]] = {"Optuna": [], "swath": []}
    with tempfile.TemporaryDirectory() as home:
        os.environ["SWATH_HOME"] = home
        for seed in range(parser.parse_args().seeds):
            for name, search in (("Optuna", with_optuna), ("swath", with_swath)):
                began = time.perf_counter()
                best = search(seed)
                found[name].append((time.perf_counter() - began, best))
    for name, runs in found.items():
        times, values = zip(*runs)
        print(f"{name}: {statistics.median(times):.1f} s, best value {statistics.median(values):.3f}; {sorted(values)}")


if __name__ == "__main__":
    main()
