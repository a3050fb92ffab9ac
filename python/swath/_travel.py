"""Adds what other machines need to a saved function. The binary calls this too: see cli/sweepfile/sendfunction.go."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import cloudpickle

from ._caller import ARGV_FILE, CALLER_FILE
from ._function import write_atomically

# The names that a function's directory already has.
_RESERVED = (
    "trial.py",
    "function",
    "how.json",
    "packages.json",
    "python",
    ARGV_FILE,
    CALLER_FILE,
)
_SCANNED_SUFFIXES = (".txt", ".in", ".sh", ".yml", ".yaml")  # package lists and scripts
_PROJECT_FILES = ("pyproject.toml", "uv.lock", "poetry.lock", ".python-version")  # which uv and Poetry read implicitly


def equip(function_dir: Path, setup_commands: str | Iterable[str]) -> None:
    """Copy this module, cloudpickle and the files that the setup commands name to a function's directory."""
    for package in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
        for source in package.glob("*.py"):
            _copy_with_mode(source, function_dir / "python" / package.name / source.name)
    found: set[Path] = set()
    _collect_referenced_files(
        setup_commands if isinstance(setup_commands, str) else "\n".join(setup_commands), Path(), found
    )
    for file in found:
        _copy_with_mode(file, function_dir / file)


def _copy_with_mode(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(target, source.read_bytes())
    target.chmod(source.stat().st_mode)


def _collect_referenced_files(text: str, directory: Path, found: set[Path]) -> None:
    """Add the files below the working directory that a text names, and those that they name in turn."""
    text = re.sub(r"(?m)(^|\s)#.*", "", text)
    words = [*re.findall(r"""[^\s"'=;&|<>()\[\]]+""", text), *re.findall(r"""["']([^"'\n]+)["']""", text)]
    words += [word[2:] for word in words if word.startswith(("-r", "-c"))]
    if re.search(r"\b(uv sync|poetry install)\b", text):
        words += _PROJECT_FILES
    for path in {Path(os.path.normpath(base / word)) for word in words for base in (Path(), directory)}:
        is_below = path.parts and not path.is_absolute() and path.parts[0] != ".."
        if not is_below or path.parts[0] in _RESERVED or path in found:
            continue
        if os.path.isfile(path):
            found.add(path)
            if path.suffix in _SCANNED_SUFFIXES:
                _collect_referenced_files(path.read_text(encoding="utf-8", errors="replace"), path.parent, found)
        elif os.path.isfile(path / "pyproject.toml") or os.path.isfile(path / "setup.py"):
            found.update(_package_source_files(path))


def _package_source_files(root: Path) -> Iterator[Path]:
    """Return the files of a package's source, without hidden ones, which may be keys, and without environments."""
    for path in root.iterdir():
        if path.name.startswith(".") or path.name == "__pycache__":
            continue
        if path.is_file():
            yield path
        elif path.is_dir() and not path.is_symlink() and not (path / "pyvenv.cfg").exists():
            yield from _package_source_files(path)
