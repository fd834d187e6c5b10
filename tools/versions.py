"""Checks that the manual names versions by number, and knows each version (docs/change/versions.md)."""

import re
from collections.abc import Iterator

HEADER = "lib/base/version.h"
CHANGELOG = "CHANGELOG.md"
MEASURED = ("benchmarks/", "README.md", "docs/reference/pauses.md")  # These pages name the commits of their figures.
NUMBER = r"0\.\d+\.\d+"
RELEASED = r"Released as commit `(\w+)`\."
SECTION = re.compile(rf"^## ({NUMBER})\b(.*)(?:\n\n{RELEASED})?", flags=re.M)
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
    sections = SECTION.findall(tree.get(CHANGELOG, ""))
    known = {commit for _, _, commit in sections}
    for path, text in tree.items():
        if not path.endswith(".md"):
            continue
        for number, line, word in hashes_in(text, known):
            is_release = path == CHANGELOG and re.fullmatch(RELEASED, line)
            is_measured = path.startswith(MEASURED) and f"commit `{word}`" in line
            if not is_release and not is_measured:
                yield f"{path}:{number}: {word}: name the version by its number in {CHANGELOG}"

    current = re.search(r'^#define TORC_VERSION "(.*)"$', tree.get(HEADER, ""), flags=re.M)
    if current and [version for version, _, _ in sections[:1]] != [current[1]]:
        yield f"{CHANGELOG}:1: the first section is not that of {current[1]}"
    for version, mark, commit in sections:
        if bool(mark) == bool(commit):
            yield f"{CHANGELOG}:1: {version} needs either the commit of its release, or the mark that it has none"
