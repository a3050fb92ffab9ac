"""Adds what other machines need to a saved function. The binary calls this too: see cli/sweepfile/sendfunction.go."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import cloudpickle

from ._caller import ARGUMENTS, LATEST
from ._function import _replace

_RESERVED = ("trial.py", "function", "how.json", "packages.json", "python", ARGUMENTS, LATEST)  # beside the function
_NAMES_FILES = (".txt", ".in", ".sh", ".yml", ".yaml")  # package lists and scripts
_PROJECT = ("pyproject.toml", "uv.lock", "poetry.lock", ".python-version")  # which uv and Poetry read unasked


def equip(folder: Path, setup: str | Iterable[str]) -> None:
    """Copy this module, cloudpickle and the files that the setup commands name to a function's directory."""
    for own in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
        for source in own.glob("*.py"):
            _copy(source, folder / "python" / own.name / source.name)
    found: set[Path] = set()
    _find(setup if isinstance(setup, str) else "\n".join(setup), Path(), found)
    for file in found:
        _copy(file, folder / file)


def _copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    _replace(target, source.read_bytes())
    target.chmod(source.stat().st_mode)


def _find(text: str, directory: Path, found: set[Path]) -> None:
    """Add the files below the working directory that a text names, and those that they name in turn."""
    text = re.sub(r"(?m)(^|\s)#.*", "", text)
    words = [*re.findall(r"""[^\s"'=;&|<>()\[\]]+""", text), *re.findall(r"""["']([^"'\n]+)["']""", text)]
    words += [word[2:] for word in words if word.startswith(("-r", "-c"))]
    if re.search(r"\b(uv sync|poetry install)\b", text):
        words += _PROJECT
    for path in {Path(os.path.normpath(base / word)) for word in words for base in (Path(), directory)}:
        is_below = path.parts and not path.is_absolute() and path.parts[0] != ".."
        if not is_below or path.parts[0] in _RESERVED or path in found:
            continue
        if os.path.isfile(path):
            found.add(path)
            if path.suffix in _NAMES_FILES:
                _find(path.read_text(encoding="utf-8", errors="replace"), path.parent, found)
        elif os.path.isfile(path / "pyproject.toml") or os.path.isfile(path / "setup.py"):
            found.update(_package(path))


def _package(root: Path) -> Iterator[Path]:
    """Return the files of a package's source, without hidden ones, which may be keys, and without environments."""
    for path in root.iterdir():
        if path.name.startswith(".") or path.name == "__pycache__":
            continue
        if path.is_file():
            yield path
        elif path.is_dir() and not path.is_symlink() and not (path / "pyvenv.cfg").exists():
            yield from _package(path)
