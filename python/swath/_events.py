"""The objects that the binary prints with --json, with the keys that this package reads: see results/apijson."""

from __future__ import annotations

from typing import Any, TypedDict

TrialRow = dict[str, Any]  # its keys depend on the query


class SweepStatus(TypedDict, total=False):
    """The output of `swath status`."""

    id: str
    name: str
    state: str
    reason: str
    outage: dict[str, str]
    interrupted: bool
    objective: Any
    read_from: dict[str, str]
    total: int
    running: int
    finished: int
    failed: int
    cancelled: int
    reused: int
    warnings: list[dict[str, str]]


class ProgressEvent(SweepStatus, total=False):
    """A line of `swath run` or `swath watch`."""

    event: str
    page: str  # the dashboard's URL
    left_s: float
    best: TrialRow
    mixed_results: bool
    trial: TrialRow
    error: str


class ErrorEvent(TypedDict, total=False):
    """The last line of a command that failed."""

    kind: str
    exit_code: int
    parameters: list[str]
    warnings: list[Any]


class Winner(TypedDict, total=False):
    """A line of `swath best`."""

    best_trial: int
    params: dict[str, Any]
    goals: Any
