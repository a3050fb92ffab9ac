"""Make this interpreter read copies in place of some files of a project, and record its writes to those files.

The files keep their paths.
overlay.go installs this module as sitecustomize. It imports nothing that a project's own module could shadow.
"""

from __future__ import annotations

import builtins
import io
import os
import sys
from importlib.machinery import ModuleSpec, SourceFileLoader

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType
    from typing import Any

HERE = os.path.dirname(__file__)
original_open, original_get_code = io.open, SourceFileLoader.get_code


def read_bytes(path: str) -> bytes:
    """Return the real content of a file."""
    with original_open(path, "rb") as file:
        return file.read()


# Each file has three fields: its real path, its copy, and the modification time that it must still have, if any.
FIELDS = [os.fsdecode(field) for field in read_bytes(os.path.join(HERE, "files")).split(b"\0")]
COPIES = {FIELDS[i]: (FIELDS[i + 1], FIELDS[i + 2]) for i in range(0, len(FIELDS) - 2, 3)}
NAMES = {os.path.basename(path) for path in COPIES}
recorded: set[tuple[str, str]] = set()


def record(name: str, path: str) -> None:
    """Add a file to a list that tells the worker which version was read."""
    if (name, path) not in recorded:
        recorded.add((name, path))
        with original_open(os.path.join(HERE, name), "ab") as file:
            file.write(os.fsencode(path) + b"\0")


def listed_path(file: object) -> str:
    """Return the real path of a file that the overlay has, and otherwise an empty string."""
    if not isinstance(file, (str, bytes, os.PathLike)) or os.path.basename(os.fsdecode(file)) not in NAMES:
        return ""
    path = os.path.realpath(os.fsdecode(file))
    return path if path in COPIES else ""


def find_copy(file: object) -> str | None:
    """Return the copy that stands for a file, if there is one."""
    path = listed_path(file)
    copy, modified = COPIES.get(path, ("", ""))
    if not copy:
        return None
    if modified and os.path.exists(path) and str(os.stat(path).st_mtime_ns) != modified:
        record("bypassed", path)  # the trial may have written the file itself
        return None
    record("used", path)
    return copy


def record_write(event: str, arguments: tuple[Any, ...]) -> None:
    """Record a file that is opened for writing, or replaced. Unlike Open, this audit hook is invisible."""
    if event == "os.rename":
        path = listed_path(arguments[1])
    elif event == "open" and arguments[2] & (os.O_WRONLY | os.O_RDWR):
        path = listed_path(arguments[0])
    else:
        return
    if path:
        record("written", path)


class Open:
    """The built-in function open. Like that, and unlike a Python function, it does not become a method of a class."""

    def __call__(self, file: object, mode: str = "r", *args: object, **kwargs: object) -> object:
        """Open the copy if the file is only read. The result has the name of the original."""
        only_reads = set(mode) <= set("rbt")
        if not only_reads:
            record_write("open", (file, mode, os.O_WRONLY))
        copy = find_copy(file) if only_reads else None
        if copy:
            kwargs.setdefault("opener", lambda _, flags: os.open(copy, flags))
        untyped_open: Callable[..., object] = original_open
        return untyped_open(file, mode, *args, **kwargs)

    def __getattr__(self, name: str) -> object:
        """Return an attribute of the real function."""
        return getattr(original_open, name)


def get_code(loader: SourceFileLoader, name: str) -> CodeType | None:
    """Compile a module from its copy. The cached bytecode is that of the original, so it is left alone."""
    copy = find_copy(loader.path)
    if not copy:
        return original_get_code(loader, name)
    return compile(read_bytes(copy), loader.path, "exec", dont_inherit=True)


class MainScript:
    """The finder and loader of the script on the command line.

    Python reads that script without any of the functions above, unless a path hook accepts it as it would an archive.
    """

    def __init__(self, path: str) -> None:
        """Accept only the script."""
        if os.path.abspath(path) != os.path.abspath(sys.argv[0]):
            raise ImportError
        sys.path_hooks.remove(MainScript)
        self.path = path

    def find_spec(self, name: str, target: object = None) -> ModuleSpec | None:
        """Describe the script as the module __main__. Python also asks for the modules that it needs to run it."""
        loader: Any = self
        return ModuleSpec(name, loader, origin=self.path) if name == "__main__" else None

    def get_code(self, name: str) -> CodeType:
        """Return code that runs the script in the state that Python would have prepared for it."""
        sys.path_importer_cache.pop(self.path, None)
        sys.path[0] = os.path.dirname(os.path.realpath(self.path))
        prepare = "__spec__ = __package__ = __cached__ = None; __loader__ = __loader__.create_loader()\n"
        return compile(prepare + "exec(__loader__.get_code(__name__))", "<swath>", "exec", dont_inherit=True)

    def create_loader(self) -> SourceFileLoader:
        """Return the ordinary loader of the script."""
        return SourceFileLoader("__main__", self.path)


def redirect_reads() -> None:
    """Make all ways of reading a file find its copy."""
    original_open_code = io.open_code
    builtins.open = io.open = Open()  # type: ignore[assignment]
    io.open_code = lambda path: original_open_code(find_copy(path) or path)
    SourceFileLoader.get_code = get_code  # type: ignore[assignment, method-assign]
    script = sys.argv[0] if sys.argv else ""
    copy = find_copy(script)
    if copy and (not os.path.exists(script) or read_bytes(script) != read_bytes(copy)):
        hook: Any = MainScript
        sys.path_hooks.insert(0, hook)


def install() -> None:
    """Install the hooks, and then run the module sitecustomize that this one hides."""
    if not hasattr(sys, "addaudithook"):
        pass  # like io.open_code, it needs Python 3.8
    elif any(copy for copy, _ in COPIES.values()):
        redirect_reads()
    else:
        sys.addaudithook(record_write)

    sys.path[:] = [entry for entry in sys.path if entry != HERE]
    own = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ModuleNotFoundError as error:
        if error.name != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, own)


install()
