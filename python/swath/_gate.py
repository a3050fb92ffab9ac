"""Keeps the trials of `swath.optimize` in step with the study, if they run on the caller's machine.

In Optuna, the next trial starts only after the callbacks, which may stop the study, enqueue a trial, or copy a file
that the next trial overwrites. So a trial asks for a ticket, and waits. The ticket has its number and its fixed
parameters. The two sides exchange files in a directory of the swath home.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import sys
import time
from pathlib import Path
from typing import Any, TypedDict

from . import _record

POLL_SECONDS = 0.005  # seconds
_POLLS_UNTIL_NOTE = 6000


class StudyInfo(TypedDict):
    """What a trial knows about its study."""

    name: str
    user_attrs: dict[str, Any]


class Ticket(TypedDict, total=False):
    """What a trial must know before it starts."""

    number: int  # in the study
    fixed: dict[str, Any]  # parameters that the search does not choose
    user_attrs: dict[str, Any]
    system_attrs: dict[str, Any]
    study: StudyInfo


class TicketPlan(TypedDict):
    """The tickets of all trials, for workers that cannot reach the gate."""

    study: StudyInfo
    tickets: list[Ticket]  # by index
    next: int  # the number of the first trial after those


def ticket_plan_file(trial_script: str, sweep_name: str) -> Path:
    """Return the file that has all tickets of a sweep that began with a gate, and then moved to a coordinator.

    It is beside the saved objective, so it is copied to the workers.
    """
    return Path(trial_script).with_name(f"plan-{hashlib.sha256(sweep_name.encode()).hexdigest()[:16]}.json")


class Gate:
    """The files of one sweep."""

    def __init__(self, root: str, sweep: str) -> None:
        """Take the directory of all gates, and the sweep's name."""
        self.directory = Path(root, hashlib.sha256(sweep.encode()).hexdigest()[:16])
        self.history = self.directory / "history"  # the ended trials of the study, one record per line

    def wait_for_ticket(self, trial_index: int, plan_file: Path) -> Ticket | None:
        """In a trial, ask for its ticket and return it. Return `None` once a plan replaces the gate."""
        ticket, polls = self.directory / f"{trial_index}.ticket", 0
        while not plan_file.exists():
            if ticket.exists():
                granted: Ticket = json.loads(ticket.read_text(encoding="utf-8"))
                return granted
            if self.directory.is_dir():  # asking again reaches a call that resumes the sweep
                (self.directory / f"{trial_index}.request").touch()
            if (polls := polls + 1) == _POLLS_UNTIL_NOTE:
                print("waiting for swath.optimize; if that call has ended, repeat it", file=sys.stderr)
            time.sleep(POLL_SECONDS if polls < _POLLS_UNTIL_NOTE else 1)
        return None

    def hand_over_record(self, trial_index: int, record_file: Path) -> None:
        """In a trial, hand over its complete record, which is faster than downloading it."""
        if self.directory.is_dir():
            self._write_atomically(f"{trial_index}.record", record_file.read_text(encoding="utf-8"))

    def grant_ticket(self, trial_index: int, ticket: Ticket) -> None:
        """Let a trial start."""
        self._write_atomically(f"{trial_index}.ticket", json.dumps(ticket))

    def trials_with_file(self, suffix: str) -> list[int]:
        """Return the trials that have a file with a suffix: a `request` or a `record`."""
        return sorted(int(name.partition(".")[0]) for name in os.listdir(self.directory) if name.endswith("." + suffix))

    def pop_record(self, trial_index: int) -> _record.TrialRecord:
        """Return the record that a trial has handed over, and remove it."""
        file = self.directory / f"{trial_index}.record"
        record = _record.parse(file.read_text(encoding="utf-8"))
        file.unlink()
        return record

    def remove_files(self, trial_index: int, *suffixes: str) -> None:
        """Remove files of a trial."""
        for suffix in suffixes:
            with contextlib.suppress(FileNotFoundError, PermissionError):  # on Windows, the trial may have it open
                (self.directory / f"{trial_index}.{suffix}").unlink()

    def _write_atomically(self, name: str, text: str) -> None:
        part = self.directory / f"{name}.part"
        part.write_text(text, encoding="utf-8")
        part.replace(self.directory / name)
