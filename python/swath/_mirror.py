"""Copies the trials of a sweep to the caller's Optuna study, and runs the callbacks."""

from __future__ import annotations

import contextlib
import copy
import gc
import json
import math
import os
import shutil
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from optuna import Study
from optuna.samplers import BaseSampler
from optuna.trial import FrozenTrial, TrialState

from . import _choices, _frozen, _record, _samplers, _state
from ._events import ProgressEvent, SweepStatus, TrialRow
from ._gate import Gate, StudyInfo, Ticket
from ._program import Error, HomeOrCoordinator, run_binary
from ._progress import Progress
from ._sweep import Sweep, _connection_flags

ORIGIN_ATTR = (
    "swath:trial"  # the system attribute that has a trial's sweep and index, as in the argument of `swath logs`
)
_ENDED = ("finished", "failed", "cancelled")
_SYNC_SECONDS = 1.0


def sweep_id_and_index(trial: FrozenTrial) -> tuple[str, int]:
    """Return the ID of the sweep that ran a trial of a study, and its index there. The ID is empty if there is none."""
    sweep, _, index = str(trial.system_attrs.get(ORIGIN_ATTR, "/-1")).partition("/")
    return sweep, int(index)


def study_name_and_attrs(study: Study) -> StudyInfo:
    """Return what a trial knows about its study."""
    attrs = {key: _record.to_tagged_json(value, repr_fallback=True) for key, value in study.user_attrs.items()}
    return {"name": study.study_name, "user_attrs": attrs}


def make_ticket(trial: FrozenTrial, sampler: BaseSampler) -> Ticket:
    """Return what a trial must know about itself before it starts."""
    base, fixed = _samplers.unwrap_partial_fixed(sampler)
    attrs = trial.system_attrs
    if _samplers.class_name(base) == "GridSampler" and "grid_id" in attrs:
        fixed = dict(zip(base._param_names, base._all_grids[attrs["grid_id"]])) | fixed
    return {
        "number": trial.number,
        "fixed": {
            name: _choices.encode_objects_as_labels([v])[0]
            for name, v in (fixed | attrs.get("fixed_params", {})).items()
        },
        "user_attrs": _record.to_tagged_json(trial.user_attrs, repr_fallback=True),
        "system_attrs": _record.to_tagged_json(
            {k: v for k, v in attrs.items() if k != "fixed_params"}, repr_fallback=True
        ),
    }


def remaining_grid_points(study: Study) -> list[dict[str, Any]]:
    """Return the system attributes of the remaining points of a `GridSampler`, in its order."""
    grid = _samplers.unwrap_partial_fixed(study.sampler)[0]
    attrs = [t.system_attrs for t in study.get_trials(deepcopy=False) if "grid_id" in t.system_attrs]
    taken = {a["grid_id"] for a in attrs if grid._same_search_space(a["search_space"])}
    return [{"grid_id": i, "search_space": grid._search_space} for i in range(len(grid._all_grids)) if i not in taken]


@contextlib.contextmanager
def _defer_interrupts() -> Iterator[None]:
    """Delay Ctrl-C during several writes to a storage. Between them, a trial is running but belongs to no sweep."""
    previous = signal.getsignal(signal.SIGINT)
    if threading.current_thread() is not threading.main_thread() or not callable(previous):
        yield
        return
    received: list[Any] = []
    signal.signal(signal.SIGINT, lambda *args: received.append(args))
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, previous)
        if received:
            previous(*received[0])


@dataclass
class Options:
    """The arguments of `swath.optimize` that the mirror applies."""

    callbacks: Sequence[Callable[[Any, Any], Any]]
    catch: tuple[type[BaseException], ...]
    objective: Any
    deadline: float  # of time.monotonic
    jobs: int | None  # n_jobs, as it was passed
    retries: bool
    gc_after_trial: bool
    place: HomeOrCoordinator
    grid: bool = False  # the trials are the points of a GridSampler
    gates: str = ""  # the directory of the gates; empty on a coordinator

    @property
    def slots(self) -> int:
        """The number of concurrent trials."""
        if self.jobs is not None and self.jobs > 0:
            return int(self.jobs)
        if not self.gates:
            return sys.maxsize
        return 1 if self.jobs is None else os.cpu_count() or 1


