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
from typing import Any, NamedTuple, TypedDict

from ._state import INSTALL_DIRS

INPUTS_FILE, PACKAGES_FILE = ".inputs", "packages.json"  # beside the saved function
MAX_FILES = 200  # that a trial tracks; the listing of its directory represents a dataset of many files
MAX_LIST_BYTES = 1 << 18  # bytes, because each trial reads the list
MAX_HASHED = 32 << 20  # bytes; a larger file is identified by its size and time
CLOCK_TICK = 20_000_000  # nanoseconds by which file times may lag behind the clock
_SYSTEM_DIRS = ("/proc/", "/sys/", "/dev/", "/etc/", "/usr/share/", "/usr/lib/", os.path.dirname(__file__) + os.sep)
_SPAWN_EVENTS = ("subprocess.Popen", "os.system", "os.fork", "os.posix_spawn", "os.exec")
_EVENTS = frozenset(("open", "exec", "os.listdir", "os.scandir", "os.rename", "sqlite3.connect", *_SPAWN_EVENTS))
_IGNORED_PACKAGES = (
    "swath",
    "cloudpickle",
    "pip",
    "setuptools",
    "packaging",
    "typing_extensions",
    "six",
    "certifi",
    "tqdm",
)
_DISTRIBUTION = re.compile(r"([^-]+)-([^-+]+).*\.(?:dist|egg)-info")  # without a build label such as +cu121
VersionAndMetadataDir = tuple[str, str]
PathsByAccessPattern = dict[str, list[str]]


class FileEntry(TypedDict, total=False):
    """A line of the list of inputs. A file that trials write has only a path."""

    path: str
    stamp: list[int] | None  # the size and the modification time
    content: str | None  # a digest


class VersionChange(NamedTuple):
    """A package whose version has changed since the function was saved."""

    package: str
    installed: str
    saved: str


def _installed_packages() -> dict[str, VersionAndMetadataDir]:
    """Return the version and metadata directory of each package. importlib.metadata would take longer than a trial."""
    found: dict[str, VersionAndMetadataDir] = {}
    for directory in sys.path:
        with contextlib.suppress(OSError):
            for name in sorted(name for name in os.listdir(directory or ".") if name.endswith("-info")):
                if match := _DISTRIBUTION.fullmatch(name):
                    package = match[1].lower().replace(".", "_")
                    found.setdefault(package, (match[2], os.path.join(directory, name)))
    return found


def package_versions() -> dict[str, str]:
    """Return the version of each installed package."""
    return {name: version for name, (version, _) in _installed_packages().items() if name not in _IGNORED_PACKAGES}


def changed_package_versions(function_dir: Path, modules: Collection[str]) -> list[VersionChange]:
    """Return the packages of these modules whose versions differ from the saved ones."""
    try:
        saved = json.loads((function_dir / PACKAGES_FILE).read_text(encoding="utf-8"))
    except OSError:  # an earlier release saved the function
        return []
    return [
        VersionChange(name, version, saved[name])
        for name, (version, metadata) in sorted(_installed_packages().items())
        if saved.get(name, version) != version
        and any(module in modules for module in _top_level_modules(name, metadata))
    ]


def _top_level_modules(package: str, metadata_dir: str) -> set[str]:
    """Return the top-level modules of a package."""
    for file in ("top_level.txt", "RECORD"):
        with contextlib.suppress(OSError):
            return set(re.findall(r"(?m)^\w+", Path(metadata_dir, file).read_text(encoding="utf-8", errors="replace")))
    return {package}


def _stat_file_or_directory(path: str) -> os.stat_result | None:
    try:
        found = os.stat(path)
    except (OSError, ValueError):
        return None
    return found if stat.S_ISREG(found.st_mode) or stat.S_ISDIR(found.st_mode) else None


def _size_and_mtime(path: str) -> list[int] | None:
    found = _stat_file_or_directory(path)
    return [found.st_size, found.st_mtime_ns] if found else None


