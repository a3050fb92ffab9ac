"""Finds and runs the program."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterator, Mapping, Sequence
from typing import Any


class Error(RuntimeError):
    """Raised when a swath command fails. The message is the command's error message."""

    _event: Mapping[str, Any] = {}  # the error event of --json, whose kind is stable, unlike the message


def find() -> str:
    """Return the path of the program that was installed with this module, or else of the program on the PATH."""
    name = "swath.exe" if os.name == "nt" else "swath"
    schemes = [None, "nt_user" if os.name == "nt" else "posix_user"]
    for scheme in schemes:
        folder = sysconfig.get_path("scripts", scheme) if scheme else sysconfig.get_path("scripts")
        if os.path.isfile(os.path.join(folder, name)):
            return os.path.join(folder, name)
    found = shutil.which(name)
    if found is None:
        raise Error("cannot find the program swath in this Python environment or on the PATH: install it with pip")
    return found


def lines(args: Sequence[str], text: str = "", folder: str | None = None) -> Iterator[str]:
    """Run the program and return the lines of its answer. Its notes are printed on standard error."""
    said, notes = answer(args, text, folder)
    sys.stderr.write(notes)
    # Not splitlines: texts in the answer may contain other line separators than a line feed.
    return (line for line in said.split("\n") if line)


def answer(args: Sequence[str], text: str = "", folder: str | None = None) -> tuple[str, str]:
    """Run the program with a text as its input. Return its answer, and its notes for people."""
    done = subprocess.run(
        [find(), *args], capture_output=True, encoding="utf-8", input=text, cwd=folder, env=environment(), check=False
    )
    if done.returncode != 0:
        last = done.stdout.rstrip("\n").rpartition("\n")[2]
        try:
            event = json.loads(last) if "--json" in args else {}
        except ValueError:  # the program was killed
            event = {}
        raise failure(done.stderr, done.returncode, event)
    return done.stdout, done.stderr


def environment() -> dict[str, str]:
    """Return the variables with which this Python's environment is active, as after its script `activate`."""
    folder, search = os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)
    if os.path.dirname(shutil.which("python3") or "") != folder:
        search = folder + os.pathsep + search
    active = {"VIRTUAL_ENV": sys.prefix} if sys.prefix != sys.base_prefix else {}
    return {**os.environ, **active, "PATH": search}


def failure(notes: str, code: int, event: Mapping[str, Any]) -> Error:
    """Return the exception for a failed command, from its standard error, its exit code and its error event."""
    error = Error(notes.strip().removeprefix("swath: ").removeprefix("error: ") or f"swath ended with exit code {code}")
    error._event = event
    return error
