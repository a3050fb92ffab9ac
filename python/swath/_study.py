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
from collections.abc import Callable, Iterator
from pathlib import Path
from types import FunctionType
from typing import Any, TypedDict

import optuna
from optuna.trial import FrozenTrial, TrialState

from . import _choices, _mirror, _samplers, _state, _sweep
from ._call import Call
from ._events import ProgressEvent, SweepStatus
from ._function import name_of, write_atomically
from ._gate import TicketPlan, ticket_plan_file
from ._objective import VIOLATION_METRIC, Objective, constraint_values, current_study
from ._program import Error, HomeOrCoordinator, run_binary
from ._progress import Progress

_DEFAULT_EARLY_TERMINATE = {"type": "median", "min_trials": 5, "min_iter": 1}  # which every objective gets
_RULE_DEFAULTS = {"guard": False}  # Optuna's pruners are the textbook rules
_EXIT_UNAVAILABLE = 3  # the exit code if the coordinator cannot be reached
_announced: weakref.WeakKeyDictionary[Any, str] = weakref.WeakKeyDictionary()  # by study
IsRemoteAndSSHLogin = tuple[bool, str]


class _StartState(TypedDict):
    """The settings of a sweep that depend on the state of the study when the sweep started."""

    asked: list[Any]  # the arguments that a call must repeat to resume the sweep
    before: str  # a digest of the study's trials
    keys: dict[str, Any]  # of the sweep file
    plan: TicketPlan | None
    constrained: bool
    rule_defaults: dict[str, Any]  # of the `early_terminate` that replaces the study's pruner


class _JournalEntry(TypedDict, total=False):
    """What is stored about an unfinished call."""

    setup: _StartState
    sweep: str  # its ID, once it has started
    ended: bool
    call: str  # a digest of the sweep file


def optimize(
    study: optuna.Study,
    func: Callable[[optuna.Trial], Any],
    trials: int | None,
    options: _mirror.Options,
    keys: dict[str, Any],
) -> _sweep.Sweep | None:
    """Run or resume the sweep of a call. `keys` has swath's own arguments."""
    if not isinstance(study, optuna.Study):
        raise TypeError(f"the first argument must be an optuna.Study, not {type(study).__name__}")
    if study._thread_local.in_optimize_loop:
        raise RuntimeError("a callback cannot optimize the study that is being optimized")
    plan = _SweepPlan(study, func, trials, options, keys)
    with _claim_free_journal_file(plan.home / "studies", plan.journal_key()) as journal:
        entry, call = _recover_call_or_requeue_trials(plan, journal)
        if not call:
            if optuna.storages._heartbeat.is_heartbeat_enabled(study._storage):
                optuna.storages.fail_stale_trials(study)
            entry = {"setup": plan.prepare_new_sweep(trials), "sweep": "", "ended": False}
        study._stop_flag = False
        while (wanted := entry["setup"]["keys"]["trials"]) != 0:
            if not call:
                call = plan.save_objective_and_build_call(entry["setup"])
                entry["call"] = _digest_call(call)
                if options.gates:  # a removed sweep of the same name may have left one
                    ticket_plan_file(call.spec["program"], call.spec["name"]).unlink(missing_ok=True)
            plan.announce_method_and_pruner()
            mirror, last = _run_and_mirror_sweep(study, call, options, entry, journal)
            journal.unlink(missing_ok=True)
            if mirror.error:
                raise mirror.error
            if mirror.stopping or (wanted and len(mirror.added) >= wanted):
                return mirror.sweep
            if last["state"] != "finished":
                problem = f"the sweep {last['name']} is {last['state']} after {len(mirror.added)} trials"
                raise Error(f"{problem}: {last['reason']}" if last.get("reason") else problem)
            if entry["setup"]["keys"]["method"] not in _samplers.ADAPTIVE:  # a grid ends early in Optuna, too
                return mirror.sweep
            Progress.print_note(
                "the search has tried every configuration, so the remaining trials repeat random ones\n"
            )
            entry = {
                "setup": plan.prepare_new_sweep(wanted and wanted - len(mirror.added), "random"),
                "sweep": "",
                "ended": False,
            }
            call = None
    return None


