"""Parameters of a sweep, as Python writes them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def loguniform(low: float, high: float) -> dict[str, Any]:
    """Return a range that is sampled on a log scale, such as `loguniform(1e-5, 0.1)` for a learning rate.

    If both bounds are integers, so are the values.
    """
    if isinstance(low, int) and isinstance(high, int):
        return {"distribution": "q_log_uniform_values", "min": low, "max": high, "q": 1}
    return {"distribution": "log_uniform_values", "min": float(low), "max": float(high)}


def space(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Write parameters as a sweep file does: a tuple is a range, a list has the values, anything else is one value."""
    return {name: _parameter(name, value) for name, value in parameters.items()}


def _parameter(name: str, value: Any) -> dict[str, Any]:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, tuple):
        if len(value) != 2 or not all(isinstance(v, (int, float)) for v in value):
            raise TypeError(f"{name}: a tuple is a range, such as (0.1, 0.9): write a list for the values {value!r}")
        low, high = value
        return {"min": low, "max": high} if isinstance(low, int) and isinstance(high, int) else _real(low, high)
    if hasattr(value, "tolist"):  # an array or a number of NumPy
        value = value.tolist()
    return {"values": list(value)} if isinstance(value, (list, range)) else {"value": value}


def _real(low: float, high: float) -> dict[str, Any]:
    return {"min": float(low), "max": float(high)}
