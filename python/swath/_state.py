"""Inspects the variables that a function uses, to explain why it behaves differently in a separate process."""

from __future__ import annotations

import dis
import functools
import importlib
import itertools
import os
import random
import sys
import sysconfig
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from types import CodeType, FunctionType, MethodType, ModuleType
from typing import Any

WARNING = "swath warning: "  # begins a line in a trial's log that the caller shows
MAX_ITEMS = 20  # of a container; more would mean walking through data
MAX_VARIABLES = 2000
MAX_HASHED_BYTES = 4 << 20  # of an array; hashing a larger one would slow down every trial
INSTALLED = tuple(sysconfig.get_path(name) + os.sep for name in ("stdlib", "platstdlib", "purelib", "platlib"))
stubs: set[str] = set()  # the user's modules that a trial has restored without their files


def variables(function: Any) -> Iterator[tuple[str, Any]]:
    """Yield what a function can reach through the user's own code, with its name, nearest first."""
    queue, seen = deque(_members("", function)), {id(function)}
    while queue and len(seen) < MAX_VARIABLES:
        name, value = queue.popleft()
        if id(value) not in seen:
            seen.add(id(value))
            yield name, value
            queue.extend(_members(name, value))


def _members(name: str, value: Any) -> list[tuple[str, Any]]:
    if isinstance(value, functools.partial):
        return [(name, value.func), *((f"args[{i}]", v) for i, v in enumerate(value.args)), *value.keywords.items()]
    if isinstance(value, MethodType):
        return [("self", value.__self__), (name, value.__func__)]
    if isinstance(value, FunctionType):
        return _function_members(value)
    if isinstance(value, dict):
        return [(f"{name}[{key!r}]", item) for key, item in itertools.islice(value.items(), MAX_ITEMS)]
    if isinstance(value, (list, tuple, deque)):
        return [(f"{name}[{i}]", item) for i, item in enumerate(itertools.islice(value, MAX_ITEMS))]
    if isinstance(value, ModuleType):
        attributes = vars(value) if is_own(value) else {}
        return [(f"{name}.{key}", item) for key, item in attributes.items() if not key.startswith("__")]
    kind = value if isinstance(value, type) else type(value)
    if name and not _is_users(kind.__module__) and kind.__name__ not in ("SimpleNamespace", "Namespace"):
        return []
    members = [(f"{name or 'self'}.{key}", item) for key, item in getattr(value, "__dict__", {}).items()]
    return members if kind is value else [*members, (kind.__name__, kind)]


def _function_members(function: FunctionType) -> list[tuple[str, Any]]:
    code, members = function.__code__, []
    for name, cell in zip(code.co_freevars, function.__closure__ or ()):
        try:
            members.append((name, cell.cell_contents))
        except ValueError:  # not assigned yet
            continue
    members += zip(reversed(code.co_varnames[: code.co_argcount]), reversed(function.__defaults__ or ()))
    if _is_users(function.__module__):
        members += [(name, function.__globals__[name]) for name in _names(code) if name in function.__globals__]
    return members


def _names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)


def looked_up(function: FunctionType) -> list[tuple[str, Any]]:
    """Return what a function may find through `globals()` or `eval`: functions, classes, and variables that it spells.

    Other variables, such as the previous sweep, would make every call look like a changed function.
    """
    if not _looks_up(function.__code__):
        return []
    words = tuple(_strings(function.__code__))
    return [
        (name, value)
        for name, value in sorted(function.__globals__.items())
        if not name.startswith("_")
        and (isinstance(value, (FunctionType, type, ModuleType)) or name.startswith(words) or name.endswith(words))
    ]


def _looks_up(code: CodeType) -> bool:
    names = {"globals", "eval"}.intersection(code.co_names)  # but not model.eval()
    if names and any(i.opname == "LOAD_GLOBAL" and i.argval in names for i in dis.get_instructions(code)):
        return True
    return any(_looks_up(inner) for inner in code.co_consts if isinstance(inner, CodeType))


def _strings(constant: Any) -> Iterator[str]:
    if isinstance(constant, str) and constant:
        yield constant
    elif isinstance(constant, (CodeType, tuple, frozenset)):
        for part in constant.co_consts if isinstance(constant, CodeType) else constant:
            yield from _strings(part)


