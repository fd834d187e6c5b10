#!/usr/bin/env python3
"""coverage.py --root DIR --unit DIR --sim DIR [--json] [--document] [--missing] [MODULE...]

Reads the counters of gcov (tools/coverage.sh). Prints for each module and file which share of the
lines and branches the simulator, the unit tests, and both together have run. Leaves out lines with
TORC_ASSERT, because their other branch ends the process, and lines with TORC_MUTANT or PAXOS_MUTANT,
because their other branch is not in the product."""
import argparse
import collections
import gzip
import itertools
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

MODULES = ["lib/base", "lib/value", "lib/wire", "paxos", "ring", "shard", "router"]
LEFT_OUT = ("TORC_ASSERT", "TORC_MUTANT", "PAXOS_MUTANT")
PARTS = ("sim", "unit", "both")


def is_inside(path: str, modules: list[str]) -> bool:
    return any(f"{path}/".startswith(f"{module}/") for module in modules)


def added(first: list[int], second: list[int]) -> list[int]:
    """Adds the branch counts of a line in two programs. The compiler may have made fewer branches in one."""
    return [a + b for a, b in itertools.zip_longest(first, second, fillvalue=0)]


class File:
    """For each line, how often it ran, and how often each of its branches was taken."""

    def __init__(self) -> None:
        self.lines: dict[int, int] = collections.defaultdict(int)
        self.branches: dict[int, list[int]] = {}
        self.functions: dict[int, str] = {}  # First line: name.

    def take(self, data: dict[str, Any]) -> None:
        for function in data["functions"]:
            self.functions[function["start_line"]] = function["name"]
        for line in data["lines"]:
            number = line["line_number"]
            self.lines[number] += line["count"]
            counts = [branch["count"] for branch in line.get("branches", [])]
            self.branches[number] = added(self.branches.get(number, []), counts)


Files = dict[str, File]  # By path.
Row = dict[str, list[int]]  # By part: lines reached, lines, branches reached, branches.
Rows = list[tuple[str, Row]]


def gcda_files(tree: str) -> Iterator[str]:
    for folder, _, names in os.walk(tree):
        for name in names:
            if name.endswith(".gcda"):
                yield os.path.join(folder, name)


def read_tree(tree: str, root: str) -> Files:
    """Runs gcov on all counters below `tree`. Returns the counts of the cores' source files."""
    files: Files = collections.defaultdict(File)
    for gcda in gcda_files(tree):
        inside = os.path.relpath(gcda, tree)
        notes = os.path.join(root, inside[:-len(".gcda")] + ".gcno")
        if not os.path.exists(notes):
            sys.exit(f"coverage: {inside} has no notes beside its object: the program was built "
                     "in another output directory")
        link = gcda[:-len(".gcda")] + ".gcno"
        if not os.path.exists(link):
            os.symlink(notes, link)
        with tempfile.TemporaryDirectory() as work:
            command = ["gcov", "--json-format", "--branch-probabilities", gcda]
            errors = subprocess.run(command, cwd=work, check=True, stdout=subprocess.DEVNULL,
                                    stderr=subprocess.PIPE, text=True).stderr
            if "mismatch" in errors:
                sys.exit(f"coverage: the counters of {inside} are of another build: {errors.strip()}")
            for name in os.listdir(work):
                with gzip.open(os.path.join(work, name)) as stream:
                    for data in json.load(stream)["files"]:
                        if is_core(data["file"]):
                            files[data["file"]].take(data)
    return files


def is_core(path: str) -> bool:
    folders = path.split("/")[:-1]
    return (is_inside(path, MODULES) and "driver" not in folders and path.endswith(".c")
            and not os.path.basename(path).startswith("sim_"))


def left_out(path: str) -> set[int]:
    """Returns the lines to leave out: from a word in LEFT_OUT until its parentheses are closed. The body of
    such an `if` counts, because the compiler removes it if the product does not have it."""
    numbers: set[int] = set()
    still_open = 0
    with open(path, encoding="utf-8") as source:
        for number, line in enumerate(source, 1):
            if still_open > 0 or any(word in line for word in LEFT_OUT):
                numbers.add(number)
                still_open = max(0, still_open + line.count("(") - line.count(")"))
    return numbers


