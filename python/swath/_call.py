"""Converts the arguments of `run` and `submit` to a sweep file."""

from __future__ import annotations

import difflib
import json
import math
import os
import re
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Union

from . import _caller, _choices
from ._program import Error, answer
from ._space import space
from ._warnings import warn

Source = Union[str, "os.PathLike[str]", Mapping[str, Any], Callable[..., Any]]

ALIASES = {"n_trials": "trials", "direction": "goal", "directions": "goal", "study_name": "name", "n_jobs": "slots"}
OWN = ("trials", "goal", "slots", "metric", "method", "name", "repeat", "seed", "resources", "early_terminate")
INSTEAD = {
    "sampler": 'pass method, such as method="tpe"',
    "pruner": 'pass early_terminate, such as early_terminate={"type": "median"}',
    "storage": "swath stores every sweep in its home directory",
    "load_if_exists": "the same call resumes an interrupted sweep",
    "catch": "a failed trial does not end the sweep",
    "callbacks": "swath.submit returns immediately, and the sweep's results are available while it runs",
}
WORDS = [  # how the command line speaks of what is an argument here
    (r"`?run_cap: (\d+)`?", r"trials=\1"),
    (r"\brun_cap\b", "trials"),
    (r"`seed`", "seed="),
    (r"--slots (\d+)", r"slots=\1"),
    (r"--home (.+) selects", r"the argument home (\1) selects"),
    (r"--(name|slots)\b", r"the argument \1"),
    (r"\b(the|this|its) sweep file\b", r"\1 call"),
    (r"\b(version of the|this|in|\w+,) program\b", r"\1 function"),
]