def _content_digest(path: str, size_and_mtime: list[int] | None) -> str:
    """Identify a file's content, so that a cell that writes the same data again changes nothing."""
    with contextlib.suppress(OSError):
        if os.path.isdir(path):
            return hashlib.sha256(ascii(sorted(n for n in os.listdir(path) if n[0] not in "._")).encode()).hexdigest()
        if size_and_mtime and size_and_mtime[0] <= MAX_HASHED:
            return hashlib.sha256(Path(path).read_bytes()).hexdigest()
    return str(size_and_mtime)


def _load_recorded_reads_and_writes(function_dir: Path) -> tuple[dict[str, list[FileEntry]], set[str]]:
    """Return the versions of each file that trials have read, and the files that trials write."""
    read: dict[str, list[FileEntry]] = {}
    written = set()
    with contextlib.suppress(OSError), open(function_dir / INPUTS_FILE, encoding="utf-8") as f:
        for line in f:
            with contextlib.suppress(ValueError):  # a trial was killed while it wrote the line
                entry = json.loads(line)
                if "stamp" in entry:
                    read.setdefault(entry["path"], []).append(entry)
                else:
                    written.add(entry["path"])
    return {path: entries for path, entries in read.items() if path not in written}, written


def describe_changed_package_or_file(function_dir: Path, modules: Collection[str]) -> str | None:
    """Describe what has changed since trials of the saved function ran. `modules` are those that it names."""
    for name, version, saved in changed_package_versions(function_dir, modules):
        return f"{name} has changed from {saved} to {version}"
    for path, entries in _load_recorded_reads_and_writes(function_dir)[0].items():
        stamp = _size_and_mtime(path)
        if any(entry["stamp"] != stamp and entry["content"] != _content_digest(path, stamp) for entry in entries):
            return f"{relative_to_cwd(path)} has changed"
    return None


def relative_to_cwd(path: str) -> str:
    """Return a path relative to the working directory, if it is below it."""
    return path.removeprefix(os.getcwd() + os.sep)


