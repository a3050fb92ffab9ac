"""Pauses an unchanged training script where the test wants to interrupt it.

Python imports this module at startup, because it is on PYTHONPATH. It watches what a trial writes into its output
directory, and communicates with the test through files in $TEST_PAUSES that are named after the trial's index:

    INDEX.before   a glob: pause before a matching file or directory is created
    INDEX.during   a glob: pause when a matching file is half written
    INDEX.paused   created by the trial when it pauses
    INDEX.written  the trial appends each path that it writes

A pause ends when the test removes the file with the glob, or when the trial receives SIGTERM.
"""

from __future__ import annotations

import fnmatch
import os
import signal
import sys
import time
from pathlib import Path
from typing import Any

busy = False  # the hook's own writes must not call the hook


def pause(rule: Path) -> None:
    received: list[int] = []
    handler = signal.signal(signal.SIGTERM, lambda number, _: received.append(number))
    rule.with_suffix(".paused").touch()
    while rule.exists() and not received:
        time.sleep(0.01)
    signal.signal(signal.SIGTERM, handler)
    if received:
        signal.raise_signal(signal.SIGTERM)  # for the framework's handler, if it has one


def matches(rule: Path, name: str) -> bool:
    try:
        return fnmatch.fnmatch(name, rule.read_text())
    except FileNotFoundError:
        return False


def before_write(path: str, source: str | None) -> None:
    # Reading SWATH_CHECKPOINT_DIR during an import would turn off preloaded imports.
    output = next((arg.partition("=")[2] for arg in sys.argv if arg.startswith("--output_dir=")), None)
    if not output or not path.startswith(output + os.sep):
        return
    name = os.path.relpath(path, output)
    trial = Path(os.environ["TEST_PAUSES"], os.environ["SWATH_INDEX"])
    if matches(trial.with_suffix(".before"), name):
        pause(trial.with_suffix(".before"))
    if matches(trial.with_suffix(".during"), name):
        # Lightning moves a temporary file into place. Between file systems, that is a copy, which can stop halfway.
        content = Path(source).read_bytes() if source else b""
        Path(path).write_bytes(content[: len(content) // 2])
        pause(trial.with_suffix(".during"))
    with trial.with_suffix(".written").open("a") as f:
        print(name, file=f)


def audit(event: str, args: tuple[Any, ...]) -> None:
    global busy
    if event == "shutil.move":
        path, source = args[1], args[0]
    elif event == "os.mkdir" or (event == "open" and args[2] & os.O_WRONLY):
        path, source = args[0], None
    else:
        return
    if not busy:
        busy = True
        try:
            before_write(str(path), source)
        finally:
            busy = False


sys.addaudithook(audit)
