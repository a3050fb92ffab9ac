"""Converts a search space in Python notation to the parameters of a sweep file."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ._choices import ChoiceTable, encode_keeping_structure, equal_with_types, is_object_label, unwrap_numpy


def loguniform(low: float, high: float) -> dict[str, Any]:
    """Return a range that is sampled on a log scale, such as `loguniform(1e-5, 0.1)` for a learning rate.

    If both bounds are integers, so are the values.
    """
    if isinstance(low, int) and isinstance(high, int):
        return {"distribution": "q_log_uniform_values", "min": low, "max": high, "q": 1}
    return {"distribution": "log_uniform_values", "min": float(low), "max": float(high)}


def to_spec_parameters(parameters: Mapping[str, Any], choices: ChoiceTable | None = None) -> dict[str, Any]:
    """Convert parameters to those of a sweep file: a tuple is a range, a list has values, anything else is constant.

    Values that JSON does not preserve are added to `choices`. Without it, as for a script, objects are an error.
    """
    converted = {name: _to_spec_parameter(name, value) for name, value in parameters.items()}
    for name, parameter in converted.items():
        listed = parameter.get("values", [parameter["value"]] if "value" in parameter else None)
        if not isinstance(listed, (list, tuple)):
            continue
        sent = encode_keeping_structure(listed)
        parameter.update({"values": sent} if "values" in parameter else {"value": sent[0]})
        pairs = [
            (value, choice)
            for value, choice in zip(sent, map(unwrap_numpy, listed))
            if not equal_with_types(value, choice)
        ]
        if pairs and choices is not None:
            choices[name] = pairs
        elif labels := [value for value, _ in pairs if is_object_label(value)]:
            raise TypeError(
                f"{name}: a script cannot receive {labels[0]}\nhint: pass a name, and look it up in the script"
            )
    return converted


def _to_spec_parameter(name: str, value: Any) -> dict[str, Any]:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, tuple):
        value = tuple(map(unwrap_numpy, value))
        if len(value) != 2 or not all(isinstance(v, (int, float)) for v in value):
            raise TypeError(f"{name}: a tuple is a range, such as (0.1, 0.9): write a list for the values {value!r}")
        low, high = value
        return {"min": low, "max": high} if isinstance(low, int) and isinstance(high, int) else _float_range(low, high)
    if hasattr(value, "tolist") and not isinstance(value, type):  # an array or a number of NumPy
        value = value.tolist()
    return {"values": list(value)} if isinstance(value, (list, range)) else {"value": value}


def _float_range(low: float, high: float) -> dict[str, Any]:
    return {"min": float(low), "max": float(high)}