class Mirror:
    """Follows a sweep. Each of its trials is added to the study exactly once, even across calls."""

    def __init__(self, study: Study, options: Options, on_start: Callable[[str], None]) -> None:
        """Take the study, and a function that receives the sweep's ID."""
        self.sweep: Sweep | None = None
        self.error: BaseException | None = None  # of the objective, which ends the call
        self.stopping = False
        self.added: set[int] = set()  # the indices of the trials that have ended in the study
        self._study, self._storage, self._options, self._on_start = study, study._storage, options, on_start
        self._gate: Gate | None = None
        self._running: dict[int, int] = {}  # the IDs of the study's running trials, by index
        self._granted: set[int] = set()
        self._committed: set[int] = set()  # the indices that have ended in the sweep
        self._shared: set[int] = set()  # the numbers of the trials in the gate's history
        self._synced = 0.0
        self._sent: set[str] = set()  # the commands that were sent to the sweep
        self._warn: Callable[[str], None] = print

    def __call__(self, event: ProgressEvent | None, progress: Progress) -> None:
        """Take an event of the sweep, or `None` while there is none."""
        self._warn = progress.warn_once
        if event and not self.sweep:
            self._attach_to_sweep(event)
        if not self.sweep:
            return
        self._finish_trials_from_gate_records()
        if event and (row := event.get("trial")) and row["state"] in _ENDED:
            self._committed.add(row["index"])
            if row["index"] not in self.added and row["state"] != "cancelled":
                self.sync_ended_trials_to_study()
        if event and event["event"] == "end":
            self.sync_ended_trials_to_study()
            return
        self._admit_waiting_trials()
        if self._update_and_check_stopping():
            self._cancel_sweep_when_idle(progress.last)

    def _update_and_check_stopping(self) -> bool:
        began = self._granted or self.added or not self._gate  # as in Optuna, the first trial always starts
        self.stopping = (
            self.stopping or self._study._stop_flag or bool(began and time.monotonic() >= self._options.deadline)
        )
        return self.stopping

    def _attach_to_sweep(self, event: ProgressEvent) -> None:
        self.sweep = Sweep(event["name"], event["id"], self._options.place)
        for trial in self._study.get_trials(deepcopy=False):
            sweep, index = sweep_id_and_index(trial)
            if sweep == event["id"] and trial.state.is_finished():
                self.added.add(index)
            elif sweep == event["id"]:  # an earlier call was interrupted
                self._running[index] = trial._trial_id
                if trial.state == TrialState.WAITING:
                    self._storage.set_trial_state_values(trial._trial_id, TrialState.RUNNING)
        self._committed |= self.added
        self._on_start(event["id"])
        if self._options.gates:
            self._gate = Gate(self._options.gates, event["name"])
            shutil.rmtree(self._gate.directory, ignore_errors=True)
            self._gate.directory.mkdir(parents=True, exist_ok=True)
        if event["finished"] or event["failed"]:
            self.sync_ended_trials_to_study()

    def requeue_running_and_close(self) -> None:
        """Return the trials that did not end to the study's queue, so that the next call runs them."""
        for trial_id in self._running.values():
            if self._storage.get_trial(trial_id).state == TrialState.RUNNING:
                self._storage.set_trial_state_values(trial_id, TrialState.WAITING)
        if self._gate:
            shutil.rmtree(self._gate.directory, ignore_errors=True)
        elif "pause" in self._sent:  # nobody else would end it
            self._run_sweep_command_once("cancel")

    def _finish_trials_from_gate_records(self) -> None:
        for index in self._gate.trials_with_file("record") if self._gate else []:
            assert self._gate
            record = self._gate.pop_record(index)
            if index in self._running and not (record["state"] == "FAIL" and self._options.retries):
                self._finish_trial_and_run_callbacks(index, record)

    def _admit_waiting_trials(self) -> None:
        """Give tickets to the trials that wait for one."""
        gate = self._gate
        for index in gate.trials_with_file("request") if gate else []:
            assert gate
            if index not in self._granted:
                # The previous trial of the slot wrote its record before this request.
                self._finish_trials_from_gate_records()
                if len(self._running.keys() - {index}) >= self._options.slots and not self.stopping:
                    self.sync_ended_trials_to_study()  # that trial was pruned, or it crashed
                if self._update_and_check_stopping():
                    return
                self._append_ended_trials_to_history(gate)
                gate.grant_ticket(
                    index,
                    make_ticket(self._get_or_create_study_trial(index), self._study.sampler)
                    | {"study": study_name_and_attrs(self._study)},
                )
                self._granted.add(index)
            gate.remove_files(index, "request")

    def _append_ended_trials_to_history(self, gate: Gate) -> None:
        with open(gate.history, "a", encoding="utf-8") as f:
            for trial in self._study.get_trials(deepcopy=False):
                if trial.state.is_finished() and trial.number not in self._shared:
                    self._shared.add(trial.number)
                    f.write(json.dumps(_frozen.to_record(trial)) + "\n")

    @_defer_interrupts()
    def _get_or_create_study_trial(self, index: int) -> FrozenTrial:
        """Return the study's trial for an index. Earlier indices get theirs first, so that both have one order."""
        assert self.sweep
        if index in self.added:  # the sweep lost the trial's end, and runs it again
            return next(
                t for t in self._study.get_trials(deepcopy=False) if sweep_id_and_index(t) == (self.sweep._id, index)
            )
        for new in sorted(set(range(index + 1)) - self.added - self._running.keys()):
            trial_id = self._study._pop_waiting_trial_id()
            if trial_id is None:
                point = remaining_grid_points(self._study)[:1] if self._options.grid else []
                trial_id = self._storage.create_new_trial(self._study._study_id)
                for key, value in point[0].items() if point else ():
                    self._storage.set_trial_system_attr(trial_id, key, value)
            self._running[new] = trial_id
            self._storage.set_trial_system_attr(trial_id, ORIGIN_ATTR, f"{self.sweep._id}/{new}")
        return self._storage.get_trial(self._running[index])

    def sync_ended_trials_to_study(self) -> None:
        """Add the trials that have ended in the sweep, and have not handed over a record."""
        assert self.sweep
        self._synced, flags = time.monotonic(), _connection_flags(self._options.place)
        first = min(set(range(len(self._committed) + len(self.added) + 1)) - (self._committed & self.added))
        query = ["--columns=index,state,class,error", f"--where=index >= {first}", "--sort=index"]
        printed = run_binary(["results", "--json", *query, *flags, "--", self.sweep._id])[0]
        rows = {row["index"]: row for row in map(json.loads, printed.split("\n")[:-1]) if "index" in row}
        ended = [index for index, row in rows.items() if row["state"] in _ENDED]
        self._committed.update(ended)
        self._finish_trials_from_gate_records()
        # A trial that was cancelled while it waited for its ticket never began.
        ran = [i for i in ended if not self._gate or rows[i]["state"] != "cancelled" or i in self._granted]
        if not self._gate:  # the numbers were fixed in advance, so the trials must join the study in order
            ran = [i for i in ran if all(j in self.added or j in ended for j in range(first, i))]
        if new := [index for index in ran if index not in self.added]:
            for index, record in _record.download(self.sweep._id, new, flags).items():
                self._finish_trial_and_run_callbacks(
                    index, self._correct_state_from_outcome(index, record, rows[index])
                )

    def _correct_state_from_outcome(
        self, index: int, record: _record.TrialRecord, row: TrialRow
    ) -> _record.TrialRecord:
        """Correct the state of a trial that was stopped or has crashed."""
        assert self.sweep
        outcome, state = row.get("class"), record.get("state")
        if not record and row["state"] == "finished" and outcome == "ok":
            raise Error(
                f"the record of trial {index} is missing from the artifacts of {self.sweep.name}\n"
                "hint: check the coordinator's --artifact-quota"
            )
        if outcome == "stopped":  # an objective may answer should_prune by returning a value
            if state == "COMPLETE" and record["obeyed"]:
                return record
            return {**record, "state": "PRUNED", "values": None, "error": None}
        if row["state"] == "cancelled":
            return {**record, "state": "FAIL", "values": None, "error": None}
        if state and (outcome in ("ok", "diverged") or "error" in record or "unusable" in record):
            return record
        output = "".join(self.sweep.logs(index).splitlines(True)[-Progress.TRACEBACK_LINES :])
        error: _record.ErrorRecord = {"types": [], "message": row.get("error") or str(outcome), "traceback": output}
        error["caught"] = bool(record) and issubclass(Error, self._options.catch)
        if not record and "in _load\n" in output:
            error["message"] += (
                "\nhint: the trial's process could not load the objective; install its packages there, and create "
                "objects that cannot be pickled inside the objective"
            )
        return {**record, "state": "FAIL", "values": None, "error": error}

    def _finish_trial_and_run_callbacks(self, index: int, record: _record.TrialRecord) -> None:
        """Add a trial that has ended to the study, and run the callbacks."""
        last = max(record.get("intermediate", {}), key=int, default=None)
        if record["state"] == "PRUNED" and last is not None and not math.isnan(record["intermediate"][last]):
            record["values"] = [record["intermediate"][last]]
        record.setdefault("started", time.time())
        record.setdefault("ended", time.time())
        trial = self._store_in_study(index, _frozen.from_record(record))
        for key, value in _record.from_tagged_json(record.get("study_attrs", {})).items():
            self._study.set_user_attr(key, value)
        for added in record.get("added", {}).values():
            self._study.add_trial(_frozen.from_record(added))
        self._issue_trial_warnings(record, trial)
        self._study._stop_flag |= bool(record.get("stop"))
        if self._options.gc_after_trial:
            gc.collect()
        if (error := record.get("error")) and not error["caught"]:
            self.error, self.stopping = self.error or _rebuild_exception(error, trial.number), True
            return
        if self._options.callbacks:
            before = _state.VariableSnapshot(self._options.objective)
            for callback in self._options.callbacks:
                callback(self._study, copy.deepcopy(trial))
            if changed := before.changed_variables():
                self._warn(
                    f"a callback changes {', '.join(changed[:5])}, but trials see the state at the start of the call\n"
                    "hint: if the objective needs the change, pass it with study.set_user_attr"
                )

    @_defer_interrupts()
    def _store_in_study(self, index: int, ended: FrozenTrial) -> FrozenTrial:
        assert self.sweep
        storage = self._storage
        ended.system_attrs[ORIGIN_ATTR] = f"{self.sweep._id}/{index}"
        if index not in self._running and index > 0:
            self._get_or_create_study_trial(index - 1)
        if index not in self._running and not self._study.get_trials(False, [TrialState.WAITING]):
            trial_id = storage.create_new_trial(self._study._study_id, template_trial=ended)  # with its own times
        else:
            trial = self._get_or_create_study_trial(index)
            trial_id = trial._trial_id
            for name, kind in ended.distributions.items():
                if name not in trial.params:  # else an interrupted call has set it
                    storage.set_trial_param(trial_id, name, kind.to_internal_repr(ended.params[name]), kind)
            for step, value in ended.intermediate_values.items():
                storage.set_trial_intermediate_value(trial_id, step, value)
            for key, value in ended.user_attrs.items():
                storage.set_trial_user_attr(trial_id, key, value)
            for key, value in ended.system_attrs.items():
                storage.set_trial_system_attr(trial_id, key, value)
            storage.set_trial_state_values(trial_id, ended.state, ended.values)
        self.added.add(index)
        self._running.pop(index, None)
        self._study._thread_local.cached_all_trials = None
        if self._gate:
            self._gate.remove_files(index, "ticket")
        return storage.get_trial(trial_id)

    def _issue_trial_warnings(self, record: _record.TrialRecord, trial: FrozenTrial) -> None:
        """Warn about what differs from a run in Optuna."""
        for text in record.get("warnings", {}):
            self._warn(text)
        if record.get("number", trial.number) != trial.number:
            self._warn("trial.number differs between the objective and the study, which has gained other trials")
        for name, value in trial.params.items():
            if _choices.is_object_label(value) and record["params"][name].get("choices", []).count(value):
                self._warn(
                    f"the study has only labels for the choices of {name}, because their objects cannot be restored\n"
                    "hint: use strings as choices, and look the objects up in a dict"
                )

    def _cancel_sweep_when_idle(self, status: SweepStatus) -> None:
        """End the sweep once its running trials have ended, as Optuna does."""
        if self._gate:
            busy = (self._granted | self.added) - self._committed
            if busy and time.monotonic() > self._synced + _SYNC_SECONDS:
                with contextlib.suppress(Error):  # `swath run` may be exiting, and its last event syncs again
                    self.sync_ended_trials_to_study()
        else:
            self._run_sweep_command_once("pause")
            busy = set() if status["state"] == "paused" and not status["running"] else {0}
        if not busy:
            self._run_sweep_command_once("cancel")

    def _run_sweep_command_once(self, command: str) -> None:
        assert self.sweep
        if command in self._sent:
            return
        self._sent.add(command)
        try:
            run_binary([command, *_connection_flags(self._options.place), "--", self.sweep._id])
        except Error:
            if self.sweep.state not in _ENDED:
                raise


def _rebuild_exception(error: _record.ErrorRecord, trial_number: int) -> BaseException:
    """Return the objective's exception. Its class must be loaded here already, and its constructor is not called."""
    cause = Error(f"trial {trial_number} failed: {error['message']}\n{error['traceback']}".rstrip())
    for module, name in error["types"]:
        kind: Any = sys.modules.get(module)
        for part in name.split("."):
            kind = getattr(kind, "__dict__", {}).get(part)
        if isinstance(kind, type) and issubclass(kind, (Exception, KeyboardInterrupt)) and kind is not Exception:
            for args in _record.from_tagged_json(error["args"]), [error["message"]]:
                try:
                    err = kind.__new__(kind)
                    err.args, err.__cause__ = tuple(args), cause
                    if str(err) == error["message"]:
                        return err
                except Exception:  # the class needs its constructor
                    continue
    return cause
