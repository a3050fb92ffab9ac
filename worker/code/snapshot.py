"""Print the directories that make this interpreter import a snapshot's packages. None of them is imported here."""

from __future__ import annotations

import contextlib
import hashlib
import importlib.util
import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

PROJECT_FILES = ("pyproject.toml", "setup.py", "setup.cfg")
MAX_DEPTH = 4


def is_project(directory: Path) -> bool:
    """Report whether pip can install a directory."""
    return any((directory / name).is_file() for name in PROJECT_FILES)


def is_regular(path: Path) -> bool:
    """Report whether a path is a module or a package, but not a namespace package."""
    return path.suffix == ".py" or (path / "__init__.py").is_file()


def candidates(directory: Path, depth: int = 0) -> Iterator[Path]:
    """Yield what may be a top-level module or package. Links lead to files that are not part of the snapshot."""
    entries = sorted(p for p in directory.iterdir() if not p.is_symlink() and not p.name.startswith((".", "__")))
    yield from (p for p in entries if p.stem.isidentifier() and (p.suffix == ".py" or p.is_dir()))
    for entry in entries:
        is_container = entry.is_dir() and (entry.name == "src" or is_project(entry) or not is_regular(entry))
        if is_container and depth < MAX_DEPTH:
            yield from candidates(entry, depth + 1)


def locate(name: str) -> list[Path]:
    """Return the file or the directories from which a top-level name is imported."""
    try:
        spec = importlib.util.find_spec(name)
    except (ImportError, ValueError):
        return []
    if spec is None:
        return []
    if spec.origin:
        origin = Path(spec.origin).resolve() if spec.has_location else Path(os.__file__).with_name(name)
        return [origin.parent if origin.stem == "__init__" else origin]
    return [Path(p).resolve() for p in spec.submodule_search_locations or () if os.path.isdir(p)]


def in_checkout(root: Path, own: Path, installed: Path) -> bool:
    """Report whether `installed` is the counterpart of `own` in another checkout of the project."""
    parts = own.relative_to(root).parts
    if installed.parts[-len(parts) :] != parts or installed.parent.name.endswith("-packages"):
        return False
    checkout = installed.parents[len(parts) - 1]
    if checkout == Path(os.__file__).resolve().parent:
        return False
    names = {p.name for p in root.iterdir()}
    shared = sum((checkout / name).exists() for name in names)
    if is_project(root) and is_project(checkout):
        return project_name(root) == project_name(checkout)
    return len(parts) > 1 or 2 * shared > len(names)


def project_name(directory: Path) -> str:
    """Return the normalized name of the distribution in a directory, or an empty string."""
    for file in (directory / name for name in PROJECT_FILES if (directory / name).is_file()):
        text = re.split(r"(?m)^\[(?:project|tool\.poetry|metadata)\]", file.read_text(errors="replace"), maxsplit=1)[-1]
        match = re.search(r"""(?m)(?:^|setup\()\s*name\s*=\s*["']?([\w.-]+)""", text)
        if match:
            return re.sub(r"[-_.]+", "_", match[1]).lower()
    return ""


def built_from(own: Path, installed: Path) -> bool:
    """Report whether `installed` belongs to a regular installation of the project that has `own`."""
    name = project_name(own.parent) or project_name(own.parent.parent)
    for record in installed.parent.glob("*.dist-info/RECORD") if name else ():
        if record.parent.name.lower().split("-")[0] == name:
            return bool(re.search(rf"(?m)^{re.escape(own.name)}[/,]", record.read_text(errors="replace")))
    return False


def renamed(root: Path) -> Iterator[tuple[str, Path]]:
    """Yield the packages that setuptools installs from a directory of another name."""
    for hook in [module for name, module in sys.modules.items() if name.startswith("__editable__")]:
        for name, path in getattr(hook, "MAPPING", {}).items():
            if "." not in name:
                yield from ((name, own) for own in candidates(root) if own.name == Path(path).name != name)


def choose(root: Path, setup: Path | None, problems: list[str]) -> dict[str, Path]:
    """Return the snapshot's packages that Python would take from elsewhere, or not find."""
    chosen: dict[str, Path] = {}
    for name, own in [*((p.stem, p) for p in candidates(root)), *renamed(root)]:
        found = locate(name)
        if name in chosen or own in found or not (own.is_file() or any(own.rglob("*.py"))):
            continue
        installed = next((p for p in found if in_checkout(root, own, p) or built_from(own, p)), None)
        if installed is None:
            in_src = own.parent.name == "src" and is_project(own.parent.parent)
            if not found and (in_src or (is_project(own.parent) and own.is_dir() and is_regular(own))):
                chosen[name] = own
            continue
        if setup in installed.parents:
            continue
        compiled = [own / p.relative_to(installed) for p in installed.rglob("*") if p.suffix in (".so", ".pyd")]
        if not all(p.exists() for p in compiled):
            problems.append(f"Python imports {name} from {installed}, as the snapshot lacks its compiled extensions")
            continue
        if any(root not in p.resolve().parents for p in compiled):
            problems.append(f"the compiled extensions of {name} come from {installed} instead of the snapshot")
        chosen[name] = own
    return chosen


def entry_for(name: str, chosen: dict[str, Path], links: Path) -> str:
    """Return a package's parent directory, or one with only a link to it if its neighbors would hide other modules."""
    own = chosen[name]
    neighbors = [p for p in own.parent.iterdir() if p.stem.isidentifier() and p.stem not in chosen and is_regular(p)]
    if own.stem == name and all(locate(p.stem) in ([], [p.resolve()]) for p in neighbors):
        return str(own.parent)
    directory = links / hashlib.sha256(os.fsencode(own)).hexdigest()[:8]
    directory.mkdir(parents=True, exist_ok=True)
    with contextlib.suppress(FileExistsError):
        (directory / (name + own.suffix)).symlink_to(own)
    return str(directory)


def main(root: str, first: str, links: str, setup: str) -> None:
    """Print the Imports of snapshot.go. The arguments are fields of its Snapshot."""
    if first:
        sys.path.insert(0, os.path.abspath(first))
    problems: list[str] = []
    chosen = choose(Path(root).resolve(), Path(setup).resolve() if setup else None, problems)
    roots = list(dict.fromkeys(entry_for(name, chosen, Path(links)) for name in chosen))
    sys.path[:0] = roots
    for name, own in chosen.items():
        found = locate(name)
        if found and own not in found:  # an import hook precedes the search path
            problems.append(f"Python imports {name} from {found[0]} instead of the snapshot")
    print("\n" + json.dumps({"roots": roots, "problems": problems}))


main(*sys.argv[1:])