def figures(files: Files, path: str, skipped: set[int]) -> list[int]:
    """Returns [lines reached, lines, branches reached, branches]."""
    file = files.get(path)
    if file is None:
        return [0, 0, 0, 0]
    lines = {n: c for n, c in file.lines.items() if n not in skipped}
    branches = [c for n, counts in file.branches.items() if n not in skipped for c in counts]
    return [sum(c > 0 for c in lines.values()), len(lines), sum(c > 0 for c in branches),
            len(branches)]


def merged(first: Files, second: Files) -> Files:
    files: Files = collections.defaultdict(File)
    for part in (first, second):
        for path, file in part.items():
            into = files[path]
            into.functions.update(file.functions)
            for number, count in file.lines.items():
                into.lines[number] += count
            for number, counts in file.branches.items():
                into.branches[number] = added(into.branches.get(number, []), counts)
    return files


def share(reached: int, count: int) -> float:
    return 100.0 if count == 0 else 100.0 * reached / count


def table(parts: dict[str, Files], modules: list[str]) -> Rows:
    """Returns rows (name, figures of each part): the files of each module, followed by their sum."""
    rows: Rows = []
    for module in modules:
        paths = sorted(p for p in parts["both"] if p.startswith(module + "/"))
        sums = {part: [0, 0, 0, 0] for part in PARTS}
        for path in paths:
            skipped = left_out(path)
            whole = figures(parts["both"], path, skipped)
            row: Row = {}
            for part in PARTS:
                got = figures(parts[part], path, skipped)
                row[part] = [got[0], whole[1], got[2], whole[3]]
                sums[part] = [a + b for a, b in zip(sums[part], row[part])]
            rows.append((path, row))
        rows.append((module, sums))
    return rows


def print_table(rows: Rows) -> None:
    print("%-26s %8s %17s %17s %17s" % ("", "lines", "simulation", "unit tests", "both"))
    print("%-26s %8s %17s %17s %17s" % ("", "", "line  branch", "line  branch", "line  branch"))
    for name, row in rows:
        cells = ["%6.1f  %6.1f" % (share(*row[part][:2]), share(*row[part][2:])) for part in PARTS]
        print("%-26s %8d " % (name, row["both"][1]) + " ".join("%17s" % cell for cell in cells))


def print_document(rows: Rows) -> None:
    """Prints the sums of the modules as a table in Markdown."""
    print("| module | lines | simulation | unit tests | both | branches, both |")
    print("|---|---|---|---|---|---|")
    sums = [(name, row) for name, row in rows if "/" not in name]
    whole = {part: [sum(row[part][i] for _, row in sums) for i in range(4)] for part in PARTS}
    named: Rows = [("`%s/`" % name, row) for name, row in sums]
    for name, row in [*named, ("all", whole)]:
        cells = ["%d, %.1f %%" % (row[part][0], share(*row[part][:2])) for part in PARTS]
        print("| %s | %d | %s | %.1f %% |" % (
            name, row["both"][1], " | ".join(cells), share(*row["both"][2:])))


def function_of(file: File, number: int) -> str:
    starts = [start for start in file.functions if start <= number]
    return file.functions[max(starts)] if starts else "?"


def print_missing(files: Files, modules: list[str]) -> None:
    for path in sorted(files):
        if not is_inside(path, modules):
            continue
        skipped, file = left_out(path), files[path]
        for number in sorted(file.lines):
            counts = file.branches.get(number, [])
            if number in skipped:
                continue
            if file.lines[number] == 0:
                print("%s:%d: never, in %s" % (path, number, function_of(file, number)))
            elif 0 in counts:
                print("%s:%d: %d of %d ways never taken, in %s" % (
                    path, number, counts.count(0), len(counts), function_of(file, number)))


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--root", required=True)
    parser.add_argument("--unit", required=True)
    parser.add_argument("--sim", required=True)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--document", action="store_true")
    parser.add_argument("--missing", action="store_true")
    parser.add_argument("modules", nargs="*")
    arguments = parser.parse_args()
    parts = {part: read_tree(getattr(arguments, part), arguments.root) for part in ("sim", "unit")}
    parts["both"] = merged(parts["sim"], parts["unit"])
    modules = arguments.modules or MODULES
    if not parts["both"]:
        print("coverage.py: no counters below %s and %s" % (arguments.unit, arguments.sim),
              file=sys.stderr)
        return 1
    if arguments.missing:
        print_missing(parts["both"], modules)
        return 0
    rows = table(parts, modules)
    if arguments.json:
        print(json.dumps({name: row for name, row in rows}, indent=1))
    elif arguments.document:
        print_document(rows)
    else:
        print_table(rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
