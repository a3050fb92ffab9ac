"""Runs one trial of `swath.optimize`.

The objective gets a real `optuna.Trial` of a study in memory. Its sampler, pruner and storage pass everything to
swath's stand-in for a trial (see _optuna.py), and to the trial's record.
"""

from __future__ import annotations

import copy
import json
import math
import os
import time
import traceback
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import optuna
from optuna.distributions import BaseDistribution
from optuna.trial import FrozenTrial, TrialState

from . import _choices, _frozen, _optuna, _record, _state, _trial
from ._gate import Gate, Ticket, TicketPlan, ticket_plan_file
from ._program import Error
from ._trainer import _append_to_report_file, report

VIOLATION_METRIC = "violation"  # the metric that has a trial's largest constraint value
_study = object.__new__(optuna.Study)  # the trial initializes it, after the objective was loaded


def current_study() -> optuna.Study:
    """Return the trial's study, which replaces the caller's wherever the objective refers to that."""
    return _study


def constraint_values(system_attrs: dict[str, Any]) -> list[float]:
    """Return the values of `constraints_func` and `trial.set_constraint` from a trial's system attributes."""
    return [
        *(system_attrs.get("constraints") or ()),
        *(v for key, v in system_attrs.items() if key.startswith("constraints:")),
    ]


@dataclass
class Objective:
    """The function that swath saves for `swath.optimize`. Stored pickles have its name and those of its fields."""

    func: Callable[[Any], Any]
    directions: list[Any]
    catch: tuple[type[BaseException], ...]
    constraints: Callable[[Any], Sequence[float]] | None  # the sampler's constraints_func
    constrained: bool  # the sweep has a metric constraint
    pruner: Any  # a pruner that needs no other trials, and so runs here
    always_prunes: bool  # the user passed early_terminate, which needs no should_prune
    gates: str  # the directory of the gates, or else `plan` has the tickets
    plan: TicketPlan | None

    def __post_init__(self) -> None:
        """Take the name of the user's function, for messages."""
        self.__name__ = getattr(self.func, "__name__", type(self.func).__name__)

    def __call__(self, trial: _optuna.Trial) -> Any:
        """Run the objective, and write its record."""
        trial._prunes = self.always_prunes
        ticket, gate = self._wait_for_ticket(trial.number)
        storage = self._create_in_memory_study(trial, ticket, gate)
        before = _state.VariableSnapshot(self.func)
        end: _record.TrialRecord = {"state": "FAIL"}
        try:
            try:
                returned = self.func(optuna.Trial(_study, storage.own_id))
            except optuna.TrialPruned:
                self._evaluate_and_report_constraints(storage, TrialState.PRUNED, None)
                end = {"state": "PRUNED"}
                raise
            values = self._to_objective_values(returned)
            self._evaluate_and_report_constraints(storage, TrialState.COMPLETE, values)
            end = {"state": "COMPLETE", "values": values}
            return values
        except _Unusable as err:  # Optuna fails such a trial, and continues
            end["unusable"] = True
            # Identical errors pause a sweep, but this one concerns only its own, infeasible configuration.
            _append_to_report_file({"end": {"class": "exit", "message": f"{err} (trial {trial.number})"}})
            raise
        except BaseException as err:
            if end["state"] == "FAIL" and not trial._stop.requested:
                end["error"] = _to_error_record(err) | {"caught": isinstance(err, self.catch)}
            raise
        finally:
            if changed := before.changed_variables():
                _optuna.warn_caller(_state.shared_state_warning(changed).removeprefix(_state.WARNING_PREFIX))
            _record.append(**end, ended=time.time(), stop=_study._stop_flag, obeyed=storage.obeyed)
            # Only swath knows the outcome of a stopped trial.
            if gate and not trial._stop.requested and (file := _record.current_record_file()):
                trial._stop.ignore_sigterm()
                gate.hand_over_record(trial.number, file)

    def _wait_for_ticket(self, trial_index: int) -> tuple[Ticket, Gate | None]:
        """Return the trial's ticket, and the gate if the ticket came from there."""
        if self.gates:
            sweep = os.environ["SWATH_SWEEP"]
            gate, plan = Gate(self.gates, sweep), ticket_plan_file(_trial.script_path, sweep)
            if ticket := gate.wait_for_ticket(trial_index, plan):
                return ticket, gate
            return self._ticket_from_plan(json.loads(plan.read_text(encoding="utf-8")), trial_index), None
        assert self.plan
        return self._ticket_from_plan(self.plan, trial_index), None

    @staticmethod
    def _ticket_from_plan(plan: TicketPlan, trial_index: int) -> Ticket:
        tickets = plan["tickets"]
        own: Ticket = (
            tickets[trial_index]
            if trial_index < len(tickets)
            else {"number": plan["next"] + trial_index - len(tickets)}
        )
        return {"study": plan["study"], **own}

    def _create_in_memory_study(self, trial: _optuna.Trial, ticket: Ticket, gate: Gate | None) -> _Storage:
        info = ticket["study"]
        storage = _Storage(trial, gate)
        study_id = storage.create_new_study(self.directions, info["name"])
        for key, value in _record.from_tagged_json(info["user_attrs"]).items():
            storage.set_study_user_attr(study_id, key, value)
        sampler = _Sampler(trial, ticket.get("fixed", {}))
        _study.__init__(info["name"], storage, sampler, _Pruner(trial, storage, self.pruner))
        _study._thread_local.in_optimize_loop = True  # else study.stop raises
        storage.create_running_trial(study_id, ticket)
        return storage

    def _to_objective_values(self, returned: Any) -> list[float]:
        listed = returned if isinstance(returned, Sequence) else [returned]
        try:
            values = [float(value) for value in listed]
        except (TypeError, ValueError):
            raise _Unusable(f"the objective returned {returned!r}, which is not a number") from None
        if len(values) != len(self.directions):
            raise _Unusable(f"the objective returned {len(values)} values for {len(self.directions)} directions")
        if any(map(math.isnan, values)):
            raise _Unusable("the objective returned NaN")
        return values

    def _evaluate_and_report_constraints(
        self, storage: _Storage, state: TrialState, values: list[float] | None
    ) -> None:
        """Evaluate the constraints as the study's sampler would, and pass them to swath's search."""
        own = storage.get_trial(storage.own_id)
        if self.constraints:
            ended = copy.copy(own)
            ended.state, ended.values = state, values
            limits = tuple(map(float, self.constraints(ended)))
            if any(map(math.isnan, limits)):
                raise ValueError("constraints_func returned NaN")
            storage.set_trial_system_attr(storage.own_id, "constraints", limits)
        found = constraint_values(storage.get_trial_system_attrs(storage.own_id))
        if self.constrained:
            report({VIOLATION_METRIC: max(found, default=0)})
        elif found:
            _optuna.warn_caller(
                "the search ignores trial.set_constraint, because swath did not find that call in the objective's "
                "code; study.best_trial still respects it"
            )


