"""Keeps the words of the manual and of the programs the usual ones of the field."""

import re
from collections.abc import Iterator

PAGES = ("docs/run/", "docs/reference/", "docs/use/", "docs/README.md", "README.md")
NO_MESSAGES = ("tests/", "benchmarks/", "tools/demo/")

# Only expressions that are wrong wherever they stand. "Ends", "sums" and "silent" alone also have good uses.
UNUSUAL = {
    r"mend(?:s|ed|ing)?": "fix or repair",
    r"silent (?:node|voter|peer|router)s?|(?:is|are|been) silent": "unreachable",
    r"processors?": "CPU",
    r"(?<!certificate )authorit(?:y|ies)": "CA",
    r"strangers?": "unauthenticated client",
    r"successors?": "replacement",
    r"loading mark": "restore in progress",
    r"(?:is|are) content": "passes",
    r"(?:go|goes|went) on": "continue",
    r"chang(?:es?|ed|ing) hands": "is handed over",
    r"(?:[KMG]i?B|bytes|reads|writes|requests|operations|commands) a (?:second|minute|day)": "per",
    r"(?:node|router|process|certificate) (?:ends|has ended)(?! the)": "exits or expires",
}
PATTERN = re.compile("|".join(rf"(?<![\w/#-])({words})(?![\w=/-])" for words in UNUSUAL), flags=re.I)
LITERAL = r'"(?:\\.|[^"\\\n])*"'


def messages_of(source: str) -> Iterator[tuple[int, str]]:
    """Yields line and text of each C string with several words. Adjacent literals are one string."""
    tokens = rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|({LITERAL}(?:[\s\\]*{LITERAL})*)"
    for match in re.finditer(tokens, source, flags=re.S):
        text = "".join(literal[1:-1] for literal in re.findall(LITERAL, match[1] or "")).replace("\\n", " ")
        if " " in text:
            yield source.count("\n", 0, match.start()) + 1, text


def unusual(tree: dict[str, str]) -> Iterator[str]:
    for path, text in tree.items():
        if path.endswith(".md") and path.startswith(PAGES):
            texts = list(enumerate(text.splitlines(), start=1))
        elif path.endswith((".c", ".h", ".def")) and not path.startswith(NO_MESSAGES) and "mutant" not in path:
            texts = list(messages_of(text))
        else:
            continue
        for number, words in texts:
            for match in PATTERN.finditer(re.sub(r"`[^`]*`", "``", words)):
                usual = next(word for word, found in zip(UNUSUAL.values(), match.groups()) if found)
                yield f'{path}:{number}: "{match[0]}": say {usual}'
