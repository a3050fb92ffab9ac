"""Turns a call of `swath.optimize` into a sweep, or finds the sweep of the same call that was interrupted."""

from __future__ import annotations

import contextlib
import copyreg
import hashlib
import itertools
import json
import os
import re
import secrets
import sys
import tempfile
import weakref
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import FunctionType
from typing import Any

import optuna
from optuna.trial import TrialState

from . import _choices, _mirror, _samplers, _state, _sweep
from ._call import Call
from ._function import _replace, name_of
from ._gate import plan_file
from ._objective import VIOLATION, Objective, constraint_values, current_study
from ._program import Error, answer
from ._progress import Progress

_DEFAULT_RULE = {"type": "median", "min_trials": 5, "min_iter": 1}  # which every objective gets
_UNAVAILABLE = 3  # the exit code if the coordinator cannot be reached
_announced: weakref.WeakKeyDictionary[Any, str] = weakref.WeakKeyDictionary()  # by study


def optimize(
    study: Any, func: Any, trials: int | None, options: _mirror.Options, keys: dict[str, Any]
) -> _sweep.Sweep | None:
    """Run or resume the sweep of a call. `keys` has swath's own arguments."""
    if not isinstance(study, optuna.Study):
        raise TypeError(f"the first argument must be an optuna.Study, not {type(study).__name__}")
    if study._thread_local.in_optimize_loop:
        raise RuntimeError("a callback cannot optimize the study that is being optimized")
    plan = _Plan(study, func, trials, options, keys)
    with _journal(plan.home / "studies", plan.identity()) as journal:
        saved, call = _interrupted(plan, journal)
        if not call:
            if optuna.storages._heartbeat.is_heartbeat_enabled(study._storage):
                optuna.storages.fail_stale_trials(study)
            saved = {"setup": plan.setup(trials), "sweep": "", "ended": False}
        study._stop_flag = False
        while (wanted := saved["setup"]["keys"]["trials"]) != 0:
            if not call:
                call = plan.call(saved["setup"])
                saved["call"] = _digest(call)
                if options.gates:  # a removed sweep of the same name may have left one
                    plan_file(call.spec["program"], call.spec["name"]).unlink(missing_ok=True)
            plan.announce()
            mirror, last = _run(study, call, options, saved, journal)
            journal.unlink(missing_ok=True)
            if mirror.error:
                raise mirror.error
            if mirror.stopping or (wanted and len(mirror.added) >= wanted):
                return mirror.sweep
            if last["state"] != "finished":
                problem = f"the sweep {last['name']} is {last['state']} after {len(mirror.added)} trials"
                raise Error(f"{problem}: {last['reason']}" if last.get("reason") else problem)
            if saved["setup"]["keys"]["method"] not in _samplers.ADAPTIVE:  # a grid ends early in Optuna, too
                return mirror.sweep
            Progress.note("the search has tried every configuration, so the remaining trials repeat random ones\n")
            saved = {"setup": plan.setup(wanted and wanted - len(mirror.added), "random"), "sweep": "", "ended": False}
            call = None
    return None


def _interrupted(plan: _Plan, journal: Path) -> tuple[dict[str, Any], Call | None]:
    """Return the journal's entry and the sweep file, if this call repeats one that did not end."""
    if not journal.exists():
        return {}, None
    saved = json.loads(journal.read_text(encoding="utf-8"))
    status, place = plan.find(saved["sweep"])
    if status["state"] != "cancelled":
        call = plan.call(saved["setup"]) if plan.continues(saved) else None
        if call and saved["call"] == _digest(call):
            plan.resume(call, status, place)
            return saved | {"ended": status["state"] == "finished"}, call
        Progress.note(f"the interrupted sweep {status['name']} is not resumed, because the call or its study differs\n")
    _requeue(plan.study, saved["sweep"])
    return {}, None


def _run(
    study: Any, call: Call, options: _mirror.Options, saved: dict[str, Any], journal: Path
) -> tuple[_mirror.Mirror, dict[str, Any]]:
    """Follow a sweep to its end, and return its mirror and its last event."""

    def remember(sweep: str) -> None:
        if sweep != saved["sweep"]:
            _requeue(study, saved["sweep"])
        _replace(journal, json.dumps(saved | {"sweep": sweep}).encode())

    mirror, place = _mirror.Mirror(study, options, remember), options.place
    study._thread_local.in_optimize_loop = True  # so that callbacks may call study.stop
    try:
        if "coordinator" not in place and not saved["ended"]:
            return mirror, _sweep._follow(_sweep._run_args(call, place), place, call, "raise", mirror)
        sweep = saved["sweep"] or _sweep._submit(call, place)._id
        remember(sweep)
        return mirror, _sweep._follow(
            ["watch", "--json", *_sweep._flags(place), "--", sweep], place, None, "raise", mirror
        )
    except Error:
        if mirror.error:  # the objective's exception came first, and the caller raises it
            return mirror, {}
        raise
    finally:
        study._thread_local.in_optimize_loop = False
        mirror.close()


