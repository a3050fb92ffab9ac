"""The content of how.json, which tells a trial how to call a saved function.

The keys and their order are part of the function's digest. If they change, interrupted sweeps are not resumed.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, TypedDict

from ._choices import ChoiceTable


class ObjectiveSettings(TypedDict, total=False):
    """What the trials of an Optuna objective know about their sweep."""

    declared: list[str]  # the parameters that the sweep file declares
    goals: list[str]
    prunes: bool  # even before the objective calls should_prune
    grid: bool
    seed: int
    repetitions: int  # trials per configuration
    include: list[dict[str, Any]]
    probed: list[str]  # the parameters whose ranges a probe has found
    closed: bool  # suggesting an undeclared parameter is an error


class FunctionManifest(TypedDict, total=False):
    """Describes a saved function. Earlier releases wrote fewer keys."""

    name: str
    metric: str
    takes: list[str] | str  # keyword arguments, "any" keyword, "all" parameters as one object, or a "trial"
    python: Sequence[int]  # the major and minor version
    cwd: str
    metrics: list[str]  # one for each returned value
    objective: ObjectiveSettings
    # The digest does not cover the remaining keys.
    path: list[str]  # the caller's sys.path
    sources: dict[str, str]  # by file name, for tracebacks
    choices: ChoiceTable  # with labels in place of objects
    files: list[str]  # the data files that the function names