def _recover_call_or_requeue_trials(plan: _SweepPlan, journal: Path) -> tuple[_JournalEntry, Call | None]:
    """Return the journal's entry and the sweep file, if this call repeats one that did not end."""
    if not journal.exists():
        return {}, None
    entry = json.loads(journal.read_text(encoding="utf-8"))
    status, place = plan.find_status_and_location(entry["sweep"])
    if status["state"] != "cancelled":
        call = plan.save_objective_and_build_call(entry["setup"]) if plan.can_resume(entry) else None
        if call and entry["call"] == _digest_call(call):
            plan.adapt_call_for_resume(call, status, place)
            return entry | {"ended": status["state"] == "finished"}, call
        Progress.print_note(
            f"the interrupted sweep {status['name']} is not resumed, because the call or its study differs\n"
        )
    _requeue_running_trials(plan.study, entry["sweep"])
    return {}, None


def _run_and_mirror_sweep(
    study: optuna.Study, call: Call, options: _mirror.Options, entry: _JournalEntry, journal: Path
) -> tuple[_mirror.Mirror, ProgressEvent]:
    """Follow a sweep to its end, and return its mirror and its last event."""

    def write_journal(sweep: str) -> None:
        if sweep != entry["sweep"]:
            _requeue_running_trials(study, entry["sweep"])
        write_atomically(journal, json.dumps(entry | {"sweep": sweep}).encode())

    mirror, place = _mirror.Mirror(study, options, write_journal), options.place
    study._thread_local.in_optimize_loop = True  # so that callbacks may call study.stop
    try:
        if "coordinator" not in place and not entry["ended"]:
            return mirror, _sweep._run_binary_with_progress(
                _sweep._args_for_swath_run(call, place), place, call, "raise", mirror
            )
        sweep = entry["sweep"] or _sweep._submit(call, place)._id
        write_journal(sweep)
        return mirror, _sweep._run_binary_with_progress(
            ["watch", "--json", *_sweep._connection_flags(place), "--", sweep], place, None, "raise", mirror
        )
    except Error:
        if mirror.error:  # the objective's exception came first, and the caller raises it
            return mirror, {}
        raise
    finally:
        study._thread_local.in_optimize_loop = False
        mirror.requeue_running_and_close()