class _Plan:
    """The sweep that replaces a call of `study.optimize`. Creating it checks that swath can honor the call."""

    def __init__(
        self, study: Any, func: Any, trials: int | None, options: _mirror.Options, keys: dict[str, Any]
    ) -> None:
        self.study, self._func, self._trials, self._options, self._keys = study, func, trials, options, keys
        self.place = options.place
        self.home = Path(options.place.get("home") or os.environ.get("SWATH_HOME") or Path.home() / ".swath").absolute()
        self._sampler, self._fixed = _samplers.unwrap(study.sampler)
        self._method = keys.get("method") or _samplers.method(self._sampler, len(study.directions))
        self._translates_pruner = len(study.directions) == 1 and "early_terminate" not in keys
        self._rule = _samplers.rule(study.pruner) if self._translates_pruner else keys.get("early_terminate")
        self._runs_pruner = self._translates_pruner and _samplers.is_self_contained(study.pruner)
        options.grid = _samplers.kind(self._sampler) == "GridSampler" and "method" not in keys
        self._away, self._login = _locate(self.place)

    def _use_gates(self, used: bool) -> None:
        self._options.gates = str(self.home / "studies") if used else ""

    def find(self, sweep: str) -> tuple[dict[str, Any], Mapping[str, str]]:
        """Return the status and the place of an earlier call's sweep. A removed sweep counts as cancelled."""
        if self._login:
            with contextlib.suppress(Error):
                here = {"home": str(self.home)}
                return _sweep.Sweep("", sweep, here)._status(), here
        try:
            return _sweep.Sweep("", sweep, self.place)._status(), self.place
        except Error as err:
            if self._login and err._event.get("exit_code") == _UNAVAILABLE:  # the sweep may be running there
                raise
            return {"state": "cancelled"}, self.place

    def resume(self, call: Call, status: dict[str, Any], place: Mapping[str, str]) -> None:
        """Adapt an interrupted call to where its sweep continues. Other machines cannot reach its gate."""
        options = self._options
        if place != self.place:
            Progress.note(f"{status['name']} began on this machine, so it continues here, and not on {self._login}\n")
            self.place = options.place = place
            self._away, self._login = _locate(place)
        if not options.gates:
            return
        file = plan_file(call.spec["program"], status["name"])
        if self._away and not file.exists():
            _replace(file, json.dumps(self._tickets(call.spec.get("run_cap"), status["id"])).encode())
        if file.exists():
            self._use_gates(False)
            if self._away:
                call.slots = 0  # the workers have their own
            if self._away and options.slots == sys.maxsize:
                del call.spec["max_concurrent_trials"]

    def identity(self) -> list[Any]:
        """Return what stays the same when the call is repeated, even if the study was only in memory."""
        name = self.study.study_name
        return [os.getcwd(), name_of(self._func), "" if name.startswith("no-name-") else name, self._options.place]

    def continues(self, saved: dict[str, Any]) -> bool:
        """Report whether this call has the arguments of an interrupted one, and a study that fits it."""
        trials = self.study.get_trials(deepcopy=False)
        has_trials = any(_mirror.origin(t)[0] == saved["sweep"] for t in trials)
        setup = saved["setup"]
        return bool(setup["asked"] == self._asked() and (has_trials or setup["before"] == _summary(trials)))

    def _asked(self) -> list[Any]:
        """Return the arguments that `setup` depends on."""
        return [self._trials, self._method, self._keys.get("name"), self._keys.get("seed")]

    def setup(self, trials: int | None, method: str = "") -> dict[str, Any]:
        """Return the settings that depend on the study's state, which changes while the sweep runs."""
        study, method = self.study, method or self._method
        if self._method == "grid" and "method" not in self._keys and study.get_trials(False, [TrialState.COMPLETE]):
            raise Error(
                "swath cannot continue the search of a BruteForceSampler, because it would repeat the study's trials\n"
                'hint: use GridSampler, or pass method="bayes"'
            )
        before, waiting = study.get_trials(deepcopy=False), study.get_trials(False, [TrialState.WAITING])
        points = _mirror.grid_points(study) if self._options.grid else []
        if self._options.grid:
            trials = min(len(waiting) + len(points), sys.maxsize if trials is None else trials)
        name = name_of(self._func) if study.study_name.startswith("no-name-") else study.study_name
        name = re.sub(r"[\W_]+", "-", name)[:40].strip("-") or "study"
        keys: dict[str, Any] = {"name": f"{name}-{secrets.token_hex(3)}", "trials": trials, "method": method}
        keys["name"] = self._keys.get("name") or keys["name"]
        keys["seed"] = self._keys.get("seed", _samplers.seed(self._sampler)) + len(before)  # new draws in each call
        setup: dict[str, Any] = {"asked": self._asked(), "before": _summary(before), "keys": keys, "plan": None}
        setup["constrained"] = self._is_constrained(before)
        if trials != 0 and method in _samplers.ADAPTIVE and (earlier := self._earlier_sweeps(name)):
            keys["warm_start"] = earlier
        if self._away:
            setup["plan"] = self._tickets(trials)
        return dict(json.loads(json.dumps(setup)))  # as a repeated call reads it

    def _tickets(self, trials: int | None, sweep: str | None = None) -> dict[str, Any]:
        """Return the tickets of all trials in advance. The trials that `sweep` has begun keep their numbers."""
        study = self.study
        if self._fixed and not trials:
            raise Error("on a coordinator, a PartialFixedSampler needs n_trials")
        before = study.get_trials(deepcopy=False)
        begun = sorted((t for t in before if _mirror.origin(t)[0] == sweep), key=_mirror.origin)
        waiting = [t for t in before if t.state == TrialState.WAITING and _mirror.origin(t)[0] != sweep]
        points = _mirror.grid_points(study) if self._options.grid else []
        more = points[:trials] or [{} for _ in range((trials or 0) if self._fixed else 0)]
        planned = [optuna.trial.create_trial(state=TrialState.WAITING, system_attrs=attrs) for attrs in more]
        for number, trial in enumerate(planned, len(before)):
            trial.number = number
        tickets = [_mirror.ticket(trial, study.sampler) for trial in [*begun, *waiting, *planned]]
        return {"study": _mirror.about(study), "tickets": tickets, "next": len(before) + len(planned)}

    def call(self, setup: dict[str, Any]) -> Call:
        """Save the objective, and return its sweep file."""
        study, options = self.study, self._options
        self._use_gates(setup["plan"] is None)
        keys = {"directions": study.directions, **self._keys, **setup["keys"]}
        keys["env"] = {**(keys.get("env") or {}), "SWATH_OPTIMIZE": "1"}  # see IsOptunaStudy in sweeps/spec
        if self._translates_pruner and self._rule != _DEFAULT_RULE:
            keys["early_terminate"] = self._rule
        if setup["constrained"]:
            keys["metric_constraints"] = [f"{VIOLATION} <= 0"]
        if options.slots < sys.maxsize:
            keys |= {"max_concurrent_trials": options.slots, **({"slots": options.slots} if options.gates else {})}
        objective = Objective(
            self._func,
            directions=study.directions,
            catch=options.catch,
            constraints=getattr(self._sampler, "_constraints_func", None),
            constrained=setup["constrained"],
            pruner=study.pruner if self._runs_pruner else None,
            always_prunes=bool(self._keys.get("early_terminate")),
            gates=options.gates,
            plan=setup["plan"],
        )
        with _pickled_by_reference(study):
            verb, home = "submit" if "coordinator" in options.place else "run", options.place.get("home", "")
            return Call(verb, objective, None, keys, home)

    def announce(self) -> None:
        """Say once per study what replaces its sampler and its pruner."""
        sampler, pruner = _samplers.kind(self._sampler), _samplers.kind(self.study.pruner)
        text = f'swath searches with method="{self._method}" in place of {sampler}'
        if self._options.grid:
            text = f"swath runs the points of {sampler}"
        if self._runs_pruner:
            text += f", and keeps {pruner}"
        elif self._rule:
            text += f", and prunes with early_terminate={json.dumps(self._rule)} in place of {pruner}"
            if any(trial.intermediate_values for trial in self.study.get_trials(deepcopy=False)):
                text += "; it does not compare with the trials of earlier calls, so it prunes less at first"
        elif len(self.study.directions) == 1:
            text += f", and does not prune with {pruner}"
        if _announced.get(self.study) != text:
            _announced[self.study] = text
            Progress.note(f"{text}\nwhat trials print is in their logs: see `swath logs SWEEP/INDEX`\n")

    def _is_constrained(self, trials: list[Any]) -> bool:
        """Report whether trials have constraints, which the sweep file must state in advance."""
        if getattr(self._sampler, "_constraints_func", None):
            return True
        reachable = [self._func, *(value for _, value in _state.variables(self._func))]
        if any("set_constraint" in _state._names(f.__code__) for f in reachable if isinstance(f, FunctionType)):
            return True
        return any(key.startswith("constraints:") for trial in trials for key in trial.system_attrs)

    def _earlier_sweeps(self, name: str) -> list[str]:
        """Return sweeps that have the study's completed trials. Trials that swath did not run here are imported."""
        done, flags = self.study.get_trials(False, [TrialState.COMPLETE]), _sweep._flags(self._options.place)
        if not done:
            return []
        try:
            listed = map(json.loads, answer(["ls", "--json", *flags])[0].split("\n")[:-1])
            names = {sweep["id"]: sweep["name"] for sweep in listed if "id" in sweep}
        except Error:  # the home has no sweeps yet
            names = {}
        sweeps = list(dict.fromkeys(names[s] for s, _ in map(_mirror.origin, done) if s in names))
        rows = [_row(trial) for trial in done if _mirror.origin(trial)[0] not in names and trial.params]
        if not rows:
            return sweeps
        # Named by content, so that repeated calls share one import.
        text = "".join(json.dumps(row) + "\n" for row in rows)
        goal = self.study.directions[0].name.lower()
        name = f"{name}-earlier-{hashlib.sha256((goal + text).encode()).hexdigest()[:8]}"
        if name not in names.values():
            with tempfile.TemporaryDirectory() as directory:
                file = Path(directory, "trials.jsonl")
                file.write_text(text, encoding="utf-8")
                metric = "value" if len(self.study.directions) == 1 else "value_0"
                answer(["import", f"--name={name}", f"--metric={metric}", f"--goal={goal}", *flags, "--", str(file)])
        return [name, *sweeps]


