"""The progress of a sweep: a line in a terminal or in a notebook, or a periodic line in a log."""

from __future__ import annotations

import html
import os
import re
import shutil
import sys
import time
from collections.abc import Callable
from typing import Any

from ._events import ProgressEvent, TrialRow
from ._program import Error
from ._warnings import warn


def is_repl_or_notebook() -> bool:
    """Report whether a user types the commands, in a notebook or in a console."""
    return hasattr(sys, "ps1") or _ipython_shell() is not None


def _ipython_shell() -> Any:
    return sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None


def _in_notebook() -> bool:
    return hasattr(_ipython_shell(), "kernel")


class Progress:
    """Shows the events of `swath run --json`."""

    INTERVAL = 60.0  # seconds between the lines of a log
    TRACEBACK_DELAY = 5.0  # seconds; the traceback is part of the exception if all trials fail
    TRACEBACK_LINES = 60

    def __init__(self, metric: str, read_trial_log: Callable[[ProgressEvent, int], str], reads_warnings: bool) -> None:
        """Take the objective's name, a function that returns a trial's log, and whether trials may print warnings."""
        self.error = self.traceback = ""  # of the first trial that failed
        self.last: ProgressEvent = {}
        self._metric, self._dashboard_url, self._logs = metric, "", read_trial_log
        self._best: TrialRow = {}
        self._seconds_left = 0.0
        self._began = self._shown_at = time.monotonic()
        self._cell: Any = None  # the output of a notebook's cell
        self._failed: int | None = None  # the first failed trial, until its traceback is shown
        self._completed: int | None = None  # the first completed trial
        self._reads_warnings = reads_warnings
        self._warned: set[str] = set()

    def warn_once(self, text: str) -> None:
        """Issue a warning about a trial, unless another trial had the same one."""
        if text not in self._warned:
            self._warned.add(text)
            warn(text)

    def update(self, event: ProgressEvent) -> None:
        """Take an event, and show it."""
        self.last = event
        self._dashboard_url = event.get("page") or self._dashboard_url
        self._best = {} if event.get("mixed_results") else event.get("best") or self._best
        if event["event"] == "progress":
            self._seconds_left = event.get("left_s", 0.0)
        self._metric = self._metric or (event.get("read_from") or {}).get("metric", "")
        trial = event.get("trial") or {}
        if trial.get("state") == "failed" and not self.error:
            self.error = f"trial {trial['index']} failed: {event.get('error') or event.get('class', '')}"
            self._failed = trial["index"]
        if self._completed is None and event.get("class") == "ok":
            self._completed = trial.get("index")
        if event["event"] != "end" and time.monotonic() > self._began + self.TRACEBACK_DELAY:
            self._show_traceback_and_warnings(is_final=False)
        self._show_status_line(is_final=event["event"] == "end")

    def _show_traceback_and_warnings(self, is_final: bool) -> None:
        """Show the first traceback, and the warnings of the first completed trial."""
        try:
            if self._failed is not None:
                _, found, rest = self._logs(self.last, self._failed).partition("Traceback (most recent call last)")
                hint = f"hint: swath.sweep({self.last['name']!r}).logs({self._failed}) returns the trial's output\n"
                hint = self.missing_data_hint + hint
                self.traceback = "".join((found + rest).splitlines(True)[-self.TRACEBACK_LINES :]) + hint
                self._failed = None
                if not (is_final and self.all_trials_failed):
                    self.print_note("\n" * (sys.stderr.isatty() and not is_final) + f"{self.error}\n{self.traceback}")
            if self._reads_warnings and self._completed is not None:
                log, self._reads_warnings = self._logs(self.last, self._completed), False
                for text in re.findall("swath warning: (.*)", log):
                    self.warn_once(text)
        except Error:  # the sweep is just ending, and close tries again
            pass

    @property
    def missing_data_hint(self) -> str:
        """A line of advice if the first failed trial lacked a file that the caller has. A worker cannot know that."""
        found = re.search(r"No such file or directory: '([^']+)'", self.error)
        if not found or os.path.isabs(found[1]) or found[1].startswith("..") or not os.path.exists(found[1]):
            return ""
        top = os.path.normpath(found[1]).split(os.sep)[0]
        return f"hint: {found[1]} exists here; to send it to workers on other machines, pass data={top!r}\n"

    def print_connection_note(self, line: str) -> None:
        """Show that the connection was lost or restored, in place of the progress line."""
        self.print_note("\r\x1b[K" * (sys.stderr.isatty() and not _in_notebook()) + line)

    @property
    def all_trials_failed(self) -> bool:
        """Report whether all trials failed."""
        return bool(self.last) and 0 < self.last["failed"] == _count_ended_trials(self.last)

    def close(self) -> None:
        """Complete the output, even if the sweep has not ended."""
        if self.last and self.last["event"] != "end":
            self._show_status_line(is_final=True)
        self._show_traceback_and_warnings(is_final=True)

    @staticmethod
    def print_note(text: str) -> None:
        """Print a message. A notebook would display standard error as an error."""
        (sys.stdout if _in_notebook() else sys.stderr).write(text)

    def _format_status_line(self) -> str:
        event = self.last
        total = f" of {event['total']}" if event["total"] > 0 else ""
        parts = [f"{event['name']}: {_count_ended_trials(event)}{total} trials"]
        parts += [f"{event.get(key)} {key}" for key in ("running", "failed", "cancelled", "reused") if event.get(key)]
        if event["state"] == "paused":
            parts.append("paused: " + event.get("reason", "").partition("; hint: ")[0])
        elif "outage" in event:
            parts.append("waiting after crashes: " + event["outage"]["error"].partition("; hint: ")[0])
        elif self._seconds_left and event["event"] != "end":
            parts.append(f"about {_format_duration(self._seconds_left)} left")
        line = ", ".join(parts)
        if self._best:
            configuration = ", ".join(
                f"{name}={format_table_cell(value) or value}" for name, value in self._best["params"].items()
            )
            values = self._best.get("best") or {}
            value = values.get(self._metric)
            if self._metric == "value_0" and "value_1" in values:  # with several directions, no single trial is best
                both = ", ".join(
                    f"{name} {format_table_cell(v)}" for name, v in values.items() if name.startswith("value_")
                )
                line += f"; one of the best trade-offs is {both} with {configuration}"
            elif value not in (None, "NaN"):
                line += f"; best {self._metric} {format_table_cell(value)} with {configuration}"
        elif event["event"] == "end" and event["finished"] and self._metric and not event.get("mixed_results"):
            line += f"; no trial has a value of {self._metric}"
        return line

    def _show_status_line(self, is_final: bool) -> None:
        line, now = self._format_status_line(), time.monotonic()
        if _in_notebook():
            if is_final or self._cell is None or now > self._shown_at + 0.2:
                self._shown_at = now
                self._display_in_notebook(line, is_final)
        elif sys.stderr.isatty():
            width = shutil.get_terminal_size().columns - 1
            sys.stderr.write(f"\r\x1b[K{line if is_final else line[:width]}" + "\n" * is_final)
            sys.stderr.flush()
        elif is_final or now > self._shown_at + self.INTERVAL:
            self._shown_at = now
            sys.stderr.write(line + "\n")

    def _display_in_notebook(self, line: str, is_final: bool) -> None:
        from IPython.display import HTML, display

        text = html.escape(line)
        if self._dashboard_url and not is_final:  # the dashboard ends with the sweep
            text += f' · <a href="{html.escape(self._dashboard_url)}" target="_blank">all trials</a>'
        shown = HTML(text)
        if self._cell is None:
            self._cell = display(shown, display_id=True)
        else:
            self._cell.update(shown)


def html_table(title: str, rows: list[dict[str, Any]], columns: list[str]) -> str:
    """Return trials as a table for notebooks."""
    head = "".join(f"<th>{html.escape(name)}</th>" for name in columns)
    cells = ("".join(f"<td>{html.escape(format_table_cell(row.get(name)))}</td>" for name in columns) for row in rows)
    body = "".join(f"<tr>{line}</tr>" for line in cells)
    return f"<p>{html.escape(title)}</p><table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>"


def format_table_cell(value: Any) -> str:
    """Return a value with four digits, as a table shows it."""
    return f"{value:.4g}" if isinstance(value, float) else "" if value is None else str(value)


def _count_ended_trials(event: ProgressEvent) -> int:
    return event["finished"] + event["failed"] + event["cancelled"]


def _format_duration(seconds: float) -> str:
    minutes = round(seconds / 60)
    if seconds < 100:
        return f"{seconds:.0f} s"
    return f"{minutes} min" if minutes < 100 else f"{minutes / 60:.1f} h"
