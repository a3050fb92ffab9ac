"""Record the files of a project that this interpreter opens, and make it read copies in place of some of them.

overlay.go reads the record. This module imports nothing that a project's own module could shadow.
It wraps functions, because an audit hook would slow down unrelated code, such as deepcopy.
"""

from __future__ import annotations

import builtins
import io
import os
import sys
from _frozen_importlib import ModuleSpec  # importlib.machinery has these too, but takes a millisecond to import
from _frozen_importlib_external import SourceFileLoader

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType, FrameType
    from typing import Any

DIRECTORY, *ROOT_LIST = os.environ["SWATH_OVERLAY"].split("\n")
ROOTS, RECORD = tuple(ROOT_LIST), os.path.join(DIRECTORY, "opens")
STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
READ_MODES, UPDATE_MODES = ("r", "rb", "rt", "br", "tr"), ("r+", "r+b", "rb+", "a+", "a+b", "ab+")
# Beyond MAX_FILES, only writes are recorded, and the reads of modules and models.
MAX_FILES, MAX_ENTRIES = 2000, 6000
ALWAYS_RECORDED = (".py", ".pt", ".pth", ".ckpt", ".tar", ".pkl", ".pickle", ".joblib")
original_open, original_os_open = io.open, os.open
original_get_code, original_path_stats = SourceFileLoader.get_code, SourceFileLoader.path_stats
RECORDS_FRESH_READS, MAX_FRESH_READS = bool(ROOTS) and ROOTS[-1].startswith("*"), 200
STARTED = int(ROOTS[-1][1:]) if RECORDS_FRESH_READS else 0
fresh_reads: set[str] = set()
recorded: set[tuple[object, ...]] = set()


def read_bytes(path: str) -> bytes:
    """Return the real content of a file."""
    with original_open(path, "rb") as file:
        return file.read()


def read_copies() -> dict[str, tuple[str, str]]:
    """Return the copy of each real path, and the modification time that the path must still have, if any."""
    listing = os.path.join(DIRECTORY, "copies")
    fields = os.fsdecode(read_bytes(listing)).split("\0") if os.path.exists(listing) else []
    return {fields[i]: (fields[i + 1], fields[i + 2]) for i in range(0, len(fields) - 2, 3)}


COPIES = read_copies()
NAMES = {os.path.basename(path) for path in COPIES}
OBSERVES_ALL = bool(NAMES) or RECORDS_FRESH_READS


def append_entry(operation: str, path: str = "", copy: str = "", status: os.stat_result | None = None) -> None:
    """Add an entry to the record. The file does not stay open, because a script may close all descriptors."""
    numbers = f"{status.st_size} {status.st_mtime_ns} {status.st_ctime_ns}" if status else ""
    descriptor = original_os_open(RECORD, os.O_WRONLY | os.O_APPEND | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o600)
    try:
        os.write(descriptor, os.fsencode(f"{operation}\0{path}\0{copy}\0{numbers}\0"))
    finally:
        os.close(descriptor)


def record(operation: str, path: str, copy: str = "") -> None:
    """Record a file of the project, once for each version that is read. The operations are those of overlay.go."""
    is_one_of_many = len(recorded) >= MAX_FILES and operation != "write" and not path.endswith(ALWAYS_RECORDED)
    if not copy and (is_one_of_many or len(recorded) >= MAX_ENTRIES or "-packages" + os.sep in path):
        return
    if not os.path.isabs(path) or path.startswith(ROOTS):
        path = os.path.abspath(path)
    if not copy and (not (path + os.sep).startswith(ROOTS) or path.startswith(STANDARD_LIBRARY)):
        return
    status = None if operation == "write" and not os.path.exists(path) else os.stat(copy or path)
    key = (operation, path, status and operation != "write" and status.st_mtime_ns)
    if key not in recorded and (not status or status.st_mode & 0o170000 == 0o100000):  # a regular file
        recorded.add(key)
        append_entry(operation, path, copy, status)
        if len(recorded) == MAX_ENTRIES:
            append_entry("gap")


def record_if_fresh(path: str) -> None:
    """Record a file that was written after the attempt started, wherever it is. Native code may have done that."""
    status = os.stat(path)
    is_fresh = status.st_mtime_ns >= STARTED and status.st_size > 0 and not path.startswith(("/proc/", "/sys/"))
    if is_fresh and path not in fresh_reads and len(fresh_reads) < MAX_FRESH_READS:
        fresh_reads.add(path)
        append_entry("fresh", os.path.abspath(path))


def find_copy(path: str) -> str:
    """Return the copy that stands for a file, or an empty string."""
    if not NAMES or os.path.basename(path) not in NAMES:
        return ""
    path = os.path.realpath(path)
    copy, modified = COPIES.get(path, ("", ""))
    may_be_own_write = modified and os.path.exists(path) and str(os.stat(path).st_mtime_ns) != modified
    return "" if may_be_own_write else copy


def observe(operation: str, file: Any) -> str:
    """Record the use of a file, and return the copy to read, if any. The real call reports any error."""
    copy = ""
    try:
        path = os.fsdecode(file)
        copy = find_copy(path) if operation in ("read", "copy") else ""
        record("read" if operation == "update" else operation, path, copy)
        if RECORDS_FRESH_READS and operation == "read":
            record_if_fresh(path)
    except Exception:  # no error of these hooks may fail a trial
        pass
    return copy


