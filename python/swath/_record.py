"""The record of an Optuna trial: what it set, suggested and reported, beyond the numbers that swath stores.

A record is an artifact of JSON lines. Each line is a part of one object, so a trial that crashes keeps what it wrote.
It may come from another machine, so reading it never runs code.
"""

from __future__ import annotations

import datetime
import json
import os
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePath
from typing import Any, TypedDict, cast

from ._choices import unwrap_numpy
from ._program import Error, run_binary

FILE_NAME = "optuna-trial.jsonl"
TYPE_TAG = "swath:type"  # marks a value that plain JSON would change


class ParameterRecord(TypedDict, total=False):
    """A suggested value, with its choices or its range."""

    value: float  # for a choice, its position
    choices: list[Any]
    integer: bool
    low: float
    high: float
    step: float | None
    log: bool


class ErrorRecord(TypedDict, total=False):
    """An exception of the objective."""

    types: list[list[str]]  # the module and the name of its class, and of each base class
    args: list[Any]
    message: str
    traceback: str
    caught: bool  # the argument `catch` covers it


class TrialRecord(TypedDict, total=False):
    """The merged lines of a record."""

    number: int
    state: str
    values: list[float] | None
    started: float | None
    ended: float | None
    params: dict[str, ParameterRecord]
    intermediate: dict[str, float]  # by step
    user_attrs: dict[str, Any]
    system_attrs: dict[str, Any]
    study_attrs: dict[str, Any]
    added: dict[str, TrialRecord]  # the trials that the objective added or enqueued
    warnings: dict[str, bool]  # the keys are the messages
    error: ErrorRecord | None
    unusable: bool  # the objective returned an invalid result
    stop: bool  # the objective called study.stop
    obeyed: bool  # should_prune returned swath's decision to stop


def current_record_file() -> Path | None:
    """Return the record's file in the running trial. A probe has none."""
    directory = os.environ.get("SWATH_ARTIFACT_DIR")
    return Path(directory, FILE_NAME) if directory else None


def append(**fields: Any) -> None:
    """Add to the record of the running trial."""
    if file := current_record_file():
        with open(file, "ab") as f:
            f.write(json.dumps(fields).encode() + b"\n")


def parse(text: str) -> TrialRecord:
    """Merge the lines of a record, except for an incomplete last one."""
    record: dict[str, Any] = {}
    for line in text.split("\n")[:-1]:
        for key, value in json.loads(line).items():
            if isinstance(value, dict):
                record.setdefault(key, {}).update(value)
            else:
                record[key] = value
    return cast(TrialRecord, record)


def download(sweep_id: str, indices: Sequence[int], connection_flags: Sequence[str]) -> dict[int, TrialRecord]:
    """Download the records of some trials. A trial without one gets an empty record."""
    owner = f"{sweep_id}/{indices[0]}" if len(indices) == 1 else sweep_id
    listed = map(json.loads, run_binary(["artifacts", "--json", *connection_flags, "--", owner])[0].split("\n")[:-1])
    present = {file["index"] for file in listed if file.get("name") == FILE_NAME}
    records: dict[int, TrialRecord] = {index: {} for index in indices}
    for index in present.intersection(indices):
        with tempfile.TemporaryDirectory() as out:
            try:
                run_binary(
                    ["artifacts", "get", f"--out={out}", *connection_flags, "--", f"{sweep_id}/{index}", FILE_NAME]
                )
            except Error as err:
                raise Error(f"cannot read the record of trial {index}: {err}") from None
            records[index] = parse(Path(out, FILE_NAME).read_text(encoding="utf-8"))
    return records


def to_tagged_json(value: Any, repr_fallback: bool = False) -> Any:
    """Convert data to JSON. Any other object raises `TypeError`, or becomes its `repr` if `repr_fallback` is true."""
    value = unwrap_numpy(value)
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, list):
        return [to_tagged_json(item, repr_fallback) for item in value]
    if isinstance(value, Mapping):
        if all(isinstance(key, str) and key != TYPE_TAG for key in value):
            return {key: to_tagged_json(item, repr_fallback) for key, item in value.items()}
        return {TYPE_TAG: "dict", "value": [to_tagged_json(list(pair), repr_fallback) for pair in value.items()]}
    if isinstance(value, (tuple, set)):
        return {
            TYPE_TAG: "tuple" if isinstance(value, tuple) else "set",
            "value": to_tagged_json(list(value), repr_fallback),
        }
    if isinstance(value, PurePath):
        return {TYPE_TAG: "path", "value": str(value)}
    if isinstance(value, datetime.datetime):
        return {TYPE_TAG: "datetime", "value": value.isoformat()}
    if type(value).__module__ == "numpy" and type(value).__name__ == "ndarray" and value.dtype.kind in "biufU":
        return {TYPE_TAG: "array", "value": [value.tolist(), value.dtype.str]}
    if repr_fallback:
        return repr(value)
    raise TypeError(f"{type(value).__name__} is not JSON data")


def from_tagged_json(value: Any) -> Any:
    """Undo `to_tagged_json`."""
    if isinstance(value, list):
        return [from_tagged_json(item) for item in value]
    if not isinstance(value, dict):
        return value
    if TYPE_TAG not in value:
        return {key: from_tagged_json(item) for key, item in value.items()}
    kinds: dict[str, Any] = {"dict": dict, "tuple": tuple, "set": set, "path": Path, "array": _to_numpy_array}
    kinds["datetime"] = datetime.datetime.fromisoformat
    return kinds[value[TYPE_TAG]](from_tagged_json(value["value"]))


def _to_numpy_array(items_and_dtype: list[Any]) -> Any:
    import numpy

    return numpy.array(*items_and_dtype)
