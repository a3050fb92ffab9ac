"""Issues Python warnings, and runs queries so that the warnings about their results are issued too."""

from __future__ import annotations

import contextlib
import json
import sys
import warnings
from collections.abc import Iterator, Mapping, Sequence
from contextvars import ContextVar
from typing import Any

from ._program import run_binary

Message = Mapping[str, str]

# A Sweep queries through public functions such as `results`, whose signatures have no place for this.
_shown: ContextVar[set[str]] = ContextVar("shown")


def warn(message: str) -> None:
    """Issue a warning that points to the user's line. Only a filter that names its message hides it."""
    if _is_hidden_by_blanket_filter(message):
        print(f"warning: {message}", file=sys.stderr)
        return
    level, frame = 2, sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(message, stacklevel=level)


def _is_hidden_by_blanket_filter(message: str) -> bool:
    """Report whether all warnings are off. Notebooks and libraries do that against noise, not against wrong results."""
    if getattr(warnings.warn, "__module__", None) not in ("_warnings", "warnings"):  # replaced, to the same end
        return True
    for action, text, category, module, line in warnings.filters:
        if issubclass(UserWarning, category) and not module and not line and (not text or text.match(message)):
            return action == "ignore" and not (text and text.pattern.strip(".*"))
    return False


@contextlib.contextmanager
def once_per_kind(shown: set[str]) -> Iterator[None]:
    """Within the block, skip the kinds of warnings in `shown`, and add those that are issued."""
    token = _shown.set(shown)
    try:
        yield
    finally:
        _shown.reset(token)


def format_with_hints(message: Message) -> str:
    """Return a message with its hints, as the command line prints it."""
    return "\nhint: ".join([message["message"], *message.get("hint", "").splitlines()])


def issue_result_warnings(messages: Sequence[Message]) -> None:
    """Issue the warnings that affect results."""
    shown = _shown.get(set())
    # By kind, because the text changes as more trials are affected.
    for message in [m for m in messages if _affects_results(m) and m["kind"] not in shown]:
        warn(format_with_hints(message))  # first, so that a filter that raises an exception does so on every call
        shown.add(message["kind"])


def query_rows_and_warn(command: str, args: Sequence[str]) -> list[dict[str, Any]]:
    """Return the rows of a query. Issue the warnings that affect them, and print other messages on standard error."""
    printed, notes = run_binary([command, "--json", *args])
    rows = [json.loads(line) for line in printed.split("\n") if line]  # splitlines would also split within strings
    messages: list[Message] = []
    while rows and rows[-1].get("event") in ("warning", "note") and "message" in rows[-1]:
        messages.insert(0, rows.pop())
    for key in ("warnings", "notes"):
        if rows and _is_list_of_warnings_or_notes(rows[-1].get(key)):  # otherwise, it is a column
            messages += rows[-1].pop(key)
    for message in filter(_affects_results, messages):  # standard error has a copy
        notes = notes.replace(f"warning: {format_with_hints(message)}\n", "", 1)
    sys.stderr.write(notes)
    issue_result_warnings(messages)
    return rows


def _affects_results(message: Message) -> bool:
    return message.get("level") == "results"


def _is_list_of_warnings_or_notes(value: Any) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(m, dict) and "message" in m for m in value)
