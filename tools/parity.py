"""Finds entry points of the cores that only the drivers or only the simulator use, for `tools/check.py parity`.

The simulator proves nothing about a call that only a driver makes. And a call that only the simulator makes leads the
core into states that production never reaches. The rule reads only texts, so it cannot tell whether a call is reached.
The simulator's coverage table shows that.
"""

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

EXCEPTIONS = "tests/sim/one_sided.txt"
MANUAL = "docs/change/simulator.md"
# Every function of these headers is an entry point.
CORES = ("shard/node/node.h", "router/router.h", "router/libtorc/client.h")
# These headers also serve the cores. A function of theirs is an entry point if a driver calls it, or if no core does.
PARTS = ("router/courier/courier.h", "shard/node/health/clock_watch.h")
DRIVERS = ("shard/driver/", "router/driver/", "router/libtorc/driver/")
# The other folders of tests/sim have programs of their own, or wrap functions of the cores.
SIMULATOR = re.compile(r"tests/sim/((jobs|overload|partial|resize)/)?[^/]*")
DECLARATION = re.compile(r"^(?!static|typedef)(?:\w[\w *]*[ *])?(\w+)\((const )?[^;{]*\)[\s\w]*;", flags=re.M)


class EntryPoint(NamedTuple):
    place: str
    name: str
    side: str  # The only side that calls the function. Empty: no side does.
    is_getter: bool  # Its first parameter, the core, is const.


def names_used(code: str) -> set[str]:
    """Returns the names inside of braces. Those outside are being declared or defined. A tag is no function."""
    names, depth = set(), 0
    for token in re.findall(r"[{}]|(?:struct |enum |[.]|->)?\w+", code):
        depth += (token == "{") - (token == "}")
        if depth > 0:
            names.add(token)
    return names


def side_of(path: str) -> str:
    if path.startswith(DRIVERS):
        return "drivers"
    if SIMULATOR.fullmatch(path):
        return "simulator"
    return "cores" if path.startswith(("shard/", "router/")) else ""


def read_exceptions(text: str) -> Iterator[tuple[int, str, str, str]]:
    """Yields the line, the side, the function and the reason of each exception."""
    for number, line in enumerate(text.splitlines(), start=1):
        entry, _, reason = line.partition("#")
        if entry.strip():
            side, _, name = entry.strip().partition(" ")
            yield number, side, name, reason.strip()


def one_sided(tree: dict[str, str], code_only: Callable[[str], str]) -> Iterator[EntryPoint]:
    used: dict[str, set[str]] = {"drivers": set(), "simulator": set(), "cores": set()}
    for path, text in tree.items():
        if path.endswith((".c", ".h")) and side_of(path):
            used[side_of(path)] |= names_used(code_only(text))
    for header in CORES + PARTS:
        code = code_only(tree.get(header, ""))
        for found in DECLARATION.finditer(code.replace('""', "  ")):
            name = found[1]
            sides = [side for side in ("drivers", "simulator") if name in used[side]]
            is_inner = header in PARTS and name in used["cores"] and "drivers" not in sides
            if len(sides) < 2 and not is_inner:
                line = code.count("\n", 0, found.start()) + 1
                yield EntryPoint(f"{header}:{line}", name, "".join(sides), is_getter=bool(found[2]))


def findings(tree: dict[str, str], code_only: Callable[[str], str]) -> Iterator[str]:
    excepted = {}
    for number, side, name, reason in read_exceptions(tree.get(EXCEPTIONS, "")):
        if side not in ("drivers", "simulator") or not reason:
            yield f"{EXCEPTIONS}:{number}: expected `drivers NAME # reason` or `simulator NAME # reason`"
        excepted[side, name] = number
    for place, name, side, is_getter in one_sided(tree, code_only):
        if not side:
            yield f"{place}: neither a driver nor the simulator calls {name}: delete it"
        elif excepted.pop((side, name), None) is None:
            yield f"{place}: {name} is called only by the {side}: add the other call, or a reason to {EXCEPTIONS}"
        elif not is_getter and f"`{name}`" not in tree.get(MANUAL, ""):
            yield f"{place}: {name} changes the core, so {MANUAL} must name it among what the simulator leaves out"
    for (side, name), number in excepted.items():
        yield f"{EXCEPTIONS}:{number}: {side} {name} is not needed"
    if EXCEPTIONS in tree:
        yield from (f"{EXCEPTIONS}:1: tools/parity.py names {one}, which is gone" for one in CORES + PARTS
                    if one not in tree)
