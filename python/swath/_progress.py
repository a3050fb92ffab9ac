"""The progress of a sweep: a line in a terminal or in a notebook, and now and then a line in a log."""

from __future__ import annotations

import html
import os
import re
import shutil
import sys
import time
from collections.abc import Callable
from typing import Any

from ._program import Error
from ._warnings import warn


def interactive() -> bool:
    """Report whether a person types the commands, in a notebook or in a console."""
    return hasattr(sys, "ps1") or _shell() is not None


def _shell() -> Any:
    return sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None


def _notebook() -> bool:
    return hasattr(_shell(), "kernel")


class Progress:
    """Shows the events of `swath run --json`."""

    INTERVAL = 60.0  # seconds between the lines of a log
    QUIET = 5.0  # seconds for which a traceback waits, because it is part of the exception if all trials fail
    TRACEBACK_LINES = 60

    def __init__(self, metric: str, logs: Callable[[dict[str, Any], int], str], reads_warnings: bool) -> None:
        """Take the objective's name, a function that returns a trial's log, and whether trials may print warnings."""
        self.error = self.traceback = ""  # of the first trial that failed
        self.last: dict[str, Any] = {}
        self._metric, self._page, self._logs = metric, "", logs
        self._best: dict[str, Any] = {}
        self._left = 0.0  # seconds
        self._began = self._told = time.monotonic()
        self._cell: Any = None  # the output of a notebook's cell
        self._failed: int | None = None  # the first failed trial, until its traceback is shown
        self._completed: int | None = None  # the first completed trial
        self._reads_warnings = reads_warnings
        self._warned: set[str] = set()

    def warn(self, text: str) -> None:
        """Issue a warning about a trial, unless another trial had the same one."""
        if text not in self._warned:
            self._warned.add(text)
            warn(text)

    def update(self, event: dict[str, Any]) -> None:
        """Take an event, and show it."""
        self.last = event
        self._page = event.get("page") or self._page
        self._best = event.get("best") or self._best
        if event["event"] == "progress":
            self._left = event.get("left_s", 0.0)
        self._metric = self._metric or (event.get("read_from") or {}).get("metric", "")
        trial = event.get("trial") or {}
        if trial.get("state") == "failed" and not self.error:
            self.error = f"trial {trial['index']} failed: {event.get('error') or event.get('class', '')}"
            self._failed = trial["index"]
        if self._completed is None and event.get("class") == "ok":
            self._completed = trial.get("index")
        if event["event"] != "end" and time.monotonic() > self._began + self.QUIET:
            self._read_logs(end=False)
        self._show(end=event["event"] == "end")

    def _read_logs(self, end: bool) -> None:
        """Show the first traceback, and the warnings of the first completed trial."""
        try:
            if self._failed is not None:
                _, found, rest = self._logs(self.last, self._failed).partition("Traceback (most recent call last)")
                hint = f"hint: swath.sweep({self.last['name']!r}).logs({self._failed}) returns the trial's output\n"
                hint = self.data_hint + hint
                self.traceback = "".join((found + rest).splitlines(True)[-self.TRACEBACK_LINES :]) + hint
                self._failed = None
                if not (end and self.hopeless):
                    self.note("\n" * (sys.stderr.isatty() and not end) + f"{self.error}\n{self.traceback}")
            if self._reads_warnings and self._completed is not None:
                log, self._reads_warnings = self._logs(self.last, self._completed), False
                for text in re.findall("swath warning: (.*)", log):
                    self.warn(text)
        except Error:  # the sweep is just ending, and close tries again
            pass

    @property
    def data_hint(self) -> str:
        """A line of advice if the first failed trial lacked a file that the caller has. A worker cannot know that."""
        found = re.search(r"No such file or directory: '([^']+)'", self.error)
        if not found or os.path.isabs(found[1]) or found[1].startswith("..") or not os.path.exists(found[1]):
            return ""
        top = os.path.normpath(found[1]).split(os.sep)[0]
        return f"hint: {found[1]} exists here; to send it to workers on other machines, pass data={top!r}\n"

    def note_connection(self, line: str) -> None:
        """Show that the connection was lost or restored, in place of the progress line."""
        self.note("\r\x1b[K" * (sys.stderr.isatty() and not _notebook()) + line)

    @property
    def hopeless(self) -> bool:
        """Report whether all trials failed."""
        return bool(self.last) and 0 < self.last["failed"] == _ended(self.last)

    def close(self) -> None:
        """Complete the output, even if the sweep has not ended."""
        if self.last and self.last["event"] != "end":
            self._show(end=True)
        self._read_logs(end=True)

    @staticmethod
    def note(text: str) -> None:
        """Show what the program says beside its events. A notebook would frame standard error as an error."""
        (sys.stdout if _notebook() else sys.stderr).write(text)

    def _line(self) -> str:
        event = self.last
        total = f" of {event['total']}" if event["total"] > 0 else ""
        parts = [f"{event['name']}: {_ended(event)}{total} trials"]
        parts += [f"{event[key]} {key}" for key in ("running", "failed", "cancelled", "reused") if event[key]]
        if event["state"] == "paused":
            parts.append("paused: " + event.get("reason", ""))
        if self._left and event["event"] != "end":
            parts.append(f"about {_duration(self._left)} left")
        line = ", ".join(parts)
        if self._best:
            settings = ", ".join(f"{name}={short(value) or value}" for name, value in self._best["params"].items())
            values = self._best.get("best") or {}
            value = values.get(self._metric)
            if self._metric == "value_0" and "value_1" in values:  # with several directions, no single trial is best
                both = ", ".join(f"{name} {short(v)}" for name, v in values.items() if name.startswith("value_"))
                line += f"; one of the best trade-offs is {both} with {settings}"
            elif value not in (None, "NaN"):
                line += f"; best {self._metric} {short(value)} with {settings}"
        elif event["event"] == "end" and event["finished"] and self._metric:
            line += f"; no trial has a value of {self._metric}"
        return line

    def _show(self, end: bool) -> None:
        line, now = self._line(), time.monotonic()
        if _notebook():
            if end or self._cell is None or now > self._told + 0.2:
                self._told = now
                self._display(line, end)
        elif sys.stderr.isatty():
            width = shutil.get_terminal_size().columns - 1
            sys.stderr.write(f"\r\x1b[K{line if end else line[:width]}" + "\n" * end)
            sys.stderr.flush()
        elif end or now > self._told + self.INTERVAL:
            self._told = now
            sys.stderr.write(line + "\n")

    def _display(self, line: str, end: bool) -> None:
        from IPython.display import HTML, display

        text = html.escape(line)
        if self._page and not end:  # the page ends with the sweep
            text += f' · <a href="{html.escape(self._page)}" target="_blank">all trials</a>'
        shown = HTML(text)
        if self._cell is None:
            self._cell = display(shown, display_id=True)
        else:
            self._cell.update(shown)


def table(title: str, rows: list[dict[str, Any]], names: list[str]) -> str:
    """Return trials as a table for notebooks."""
    head = "".join(f"<th>{html.escape(name)}</th>" for name in names)
    cells = ("".join(f"<td>{html.escape(short(row.get(name)))}</td>" for name in names) for row in rows)
    body = "".join(f"<tr>{line}</tr>" for line in cells)
    return f"<p>{html.escape(title)}</p><table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>"


def short(value: Any) -> str:
    """Return a value with four digits, as a table shows it."""
    return f"{value:.4g}" if isinstance(value, float) else "" if value is None else str(value)


def _ended(event: dict[str, Any]) -> int:
    return int(event["finished"] + event["failed"] + event["cancelled"])


def _duration(seconds: float) -> str:
    minutes = round(seconds / 60)
    if seconds < 100:
        return f"{seconds:.0f} s"
    return f"{minutes} min" if minutes < 100 else f"{minutes / 60:.1f} h"
