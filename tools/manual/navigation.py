"""Reads the site's navigation from the tables of docs/README.md, so that the pages are listed in only one place."""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path

import render

INDEX = "docs/README.md"
LISTED_FOLDERS = ("docs/use/", "docs/run/", "docs/reference/", "docs/understand/", "docs/change/")


def rows_of(root: Path) -> Iterator[tuple[str, str, str]]:
    """Yields the heading, the label and the path for each row of the index that begins with a link."""
    heading = ""
    for line in (root / INDEX).read_text().splitlines():
        if line.startswith("## "):
            heading = line[3:]
        elif row := re.match(r"\| \[([^]]+)\]\(([^)#]+)\)", line):
            yield heading, row[1].replace("`", ""), posixpath.normpath(f"docs/{row[2]}")


def sections_of(root: Path, pages: dict[str, render.Page]) -> list[dict[str, object]]:
    """Returns the setting `nav` of MkDocs."""
    sections: dict[str, list[dict[str, str]]] = {}
    for heading, label, path in rows_of(root):
        name = render.page_name(path, (root / path).is_dir())
        if name in pages:  # broken_links reports any other.
            sections.setdefault(heading, []).append({label: name})
    entries: dict[str, object] = {"Overview": "README.md", "All pages": INDEX, **sections}
    return [{name: entry} for name, entry in entries.items()]


def unlisted(root: Path, files: set[str]) -> Iterator[str]:
    """Yields a finding for each page of the manual that the navigation lacks."""
    listed = {path for _, _, path in rows_of(root)}
    for path in sorted(files - listed):
        if path.startswith(LISTED_FOLDERS) and path.endswith(".md"):
            yield f"{path}: no row of {INDEX} begins with a link to this page, so the navigation lacks it"
