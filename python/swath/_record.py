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
from typing import Any

from ._choices import scalar
from ._program import Error, answer

NAME = "optuna-trial.jsonl"
TAG = "swath:type"  # marks a value that plain JSON would change
Record = dict[str, Any]


def path() -> Path | None:
    """Return the record's file in the running trial. A probe has none."""
    directory = os.environ.get("SWATH_ARTIFACT_DIR")
    return Path(directory, NAME) if directory else None


def append(**part: Any) -> None:
    """Add to the record of the running trial."""
    if file := path():
        with open(file, "ab") as f:
            f.write(json.dumps(part).encode() + b"\n")


def parse(text: str) -> Record:
    """Merge the lines of a record, except for an incomplete last one."""
    record: Record = {}
    for line in text.split("\n")[:-1]:
        for key, value in json.loads(line).items():
            if isinstance(value, dict):
                record.setdefault(key, {}).update(value)
            else:
                record[key] = value
    return record


def fetch(sweep: str, indices: Sequence[int], flags: Sequence[str]) -> dict[int, Record]:
    """Download the records of some trials. A trial without one gets an empty record."""
    owner = f"{sweep}/{indices[0]}" if len(indices) == 1 else sweep
    listed = map(json.loads, answer(["artifacts", "--json", *flags, "--", owner])[0].split("\n")[:-1])
    present = {file["index"] for file in listed if file.get("name") == NAME}
    records: dict[int, Record] = {index: {} for index in indices}
    for index in present.intersection(indices):
        with tempfile.TemporaryDirectory() as out:
            try:
                answer(["artifacts", "get", f"--out={out}", *flags, "--", f"{sweep}/{index}", NAME])
            except Error as err:
                raise Error(f"cannot read the record of trial {index}: {err}") from None
            records[index] = parse(Path(out, NAME).read_text(encoding="utf-8"))
    return records


def encode(value: Any, lenient: bool = False) -> Any:
    """Convert data to JSON. Any other object raises `TypeError`, or becomes its `repr` if `lenient` is true."""
    value = scalar(value)
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, list):
        return [encode(item, lenient) for item in value]
    if isinstance(value, Mapping):
        if all(isinstance(key, str) and key != TAG for key in value):
            return {key: encode(item, lenient) for key, item in value.items()}
        return {TAG: "dict", "value": [encode(list(pair), lenient) for pair in value.items()]}
    if isinstance(value, (tuple, set)):
        return {TAG: "tuple" if isinstance(value, tuple) else "set", "value": encode(list(value), lenient)}
    if isinstance(value, PurePath):
        return {TAG: "path", "value": str(value)}
    if isinstance(value, datetime.datetime):
        return {TAG: "datetime", "value": value.isoformat()}
    if type(value).__module__ == "numpy" and type(value).__name__ == "ndarray" and value.dtype.kind in "biufU":
        return {TAG: "array", "value": [value.tolist(), value.dtype.str]}
    if lenient:
        return repr(value)
    raise TypeError(f"{type(value).__name__} is not JSON data")


def decode(value: Any) -> Any:
    """Undo `encode`."""
    if isinstance(value, list):
        return [decode(item) for item in value]
    if not isinstance(value, dict):
        return value
    if TAG not in value:
        return {key: decode(item) for key, item in value.items()}
    kinds: dict[str, Any] = {"dict": dict, "tuple": tuple, "set": set, "path": Path, "array": _array}
    kinds["datetime"] = datetime.datetime.fromisoformat
    return kinds[value[TAG]](decode(value["value"]))


def _array(value: list[Any]) -> Any:
    import numpy

    return numpy.array(*value)
