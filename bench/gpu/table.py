"""The table of results, in which a failure costs only its cell."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from processes import Failure, say

SWATH, TF32, BF16, BASELINE = "swath", "swath tf32", "swath bf16", "baseline"
TORCH, TORCH_BEST, TORCH_BF16 = "PyTorch", "PyTorch best", "PyTorch best bf16"
DEFAULT, AUTO, FIXED, RAY = "default", "auto", "best fixed fraction", "Ray Tune"
WINNER, CHOICE = "same winner", "choice of auto"
COLUMNS = (SWATH, TF32, BF16, BASELINE, TORCH, TORCH_BEST, TORCH_BF16, DEFAULT, AUTO, FIXED, RAY, WINNER, CHOICE)


class Table:
    """Cells by row and column."""

    def __init__(self) -> None:
        """Makes an empty table."""
        self.rows: dict[str, dict[str, str]] = {}
        self.has_failure = False

    def put(self, row: str, column: str, text: str, details: str = "") -> None:
        """Fills a cell, and prints it as progress."""
        self.rows.setdefault(row, {})[column] = text
        say(f"{row}, {column}: {text} {details}".rstrip())

    @contextmanager
    def attempt(self, row: str, column: str) -> Iterator[None]:
        """Turns an error of its block into the text of a cell. A result that the cell already has stays in it."""
        try:
            yield
        except Exception as error:
            self.has_failure = True
            earlier = self.rows.get(row, {}).get(column)
            prefix = f"{earlier}; " if earlier else ""
            if isinstance(error, Failure):
                self.put(row, column, f"{prefix}FAILED: {error}")
            else:
                self.put(row, column, f"{prefix}FAILED: {type(error).__name__}", str(error))

    def markdown(self) -> str:
        """Returns the table, without its empty columns."""
        columns = [name for name in COLUMNS if any(name in cells for cells in self.rows.values())]
        lines = [["", *columns]]
        lines += [[row, *(cells.get(name, "") for name in columns)] for row, cells in self.rows.items()]
        widths = [max(map(len, column)) for column in zip(*lines)]
        lines.insert(1, ["-" * width for width in widths])
        return "\n".join("| " + " | ".join(map(str.ljust, line, widths)) + " |" for line in lines)
