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
from collections.abc import Collection
from pathlib import Path
from typing import Any

ARGUMENTS = "arguments.json"
LATEST = "caller.json"  # the settings of the latest call, which the snapshot of its sweep preserves
LOCAL = ".caller"  # a directory that snapshots leave out
READ = f"{LOCAL}/arguments-read"
_locks: dict[Path, int] = {}  # file descriptors


def arguments() -> list[str]:
    """Return the caller's command line. That of a notebook belongs to its kernel, and differs in each session."""
    is_kernel = hasattr(getattr(sys.modules.get("IPython"), "get_ipython", bool)(), "kernel")
    return [str(word) for word in sys.argv[: 1 if is_kernel else None]] or [""]


def names_arguments(names: Collection[str]) -> bool:
    """Guess from the names in a function's code whether it reads the command line, if no trial can tell."""
    readers = ("argv", "parse_args", "parse_known_args", "from_cli", "tyro", "LightningCLI")
    return any(name.startswith(readers) for name in names)


def directory(folder: Path, names: Collection[str]) -> Path:
    """Return the directory for a saved function with the caller's arguments: `folder`, unless it needs its own."""
    mine = arguments()[1:]
    own = folder.with_name(_digest([folder.name, mine]))
    if own.exists():
        return own
    (folder / LOCAL).mkdir(parents=True, exist_ok=True)
    is_alone = _lock(folder, exclusive=True)
    if not is_alone:
        _lock(folder, exclusive=False)  # waits until the other process has stored its arguments
    stored = _read(folder / ARGUMENTS)
    was_sent = (folder / "python").exists()  # trials on other machines cannot leave a note here
    was_read = (folder / READ).exists() or (was_sent and names_arguments(names))
    if stored is not None and stored[1:] != mine and (was_read or not is_alone):
        os.close(_locks.pop(folder))
        return own
    _write(folder / ARGUMENTS, arguments())
    _lock(folder, exclusive=False)
    return folder


def _lock(folder: Path, exclusive: bool) -> bool:
    """Show other processes that this one uses a directory. Only a shared lock is waited for."""
    if folder not in _locks:
        if len(_locks) >= 32:  # a loop of calls must not run out of file descriptors
            os.close(_locks.pop(next(iter(_locks))))
        _locks[folder] = os.open(folder / LOCAL / "lock", os.O_RDWR | os.O_CREAT, 0o600)
    if sys.platform != "win32":
        import fcntl

        try:
            fcntl.lockf(_locks[folder], fcntl.LOCK_EX | fcntl.LOCK_NB if exclusive else fcntl.LOCK_SH)
        except (BlockingIOError, PermissionError):
            return False
        except OSError:  # the file system has no locks
            pass
    return True


def settings() -> dict[str, Any]:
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
    return {"seeds": {name: _digest(state) for name, state in states.items()}, "levels": levels}


def advance() -> None:
    """Draw from the caller's generators, as trials in its process would, so that the next sweep gets other numbers."""
    random.random()
    if numpy := sys.modules.get("numpy.random"):
        numpy.random()
    if torch := sys.modules.get("torch"):
        torch.rand(1, device="cpu")


def save(folder: Path) -> None:
    """Store the arguments and settings for the sweep that this call may start."""
    (folder / LOCAL).mkdir(exist_ok=True)
    _write(folder / ARGUMENTS, arguments())
    _write(folder / LATEST, settings())


def keep(folder: Path, name: str, sweep_id: str, of_call: dict[str, Any]) -> None:
    """Store a call's settings for its sweep, unless the call resumes it. A removed sweep may have had the same name."""
    file = folder / LOCAL / _digest(name)
    if (_read(file) or {}).get("sweep") != sweep_id:
        _write(file, of_call | {"sweep": sweep_id})


class Arguments(list[str]):
    """A trial's `sys.argv`, which leaves a note when more than the program's name is read."""

    note: Path | None = None

    def __reduce__(self) -> Any:
        """Pickle a plain list without a note, because multiprocessing sends it to each process that it spawns."""
        return list, (list.copy(self),)


def _noting(name: str) -> Any:
    def method(self: Arguments, *args: Any) -> Any:
        if self.note and (name != "__getitem__" or args[0] != 0):
            note, self.note = self.note, None
            with contextlib.suppress(OSError):  # a worker's copy lacks the directory
                os.mkdir(note)
        return NotImplemented if name == "__radd__" else getattr(list, name)(self, *args)

    return method


for _name in ("getitem", "iter", "reversed", "len", "contains", "eq", "ne", "add", "radd", "repr"):
    setattr(Arguments, f"__{_name}__", _noting(f"__{_name}__"))
for _name in ("copy", "count", "index", "pop", "remove"):
    setattr(Arguments, _name, _noting(_name))


def restore_arguments(folder: Path) -> None:
    """In a trial, set `sys.argv`. Earlier releases stored none."""
    if stored := _read(folder / ARGUMENTS):
        watched = Arguments(stored)
        watched.note = folder / READ
        sys.argv = watched


def restore_settings(folder: Path) -> None:
    """In a trial that has imported the function's libraries, set the logging levels and seed the generators."""
    stored = _read(folder / LOCAL / _digest(os.environ.get("SWATH_SWEEP", ""))) or _read(folder / LATEST)
    if not stored:
        return
    if logging := sys.modules.get("logging"):
        for name, level in stored["levels"].items():
            logging.getLogger(name).setLevel(level)
        if logging.lastResort:  # it writes to the trial's log, and a new handler would disable basicConfig
            logging.lastResort.setLevel(logging.NOTSET)
    index = os.environ.get("SWATH_INDEX")
    seeds = {name: int(_digest([seed, index])[:8], 16) for name, seed in stored["seeds"].items() if name in sys.modules}
    random.seed(seeds["random"])
    if "numpy" in seeds:
        importlib.import_module("numpy.random").seed(seeds["numpy"])
    if "torch" in seeds:
        sys.modules["torch"].manual_seed(seeds["torch"])


def _digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, default=lambda array: array.tolist()).encode()).hexdigest()[:16]


def _read(file: Path) -> Any:
    try:
        return json.loads(file.read_bytes())
    except FileNotFoundError:
        return None


def _write(file: Path, value: Any) -> None:
    part = file.with_name(f".{file.name}.{os.urandom(4).hex()}")  # threads may save the same function
    part.write_text(json.dumps(value), encoding="utf-8")
    part.replace(file)