def _locate(place: Mapping[str, str]) -> tuple[bool, str]:
    """Return whether other machines may run the trials of a new sweep, and the SSH login if it applies."""
    if "coordinator" in place:
        return True, ""
    try:
        found = json.loads(answer(["run", "--locate", *_sweep._flags(place), "--", "-"])[0])
    except Error:  # the binary is older than this module, or the run itself will report the error
        return False, ""
    return found["away"], found["login"]


def _row(trial: Any) -> dict[str, Any]:
    """Return a completed trial as `swath import` reads it."""
    row = {
        f"params.{name}": _choices.encode(d.choices)[int(d.to_internal_repr(trial.params[name]))]
        if hasattr(d, "choices")
        else _choices.scalar(trial.params[name])
        for name, d in trial.distributions.items()
    }
    names = ["value"] if len(trial.values) == 1 else [f"value_{i}" for i in range(len(trial.values))]
    row |= {f"metrics.{name}": float(value) for name, value in zip(names, trial.values)}
    if limits := constraint_values(trial.system_attrs):
        row[f"metrics.{VIOLATION}"] = float(max(limits))
    return row


def _summary(trials: list[Any]) -> str:
    """Return a digest that tells a study that was rebuilt in memory from another one."""
    parts = [(t.state.name, t.values, t.system_attrs.get("fixed_params")) for t in trials]
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def _digest(call: Call) -> str:
    return hashlib.sha256(f"{call.folder} {call.source}".encode()).hexdigest()


