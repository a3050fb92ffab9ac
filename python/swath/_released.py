"""Resumes the sweeps of earlier releases, which pickled differently and read an objective's ranges from its source."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, cast

from ._manifest import FunctionManifest, ObjectiveSettings
from ._program import Error, run_binary

HASHED_KEYS = ("name", "metric", "takes", "python", "cwd")  # of the manifest, in those releases


def find_legacy_function_dir(
    manifest: FunctionManifest, digest: Callable[[FunctionManifest], str], home: Path
) -> Path | None:
    """Return the directory in which an earlier release saved the same function."""
    old = cast(FunctionManifest, {key: dict(manifest)[key] for key in HASHED_KEYS})
    start = json.dumps(old)[:-1] + ', "path": '
    for file in home.glob("functions/*/how.json"):
        with open(file, encoding="utf-8") as f:
            if f.read(len(start)) == start:  # only then is pickling twice worth its time
                function_dir = home / "functions" / digest(old)
                return function_dir if (function_dir / "trial.py").exists() else None
    return None


def spec_keys_of_unfinished_sweep(function_dir: Path, trials: int | None, home: Path) -> dict[str, Any] | None:
    """Return the keys that were read from the source, for the latest sweep of a function that has trials left."""
    try:
        listed = run_binary(["ls", "--json", f"--home={home}"])[0]
        for sweep in sorted(map(json.loads, listed.splitlines()), key=lambda s: str(s["created"]), reverse=True):
            done = sweep["state"] == "finished" and not sweep["failed"] and (trials or 0) <= sweep["total"]
            if done or sweep["state"] == "cancelled":
                continue
            source = run_binary(["status", "--source", f"--home={home}", "--", sweep["id"]])[0]
            if json.dumps(str(function_dir / "trial.py")) in source:
                # swath may have appended a key in YAML, so the file as a whole need not be JSON.
                found = {key: source.partition(f'"{key}": ')[2] for key in ("parameters", "early_terminate")}
                return {key: json.JSONDecoder().raw_decode(rest)[0] for key, rest in found.items() if rest}
    except (Error, ValueError):  # the home has no sweeps, or the sweep file was rewritten
        pass
    return None


def settings_for_declared_space(params: Mapping[str, Any]) -> ObjectiveSettings:
    """Return the settings of an objective whose sweep file declares all of its parameters."""
    return {"declared": list(params), "closed": True, "prunes": True, "goals": ["minimize"]}


def legacy_choice_labels(choices: Iterable[Any]) -> list[Any]:
    """Return choices as such a sweep file has them: functions and classes by name, and other objects as text."""
    plain: list[Any] = []
    for choice in choices:
        choice = choice.item() if getattr(choice, "shape", None) == () else choice
        if not isinstance(choice, (str, int, float)):
            text = choice = getattr(choice, "__name__", "") or re.sub(" at 0x[0-9a-f]+", "", str(choice))
            while choice in plain:
                choice = f"{text} {len(plain) + 1}"
        plain.append(choice)
    return plain
