"""Converts between records (see _record.py) and Optuna's trials."""

from __future__ import annotations

import datetime

import optuna
from optuna.distributions import BaseDistribution, CategoricalDistribution, FloatDistribution, IntDistribution
from optuna.trial import FrozenTrial

from . import _choices, _record


def to_parameter_record(internal_value: float, distribution: BaseDistribution) -> _record.ParameterRecord:
    """Return a parameter of a record. The internal value of a choice is its position."""
    if isinstance(distribution, CategoricalDistribution):
        return {"value": internal_value, "choices": _choices.encode_objects_as_labels(distribution.choices)}
    low, high, step, log = (
        _choices.unwrap_numpy(getattr(distribution, name)) for name in ("low", "high", "step", "log")
    )
    is_integer = isinstance(distribution, IntDistribution)
    return {"value": internal_value, "integer": is_integer, "low": low, "high": high, "step": step, "log": log}


def _distribution_of(parameter: _record.ParameterRecord) -> BaseDistribution:
    if "choices" not in parameter:
        kind = IntDistribution if parameter["integer"] else FloatDistribution
        return kind(parameter["low"], parameter["high"], log=parameter["log"], step=parameter["step"])
    distribution = CategoricalDistribution([None])  # it would warn about objects among the choices in each trial
    distribution.choices = tuple(map(_choices.decode_label, parameter["choices"]))
    return distribution


def to_record(trial: FrozenTrial) -> _record.TrialRecord:
    """Return the record of a `FrozenTrial`."""
    return {
        "number": trial.number,
        "state": trial.state.name,
        "values": trial.values and [float(value) for value in trial.values],
        "started": trial.datetime_start and trial.datetime_start.timestamp(),
        "ended": trial.datetime_complete and trial.datetime_complete.timestamp(),
        "params": {
            n: to_parameter_record(d.to_internal_repr(trial.params[n]), d) for n, d in trial.distributions.items()
        },
        "intermediate": {str(step): float(value) for step, value in trial.intermediate_values.items()},
        "user_attrs": {
            key: _record.to_tagged_json(value, repr_fallback=True) for key, value in trial.user_attrs.items()
        },
        "system_attrs": {
            key: _record.to_tagged_json(value, repr_fallback=True) for key, value in trial.system_attrs.items()
        },
    }


def from_record(record: _record.TrialRecord) -> FrozenTrial:
    """Return the `FrozenTrial` of a record."""
    params = record.get("params", {})
    distributions = {name: _distribution_of(p) for name, p in params.items()}
    started, ended = (t and datetime.datetime.fromtimestamp(t) for t in (record.get("started"), record.get("ended")))
    return FrozenTrial(
        number=record.get("number", -1),
        trial_id=-1,
        state=optuna.trial.TrialState[record["state"]],
        value=None,
        values=record.get("values"),
        datetime_start=started,
        datetime_complete=ended,
        params={name: d.to_external_repr(params[name]["value"]) for name, d in distributions.items()},
        distributions=distributions,
        user_attrs=_record.from_tagged_json(record.get("user_attrs", {})),
        system_attrs=_record.from_tagged_json(record.get("system_attrs", {})),
        intermediate_values={int(step): value for step, value in record.get("intermediate", {}).items()},
    )
