"""Figures, which the binary draws."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ._program import run_binary, run_binary_forwarding_stderr


class Figure:
    """A figure, as `Sweep.plot` returns it. Notebooks display it, and `print` draws it in the terminal."""

    def __init__(self, sweep: str, kind: str, options: Mapping[str, Any]) -> None:
        """Take what `swath plot` takes."""
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items() if value != ""]
        self._words = [*flags, "--", sweep, *([kind] if kind else [])]

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write an SVG, PDF or PNG file."""
        run_binary(["plot", "-o", os.fspath(path), *self._words])

    def _repr_svg_(self) -> str:
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "figure.svg"
            run_binary(["plot", "-o", str(path), "--width=14cm", *self._words])  # a given width comes later, and wins
            return path.read_text(encoding="utf-8")

    def __str__(self) -> str:
        """Return the figure as text."""
        return "\n".join(run_binary_forwarding_stderr(["plot", *self._words]))
