"""MkDocs hooks that turn pages written for the repository into a site.

README.md becomes the home page. Any other file or directory outside docs/ that a page links to is added under
repository/, so that the same relative link works in a clone and on the site.
"""

from __future__ import annotations

import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parent.parent
IMAGES = {".gif", ".jpg", ".png", ".svg", ".webp"}
# Matches code, which is left alone, or the path of a relative link.
LINK = re.compile(r"^ *(`{3,}).*?^ *\1|`[^`]*`|(?<=\]\()(?P<path>[^)#:]+)(?=[)#])", re.MULTILINE | re.DOTALL)

sources: dict[str, str] = {}  # a page's path on the site -> its path in the repository


def site_path(path: str) -> str:
    """Return where a file of the repository is on the site."""
    if path == "README.md":
        return "index.md"
    if path.startswith("docs/") and (ROOT / path).is_file():
        return path.removeprefix("docs/")
    visible = "repository/" + re.sub(r"(^|/)\.", r"\1_", path)  # MkDocs ignores hidden files
    return visible if Path(path).suffix in {".md", *IMAGES} else visible + ".md"


def target(page: str, link: str) -> str:
    """Return the path in the repository that a page's link refers to."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def as_markdown(path: str) -> str:
    """Return a file or directory as a page."""
    file = ROOT / path
    if file.suffix == ".md":
        return file.read_text(encoding="utf-8")
    head = f"---\nsearch: {{exclude: true}}\n---\n# `{path}`\n\n"
    if file.is_dir():
        entries = sorted(p.name for p in file.iterdir() if not p.name.startswith((".", "__")))
        return head + "".join(f"- [`{name}`]({file.name}/{name})\n" for name in entries)
    return f"{head}`````{file.suffix[1:]}\n{file.read_text(encoding='utf-8', errors='replace')}\n`````\n"


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Add README.md, and everything outside docs/ that the pages link to."""
    sources.clear()
    queue = ["README.md", *(f"docs/{file.src_uri}" for file in files.documentation_pages())]
    for path in queue:
        uri = site_path(path)
        if uri in sources or not (ROOT / path).exists() or path.startswith(".."):
            continue  # MkDocs reports the broken links
        sources[uri] = path
        text = as_markdown(path) if uri.endswith(".md") else ""
        if not files.get_file_from_path(uri):
            files.append(File.generated(config, uri, content=text or (ROOT / path).read_bytes()))
        queue += [target(path, m["path"]) for m in LINK.finditer(text) if m["path"]]
    return files


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Point links at the site's paths, and translate the GitHub syntax that MkDocs reads differently."""
    uri = page.file.src_uri
    markdown = re.sub(r"\A<!--.*-->\s*", "", markdown)  # MkDocs finds the title only at the very top

    def rewrite(m: re.Match[str]) -> str:
        if m["path"]:
            return posixpath.relpath(site_path(target(sources[uri], m["path"])), posixpath.dirname(uri) or ".")
        if m[1]:
            return re.sub(r"\A( *`+\w+) .*", r"\1", m[0])  # the tests' marker after the language, as in "sh slow"
        in_table = markdown.startswith("|", markdown.rfind("\n", 0, m.start()) + 1)
        return m[0].replace(r"\|", "|") if in_table else m[0]

    return LINK.sub(rewrite, markdown)
