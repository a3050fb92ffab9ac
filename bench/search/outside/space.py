"""The search spaces of the tasks, and the directory of their data."""

from __future__ import annotations

import math
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Params = dict[str, Any]
Metrics = dict[str, float]


def data(*path: str) -> Path:
    """Return the path of a data file; tasks.py lists them."""
    return Path(os.environ["SEARCH_DATA"], *path)


@dataclass
class Parameter:
    """A range or a list of values. It exists only if each parameter in `when` has one of the given values."""

    name: str
    low: float = 0
    high: float = 0
    log: bool = False
    integer: bool = False
    values: list[Any] = field(default_factory=list)
    when: dict[str, list[str]] = field(default_factory=dict)

    def exists(self, params: Params) -> bool:
        """Return whether a configuration has this parameter."""
        return all(params.get(parent) in values for parent, values in self.when.items())

    def draw(self, rng: Any) -> Any:
        """Draw a value from the range as it is declared."""
        if self.values:
            return self.values[rng.integers(len(self.values))]
        if self.log:
            value = math.exp(rng.uniform(math.log(self.low), math.log(self.high)))
        else:
            value = rng.uniform(self.low, self.high)
        return round(value) if self.integer else value
