"""Gives trials the settings of the caller's process: its arguments, its logging levels and its random state.

They are stored beside the saved function, and not in its digest, or an unseeded program could never resume. A sweep
keeps the seeds and levels of the call that started it. The sweeps of one directory share their arguments, so other
arguments get another directory as soon as a trial may depend on them.
"""

from __future__ import annotations

import contextlib
import hashlib
import importlib
import json
import os
import random
import sys
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any, TypedDict

ARGV_FILE = "arguments.json"
CALLER_FILE = "caller.json"  # the settings of the latest call, which the snapshot of its sweep preserves
LOCAL_DIR = ".caller"  # a directory that snapshots leave out
ARGV_READ_MARKER = f"{LOCAL_DIR}/arguments-read"
_locks: dict[Path, int] = {}  # file descriptors


class ProcessSettings(TypedDict, total=False):
    """The state of the caller's process that trials restore."""

    seeds: dict[str, str]  # a digest of the random state, by library
    levels: dict[str, int]  # by logger
    sweep: str  # the ID of the sweep that uses these settings


def current_argv() -> list[str]:
    """Return the caller's command line. That of a notebook belongs to its kernel, and differs in each session."""
    is_kernel = hasattr(getattr(sys.modules.get("IPython"), "get_ipython", bool)(), "kernel")
    return [str(word) for word in sys.argv[: 1 if is_kernel else None]] or [""]


def may_read_argv(names_in_code: Collection[str]) -> bool:
    """Guess from the names in a function's code whether it reads the command line, if no trial can tell."""
    readers = ("argv", "parse_args", "parse_known_args", "from_cli", "tyro", "LightningCLI")
    return any(name.startswith(readers) for name in names_in_code)


def claim_directory_for_argv(function_dir: Path, names_in_code: Collection[str]) -> Path:
    """Return `function_dir`, or a separate directory if its trials depend on other command-line arguments."""
    arguments = current_argv()[1:]
    separate_dir = function_dir.with_name(_json_digest([function_dir.name, arguments]))
    if separate_dir.exists():
        return separate_dir
    (function_dir / LOCAL_DIR).mkdir(parents=True, exist_ok=True)
    is_alone = _try_lock(function_dir, exclusive=True)
    if not is_alone:
        _try_lock(function_dir, exclusive=False)  # waits until the other process has stored its arguments
    stored = _read_json_if_exists(function_dir / ARGV_FILE)
    was_sent = (function_dir / "python").exists()  # trials on other machines cannot create the marker here
    was_read = (function_dir / ARGV_READ_MARKER).exists() or (was_sent and may_read_argv(names_in_code))
    if stored is not None and stored[1:] != arguments and (was_read or not is_alone):
        os.close(_locks.pop(function_dir))
        return separate_dir
    _write_json_atomically(function_dir / ARGV_FILE, current_argv())
    _try_lock(function_dir, exclusive=False)
    return function_dir


def _try_lock(function_dir: Path, exclusive: bool) -> bool:
    """Show other processes that this one uses a directory. Only a shared lock is waited for."""
    if function_dir not in _locks:
        if len(_locks) >= 32:  # a loop of calls must not run out of file descriptors
            os.close(_locks.pop(next(iter(_locks))))
        _locks[function_dir] = os.open(function_dir / LOCAL_DIR / "lock", os.O_RDWR | os.O_CREAT, 0o600)
    if sys.platform != "win32":
        import fcntl

        try:
            fcntl.lockf(_locks[function_dir], fcntl.LOCK_EX | fcntl.LOCK_NB if exclusive else fcntl.LOCK_SH)
        except (BlockingIOError, PermissionError):
            return False
        except OSError:  # the file system has no locks
            pass
    return True


def capture_seeds_and_log_levels() -> ProcessSettings:
    """Return the caller's seeds and logging levels. Each library has its own seed, because not all may be seeded."""
    states: dict[str, Any] = {"random": random.getstate()}
    if numpy := sys.modules.get("numpy.random"):
        states["numpy"] = numpy.get_state(legacy=False)
    if torch := sys.modules.get("torch"):
        states["torch"] = torch.get_rng_state()
    levels = {}
    if logging := sys.modules.get("logging"):
        loggers = {**logging.root.manager.loggerDict, "": logging.root}
        levels = {name: logger.level for name, logger in loggers.items() if not name or vars(logger).get("level")}
    return {"seeds": {name: _json_digest(state) for name, state in states.items()}, "levels": levels}