class _Unusable(ValueError):
    """The objective returned something that is not a result."""


def _to_error_record(err: BaseException) -> _record.ErrorRecord:
    frames = err.__traceback__ and err.__traceback__.tb_next
    return {
        "types": [[kind.__module__, kind.__qualname__] for kind in type(err).__mro__],
        "args": _record.to_tagged_json(list(err.args), repr_fallback=True),
        "message": str(err),
        "traceback": "".join(traceback.format_exception(type(err), err, frames)),
    }


def _encode_attribute_or_raise(description: str, value: Any) -> Any:
    try:
        return _record.to_tagged_json(value)
    except TypeError as err:
        raise TypeError(
            f"{description} cannot be sent to the study, because each trial is a separate process and {err}\n"
            "hint: save the object to a file that is named after trial.number, and store its path"
        ) from None


class _Sampler(optuna.samplers.RandomSampler):  # type: ignore[misc]
    """Returns swath's values."""

    def __init__(self, trial: _optuna.Trial, fixed_params: dict[str, Any]) -> None:
        super().__init__()
        self._trial, self._fixed = trial, fixed_params

    def sample_independent(
        self, study: optuna.Study, trial: FrozenTrial, param_name: str, param_distribution: BaseDistribution
    ) -> Any:
        if param_name not in self._fixed:
            return self._trial._suggest(param_name, param_distribution)
        value, choices = self._fixed[param_name], getattr(param_distribution, "choices", ())
        found = (
            choice
            for choice, label in zip(choices, _choices.encode_objects_as_labels(choices))
            if _choices.equal_with_types(label, value)
        )
        return next(found, _choices.decode_label(value))