class Call:
    """A call of `run` or `submit`: `spec` is its sweep file, unless `file` names one."""

    def __init__(
        self, verb: str, what: Source, parameters: Mapping[str, Any] | None, keys: dict[str, Any], home: str
    ) -> None:
        """Check the arguments, and save a function. `keys` has only the arguments that were passed."""
        self._verb, self._what = verb, what
        self._home = Path(home or os.environ.get("SWATH_HOME") or Path.home() / ".swath").absolute()
        self.file, self.is_objective = "-", False
        self.spec: dict[str, Any] = {}
        self.choices: _choices.Table = {}
        self.folder: str | None = None  # of a function that is copied to workers
        self.saved: Path | None = None  # the directory of any function
        self._settings: dict[str, Any] = {}
        self._muted = ["duplicate-key"]  # kinds of warnings; swath appends the key metric when it infers the goal
        keys = _without_aliases(keys)
        self.slots = max(keys.pop("slots", 0), 0)  # Optuna's n_jobs=-1 is swath's default
        if not isinstance(what, Mapping) and not callable(what) and parameters is None:
            if keys:
                raise TypeError(f"the sweep file {what} defines the sweep, so you cannot pass {', '.join(keys)}")
            self.file = os.fspath(what)
            return
        keys = _without_unknown(keys)
        self._implicit_grid = "method" not in keys and not isinstance(what, Mapping)
        trials, goal = keys.pop("trials", None), keys.pop("goal", None)
        cap = {"run_cap": _choices.scalar(trials)} if trials else {}
        if isinstance(what, Mapping):
            given = {"parameters": {**what.get("parameters", {}), **space(parameters)}} if parameters else {}
            self.spec = {"name": "sweep", **what, **given, **cap, **keys}
            if goal:
                self.spec |= _objectives(self.spec.get("metric") or "value", goal, self.spec.get("metrics", []))
                if isinstance(goal, (list, tuple)) and len(goal) > 1:
                    self._search_front()
            return
        objectives = _objectives(keys.pop("metric", "value"), goal, keys.get("metrics", []))
        several = "metrics" in objectives
        self.spec = {"method": ("nsga2" if several else "bayes") if trials else "grid", **cap, **keys, **objectives}
        if callable(what):
            self._function(what, parameters, several)
        else:
            script = {"name": Path(what).stem, "program": os.fspath(what), "parameters": space(parameters or {})}
            self.spec = script | self.spec
            if several:
                self._search_front()

    def _search_front(self) -> None:
        """Make Bayesian optimization use all goals. With the key `metric`, it would optimize only the first.

        Early stopping and patience require that key.
        """
        if self.spec.get("method") == "bayes" and not (self.spec.get("early_terminate") or self.spec.get("patience")):
            del self.spec["metric"]

    def _function(self, function: Callable[..., Any], parameters: Mapping[str, Any] | None, several: bool) -> None:
        from . import _function, _optuna, _probe, _released, _state, _travel  # training scripts need none of them

        spec, travels, name = self.spec, self._verb == "submit", _function.name_of(function)
        self.is_objective = _optuna.is_objective(function, parameters is not None)
        if parameters is None and not self.is_objective:
            raise TypeError(
                f"{name} has no search space\nhint: pass parameters, such as {{'lr': (0.001, 0.1)}}, "
                "or bind all arguments except the Optuna trial with functools.partial"
            )
        declared = space(parameters or {}, self.choices)
        metric = spec["metric"]
        goals = [m for m in spec["metrics"] if isinstance(m, Mapping) and "goal" in m] if several else [metric]
        how: dict[str, Any] = {
            "name": name,
            "metric": metric["name"],
            "takes": "trial" if self.is_objective else _function.takes(function, list(declared)),
            "python": sys.version_info[:2],
            "cwd": os.getcwd(),
            "metrics": [goal["name"] for goal in goals],
        }
        if spec.get("repeat", 1) > 1 and (names := _state.generators(function)):
            warn(
                f"every trial gets the random generator {names[0]} in the same state, so repeats may be identical\n"
                "hint: create it inside the function, with the seed swath.params().seed"
            )
        old = _released.find(how, lambda h: _function.pickled(function, None, travels).digest(h), self._home)
        kept = old and not travels and _released.unfinished(old, spec.get("run_cap"), self._home)
        if old and kept:
            read = kept["parameters"] if self.is_objective else {}
            self.spec = (
                _function.keys(name, old, travels) | (kept if read else {}) | {"parameters": read | declared} | spec
            )
            self.choices = {}
            return
        closed = self.is_objective and _probe.needs_all(spec)
        named = _probe.names(spec, declared) if self.is_objective and not closed else []
        if closed:
            has_rule, settings = "early_terminate" in spec, self._objective(declared, goals)
            del spec["define_by_run"]
            probing = how | {"objective": settings | {"repetitions": 1}}
            program = _function.save(function, probing, self.choices, self._home, travels) / "trial.py"
            if not _probe.declare_all(spec, declared, program) and not has_rule:
                spec.pop("early_terminate", None)
            # reuse compares programs, so the saved function must not depend on the search.
            how["objective"] = {"goals": settings["goals"]}
        elif self.is_objective:
            how["objective"] = self._objective(declared, goals) | ({"probed": named} if named else {})
        folder = _function.save(function, how, self.choices, self._home, travels)
        self.saved, self._settings = folder, _caller.settings()
        if named:
            _probe.declare(spec, declared, named, folder / "trial.py")
        self.spec = _function.keys(name, folder, travels) | {"parameters": declared or None} | spec
        if travels:
            _travel.equip(folder, spec.get("setup") or [])
            self.folder = str(folder)
        if several:
            self._search_front()

    def _objective(self, declared: Mapping[str, Any], goals: list[Mapping[str, Any]]) -> dict[str, Any]:
        """Make the sweep define-by-run, and return what its trials must know."""
        spec = self.spec
        if "timeout" in spec:
            warn("timeout limits each trial, and not the whole sweep as in Optuna\nhint: time_limit limits the sweep")
        if spec.get("include"):
            spec["include"] = [
                {name: (_choices.as_json if name in declared else _choices.encode)([v])[0] for name, v in point.items()}
                for point in spec["include"]
            ]
        averaged = [_size(p) for p in declared.values() if p.get("role") == "average" and spec["method"] != "grid"]
        settings = {
            "declared": [*declared, *["seed"] * bool(spec.get("repeat"))],
            "goals": [goal.get("goal", "minimize") for goal in goals],
            "prunes": bool(spec.get("early_terminate")),  # else only once the objective calls should_prune
            "grid": spec["method"] == "grid",
            "seed": spec.get("seed", 0),
            "repetitions": (spec.get("repeat") or 1) * math.prod(averaged),
            "include": spec.get("include") or [],
        }
        spec["define_by_run"] = True
        if len(goals) == 1 and "early_terminate" not in spec and not spec.get("settle"):  # it needs complete runs
            repeated = settings["repetitions"] != 1  # the guard prunes whole configurations, and not unlucky seeds
            spec["early_terminate"] = {"type": "median", **({"guard": True} if repeated else {})}
        return settings

    def started(self, sweep: Mapping[str, Any]) -> None:
        """Take the status of the sweep that this call has started or resumed."""
        if self.saved:
            _caller.keep(self.saved, sweep["name"], sweep["id"], self._settings)

    def ended(self) -> None:
        """Note that the call was not interrupted, so that the next one is another experiment."""
        if self.saved:
            _caller.advance()

    @property
    def flags(self) -> list[str]:
        """The flags that adapt messages to this call, if the user has not written a sweep file."""
        if self.file != "-":
            return []
        if callable(self._what):
            given = getattr(self._what, "__name__", type(self._what).__name__)
        else:
            given = "{…}" if isinstance(self._what, Mapping) else repr(os.fspath(self._what))
        muted = [] if isinstance(self._what, Mapping) else self._muted
        return [f"--call=swath.{self._verb}({given}, …)", *(f"--mute={kind}" for kind in muted)]

    @property
    def source(self) -> str:
        """The sweep file."""
        for name, value in self.spec.items():
            try:
                json.dumps(value, default=_choices.json_default)
            except TypeError as err:
                raise TypeError(f"{name}: {err}") from None
        return json.dumps(self.spec, default=_choices.json_default)

    def reword(self, text: str) -> str:
        """Make a message of the command line speak of this call's arguments."""
        if self.file != "-" or isinstance(self._what, Mapping):
            return text
        for pattern, replacement in WORDS[: None if callable(self._what) else -1]:
            text = re.sub(pattern, replacement, text)
        return text

    def error(self, error: Error) -> Error:
        """Return an error of the command line in terms of this call's arguments."""
        from ._state import continuous_range

        if error._event.get("kind") == "grid-range" and self.file == "-" and self._implicit_grid:
            return Error(continuous_range(error._event["parameters"]))
        return Error(self.reword(str(error)))