class _SweepPlan:
    """The sweep that replaces a call of `study.optimize`. Creating it checks that swath can honor the call."""

    def __init__(
        self,
        study: optuna.Study,
        func: Callable[[optuna.Trial], Any],
        trials: int | None,
        options: _mirror.Options,
        keys: dict[str, Any],
    ) -> None:
        self.study, self._func, self._trials, self._options, self._keys = study, func, trials, options, keys
        self.place = options.place
        self.home = Path(options.place.get("home") or os.environ.get("SWATH_HOME") or Path.home() / ".swath").absolute()
        self._sampler, self._fixed = _samplers.unwrap_partial_fixed(study.sampler)
        self._method = keys.get("method") or _samplers.search_method_for(self._sampler, len(study.directions))
        self._translates_pruner = len(study.directions) == 1 and "early_terminate" not in keys
        self._rule = (
            _samplers.early_terminate_for(study.pruner) if self._translates_pruner else keys.get("early_terminate")
        )
        self._runs_pruner = self._translates_pruner and _samplers.reads_only_own_trial(study.pruner)
        options.grid = _samplers.class_name(self._sampler) == "GridSampler" and "method" not in keys
        self._is_remote, self._login = _detect_remote_workers_and_login(self.place)

    def _set_gates_enabled(self, enabled: bool) -> None:
        self._options.gates = str(self.home / "studies") if enabled else ""

    def find_status_and_location(self, sweep_id: str) -> tuple[SweepStatus, HomeOrCoordinator]:
        """Return the status and the place of an earlier call's sweep. A removed sweep counts as cancelled."""
        if self._login:
            with contextlib.suppress(Error):
                here = {"home": str(self.home)}
                return _sweep.Sweep("", sweep_id, here)._status(), here
        try:
            return _sweep.Sweep("", sweep_id, self.place)._status(), self.place
        except Error as err:
            if self._login and err._event.get("exit_code") == _EXIT_UNAVAILABLE:  # the sweep may be running there
                raise
            return {"state": "cancelled"}, self.place

    def adapt_call_for_resume(self, call: Call, status: SweepStatus, place: HomeOrCoordinator) -> None:
        """Adapt an interrupted call to where its sweep continues. Other machines cannot reach its gate."""
        options = self._options
        if place != self.place:
            Progress.print_note(
                f"{status['name']} began on this machine, so it continues here, and not on {self._login}\n"
            )
            self.place = options.place = place
            self._is_remote, self._login = _detect_remote_workers_and_login(place)
        if not options.gates:
            return
        file = ticket_plan_file(call.spec["program"], status["name"])
        if self._is_remote and not file.exists():
            write_atomically(file, json.dumps(self._plan_tickets(call.spec.get("run_cap"), status["id"])).encode())
        if file.exists():
            self._set_gates_enabled(False)
            if self._is_remote:
                call.slots = 0  # the workers have their own
            if self._is_remote and options.slots == sys.maxsize:
                del call.spec["max_concurrent_trials"]

    def journal_key(self) -> list[Any]:
        """Return what stays the same when the call is repeated, even if the study was only in memory."""
        name = self.study.study_name
        return [os.getcwd(), name_of(self._func), "" if name.startswith("no-name-") else name, self._options.place]

    def can_resume(self, entry: _JournalEntry) -> bool:
        """Report whether this call has the arguments of an interrupted one, and a study that fits it."""
        trials = self.study.get_trials(deepcopy=False)
        has_trials = any(_mirror.sweep_id_and_index(t)[0] == entry["sweep"] for t in trials)
        start = entry["setup"]
        return bool(
            start["asked"] == self._arguments_that_must_match()
            and (has_trials or start["before"] == _digest_trials(trials))
        )

    def _arguments_that_must_match(self) -> list[Any]:
        """Return the arguments that `prepare_new_sweep` depends on."""
        return [self._trials, self._method, self._keys.get("name"), self._keys.get("seed")]

    def prepare_new_sweep(self, trials: int | None, method: str = "") -> _StartState:
        """Return the settings that depend on the study's state, which changes while the sweep runs."""
        study, method = self.study, method or self._method
        if self._method == "grid" and "method" not in self._keys and study.get_trials(False, [TrialState.COMPLETE]):
            raise Error(
                "swath cannot continue the search of a BruteForceSampler, because it would repeat the study's trials\n"
                'hint: use GridSampler, or pass method="bayes"'
            )
        before, waiting = study.get_trials(deepcopy=False), study.get_trials(False, [TrialState.WAITING])
        points = _mirror.remaining_grid_points(study) if self._options.grid else []
        if self._options.grid:
            trials = min(len(waiting) + len(points), sys.maxsize if trials is None else trials)
        name = name_of(self._func) if study.study_name.startswith("no-name-") else study.study_name
        name = re.sub(r"[\W_]+", "-", name)[:40].strip("-") or "study"
        keys: dict[str, Any] = {"name": f"{name}-{secrets.token_hex(3)}", "trials": trials, "method": method}
        keys["name"] = self._keys.get("name") or keys["name"]
        # Each call gets new draws.
        keys["seed"] = self._keys.get("seed", _samplers.draw_seed(self._sampler)) + len(before)
        start: _StartState = {
            "asked": self._arguments_that_must_match(),
            "before": _digest_trials(before),
            "keys": keys,
            "plan": None,
            "constrained": self._is_constrained(before),
            "rule_defaults": _RULE_DEFAULTS,
        }
        if trials != 0 and method in _samplers.ADAPTIVE and (earlier := self._find_or_import_warm_start_sweeps(name)):
            keys["warm_start"] = earlier
        if self._is_remote:
            start["plan"] = self._plan_tickets(trials)
        stored: _StartState = json.loads(json.dumps(start))  # as a repeated call reads it
        return stored

    def _plan_tickets(self, trials: int | None, sweep: str | None = None) -> TicketPlan:
        """Return the tickets of all trials in advance. The trials that `sweep` has begun keep their numbers."""
        study = self.study
        if self._fixed and not trials:
            raise Error("on a coordinator, a PartialFixedSampler needs n_trials")
        before = study.get_trials(deepcopy=False)
        begun = sorted((t for t in before if _mirror.sweep_id_and_index(t)[0] == sweep), key=_mirror.sweep_id_and_index)
        waiting = [t for t in before if t.state == TrialState.WAITING and _mirror.sweep_id_and_index(t)[0] != sweep]
        points = _mirror.remaining_grid_points(study) if self._options.grid else []
        more = points[:trials] or [{} for _ in range((trials or 0) if self._fixed else 0)]
        planned = [optuna.trial.create_trial(state=TrialState.WAITING, system_attrs=attrs) for attrs in more]
        for number, trial in enumerate(planned, len(before)):
            trial.number = number
        tickets = [_mirror.make_ticket(trial, study.sampler) for trial in [*begun, *waiting, *planned]]
        return {"study": _mirror.study_name_and_attrs(study), "tickets": tickets, "next": len(before) + len(planned)}

    def save_objective_and_build_call(self, start: _StartState) -> Call:
        """Save the objective, and return its sweep file."""
        study, options = self.study, self._options
        self._set_gates_enabled(start["plan"] is None)
        keys = {"directions": study.directions, **self._keys, **start["keys"]}
        keys["env"] = {**(keys.get("env") or {}), "SWATH_OPTIMIZE": "1"}  # see IsOptunaStudy in sweeps/spec
        if self._translates_pruner and self._rule != _DEFAULT_EARLY_TERMINATE:
            keys["early_terminate"] = self._rule
        if start["constrained"]:
            keys["metric_constraints"] = [f"{VIOLATION_METRIC} <= 0"]
        if options.slots < sys.maxsize:
            keys |= {"max_concurrent_trials": options.slots, **({"slots": options.slots} if options.gates else {})}
        objective = Objective(
            self._func,
            directions=study.directions,
            catch=options.catch,
            constraints=getattr(self._sampler, "_constraints_func", None),
            constrained=start["constrained"],
            pruner=study.pruner if self._runs_pruner else None,
            always_prunes=bool(self._keys.get("early_terminate")),
            gates=options.gates,
            plan=start["plan"],
        )
        with _pickled_as_current_study(study):
            command, home = "submit" if "coordinator" in options.place else "run", options.place.get("home", "")
            call = Call(command, objective, None, keys, home)
        if self._translates_pruner and call.spec.get("early_terminate"):
            # Compatibility: needed for data of releases up to a32d2f38.
            call.spec["early_terminate"] = start.get("rule_defaults", {}) | call.spec["early_terminate"]
        return call

    def announce_method_and_pruner(self) -> None:
        """Print once per study what replaces its sampler and its pruner."""
        sampler, pruner = _samplers.class_name(self._sampler), _samplers.class_name(self.study.pruner)
        text = f'swath searches with method="{self._method}" in place of {sampler}'
        if self._options.grid:
            text = f"swath runs the points of {sampler}"
        if self._runs_pruner:
            text += f", and keeps {pruner}"
        elif self._rule:
            rule = _RULE_DEFAULTS | self._rule if self._translates_pruner else self._rule
            text += f", and prunes with early_terminate={json.dumps(rule)} in place of {pruner}"
            if any(trial.intermediate_values for trial in self.study.get_trials(deepcopy=False)):
                text += "; it does not compare with the trials of earlier calls, so it prunes less at first"
        elif len(self.study.directions) == 1:
            text += f", and does not prune with {pruner}"
        if _announced.get(self.study) != text:
            _announced[self.study] = text
            Progress.print_note(f"{text}\nwhat trials print is in their logs: see `swath logs SWEEP/INDEX`\n")

    def _is_constrained(self, trials: list[FrozenTrial]) -> bool:
        """Report whether trials have constraints, which the sweep file must state in advance."""
        if getattr(self._sampler, "_constraints_func", None):
            return True
        reachable = [self._func, *(value for _, value in _state.reachable_variables(self._func))]
        if any("set_constraint" in _state.names_in_code(f.__code__) for f in reachable if isinstance(f, FunctionType)):
            return True
        return any(key.startswith("constraints:") for trial in trials for key in trial.system_attrs)

    def _find_or_import_warm_start_sweeps(self, name_prefix: str) -> list[str]:
        """Return sweeps that have the study's completed trials. Trials that swath did not run here are imported."""
        done, flags = self.study.get_trials(False, [TrialState.COMPLETE]), _sweep._connection_flags(self._options.place)
        if not done:
            return []
        try:
            listed = map(json.loads, run_binary(["ls", "--json", *flags])[0].split("\n")[:-1])
            names = {sweep["id"]: sweep["name"] for sweep in listed if "id" in sweep}
        except Error:  # the home has no sweeps yet
            names = {}
        sweeps = list(dict.fromkeys(names[s] for s, _ in map(_mirror.sweep_id_and_index, done) if s in names))
        rows = [
            _to_import_row(trial)
            for trial in done
            if _mirror.sweep_id_and_index(trial)[0] not in names and trial.params
        ]
        if not rows:
            return sweeps
        # Named by content, so that repeated calls share one import.
        text = "".join(json.dumps(row) + "\n" for row in rows)
        goal = self.study.directions[0].name.lower()
        name = f"{name_prefix}-earlier-{hashlib.sha256((goal + text).encode()).hexdigest()[:8]}"
        if name not in names.values():
            with tempfile.TemporaryDirectory() as directory:
                file = Path(directory, "trials.jsonl")
                file.write_text(text, encoding="utf-8")
                metric = "value" if len(self.study.directions) == 1 else "value_0"
                run_binary(
                    ["import", f"--name={name}", f"--metric={metric}", f"--goal={goal}", *flags, "--", str(file)]
                )
        return [name, *sweeps]