class Builtin:
    """A replacement that looks like a built-in function. Unlike a Python function, it never becomes a method."""

    def __init__(self, original: Callable[..., object], module: str) -> None:
        """Replace a function of a module."""
        self.__wrapped__, self.__module__, self.__doc__ = original, module, original.__doc__

    def __getattr__(self, name: str) -> object:
        """Return an attribute of the original."""
        return getattr(self.__wrapped__, name)

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """Return the type of the original, for isinstance."""
        return type(self.__wrapped__)

    def __eq__(self, other: object) -> bool:
        """Equal the original, as in `os.open in os.supports_dir_fd`."""
        return other is self or other is self.__wrapped__

    def __hash__(self) -> int:
        """Return the hash of the original."""
        return hash(self.__wrapped__)

    def __repr__(self) -> str:
        """Describe the original."""
        return repr(self.__wrapped__)

    def __reduce__(self) -> str:
        """Pickle the function by its name."""
        return self.__wrapped__.__name__


def hide_own_frame(error: BaseException) -> None:
    """Remove the caller from the traceback of an error that it is about to raise again."""
    error.__traceback__ = error.__traceback__ and error.__traceback__.tb_next


def is_copying(caller: FrameType) -> bool:
    """Tell whether a function only copies the file that it opens, or adds it to an archive."""
    module = caller.f_globals.get("__name__")
    return module == "shutil" or (module, caller.f_code.co_name) in (("tarfile", "add"), ("zipfile", "write"))


class Open(Builtin):
    """The function open."""

    def __call__(self, file: object, mode: str = "r", *args: object, **kwargs: object) -> object:
        """Open the file, or else its copy. The result has the name of the original."""
        if mode not in READ_MODES:
            if mode in UPDATE_MODES:
                observe("update", file)
            observe("write", file)
        elif len(recorded) < MAX_FILES or OBSERVES_ALL or type(file) is not str or file.endswith(ALWAYS_RECORDED):
            caller = sys._getframe().f_back
            copy = observe("copy" if caller and is_copying(caller) else "read", file)
            if copy and not args[5:]:  # the pathlib of Python 3.9 passes an opener of its own
                kwargs["opener"] = lambda _, flags: original_os_open(copy, flags)
        try:
            if args or kwargs:
                return self.__wrapped__(file, mode, *args, **kwargs)
            return original_open(file, mode)  # which is faster
        except BaseException as error:
            hide_own_frame(error)
            raise


class Write(Builtin):
    """The functions os.open, os.rename and os.replace."""

    def __call__(self, *args: Any, **kwargs: object) -> object:
        """Record the file that is written."""
        if len(args) > 1 and self.__wrapped__ is not original_os_open:
            observe("write", args[1])
        elif len(args) > 1 and type(args[1]) is int and args[1] & (os.O_WRONLY | os.O_RDWR):
            observe("write", args[0])
        try:
            return self.__wrapped__(*args, **kwargs)
        except BaseException as error:
            hide_own_frame(error)
            raise


class PutEnv(Builtin):
    """The function os.putenv, which os.environ calls too."""

    def __call__(self, *args: Any) -> object:
        """Record which GPUs the script selects."""
        try:
            result = self.__wrapped__(*args)
        except BaseException as error:
            hide_own_frame(error)
            raise
        try:
            if os.fsdecode(args[0]) == "CUDA_VISIBLE_DEVICES":
                append_entry("gpus", os.fsdecode(args[1]))
        except Exception:  # no error of these hooks may fail a trial
            pass
        return result


class OpenCode(Builtin):
    """The function io.open_code."""

    def __call__(self, path: str) -> object:
        """Open the file, or else its copy."""
        return self.__wrapped__(observe("read", path) or path)


def path_stats(loader: SourceFileLoader, path: str) -> object:
    """Record a module. Python calls this for each one, even if it has cached bytecode."""
    observe("read", path)
    return original_path_stats(loader, path)


def get_code(loader: SourceFileLoader, name: str) -> CodeType | None:
    """Compile a module from its copy. The cached bytecode is that of the original, so it is left alone."""
    copy = observe("read", loader.path)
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


def install() -> None:
    """Install the hooks."""
    builtins.open = io.open = Open(original_open, "io")  # type: ignore[assignment]
    io.open_code = OpenCode(io.open_code, "io")  # type: ignore[assignment]
    for name in ("open", "rename", "replace"):
        setattr(os, name, Write(getattr(os, name), "os"))
    SourceFileLoader.path_stats = path_stats  # type: ignore[assignment, method-assign]
    if COPIES:
        SourceFileLoader.get_code = get_code  # type: ignore[assignment, method-assign]
    os.putenv = PutEnv(os.putenv, "os")  # type: ignore[assignment]
    script = sys.argv[0] if sys.argv else ""
    copy = observe("read", script)
    if copy and (not os.path.exists(script) or read_bytes(script) != read_bytes(copy)):
        hook: Any = MainScript
        sys.path_hooks.insert(0, hook)
    if os.environ.get("CUDA_VISIBLE_DEVICES"):
        append_entry("inherited-gpus", os.environ["CUDA_VISIBLE_DEVICES"])
    append_entry("start")  # last, because a full disk must not keep the copies from being used


install()
