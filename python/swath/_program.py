"""Finds and runs the swath binary."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterator, Mapping, Sequence

from ._events import ErrorEvent

HomeOrCoordinator = Mapping[str, str]  # the values of --home and --coordinator, if the caller passed them
StdoutAndStderr = tuple[str, str]


class Error(RuntimeError):
    """Raised when a swath command fails. The message is the command's error message."""

    _event: ErrorEvent = ErrorEvent()  # its kind is stable, unlike the message


def find_binary() -> str:
    """Return the path of the binary that was installed with this module, or else of the one on the PATH."""
    name = "swath.exe" if os.name == "nt" else "swath"
    schemes = [None, "nt_user" if os.name == "nt" else "posix_user"]
    for scheme in schemes:
        directory = sysconfig.get_path("scripts", scheme) if scheme else sysconfig.get_path("scripts")
        if os.path.isfile(os.path.join(directory, name)):
            return os.path.join(directory, name)
    found = shutil.which(name)
    if found is None:
        raise Error("cannot find the program swath in this Python environment or on the PATH: install it with pip")
    return found


def run_binary_forwarding_stderr(args: Sequence[str], stdin: str = "", cwd: str | None = None) -> Iterator[str]:
    """Run the binary, pass on its standard error, and return the lines of its standard output."""
    stdout, stderr = run_binary(args, stdin, cwd)
    sys.stderr.write(stderr)
    # Not splitlines: strings in the output may contain line separators other than a line feed.
    return (line for line in stdout.split("\n") if line)


def run_binary(args: Sequence[str], stdin: str = "", cwd: str | None = None) -> StdoutAndStderr:
    """Run the binary, and return its standard output and standard error. Raise `Error` if it fails."""
    done = subprocess.run(
        [find_binary(), *args],
        capture_output=True,
        encoding="utf-8",
        input=stdin,
        cwd=cwd,
        env=environ_with_active_python(),
        check=False,
    )
    if done.returncode != 0:
        last = done.stdout.rstrip("\n").rpartition("\n")[2]
        try:
            event: ErrorEvent = json.loads(last) if "--json" in args else {}
        except ValueError:  # the binary was killed
            event = {}
        raise command_error(done.stderr, done.returncode, event)
    return done.stdout, done.stderr


def environ_with_active_python() -> dict[str, str]:
    """Return the variables with which this Python's environment is active, as after its script `activate`."""
    directory, search_path = os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)
    if os.path.dirname(shutil.which("python3") or "") != directory:
        search_path = directory + os.pathsep + search_path
    active = {"VIRTUAL_ENV": sys.prefix} if sys.prefix != sys.base_prefix else {}
    return {**os.environ, **active, "PATH": search_path}


def command_error(stderr: str, exit_code: int, event: ErrorEvent) -> Error:
    """Return the exception for a failed command, from its standard error, its exit code and its error event."""
    error = Error(
        stderr.strip().removeprefix("swath: ").removeprefix("error: ") or f"swath ended with exit code {exit_code}"
    )
    error._event = event
    return error
