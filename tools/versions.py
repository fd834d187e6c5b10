"""Checks that the manual names versions by number, and knows each version (docs/change/versions.md)."""

import re
from collections.abc import Iterator

HEADER = "lib/base/version.h"
CHANGELOG = "CHANGELOG.md"
TABLE = "docs/run/upgrading.md"
MEASURED = ("benchmarks/", "README.md", "docs/reference/pauses.md")  # These pages name the commits of their figures.
NUMBER = r"0\.\d+\.\d+"
ROW = re.compile(rf"^\| ({NUMBER}) \| (?:`(\w+)`)?", flags=re.M)
# Longer runs of hexadecimal digits are ids of clusters and keys, unless they have the length of a whole hash.
HASH = re.compile(r"(?<![\w#-])(?:[0-9a-f]{7,12}|[0-9a-f]{40})(?![\w-])")


def hashes_in(text: str, known: set[str]) -> Iterator[tuple[int, str, str]]:
    """Yields number, text and hash for each line of prose that names a commit. Examples of output may have any."""
    fenced = False
    for number, line in enumerate(text.splitlines(), start=1):
        fenced ^= line.lstrip().startswith("```")
        if fenced or line.startswith("    "):
            continue
        for word in HASH.findall(re.sub(r"`[^`]*`", lambda span: "" if " " in span[0] else span[0], line)):
            if word in known or (re.search(r"\d", word) and re.search(r"[a-f]", word)):
                yield number, line, word


def findings(tree: dict[str, str]) -> Iterator[str]:
    rows = ROW.findall(tree.get(TABLE, ""))
    known = {commit for _, commit in rows}
    for path, text in tree.items():
        if not path.endswith(".md"):
            continue
        for number, line, word in hashes_in(text, known):
            is_row = path == TABLE and ROW.match(line)
            is_measured = path.startswith(MEASURED) and f"commit `{word}`" in line
            if not is_row and not is_measured:
                yield f"{path}:{number}: {word}: name the version by its number in {TABLE}"

    current = re.search(r'^#define TORC_VERSION "(.*)"$', tree.get(HEADER, ""), flags=re.M)
    listed = [version for version, _ in rows]
    if current and listed[-1:] != [current[1]]:
        yield f"{TABLE}:1: the table of versions does not end with {current[1]}"
    if re.findall(rf"^## ({NUMBER})\b", tree.get(CHANGELOG, ""), flags=re.M) != listed[::-1]:
        yield f"{CHANGELOG}:1: the sections are not the versions of {TABLE}, newest first"
