"""Runs the trials of an Optuna study with swath. Optuna is imported only when it is needed."""

from __future__ import annotations

import contextlib
import difflib
import math
import re
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from ._program import Error
from ._sweep import Sweep, _home_or_coordinator

# The keys of a sweep file that leave one trial of the study for each trial of the sweep.
SPEC_KEYS = ["method", "early_terminate", "seed", "name", "description", "resources", "requires", "priority", "notify"]
SPEC_KEYS += ["env", "setup", "data", "retries", "retry_on", "retry_delay", "silence_timeout", "grace"]
SPEC_KEYS += ["checkpoints", "warm"]


def optimize(
    study: Any,
    func: Callable[[Any], Any],
    n_trials: int | None = None,
    timeout: float | None = None,
    n_jobs: int | None = None,
    catch: Iterable[type[Exception]] | type[Exception] = (),
    callbacks: Iterable[Callable[[Any, Any], Any]] | None = None,
    gc_after_trial: bool = False,
    show_progress_bar: bool = False,
    *,
    slots: int | None = None,
    coordinator: str = "",
    home: str = "",
    **keys: Any,
) -> Sweep | None:
    """Run `study.optimize(func, …)` as a sweep, and add its trials to the Optuna study.

    swath searches, prunes and runs each trial in a separate process. The callbacks run in your process. The arguments
    are those of `study.optimize`, except that swath always shows its own progress. The additional arguments are:

    - `slots`: the same as `n_jobs`. Default: 1 on this machine, and all slots of a coordinator.
    - `coordinator`: the address of a coordinator, whose workers then run the trials. Default: that of `swath up`
      or of an SSH login, if there is one.
    - `home`: the swath home directory.
    - `method`, `early_terminate`: the search method and the pruner. Default: the closest to those of the study.
    - These keys of a sweep file: `seed`, `name`, `description`, `resources`, `requires`, `priority`, `notify`, `env`,
      `setup`, `data`, `retries`, `retry_on`, `retry_delay`, `silence_timeout`, `grace`, `checkpoints` and `warm`.

    Repeating the call after an interruption or a crash runs only the remaining trials. It returns the sweep, or `None`
    if there was no trial to run.
    """
    _reject_unknown_arguments(keys)
    if slots is not None and n_jobs is not None:
        raise TypeError("pass only one of slots and n_jobs")
    jobs = n_jobs if slots is None else slots
    if jobs is not None and jobs < 1 and jobs != -1:
        raise ValueError(f"n_jobs (or slots) must be positive, or -1 for all CPUs, not {jobs}")
    if timeout is not None and timeout <= 0:
        n_trials = 0

    _check_optuna_version()
    from . import _mirror, _study

    options = _mirror.Options(
        callbacks=list(callbacks or ()),
        catch=tuple(catch) if isinstance(catch, Iterable) else (catch,),
        objective=func,
        deadline=math.inf if timeout is None else time.monotonic() + timeout,
        jobs=jobs,
        retries=bool(keys.get("retries")),
        gc_after_trial=gc_after_trial,
        place=_home_or_coordinator(home, coordinator),
    )
    return _study.optimize(study, func, None if n_trials is None else max(int(n_trials), 0), options, keys)


@contextlib.contextmanager
def patch_optuna(**arguments: Any) -> Iterator[None]:
    """Return a context manager within which `study.optimize` calls `swath.optimize`.

    Use it for libraries that create and optimize a study themselves. The arguments are passed to `swath.optimize`, and
    override those of the library::

        with swath.patch_optuna(n_jobs=4):
            search.fit(x, y)
    """
    import optuna

    optuna_arguments = ("n_trials", "timeout", "n_jobs", "catch", "callbacks", "gc_after_trial", "show_progress_bar")
    _reject_unknown_arguments(
        {
            name: value
            for name, value in arguments.items()
            if name not in (*optuna_arguments, "slots", "coordinator", "home")
        }
    )

    def optimize_with_swath(study: Any, func: Any, *args: Any, **given: Any) -> None:
        given |= dict(zip(optuna_arguments, args))
        if "slots" in arguments or "coordinator" in arguments:  # a library's default of 1 would idle the workers
            given.pop("n_jobs", None)
        optimize(study, func, **given | arguments)

    original, optuna.Study.optimize = optuna.Study.optimize, optimize_with_swath
    try:
        yield
    finally:
        optuna.Study.optimize = original


def _check_optuna_version() -> None:
    import optuna

    if [int(part) for part in re.findall(r"\d+", optuna.__version__)[:2]] < [3, 1]:
        raise Error(
            f"swath.optimize needs Optuna 3.1 or later, and this is {optuna.__version__}\n"
            "hint: run `pip install --upgrade optuna`, or pass the objective to swath.run, which needs no study"
        )


def _reject_unknown_arguments(arguments: dict[str, Any]) -> None:
    for name in arguments:
        if name not in SPEC_KEYS:
            near = difflib.get_close_matches(name, [*SPEC_KEYS, "n_trials", "n_jobs", "timeout", "callbacks"], 1, 0.75)
            hint = f"did you mean {near[0]}?" if near else "swath.run accepts every key of a sweep file"
            if name in ("direction", "directions", "sampler", "pruner", "storage", "study_name", "load_if_exists"):
                hint = "pass it to optuna.create_study"
            raise TypeError(f"swath.optimize has no argument {name}\nhint: {hint}")
