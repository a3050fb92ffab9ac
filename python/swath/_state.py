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

WARNING_PREFIX = "swath warning: "  # begins a line in a trial's log that the caller shows
MAX_ITEMS = 20  # of a container; more would mean walking through data
LRU_CACHE_TYPE: type = type(functools.lru_cache(id))
MAX_VARIABLES = 2000
MAX_HASHED_BYTES = 4 << 20  # of an array; hashing a larger one would slow down every trial
INSTALL_DIRS = tuple(sysconfig.get_path(name) + os.sep for name in ("stdlib", "platstdlib", "purelib", "platlib"))
stub_modules: set[str] = set()  # the user's modules that a trial has restored without their files
NameAndValue = tuple[str, Any]


def reachable_variables(function: Any) -> Iterator[NameAndValue]:
    """Yield what a function can reach through the user's own code, with its name, nearest first."""
    queue, seen = deque(_named_members("", function)), {id(function)}
    while queue and len(seen) < MAX_VARIABLES:
        name, value = queue.popleft()
        if id(value) not in seen:
            seen.add(id(value))
            yield name, value
            queue.extend(_named_members(name, value))


def _named_members(name: str, value: Any) -> list[NameAndValue]:
    if isinstance(value, functools.partial):
        return [(name, value.func), *((f"args[{i}]", v) for i, v in enumerate(value.args)), *value.keywords.items()]
    if type(value) is LRU_CACHE_TYPE:
        return [(name, vars(value)["__wrapped__"])]
    if isinstance(value, MethodType):
        return [("self", value.__self__), (name, value.__func__)]
    if isinstance(value, FunctionType):
        return _captured_variables(value)
    if isinstance(value, dict):
        return [(f"{name}[{key!r}]", item) for key, item in itertools.islice(value.items(), MAX_ITEMS)]
    if isinstance(value, (list, tuple, deque)):
        return [(f"{name}[{i}]", item) for i, item in enumerate(itertools.islice(value, MAX_ITEMS))]
    if isinstance(value, ModuleType):
        attributes = vars(value) if is_user_module(value) else {}
        return [(f"{name}.{key}", item) for key, item in attributes.items() if not key.startswith("__")]
    kind = value if isinstance(value, type) else type(value)
    if name and not _is_user_code(kind.__module__) and kind.__name__ not in ("SimpleNamespace", "Namespace"):
        return []
    members = [(f"{name or 'self'}.{key}", item) for key, item in getattr(value, "__dict__", {}).items()]
    return members if kind is value else [*members, (kind.__name__, kind)]


def _captured_variables(function: FunctionType) -> list[NameAndValue]:
    code, members = function.__code__, []
    for name, cell in zip(code.co_freevars, function.__closure__ or ()):
        try:
            members.append((name, cell.cell_contents))
        except ValueError:  # not assigned yet
            continue
    members += zip(reversed(code.co_varnames[: code.co_argcount]), reversed(function.__defaults__ or ()))
    if _is_user_code(function.__module__):
        members += [(name, function.__globals__[name]) for name in names_in_code(code) if name in function.__globals__]
    return members


