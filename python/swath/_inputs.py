"""Tracks what a function's results depend on besides its pickle: the files that it reads, and installed packages.

Trials append what they read to a list beside the saved function. The next call compares that list with the files, so
that it never adds trials to a sweep whose results are outdated.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import stat
import sys
import time
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Any

from ._state import INSTALLED

FILES, PACKAGES = ".inputs", "packages.json"  # beside the saved function
MAX_FILES = 200  # that a trial tracks; the listing of its directory represents a dataset of many files
MAX_LIST = 1 << 18  # bytes, because each trial reads the list
MAX_HASHED = 32 << 20  # bytes; a larger file is identified by its size and time
CLOCK_TICK = 20_000_000  # nanoseconds by which file times may lag behind the clock
_SYSTEM = ("/proc/", "/sys/", "/dev/", "/etc/", "/usr/share/", "/usr/lib/", os.path.dirname(__file__) + os.sep)
_SPAWNS = ("subprocess.Popen", "os.system", "os.fork", "os.posix_spawn", "os.exec")
_EVENTS = frozenset(("open", "exec", "os.listdir", "os.scandir", "os.rename", "sqlite3.connect", *_SPAWNS))
_PLUMBING = ("swath", "cloudpickle", "pip", "setuptools", "packaging", "typing_extensions", "six", "certifi", "tqdm")
_DISTRIBUTION = re.compile(r"([^-]+)-([^-+]+).*\.(?:dist|egg)-info")  # without a build label such as +cu121


def _installed() -> dict[str, tuple[str, str]]:
    """Return the version and metadata directory of each package. importlib.metadata would take longer than a trial."""
    found: dict[str, tuple[str, str]] = {}
    for directory in sys.path:
        with contextlib.suppress(OSError):
            for name in sorted(name for name in os.listdir(directory or ".") if name.endswith("-info")):
                if match := _DISTRIBUTION.fullmatch(name):
                    package = match[1].lower().replace(".", "_")
                    found.setdefault(package, (match[2], os.path.join(directory, name)))
    return found


def versions() -> dict[str, str]:
    """Return the version of each installed package."""
    return {name: version for name, (version, _) in _installed().items() if name not in _PLUMBING}


def other_versions(folder: Path, modules: Collection[str]) -> list[tuple[str, str, str]]:
    """Return the packages of these modules whose versions differ from the saved ones: name, version, saved version."""
    try:
        saved = json.loads((folder / PACKAGES).read_text(encoding="utf-8"))
    except OSError:  # an earlier release saved the function
        return []
    return [
        (name, version, saved[name])
        for name, (version, metadata) in sorted(_installed().items())
        if saved.get(name, version) != version and any(module in modules for module in _modules(name, metadata))
    ]


def _modules(package: str, metadata: str) -> set[str]:
    """Return the top-level modules of a package."""
    for file in ("top_level.txt", "RECORD"):
        with contextlib.suppress(OSError):
            return set(re.findall(r"(?m)^\w+", Path(metadata, file).read_text(encoding="utf-8", errors="replace")))
    return {package}


def _stat(path: str) -> os.stat_result | None:
    try:
        found = os.stat(path)
    except (OSError, ValueError):
        return None
    return found if stat.S_ISREG(found.st_mode) or stat.S_ISDIR(found.st_mode) else None


def _stamp(path: str) -> list[int] | None:
    found = _stat(path)
    return [found.st_size, found.st_mtime_ns] if found else None


def _content(path: str, stamp: list[int] | None) -> str:
    """Identify a file's content, so that a cell that writes the same data again changes nothing."""
    with contextlib.suppress(OSError):
        if os.path.isdir(path):
            return hashlib.sha256(ascii(sorted(n for n in os.listdir(path) if n[0] not in "._")).encode()).hexdigest()
        if stamp and stamp[0] <= MAX_HASHED:
            return hashlib.sha256(Path(path).read_bytes()).hexdigest()
    return str(stamp)


def _recorded(folder: Path) -> tuple[dict[str, list[dict[str, Any]]], set[str]]:
    """Return the versions of each file that trials have read, and the files that trials write."""
    read: dict[str, list[dict[str, Any]]] = {}
    written = set()
    with contextlib.suppress(OSError), open(folder / FILES, encoding="utf-8") as f:
        for line in f:
            with contextlib.suppress(ValueError):  # a trial was killed while it wrote the line
                entry = json.loads(line)
                if "stamp" in entry:
                    read.setdefault(entry["path"], []).append(entry)
                else:
                    written.add(entry["path"])
    return {path: entries for path, entries in read.items() if path not in written}, written


def change(folder: Path, modules: Collection[str]) -> str | None:
    """Describe what has changed since trials of the saved function ran. `modules` are those that it names."""
    for name, version, saved in other_versions(folder, modules):
        return f"{name} has changed from {saved} to {version}"
    for path, entries in _recorded(folder)[0].items():
        stamp = _stamp(path)
        if any(entry["stamp"] != stamp and entry["content"] != _content(path, stamp) for entry in entries):
            return f"{short(path)} has changed"
    return None


def short(path: str) -> str:
    """Return a path relative to the working directory, if it is below it."""
    return path.removeprefix(os.getcwd() + os.sep)


