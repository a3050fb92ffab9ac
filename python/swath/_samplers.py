"""Chooses the search method and the pruner that replace those of an Optuna study."""

from __future__ import annotations

import secrets
from typing import TYPE_CHECKING, Any

from ._program import Error

if TYPE_CHECKING:
    from optuna.pruners import BasePruner
    from optuna.samplers import BaseSampler

METHODS = {
    "TPESampler": "bayes",
    "GPSampler": "bayes",
    "BoTorchSampler": "bayes",
    "RandomSampler": "random",
    "QMCSampler": "sobol",
    "CmaEsSampler": "cmaes",
    "NSGAIISampler": "nsga2",
    "NSGAIIISampler": "nsga2",
    "BruteForceSampler": "grid",
    "GridSampler": "random",  # each trial gets its point of the grid as fixed parameters
}
ADAPTIVE = ("bayes", "tpe", "cmaes", "nsga2")
SamplerAndFixedParams = tuple["BaseSampler", dict[str, Any]]


def class_name(sampler_or_pruner: BaseSampler | BasePruner) -> str:
    """Return the name of one of Optuna's classes. Any other class gets its module, because it may differ."""
    module, name = type(sampler_or_pruner).__module__, type(sampler_or_pruner).__name__
    return name if module.partition(".")[0] in ("optuna", "optuna_integration") else f"{module}.{name}"


def unwrap_partial_fixed(sampler: BaseSampler) -> SamplerAndFixedParams:
    """Return the sampler within a `PartialFixedSampler`, and the parameters that it fixes."""
    if class_name(sampler) != "PartialFixedSampler":
        return sampler, {}
    base, fixed = unwrap_partial_fixed(sampler._base_sampler)
    return base, {**fixed, **sampler._fixed_params}


def search_method_for(sampler: BaseSampler, objective_count: int) -> str:
    """Return the method that replaces a sampler."""
    if class_name(sampler) not in METHODS:
        raise Error(f'swath has no search method like {class_name(sampler)}\nhint: choose one, such as method="bayes"')
    found = METHODS[class_name(sampler)]
    # swath's nsga2 needs several objectives, and its cmaes would optimize only the first.
    return "bayes" if found == ("nsga2" if objective_count == 1 else "cmaes") else found


def draw_seed(sampler: BaseSampler) -> int:
    """Draw the seed of a sweep from a sampler, so that a seeded study is reproducible and each call differs."""
    generator = getattr(sampler, "_rng", None) or getattr(sampler, "_cma_rng", None)
    if generator is not None:
        return int(getattr(generator, "rng", generator).randint(2**30))
    own = getattr(sampler, "_seed", None)
    return secrets.randbelow(2**30) if own is None else int(own) % 2**30


def reads_only_own_trial(pruner: BasePruner) -> bool:
    """Report whether a pruner reads only its own trial, so that it can run in the trial's process."""
    if class_name(pruner) == "PatientPruner":
        return pruner._wrapped_pruner is None or reads_only_own_trial(pruner._wrapped_pruner)
    return class_name(pruner) in ("ThresholdPruner", "NopPruner")


def early_terminate_for(pruner: BasePruner) -> dict[str, Any] | None:
    """Return the value of `early_terminate` that replaces a pruner."""
    name = class_name(pruner)
    if reads_only_own_trial(pruner):
        return None
    if name in ("MedianPruner", "PercentilePruner") and pruner._percentile == 50:
        trials, values = max(pruner._n_startup_trials, pruner._n_min_trials), pruner._n_warmup_steps + 1
        return {"type": "median", "min_trials": int(trials), "min_iter": int(values)}
    if name in ("SuccessiveHalvingPruner", "HyperbandPruner"):
        eta, first = int(pruner._reduction_factor), int(pruner._min_resource or 1)
        first *= eta ** int(getattr(pruner, "_min_early_stopping_rate", 0))
        # Hyperband's brackets protect slow starters, as the guard does.
        return {"type": "asha", "eta": eta, "min_iter": first + 1, **({"guard": True} if name[0] == "H" else {})}
    hint = "pass early_terminate=None to run without pruning"
    if name != "WilcoxonPruner":  # its steps are separate problems, and no learning curve
        hint += ', or choose a rule, such as early_terminate={"type": "median"}'
    raise Error(f"swath has no pruner like {name}\nhint: {hint}")
