"""Finds code in the product that exists only for a planted bug.
The house rules `planted-bugs` and `switches` use it.

In the product each switch is false. So this module takes the condition around a switch, and works out whether
that condition, or a part of it, is constant then. Code that a constant condition keeps from running is there for the
bug alone. So are the other operands of a constant part, such as `b` in `a || (TORC_MUTANT(X) && b)`.
"""

import re
from collections.abc import Iterator

SWITCH = "<switch>"
TOKEN = re.compile(r"(?:TORC|PAXOS)_MUTANT\(\w+\)|\w+|&&|\|\||[=!<>]=|->|[^\s\"]")
LIST = "tests/sim/planted/switches.bzl"
SWITCH_WORDS = "TORC_MUTANT PAXOS_MUTANT TORC_MUTANTS TORC_ONLY_IF PAXOS_ONLY_IF torc_mutant paxos_mutant".split()
INLINE_FUNCTION = re.compile(r"^static inline [^(]*?(\w+)\(.*?^}", re.M | re.S)
CONDITION_ENDS = {";", "{", "}", ",", "=", "?", ":", "return", "else"}
DEPTH = {"(": 1, "[": 1, ")": -1, "]": -1}


class Refused(Exception):
    """A use of a switch that the rule forbids. The text says why."""


def edge(tokens: list[str], at: int, step: int) -> int:
    """Returns the index of the first token before (step -1) or behind (step 1) the condition around `at`."""
    depth = 0
    while 0 <= at < len(tokens):
        depth += step * DEPTH.get(tokens[at], 0)
        if depth < 0 or (depth == 0 and tokens[at] in CONDITION_ENDS):
            break
        at += step
    return at


def condition_around(tokens: list[str], at: int) -> tuple[int, int]:
    """Returns the indexes of the tokens on both sides of the whole condition, beyond brackets that only group."""
    while True:
        before, behind = edge(tokens, at, -1), edge(tokens, at, 1)
        if tokens[before] != "(" or tokens[behind] != ")":
            return before, behind
        if tokens[before - 1].isidentifier() and tokens[before - 1] != "return":
            return before, behind
        tokens = tokens[:before] + ["<group>"] * (behind + 1 - before) + tokens[behind + 1 :]


def operands(tokens: list[str], operator: str) -> list[list[str]]:
    """Splits an expression at an operator, but not inside brackets."""
    parts: list[list[str]] = [[]]
    depth = 0
    for token in tokens:
        depth += DEPTH.get(token, 0)
        if depth == 0 and token == operator:
            parts.append([])
        else:
            parts[-1].append(token)
    return parts


def has_call(tokens: list[str]) -> bool:
    return any(name.isidentifier() and after == "(" for name, after in zip(tokens, tokens[1:]))


def value_in_product(tokens: list[str]) -> bool | None:
    """Returns the value of a condition while all switches are off. None: it is not constant."""
    if SWITCH not in tokens:
        return None
    if tokens == [SWITCH]:
        return False
    for operator, deciding in (("||", True), ("&&", False)):
        parts = operands(tokens, operator)
        if len(parts) == 1:
            continue
        values = [value_in_product(part) for part in parts]
        if deciding in values and has_call(tokens):
            raise Refused("a call is there only for a planted bug")
        if deciding in values and None in values:
            raise Refused("a condition is there only for a planted bug")
        return deciding if deciding in values else None if None in values else not deciding
    if tokens[0] == "!":
        value = value_in_product(tokens[1:])
        return None if value is None else not value
    if tokens[0] == "(" and tokens[-1] == ")":
        return value_in_product(tokens[1:-1])
    raise Refused("the switch of a planted bug is used as a value")


def has_else(tokens: list[str], body: int) -> bool:
    """Returns whether `else` follows the statement that begins at `body`."""
    depth = 0
    for at in range(body, len(tokens) - 1):
        depth += {"{": 1, "(": 1, "}": -1, ")": -1}.get(tokens[at], 0)
        if depth == 0 and tokens[at] in (";", "}"):
            return tokens[at + 1] == "else"
    return False


def check_switch(tokens: list[str], at: int) -> None:
    before, behind = condition_around(tokens, at)
    value = value_in_product(tokens[before + 1 : behind])
    if value is None:
        return
    if tokens[before - 1 : before + 1] != ["if", "("] or tokens[behind] != ")":
        raise Refused("a value is there only for a planted bug")
    if not value or has_else(tokens, behind + 1):
        raise Refused("a branch is there only for a planted bug")


def findings(path: str, code: str) -> Iterator[str]:
    """Checks each switch in C source without comments and literals."""
    matches = list(TOKEN.finditer(code)) if "_MUTANT(" in code else []
    tokens = [SWITCH if "_MUTANT(" in match.group(0) else match.group(0) for match in matches] + [";"]
    for at, match in enumerate(matches):
        try:
            if tokens[at] == SWITCH:
                check_switch(tokens, at)
        except Refused as reason:
            line = code.count("\n", 0, match.start()) + 1
            yield f"{path}:{line}: {reason}; loosen a condition of the product, or move the bug to tests/sim/planted"


def files_with_switches(sources: dict[str, str]) -> set[str]:
    """Returns the C files whose object TORC_MUTANTS changes. `sources` has all C without comments and literals."""
    words = {path: set(re.findall(r"\w+", code)) for path, code in sources.items()}
    inline = [
        (match[1], set(re.findall(r"\w+", match[0])))
        for path, code in sources.items() if path.endswith(".h") for match in INLINE_FUNCTION.finditer(code)
    ]
    switches = set(SWITCH_WORDS)
    while more := {name for name, used in inline if used & switches} - switches:
        switches |= more
    return {path for path in sources if path.endswith(".c") and words[path] & switches}


def list_findings(sources: dict[str, str], text: str) -> Iterator[str]:
    """Compares the text of LIST with the files that have switches."""
    listed, found = set(re.findall(r'"(\S+\.c)",', text)), files_with_switches(sources)
    yield from (f"{path}:1: has the switch of a planted bug; add it to {LIST}" for path in sorted(found - listed))
    yield from (f"{LIST}:1: {path} has no switch; remove it" for path in sorted(listed - found))