def unpicklable(function: Any, dumps: Callable[[Any], Any]) -> tuple[str, Any] | None:
    """Return the innermost variable that cannot be pickled, and its name."""
    for name, value in variables(function):
        if _members(name, value) or isinstance(value, ModuleType):
            continue
        try:
            dumps(value)
        except Exception:
            return name, value
    return None


def generators(function: Any) -> list[str]:
    """Return the names of the random generators that a function uses."""
    return [name for name, value in variables(function) if _generator_state(value) is not None]


def _generator_state(value: Any) -> Any:
    kind = f"{type(value).__module__.partition('.')[0]}.{type(value).__name__}"
    if kind == "numpy.Generator":
        return str(value.bit_generator.state)
    if kind in ("numpy.RandomState", "torch.Generator"):
        return str(value.get_state())
    return value.getstate() if type(value) is random.Random else None


class Snapshot:
    """Detects changes to the variables that a function shares with its caller."""

    def __init__(self, function: Any) -> None:
        """Remember the variables, without copying them."""
        reachable = [("", function), *variables(function)]
        self._before = [(name, value, _members(name, value), _fingerprint(value)) for name, value in reachable]

    def changed(self) -> list[str]:
        """Return the names of the variables that were assigned or modified."""
        names = []
        for name, value, members, fingerprint in self._before:
            if _fingerprint(value) != fingerprint:
                names.append(name)
                continue
            before = dict(members)
            for member, now in dict(_members(name, value)).items():
                if not member.endswith("__") and (member not in before or before[member] is not now):
                    names.append(member)
        return list(dict.fromkeys(names))


def _fingerprint(value: Any) -> Any:
    if type(value) is getattr(sys.modules.get("numpy"), "ndarray", None):  # such as out-of-fold predictions
        return hash(value.tobytes()) if value.nbytes <= MAX_HASHED_BYTES else None
    return len(value) if isinstance(value, (list, set, dict, deque)) else _generator_state(value)


def shared_state(names: Sequence[str]) -> str:
    """Return the warning about a trial that changed shared variables."""
    return (
        f"{WARNING}the objective changes {', '.join(names[:5])}, but each trial is a separate process, so neither you "
        "nor other trials see the change. To keep something, use trial.set_user_attr or swath.checkpoint."
    )


def continuous_range(names: Sequence[str]) -> str:
    """Return the error about a range in a grid."""
    return (
        f"a call without trials= runs every combination, and cannot enumerate the range of {', '.join(names)}\n"
        "hint: pass the number of trials, such as trials=50, or list the values"
    )


def register_all(function: Any, registry: dict[type, Any]) -> None:
    """Restore the implementations of a `functools.singledispatch` function."""
    for kind, implementation in registry.items():
        function.register(kind, implementation)


def load_matrix(saved: memoryview) -> Any:
    """Restore an xgboost.DMatrix."""
    import tempfile  # most trials do not need it

    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "matrix")
        file.write_bytes(saved)
        return importlib.import_module("xgboost").DMatrix(str(file))


def _is_users(module: str | None) -> bool:
    """Report whether a module is the user's code. In a trial, such a module may not be imported."""
    if module == "__main__" or module in stubs:
        return True
    return module is not None and (module not in sys.modules or is_own(sys.modules[module]))


def is_carried(module: ModuleType) -> bool:
    """Report whether a module is copied to workers together with each function."""
    return module.__name__.partition(".")[0] in ("swath", "cloudpickle")


def is_installed(module: ModuleType) -> bool:
    """Report whether a module belongs to Python or to an installed package."""
    file = str(getattr(module, "__file__", None) or "")
    return file.startswith(INSTALLED) or not {"site-packages", "dist-packages"}.isdisjoint(Path(file).parts)


def is_own(module: ModuleType) -> bool:
    """Report whether a module is the user's own, so that it may change, or be missing on other machines."""
    named = getattr(module, "__file__", None) and module.__name__ not in ("__main__", "__mp_main__")
    return bool(named) and not is_installed(module) and not is_carried(module)