def advance_random_generators() -> None:
    """Draw from the caller's generators, as trials in its process would, so that the next sweep gets other numbers."""
    random.random()
    if numpy := sys.modules.get("numpy.random"):
        numpy.random()
    if torch := sys.modules.get("torch"):
        torch.rand(1, device="cpu")


def save_argv_and_settings(function_dir: Path) -> None:
    """Store the arguments and settings for the sweep that this call may start."""
    (function_dir / LOCAL_DIR).mkdir(exist_ok=True)
    _write_json_atomically(function_dir / ARGV_FILE, current_argv())
    _write_json_atomically(function_dir / CALLER_FILE, capture_seeds_and_log_levels())


def store_sweep_settings_once(function_dir: Path, sweep_name: str, sweep_id: str, settings: ProcessSettings) -> None:
    """Store a call's settings for its sweep, unless the call resumes it. A removed sweep may have had the same name."""
    file = function_dir / LOCAL_DIR / _json_digest(sweep_name)
    if (_read_json_if_exists(file) or {}).get("sweep") != sweep_id:
        _write_json_atomically(file, settings | {"sweep": sweep_id})


class TrackedArgv(list[str]):
    """A trial's `sys.argv`, which creates a marker when more than the program's name is read."""

    read_marker: Path | None = None

    def __reduce__(self) -> Any:
        """Pickle a plain list, without the marker: multiprocessing sends it to each process that it spawns."""
        return list, (list.copy(self),)


def _list_method_that_marks_reads(method_name: str) -> Callable[..., Any]:
    def method(self: TrackedArgv, *args: Any) -> Any:
        if self.read_marker and (method_name != "__getitem__" or args[0] != 0):
            marker, self.read_marker = self.read_marker, None
            with contextlib.suppress(OSError):  # a worker's copy lacks the directory
                os.mkdir(marker)
        return NotImplemented if method_name == "__radd__" else getattr(list, method_name)(self, *args)

    return method


for _name in ("getitem", "iter", "reversed", "len", "contains", "eq", "ne", "add", "radd", "repr"):
    setattr(TrackedArgv, f"__{_name}__", _list_method_that_marks_reads(f"__{_name}__"))
for _name in ("copy", "count", "index", "pop", "remove"):
    setattr(TrackedArgv, _name, _list_method_that_marks_reads(_name))


def restore_argv_and_track_reads(function_dir: Path) -> None:
    """In a trial, set `sys.argv`. Earlier releases stored none."""
    if stored := _read_json_if_exists(function_dir / ARGV_FILE):
        watched = TrackedArgv(stored)
        watched.read_marker = function_dir / ARGV_READ_MARKER
        sys.argv = watched


def restore_seeds_and_log_levels(function_dir: Path) -> None:
    """In a trial that has imported the function's libraries, set the logging levels and seed the generators."""
    per_sweep = function_dir / LOCAL_DIR / _json_digest(os.environ.get("SWATH_SWEEP", ""))
    stored = _read_json_if_exists(per_sweep) or _read_json_if_exists(function_dir / CALLER_FILE)
    if not stored:
        return
    if logging := sys.modules.get("logging"):
        for name, level in stored["levels"].items():
            logging.getLogger(name).setLevel(level)
        if logging.lastResort:  # it writes to the trial's log, and a new handler would disable basicConfig
            logging.lastResort.setLevel(logging.NOTSET)
    index = os.environ.get("SWATH_INDEX")
    seeds = {
        name: int(_json_digest([seed, index])[:8], 16) for name, seed in stored["seeds"].items() if name in sys.modules
    }
    random.seed(seeds["random"])
    if "numpy" in seeds:
        importlib.import_module("numpy.random").seed(seeds["numpy"])
    if "torch" in seeds:
        sys.modules["torch"].manual_seed(seeds["torch"])


def _json_digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, default=lambda array: array.tolist()).encode()).hexdigest()[:16]


def _read_json_if_exists(file: Path) -> Any:
    try:
        return json.loads(file.read_bytes())
    except FileNotFoundError:
        return None


def _write_json_atomically(file: Path, value: Any) -> None:
    part = file.with_name(f".{file.name}.{os.urandom(4).hex()}")  # threads may save the same function
    part.write_text(json.dumps(value), encoding="utf-8")
    part.replace(file)