class FileTracker:
    """Observes which files this process uses, through Python's audit events."""

    def __init__(self, function_dir: Path, named_files: Iterable[str]) -> None:
        """Start observing. The function's `named_files` count too, because native code opens files without an event."""
        self._function_dir, self.cwd = function_dir, os.getcwd() + os.sep
        own = [
            str(function_dir),
            os.path.dirname(os.environ.get("SWATH_REPORT", "")),
            os.environ.get("SWATH_CHECKPOINT_DIR"),
        ]
        # In the swath home, swath.optimize exchanges files with trials.
        if function_dir.parent.name == "functions":
            home = function_dir.parents[1]
            own.append(str(home / "studies" if self.cwd.startswith(f"{home}{os.sep}") else home))
        self._ignored = (*INSTALL_DIRS, *_SYSTEM_DIRS, *(path + os.sep for path in own if path))
        self._began = time.time_ns() - CLOCK_TICK
        self._named = {
            path: _size_and_mtime(path) for path in map(os.path.abspath, named_files) if self._should_track(path)
        }
        self._read: dict[str, list[int] | None] = {}  # as each file was when it was first read
        self._written: set[str] = set()
        self._truncated: set[str] = set()
        self.may_log = False  # the process may have written TensorBoard files
        self._active = True
        sys.addaudithook(self._on_audit_event)

    def _on_audit_event(self, event: str, args: tuple[Any, ...]) -> None:
        if event in _EVENTS and self._active:
            with contextlib.suppress(Exception):  # it would fail the user's call
                self._record_file_access(event, args)

    def _record_file_access(self, audit_event: str, args: tuple[Any, ...]) -> None:
        if audit_event in _SPAWN_EVENTS:
            self.may_log = True
            return
        if audit_event == "exec" and args[0].co_name != "<module>":
            return
        path = os.path.abspath(
            os.fsdecode(args[0].co_filename if audit_event == "exec" else args[audit_event == "os.rename"])
        )
        if audit_event == "os.rename" or (audit_event == "open" and args[2] & (os.O_WRONLY | os.O_RDWR)):
            self.may_log |= ".tfevents." in path
            if len(self._written) < MAX_FILES and self._should_track(path):
                self._written.add(path)
                if audit_event == "open" and args[2] & os.O_TRUNC:
                    self._truncated.add(path)
        elif audit_event == "sqlite3.connect":  # it may read or write
            if self._should_track(path):
                self._named.setdefault(path, _size_and_mtime(path))
        elif path not in self._read and len(self._read) < MAX_FILES and self._should_track(path):
            # A traceback reads the caller's script.
            is_source = audit_event == "open" and path.endswith((".py", ".pyc"))
            is_import = audit_event == "os.listdir" and sys._getframe(2).f_code.co_filename.startswith(
                "<frozen importlib"
            )
            if not is_source and not is_import:
                self._read[path] = _size_and_mtime(path)

    def _should_track(self, path: str) -> bool:
        """Exclude what is installed, the caches of libraries, and directories that hold all kinds of files."""
        if path.startswith(self._ignored) or self.cwd.startswith(path.rstrip(os.sep) + os.sep) or path in sys.path:
            return False
        own = path[len(os.path.commonpath([self.cwd, path])) :]
        return not re.search(r"/\.[^/]*/|/__pycache__|/(site|dist)-packages/", own)

    def stop_and_classify_files(self, record_inputs: bool) -> PathsByAccessPattern:
        """Stop observing, optionally add to the function's list of inputs, and return files by what happened to them.

        `reread` were written during the trial and then read, and `resumed` were read and then written.
        `overwritten` were both truncated and read by this process.
        """
        self._active = False
        known, outputs = _load_recorded_reads_and_writes(self._function_dir)
        found: dict[str, list[str]] = {"reread": [], "resumed": []}
        found["overwritten"] = sorted(self._truncated.intersection(self._read))
        entries: list[FileEntry] = []
        for path in sorted({*self._named, *self._read, *self._written}):
            now, before = _size_and_mtime(path), self._read.get(path, self._named.get(path))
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
            elif record_inputs and path not in outputs and all(e["stamp"] != before for e in known.get(path, ())):
                content = _content_digest(path, now) if now == before else None
                entries.append({"path": path, "stamp": before, "content": content})
        if record_inputs and entries:
            with contextlib.suppress(OSError), open(self._function_dir / INPUTS_FILE, "ab", buffering=0) as f:
                if f.tell() < MAX_LIST_BYTES:
                    f.write("".join(json.dumps(entry) + "\n" for entry in entries).encode())
        return found

    def list_opens(self) -> list[dict[str, object]]:
        """Return the record of opened files, in the form of worker/code/overlay.go."""
        has_gap = self.may_log or len(self._read) >= MAX_FILES  # another process may have read files
        opens: list[dict[str, object]] = [{"operation": "gap" if has_gap else "start"}]
        for operation, files in ("read", self._read), ("named", self._named):
            for path, stamp in files.items():
                if stamp and not os.path.isdir(path):
                    opens.append({"operation": operation, "path": path, "size": stamp[0], "modified": stamp[1]})
        return opens + [{"operation": "write", "path": path} for path in self._written]


def stop_tracker_and_write_summary(tracker: FileTracker, function_dir: Path, returned_none: bool) -> None:
    """Tell the worker what only the trial's process can know: see worker/function.go."""
    report = os.environ.get("SWATH_REPORT")
    if not report or "SWATH_PROBE" in os.environ:
        return
    # A worker's copy is of no use to the caller.
    files = tracker.stop_and_classify_files(record_inputs=function_dir.parent.name == "functions")
    summary = {
        **files,
        "opens": tracker.list_opens(),
        "dir": tracker.cwd,
        "how": str(function_dir / "how.json"),
        "packages": [
            f"{name} {here} instead of {saved}"
            for name, here, saved in changed_package_versions(function_dir, sys.modules)
        ],
        "no_loggers": not tracker.may_log
        and all(m not in sys.modules for m in ("tensorboard", "tensorboardX", "tensorflow")),
        "returned_none": returned_none,
    }
    with contextlib.suppress(OSError):  # the result matters more
        Path(report).with_name("function.json").write_text(json.dumps(summary), encoding="utf-8")
