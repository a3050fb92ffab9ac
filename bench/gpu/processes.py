"""Runs programs with a log and a deadline. A deadline is a value of time.monotonic()."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

STARTED = time.monotonic()
POLL_SECONDS = 0.01
GRACE_SECONDS = 4

Self = TypeVar("Self", bound="Process")


class Failure(Exception):
    """A measurement has no result. The message is short enough for a cell of the table."""


class Timeout(Failure):
    """A deadline has passed."""


def say(text: str) -> None:
    """Prints progress to the standard error, with the seconds since the start."""
    print(f"[{time.monotonic() - STARTED:3.0f} s] {text}", file=sys.stderr, flush=True)


class Process:
    """A program in a process group of its own, whose output goes to a log. Leaving `with` ends the group."""

    def __init__(self, command: Sequence[str | Path], log: Path, deadline: float, cwd: Path | None = None) -> None:
        """Starts the program, unless the deadline has passed."""
        if time.monotonic() >= deadline:
            raise Timeout("no time left")
        self.log, self.deadline = log, deadline
        with log.open("w") as output:
            self.child = subprocess.Popen(
                command, cwd=cwd, stdin=subprocess.PIPE, stdout=output, stderr=output, bufsize=0, start_new_session=True
            )

    def __enter__(self: Self) -> Self:
        """Returns the process."""
        return self

    def __exit__(self, *_: object) -> None:
        """Ends the process."""
        self.stop()

    def stop(self) -> None:
        """Ends the process and its group. swath gets time to stop its trials, which have other groups."""
        if self.child.poll() is not None:
            return
        for number in (signal.SIGTERM, signal.SIGKILL):
            with suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(self.child.pid, number)
                self.child.wait(GRACE_SECONDS)

    def output(self) -> str:
        """Returns the output so far."""
        return self.log.read_text(errors="replace")

    def records(self) -> list[dict[str, Any]]:
        """Returns the complete lines of the output that are JSON objects."""
        lines = self.output().split("\n")[:-1]
        return [json.loads(line) for line in lines if line.startswith('{"')]

    def show_end(self) -> None:
        """Prints the end of the output."""
        say(f"{self.log.name} ends with:\n{self.output()[-600:].rstrip()}")

    def wait(self) -> None:
        """Waits for the program to succeed."""
        while self.child.poll() is None:
            if time.monotonic() >= self.deadline:
                self.show_end()
                raise Timeout("time limit")
            time.sleep(POLL_SECONDS)
        if self.child.returncode != 0:
            self.show_end()
            raise Failure(f"exit status {self.child.returncode}")


def run(command: Sequence[str | Path], log: Path, deadline: float, cwd: Path | None = None) -> Process:
    """Runs a program to its successful end."""
    with Process(command, log, deadline, cwd) as process:
        process.wait()
    return process