def _requeue(study: Any, sweep: str) -> None:
    """Return the trials that a crashed call left running to the study's queue."""
    for trial in study.get_trials(False, [TrialState.RUNNING]):
        if sweep and _mirror.origin(trial)[0] == sweep:
            study._storage.set_trial_state_values(trial._trial_id, TrialState.WAITING)


@contextlib.contextmanager
def _journal(directory: Path, identity: list[Any]) -> Iterator[Path]:
    """Return the file that exists while a call is unfinished. Identical calls that run concurrently each get one."""
    directory.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    directory.mkdir(exist_ok=True)
    key = hashlib.sha256(json.dumps(identity).encode()).hexdigest()[:16]
    for n in itertools.count():
        with open(directory / f"{key}-{n}.lock", "w") as lock:
            if sys.platform != "win32":
                import fcntl

                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    continue
                except OSError:  # the file system has no locks
                    pass
            yield directory / f"{key}-{n}.json"
            return


@contextlib.contextmanager
def _pickled_by_reference(study: Any) -> Iterator[None]:
    """Make an objective that uses the study, for example as a global, get its trial's study and not a stale copy."""
    copyreg.pickle(type(study), lambda s: (current_study, ()) if s is study else s.__reduce_ex__(2))
    try:
        yield
    finally:
        del copyreg.dispatch_table[type(study)]