def _size(parameter: Mapping[str, Any]) -> int:
    if "values" in parameter or "min" not in parameter:
        return len(parameter.get("values", [0]))
    return int((parameter["max"] - parameter["min"]) / parameter.get("step", 1) + 1e-9) + 1


def _without_aliases(keys: Mapping[str, Any]) -> dict[str, Any]:
    """Replace Optuna's names of arguments with swath's."""
    renamed: dict[str, Any] = {}
    for key, value in keys.items():
        name = ALIASES.get(key, key)
        if name in renamed:
            raise TypeError(f"pass only one of {' and '.join(k for k in keys if ALIASES.get(k, k) == name)}")
        renamed[name] = value
    return renamed


def _without_unknown(keys: dict[str, Any]) -> dict[str, Any]:
    """Warn about arguments that are not keys of a sweep file, and drop them."""
    if set(keys) <= set(OWN):
        return keys
    known = [*OWN, *json.loads(answer(["schema"])[0])["properties"]]
    for name in keys:
        if name not in known:
            near = difflib.get_close_matches(name, [*known, *ALIASES], n=1, cutoff=0.75)
            hint = INSTEAD.get(name) or (near and f"did you mean {near[0]}?")
            warn(f"unknown argument {name} has no effect" + (f"\nhint: {hint}" if hint else ""))
    return {name: value for name, value in keys.items() if name in known}


def _objectives(metric: Any, goal: Any, metrics: Any) -> dict[str, Any]:
    """Return the key `metric`, and for several goals also `metrics`."""
    goals = [_goal(g) for g in goal] if isinstance(goal, (list, tuple)) else [_goal(goal)] if goal else []
    if len(goals) <= 1 and isinstance(metric, (str, Mapping)):
        named = {"name": metric} if isinstance(metric, str) else metric
        return {"metric": {**named, **({"goal": goals[0]} if goals else {})}}
    names = [f"value_{i}" for i in range(len(goals))] if metric == "value" else metric
    if isinstance(names, (str, Mapping)) or len(names) != len(goals):
        raise TypeError("metric and goal must be lists of the same length")
    listed = [{"name": name, "goal": g} for name, g in zip(names, goals)]
    if len(listed) == 1:
        return {"metric": listed[0]}
    return {"metric": listed[0], "metrics": [*listed, *(metrics if isinstance(metrics, list) else [])]}


def _goal(goal: Any) -> str:
    """Convert a string or one of Optuna's `StudyDirection` values."""
    text = str(getattr(goal, "name", goal)).lower()
    if not text.startswith(("min", "max")):
        raise ValueError(f'goal (or direction) must be "minimize" or "maximize", not {goal!r}')
    return text[:3] + "imize"
