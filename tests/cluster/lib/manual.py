"""Reads sections of the manual, for tests that type its commands."""

import re
import textwrap
from pathlib import Path

BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.M | re.S)


def text_under(page, heading):
    """Returns a section with its subsections. The page must have the heading exactly once, at any level."""
    text = Path(page).read_text()
    prose = BLOCK.sub(lambda block: " " * len(block[0]), text)  # A comment in a block looks like a heading.
    found = list(re.finditer(rf"^(#+) {re.escape(heading)}\n", prose, re.M))
    assert len(found) == 1, f"{page} has the heading {heading!r} {len(found)} times"
    start, level = found[0].end(), len(found[0][1])
    end = re.compile(rf"^#{{1,{level}}} |\Z", re.M).search(prose, start).start()
    return text[start:end]


def blocks_under(page, heading, language="sh"):
    """Returns the section's code blocks of this language, without their indentation. There must be at least one."""
    blocks = [textwrap.dedent(code) for kind, code in BLOCK.findall(text_under(page, heading)) if kind == language]
    assert blocks, f"{page} has no {language} block under {heading!r}"
    return blocks