class _Pruner(optuna.pruners.BasePruner):  # type: ignore[misc]
    """Returns the decision of swath's pruner, or of one that needs no other trials."""

    def __init__(self, trial: _optuna.Trial, storage: _Storage, local_pruner: optuna.pruners.BasePruner | None) -> None:
        self._trial, self._storage, self._local_pruner = trial, storage, local_pruner

    def prune(self, study: optuna.Study, trial: FrozenTrial) -> bool:
        if self._trial.should_prune():
            self._storage.obeyed = True
            return True
        return bool(self._local_pruner and self._local_pruner.prune(study, trial))


class _Storage(optuna.storages.InMemoryStorage):  # type: ignore[misc]
    """Holds the running trial, records what it writes, and reads the other trials from the gate."""

    def __init__(self, trial: _optuna.Trial, gate: Gate | None) -> None:
        super().__init__()
        self._trial, self._gate = trial, gate
        self.own_id = -1  # until the trial has begun
        self.obeyed = False  # should_prune has returned swath's decision to stop
        self._enqueued = 0
        self._history: list[Any] = []

    def create_running_trial(self, study_id: int, ticket: Ticket) -> None:
        """Create the trial, with the attributes that it has in the caller's study."""
        self.own_id = super().create_new_trial(study_id)
        self.get_trial(self.own_id).number = ticket["number"]  # the storage returns its own object
        if file := _record.current_record_file():
            file.unlink(missing_ok=True)  # of an earlier attempt
        _record.append(number=ticket["number"], started=time.time())
        for key, value in _record.from_tagged_json(ticket.get("user_attrs", {})).items():
            super().set_trial_user_attr(self.own_id, key, value)
        for key, value in _record.from_tagged_json(ticket.get("system_attrs", {})).items():
            self.set_trial_system_attr(self.own_id, key, value)

    def set_trial_param(self, trial_id: int, name: str, value: float, distribution: Any) -> None:
        super().set_trial_param(trial_id, name, value, distribution)
        self._trial._record_value_chosen_by_optuna(name, distribution.to_external_repr(value), distribution)
        _record.append(params={name: _frozen.to_parameter_record(value, distribution)})

    def set_trial_intermediate_value(self, trial_id: int, step: int, value: float) -> None:
        super().set_trial_intermediate_value(trial_id, step, value)
        _record.append(intermediate={str(step): value})
        self._trial.report(value, step)

    def set_trial_user_attr(self, trial_id: int, key: str, value: Any) -> None:
        _record.append(user_attrs={key: _encode_attribute_or_raise(f"the user attribute {key!r}", value)})
        super().set_trial_user_attr(trial_id, key, value)
        if key != VIOLATION_METRIC:
            self._trial._try_report_as_metric(key, value)

    def set_trial_system_attr(self, trial_id: int, key: str, value: Any) -> None:
        _record.append(system_attrs={key: _record.to_tagged_json(value, repr_fallback=True)})
        super().set_trial_system_attr(trial_id, key, value)

    def set_study_user_attr(self, study_id: int, key: str, value: Any) -> None:
        if self.own_id >= 0:
            _record.append(study_attrs={key: _encode_attribute_or_raise(f"the study's user attribute {key!r}", value)})
        super().set_study_user_attr(study_id, key, value)

    def create_new_trial(self, study_id: int, template_trial: Any = None) -> int:
        if not self._gate or template_trial is None:
            raise Error("an objective cannot call study.ask, nor add or enqueue trials on a coordinator")
        self._enqueued += 1
        _record.append(added={str(self._enqueued): _frozen.to_record(template_trial)})
        return -1

    def get_all_trials(self, study_id: int, deepcopy: bool = True, states: Any = None) -> list[Any]:
        if not self._gate:
            problem = "on a coordinator, an objective cannot read the other trials of its study"
            _optuna.warn_caller(problem)  # in case the objective catches the error
            raise Error(f"{problem}\nhint: read them in a callback")
        lines = self._gate.history.read_text(encoding="utf-8").split("\n")[len(self._history) : -1]
        self._history += [_frozen.from_record(json.loads(line)) for line in lines]
        trials = sorted([*self._history, self.get_trial(self.own_id)], key=lambda t: t.number)
        trials = [t for t in trials if states is None or t.state in states]
        return copy.deepcopy(trials) if deepcopy else trials

    def get_best_trial(self, study_id: int) -> FrozenTrial:
        return optuna.storages.BaseStorage.get_best_trial(self, study_id)