def _detect_remote_workers_and_login(place: HomeOrCoordinator) -> IsRemoteAndSSHLogin:
    """Return whether other machines may run the trials of a new sweep, and the SSH login if it applies."""
    if "coordinator" in place:
        return True, ""
    try:
        found = json.loads(run_binary(["run", "--locate", *_sweep._connection_flags(place), "--", "-"])[0])
    except Error:  # the run itself will report the error
        return False, ""
    return found["away"], found["login"]


def _to_import_row(trial: FrozenTrial) -> dict[str, Any]:
    """Return a completed trial as `swath import` reads it."""
    row = {
        f"params.{name}": _choices.encode_objects_as_labels(d.choices)[int(d.to_internal_repr(trial.params[name]))]
        if hasattr(d, "choices")
        else _choices.unwrap_numpy(trial.params[name])
        for name, d in trial.distributions.items()
    }
    names = ["value"] if len(trial.values) == 1 else [f"value_{i}" for i in range(len(trial.values))]
    row |= {f"metrics.{name}": float(value) for name, value in zip(names, trial.values)}
    if limits := constraint_values(trial.system_attrs):
        row[f"metrics.{VIOLATION_METRIC}"] = float(max(limits))
    return row


def _digest_trials(trials: list[FrozenTrial]) -> str:
    """Return a digest that tells a study that was rebuilt in memory from another one."""
    parts = [(t.state.name, t.values, t.system_attrs.get("fixed_params")) for t in trials]
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def _digest_call(call: Call) -> str:
    return hashlib.sha256(f"{call.upload_dir} {call.sweep_file_json}".encode()).hexdigest()


def _requeue_running_trials(study: optuna.Study, sweep_id: str) -> None:
    """Return the trials that a crashed call left running to the study's queue."""
    for trial in study.get_trials(False, [TrialState.RUNNING]):
        if sweep_id and _mirror.sweep_id_and_index(trial)[0] == sweep_id:
            study._storage.set_trial_state_values(trial._trial_id, TrialState.WAITING)


@contextlib.contextmanager
def _claim_free_journal_file(directory: Path, identity: list[Any]) -> Iterator[Path]:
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
def _pickled_as_current_study(study: optuna.Study) -> Iterator[None]:
    """Make an objective that uses the study, for example as a global, get its trial's study and not a stale copy."""
    copyreg.pickle(type(study), lambda s: (current_study, ()) if s is study else s.__reduce_ex__(2))
    try:
        yield
    finally:
        del copyreg.dispatch_table[type(study)]
