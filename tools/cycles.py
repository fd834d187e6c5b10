"""Finds cycles of dependencies in the product's C. tools/check.py uses it for the rule `cycles`.

A file depends on the headers that it includes, and on the files that define the functions that it
names. Bazel refuses a cycle between libraries. But it sees neither folders inside one library, nor a
call of a function whose declaration is in a lower header. So this module reads the sources.
It leaves out the tables in .def files: each layer expands only the columns that it may use.

Sibling folders, each with all that lies below it, must form no cycle at any depth. Files must form none either.
tools/cycles.txt lists the cycles of files that are older than this rule.
The list must be exact, so a file that has left a cycle cannot come back unnoticed.
"""

import re
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import PurePath

Graph = dict[str, dict[str, str]]  # For each user: all that it uses, each with one example.

LIST = "tools/cycles.txt"

# Shared functions have the prefix of their module, so their names have an underscore.
DEFINITION = re.compile(r"^(static\s)?(?:\w[\w \*]*?[\s\*])?([a-z]\w*_\w+)\([^;{}]*\)\n\{", flags=re.M)
NAME = re.compile(r"(?<![.>\w])(?<!struct )(?<!enum )(?<!BASE_COUNTER\()\w+")


def file_graph(sources: dict[str, str], code_only: Callable[[str], str]) -> Graph:
    """Returns the dependencies between files. A header's declarations are no uses."""
    code = {path: code_only(text) for path, text in sources.items() if not path.endswith(".h")}
    defined = {path: DEFINITION.findall(text) for path, text in code.items()}
    homes = {name: path for path, functions in defined.items() for static, name in functions if not static}
    graph: Graph = {}
    for path, text in sources.items():
        included = re.findall(r'^#include "(.*)"', text, flags=re.M)
        graph[path] = {used: f"{path} includes {used}" for used in included if used in sources}
        own = {name for _, name in defined.get(path, [])}
        for name in sorted((homes.keys() & NAME.findall(code.get(path, ""))) - own):
            graph[path].setdefault(homes[name], f"{path} uses {name}")
    return graph


def merged(graph: Graph, name_of: Callable[[str], str]) -> Graph:
    """Joins the files that have the same name. Leaves out the files whose name is empty."""
    result: Graph = {}
    for path, uses in sorted(graph.items()):
        for used, example in uses.items():
            if name_of(path) and name_of(used) and name_of(path) != name_of(used):
                result.setdefault(name_of(path), {}).setdefault(name_of(used), example)
    return result


def shortest_cycle(graph: Graph, start: str) -> list[str]:
    """Returns the members of a cycle through `start`, beginning with it, or nothing."""
    paths, seen = [[start]], set()
    for path in paths:
        for used in graph.get(path[-1], {}):
            if used == start:
                return path
            if used not in seen:
                seen.add(used)
                paths.append(path + [used])
    return []


def reached(graph: Graph, start: str, among: set[str]) -> set[str]:
    """Returns `start`, and all members of `among` that it uses, directly or through other members."""
    found, todo = {start}, [start]
    while todo:
        new = (graph.get(todo.pop(), {}).keys() & among) - found
        found |= new
        todo += new
    return found


def cycles_of(graph: Graph) -> Iterator[set[str]]:
    """Yields each largest set whose members all reach each other: the strongly connected components."""
    users: Graph = {}
    for user, uses in graph.items():
        for used, example in uses.items():
            users.setdefault(used, {})[user] = example
    left = set(graph)
    for start in sorted(graph):
        if start in left:
            members = reached(users, start, reached(graph, start, left))
            left -= members
            if len(members) > 1:
                yield members


def steps_of(graph: Graph, start: str) -> str:
    cycle = shortest_cycle(graph, start)
    return "; ".join(graph[user][used] for user, used in zip(cycle, cycle[1:] + [start]))


def read_exceptions(text: str) -> dict[int, list[str]]:
    """Returns the files of each listed cycle, by the number of its first line. An empty line ends a cycle."""
    exceptions: dict[int, list[str]] = {}
    first = 0
    for number, line in enumerate(text.splitlines(), start=1):
        if not line.strip():
            first = 0
        elif not line.startswith("#"):
            first = first or number
            exceptions.setdefault(first, []).append(line.strip())
    return exceptions


def file_findings(graph: Graph, exceptions: dict[int, list[str]]) -> Iterator[str]:
    cycles = list(cycles_of(graph))
    for members in cycles:
        listed: set[str] = max(map(members.intersection, exceptions.values()), key=len, default=set())
        for path in sorted(members - listed) if listed else [min(members)]:
            what = f"joins the cycle of {min(listed)}" if listed else "a cycle"
            yield f"{path}:1: {what}: {steps_of(graph, path)}"
    seen: set[str] = set()
    for number, files in exceptions.items():
        parts = [members for members in cycles if len(members.intersection(files)) > 1]
        for path in files:
            if path in seen or not any(path in members for members in parts):
                yield f"{LIST}:{number}: {path} needs no exception here any more: delete its line"
            seen.add(path)
        for members in parts[1:]:
            yield f"{LIST}:{number}: {' '.join(sorted(members))} are a cycle of their own now: list them apart"


def folder_of(path: str, depth: int, parents: set[str]) -> str:
    """Returns the folder at this depth that contains the file. A file that lies higher counts for its own folder.

    A folder may have both the interface that its subfolders implement, and the code that joins them. So beside its
    subfolders, its own headers count apart from its own sources.
    """
    folders = path.split("/")[:-1]
    folder = "/".join(folders[:depth])
    return f"{folder}/*{path[-2:]}" if len(folders) < depth and folder in parents else f"{folder}/"


def findings(sources: dict[str, str], exceptions: str, code_only: Callable[[str], str]) -> Iterator[str]:
    """`exceptions` is the text of the list. Cycles of folders have no exceptions."""
    graph = file_graph(sources, code_only)
    parents = {str(folder) for path in sources for folder in PurePath(path).parent.parents}
    found = {}  # A cycle of innermost folders shows again at each greater depth.
    for depth in range(1, max((path.count("/") for path in sources), default=0) + 1):
        joined = merged(graph, partial(folder_of, depth=depth, parents=parents))
        for members in cycles_of(joined):
            found[min(members)] = steps_of(joined, min(members))
    yield from (f"{folder}:1: a cycle: {steps}" for folder, steps in found.items())
    yield from file_findings(merged(graph, lambda path: path), read_exceptions(exceptions))
