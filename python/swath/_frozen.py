"""Converts between records (see _record.py) and Optuna's trials."""

from __future__ import annotations

import datetime
from typing import Any

import optuna
from optuna.distributions import CategoricalDistribution, FloatDistribution, IntDistribution

from . import _choices, _record


def parameter(value: float, distribution: Any) -> dict[str, Any]:
    """Return a parameter of a record. `value` is Optuna's internal one: for a choice, its position."""
    if isinstance(distribution, CategoricalDistribution):
        return {"value": value, "choices": _choices.encode(distribution.choices)}
    bounds = {name: _choices.scalar(getattr(distribution, name)) for name in ("low", "high", "step", "log")}
    return {"value": value, "integer": isinstance(distribution, IntDistribution), **bounds}


def _distribution(p: dict[str, Any]) -> Any:
    if "choices" not in p:
        kind = IntDistribution if p["integer"] else FloatDistribution
        return kind(p["low"], p["high"], log=p["log"], step=p["step"])
    distribution = CategoricalDistribution([None])  # it would warn about objects among the choices in each trial
    distribution.choices = tuple(map(_choices.decode, p["choices"]))
    return distribution


def to_record(trial: Any) -> _record.Record:
    """Return the record of a `FrozenTrial`."""
    return {
        "number": trial.number,
        "state": trial.state.name,
        "values": trial.values and [float(value) for value in trial.values],
        "started": trial.datetime_start and trial.datetime_start.timestamp(),
        "ended": trial.datetime_complete and trial.datetime_complete.timestamp(),
        "params": {n: parameter(d.to_internal_repr(trial.params[n]), d) for n, d in trial.distributions.items()},
        "intermediate": {str(step): float(value) for step, value in trial.intermediate_values.items()},
        "user_attrs": {key: _record.encode(value, lenient=True) for key, value in trial.user_attrs.items()},
        "system_attrs": {key: _record.encode(value, lenient=True) for key, value in trial.system_attrs.items()},
    }


def from_record(record: _record.Record) -> Any:
    """Return the `FrozenTrial` of a record."""
    params = record.get("params", {})
    distributions = {name: _distribution(p) for name, p in params.items()}
    started, ended = (record.get(key) and datetime.datetime.fromtimestamp(record[key]) for key in ("started", "ended"))
    return optuna.trial.FrozenTrial(
        number=record.get("number", -1),
        trial_id=-1,
        state=optuna.trial.TrialState[record["state"]],
        value=None,
        values=record.get("values"),
        datetime_start=started,
        datetime_complete=ended,
        params={name: d.to_external_repr(params[name]["value"]) for name, d in distributions.items()},
        distributions=distributions,
        user_attrs=_record.decode(record.get("user_attrs", {})),
        system_attrs=_record.decode(record.get("system_attrs", {})),
        intermediate_values={int(step): value for step, value in record.get("intermediate", {}).items()},
    )