def names_in_code(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in_code(constant)


def dynamically_used_globals(function: FunctionType) -> list[NameAndValue]:
    """Return what a function may find through `globals()` or `eval`: functions, classes, and variables that it names.

    Other variables, such as the previous sweep, would make every call look like a changed function.
    """
    if not _calls_globals_or_eval(function.__code__):
        return []
    words = tuple(_string_constants(function.__code__))
    return [
        (name, value)
        for name, value in sorted(function.__globals__.items())
        if not name.startswith("_")
        and (isinstance(value, (FunctionType, type, ModuleType)) or name.startswith(words) or name.endswith(words))
    ]


def _calls_globals_or_eval(code: CodeType) -> bool:
    names = {"globals", "eval"}.intersection(code.co_names)  # but not model.eval()
    if names and any(i.opname == "LOAD_GLOBAL" and i.argval in names for i in dis.get_instructions(code)):
        return True
    return any(_calls_globals_or_eval(inner) for inner in code.co_consts if isinstance(inner, CodeType))


def _string_constants(constant: Any) -> Iterator[str]:
    if isinstance(constant, str) and constant:
        yield constant
    elif isinstance(constant, (CodeType, tuple, frozenset)):
        for part in constant.co_consts if isinstance(constant, CodeType) else constant:
            yield from _string_constants(part)


def find_unpicklable_variable(function: Any, dumps: Callable[[Any], Any]) -> NameAndValue | None:
    """Return the innermost variable that cannot be pickled, and its name."""
    for name, value in reachable_variables(function):
        if _named_members(name, value) or isinstance(value, ModuleType):
            continue
        try:
            dumps(value)
        except Exception:
            return name, value
    return None


def random_generator_names(function: Any) -> list[str]:
    """Return the names of the random generators that a function uses."""
    return [name for name, value in reachable_variables(function) if _random_generator_state(value) is not None]


def _random_generator_state(value: Any) -> Any:
    kind = f"{type(value).__module__.partition('.')[0]}.{type(value).__name__}"
    if kind == "numpy.Generator":
        return str(value.bit_generator.state)
    if kind in ("numpy.RandomState", "torch.Generator"):
        return str(value.get_state())
    return value.getstate() if type(value) is random.Random else None


class VariableSnapshot:
    """Detects changes to the variables that a function shares with its caller."""

    def __init__(self, function: Any) -> None:
        """Remember the variables, without copying them."""
        reachable = [("", function), *reachable_variables(function)]
        self._before = [
            (name, value, _named_members(name, value), _mutation_fingerprint(value)) for name, value in reachable
        ]

    def changed_variables(self) -> list[str]:
        """Return the names of the variables that were assigned or modified."""
        names = []
        for name, value, members, fingerprint in self._before:
            if _mutation_fingerprint(value) != fingerprint:
                names.append(name)
                continue
            before = dict(members)
            for member, now in dict(_named_members(name, value)).items():
                if not member.endswith("__") and (member not in before or before[member] is not now):
                    names.append(member)
        return list(dict.fromkeys(names))


def _mutation_fingerprint(value: Any) -> Any:
    if type(value) is getattr(sys.modules.get("numpy"), "ndarray", None):  # such as out-of-fold predictions
        return hash(value.tobytes()) if value.nbytes <= MAX_HASHED_BYTES else None
    return len(value) if isinstance(value, (list, set, dict, deque)) else _random_generator_state(value)


def shared_state_warning(variables: Sequence[str]) -> str:
    """Return the warning about a trial that changed shared variables."""
    return (
        f"{WARNING_PREFIX}the objective changes {', '.join(variables[:5])}, but each trial is a separate process, "
        "so neither you nor other trials see the change. "
        "To keep something, use trial.set_user_attr or swath.checkpoint."
    )


def range_in_grid_error_message(parameters: Sequence[str]) -> str:
    """Return the error about a range in a grid."""
    return (
        f"a call without trials= runs every combination, and cannot enumerate the range of {', '.join(parameters)}\n"
        "hint: pass the number of trials, such as trials=50, or list the values"
    )


def with_lru_cache(function: Any, parameters: dict[str, Any]) -> Any:
    """Give a function an empty cache, as `functools.lru_cache` did in the caller."""
    return functools.lru_cache(**parameters)(function)


def register_all(singledispatch_function: Any, registry: dict[type, Any]) -> None:
    """Restore the implementations of a `functools.singledispatch` function."""
    for kind, implementation in registry.items():
        singledispatch_function.register(kind, implementation)


def load_matrix(xgboost_data: memoryview) -> Any:
    """Restore an xgboost.DMatrix."""
    import tempfile  # most trials do not need it

    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "matrix")
        file.write_bytes(xgboost_data)
        return importlib.import_module("xgboost").DMatrix(str(file))


def _is_user_code(module_name: str | None) -> bool:
    """Report whether a module is the user's code. In a trial, such a module may not be imported."""
    if module_name == "__main__" or module_name in stub_modules:
        return True
    return module_name is not None and (module_name not in sys.modules or is_user_module(sys.modules[module_name]))


def is_swath_or_cloudpickle(module: ModuleType) -> bool:
    """Report whether a module is copied to workers together with each function."""
    return module.__name__.partition(".")[0] in ("swath", "cloudpickle")


def is_installed(module: ModuleType) -> bool:
    """Report whether a module belongs to Python or to an installed package."""
    file = str(getattr(module, "__file__", None) or "")
    return file.startswith(INSTALL_DIRS) or not {"site-packages", "dist-packages"}.isdisjoint(Path(file).parts)


def is_user_module(module: ModuleType) -> bool:
    """Report whether a module is the user's own, so that it may change, or be missing on other machines."""
    named = getattr(module, "__file__", None) and module.__name__ not in ("__main__", "__mp_main__")
    return bool(named) and not is_installed(module) and not is_swath_or_cloudpickle(module)
