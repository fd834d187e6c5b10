"""Finds cycles of dependencies in the product's C. tools/check.py uses it for the rule `cycles`.

A file depends on the headers that it includes, and on the files that define the functions that it
names. Bazel refuses a cycle between libraries. But it sees neither folders inside one library, nor a
call of a function whose declaration is in a lower header. So this module reads the sources.
It leaves out the tables in .def files: each layer expands only the columns that it may use.
"""

import os
import re
from collections.abc import Callable, Iterator

Graph = dict[str, dict[str, str]]  # For each user: all that it uses, each with one example.

# In these folders the single C files must form no cycle either.
LAYERED = ("router/transaction/", "shard/node/")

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


def cycles_of(graph: Graph) -> Iterator[str]:
    """Names every member of a cycle in at least one finding."""
    named: set[str] = set()
    for start in sorted(graph):
        cycle = [] if start in named else shortest_cycle(graph, start)
        named.update(cycle)
        if cycle:
            steps = [graph[user][used] for user, used in zip(cycle, cycle[1:] + [start])]
            yield f"{start}:1: a cycle: {'; '.join(steps)}"


def findings(sources: dict[str, str], code_only: Callable[[str], str]) -> Iterator[str]:
    graph = file_graph(sources, code_only)
    parents = {os.path.dirname(os.path.dirname(path)) for path in sources}

    def folder_of(path: str) -> str:
        """A folder may have both the interface that its subfolders implement, and the code that joins them."""
        folder = os.path.dirname(path)
        return f"{folder}/*.h" if folder in parents and path.endswith(".h") else folder

    yield from cycles_of(merged(graph, folder_of))
    yield from cycles_of(merged(graph, lambda path: path if path.startswith(LAYERED) and path.endswith(".c") else ""))
