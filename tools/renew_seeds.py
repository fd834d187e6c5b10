#!/usr/bin/python3
"""Renews the known seeds of the simulator's planted bugs. ./dev sim --mutants --renew builds the program and calls it.

No test needs new seeds; they only shorten its search. Each seed is written as soon as it is found,
so an interrupted search loses nothing.
"""

import argparse
import os
import re
import subprocess
import sys

PROGRAM = "bazel-bin/tests/sim/mutants"
TABLES = {"paxos": "tests/sim/mutants.inc", "raft": "tests/sim/mutants_raft.inc"}
VERDICT = re.compile(r"(?P<name>[A-Z0-9_]+) +caught +by \w+ +seed +(?P<seed>\d+),")


def renewed(table: str, name: str, seed: int) -> str:
    """Returns the table with the bug's new seed."""
    return re.sub(rf'(\{{"{name}",[^{{}}]*,\s*)\d+(?=\}})', rf"\g<1>{seed}", table)


def renew(protocol: str, options: list[str]) -> bool:
    """Returns True if every bug was caught."""
    command = [PROGRAM, "--known", "--consensus", protocol, *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="replace") as search:
        assert search.stdout is not None
        for line in search.stdout:
            print(protocol, line, end="", flush=True)
            if verdict := VERDICT.match(line):
                with open(TABLES[protocol]) as file:
                    table = file.read()
                with open(TABLES[protocol], "w") as file:
                    file.write(renewed(table, verdict["name"], int(verdict["seed"])))
    return search.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev sim", description=__doc__)
    parser.add_argument("--mutants", action="store_true")
    parser.add_argument("--renew", action="store_true")
    parser.add_argument("--consensus", choices=list(TABLES), help="only this protocol")
    parser.add_argument("--jobs", default=str(os.cpu_count() or 1), help="bugs at once (%(default)s)")
    parser.add_argument("--runs", default="4000", help="gives up on a bug after so many runs (%(default)s)")
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these bugs")
    given = parser.parse_args()
    options = ["--jobs", given.jobs, "--runs", given.runs, *given.names]
    results = [renew(protocol, options) for protocol in TABLES if given.consensus in (None, protocol)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