class Watch:
    """Observes which files this process uses, through Python's audit events."""

    def __init__(self, folder: Path, named: Iterable[str]) -> None:
        """Start observing. `named` are files that the function names; native code opens files without an event."""
        self._folder, self.cwd = folder, os.getcwd() + os.sep
        own = [str(folder), os.path.dirname(os.environ.get("SWATH_REPORT", "")), os.environ.get("SWATH_CHECKPOINT_DIR")]
        if folder.parent.name == "functions":  # in the swath home, where swath.optimize exchanges files with trials
            home = folder.parents[1]
            own.append(str(home / "studies" if self.cwd.startswith(f"{home}{os.sep}") else home))
        self._ignored = (*INSTALLED, *_SYSTEM, *(path + os.sep for path in own if path))
        self._began = time.time_ns() - CLOCK_TICK
        self._named = {path: _stamp(path) for path in map(os.path.abspath, named) if self._is_tracked(path)}
        self._read: dict[str, list[int] | None] = {}  # as each file was when it was first read
        self._written: set[str] = set()
        self._truncated: set[str] = set()
        self.may_log = False  # TensorBoard files, for all that the events show
        self._active = True
        sys.addaudithook(self._audit)

    def _audit(self, event: str, args: tuple[Any, ...]) -> None:
        if event in _EVENTS and self._active:
            with contextlib.suppress(Exception):  # it would fail the user's call
                self._note(event, args)

    def _note(self, event: str, args: tuple[Any, ...]) -> None:
        if event in _SPAWNS:
            self.may_log = True
            return
        if event == "exec" and args[0].co_name != "<module>":
            return
        path = os.path.abspath(os.fsdecode(args[0].co_filename if event == "exec" else args[event == "os.rename"]))
        if event == "os.rename" or (event == "open" and args[2] & (os.O_WRONLY | os.O_RDWR)):
            self.may_log |= ".tfevents." in path
            if len(self._written) < MAX_FILES and self._is_tracked(path):
                self._written.add(path)
                if event == "open" and args[2] & os.O_TRUNC:
                    self._truncated.add(path)
        elif event == "sqlite3.connect":  # it may read or write
            if self._is_tracked(path):
                self._named.setdefault(path, _stamp(path))
        elif path not in self._read and len(self._read) < MAX_FILES and self._is_tracked(path):
            is_source = event == "open" and path.endswith((".py", ".pyc"))  # a traceback reads the caller's script
            is_import = event == "os.listdir" and sys._getframe(2).f_code.co_filename.startswith("<frozen importlib")
            if not is_source and not is_import:
                self._read[path] = _stamp(path)

    def _is_tracked(self, path: str) -> bool:
        """Exclude what is installed, the caches of libraries, and directories that hold all kinds of files."""
        if path.startswith(self._ignored) or self.cwd.startswith(path.rstrip(os.sep) + os.sep) or path in sys.path:
            return False
        own = path[len(os.path.commonpath([self.cwd, path])) :]
        return not re.search(r"/\.[^/]*/|/__pycache__|/(site|dist)-packages/", own)

    def end(self, records: bool) -> dict[str, list[str]]:
        """Stop observing, and add to the function's list if `records`. Return files by what happened to them.

        `reread` were written during the trial and then read, `resumed` were read and then written, and `changed` are
        not as earlier trials read them. `overwritten` were both truncated and read by this process.
        """
        self._active = False
        known, outputs = _recorded(self._folder)
        found: dict[str, list[str]] = {"reread": [], "resumed": [], "changed": []}
        found["overwritten"] = sorted(self._truncated.intersection(self._read))
        entries: list[dict[str, Any]] = []
        for path in sorted({*self._named, *self._read, *self._written}):
            now, before = _stamp(path), self._read.get(path, self._named.get(path))
            if now is None:
                continue
            fresh = before is None or self._began <= before[1] <= time.time_ns() + CLOCK_TICK
            # If a file changes after the trial has only read it, the user has probably edited it.
            is_read = path in self._read and not os.path.isdir(path)
            if path in self._written or fresh or (now != before and (not is_read or path in outputs)):
                if is_read:
                    found["reread" if fresh else "resumed"].append(path)
                if path not in outputs and (path in known or path in self._read or path in self._named):
                    entries.append({"path": path})
            elif records and path not in outputs and all(e["stamp"] != before for e in known.get(path, ())):
                content = _content(path, now) if now == before else None
                entries.append({"path": path, "stamp": before, "content": content})
                earlier = [e["content"] for e in known.get(path, ())]
                if earlier and content not in earlier and not os.path.isdir(path):
                    found["changed"].append(path)
        if records and entries:
            with contextlib.suppress(OSError), open(self._folder / FILES, "ab", buffering=0) as f:
                if f.tell() < MAX_LIST:
                    f.write("".join(json.dumps(entry) + "\n" for entry in entries).encode())
        return found


def summarize(watch: Watch, folder: Path, returned_none: bool) -> None:
    """Tell the worker what only the trial's process can know: see worker/function.go."""
    report = os.environ.get("SWATH_REPORT")
    if not report or "SWATH_PROBE" in os.environ:
        return
    files = watch.end(records=folder.parent.name == "functions")  # a worker's copy is of no use to the caller
    summary = {
        **files,
        "dir": watch.cwd,
        "how": str(folder / "how.json"),
        "packages": [f"{name} {here} instead of {saved}" for name, here, saved in other_versions(folder, sys.modules)],
        "no_loggers": not watch.may_log
        and all(m not in sys.modules for m in ("tensorboard", "tensorboardX", "tensorflow")),
        "returned_none": returned_none,
    }
    with contextlib.suppress(OSError):  # the result matters more
        Path(report).with_name("function.json").write_text(json.dumps(summary), encoding="utf-8")
