#!/usr/bin/python3
"""scenarios_test.py TABLE CORES MUTANTS [BUG...] -- runs the scenarios of scenarios.bzl, each without and with its bug.

TABLE is that file as JSON, CORES the shared object with the switches, and MUTANTS the program of ./dev sim --mutants.
The test also fails if a planted bug has no scenario, no search and no reason why it needs neither.
"""

import functools
import json
import os
import subprocess
import sys

TIMEOUT_SECONDS = 120


@functools.cache  # Several bugs may share a test, which then runs only once without a bug.
def run(cores, target, test, bug=None):
    """Runs one test on the cores with the switches. Returns whether it ran and passed, and its output."""
    program = "tests/unit/" + target.replace(":", "/")
    env = dict(os.environ, LD_PRELOAD=os.path.abspath(cores), **({"TORC_MUTANT": bug} if bug else {}))
    command = [program, "-j1", "--color=never", "--filter", "*/" + test]
    done = subprocess.run(command, env=env, capture_output=True, text=True, errors="replace", timeout=TIMEOUT_SECONDS)
    return done.returncode == 0 and "Tested: 1 | Passing: 1 " in done.stderr, done.stderr


def flaw_of(cores, bug, target, test, failure):
    """Returns why the test is no scenario for the bug, or None."""
    passes, output = run(cores, target, test)
    if not passes:
        return f"{test} does not pass without the bug:\n{output}"
    passes, output = run(cores, target, test, bug.partition("/")[0])
    if passes:
        return f"{test} passes with the bug"
    if failure not in output:
        return f"{test} fails with the bug, but does not say '{failure}':\n{output}"
    return None


def gaps(bugs, searched, directed, safe):
    """Yields a sentence for each bug that the tables miss or should not have."""
    for bug in sorted(bugs - searched - directed - safe):
        yield f"{bug}: nothing catches it; give it a scenario in tests/sim/planted/scenarios.bzl"
    for bug in sorted((directed | safe) - bugs):
        yield f"{bug}: there is no such planted bug"
    for bug in sorted(safe & (searched | directed)):
        yield f"{bug}: a test catches it; remove it from UNCAUGHT"


def untried_checkers(listed):
    """`--quick` must search for a bug of each checker that stands first in the row of any search."""
    def first_checkers(wanted):
        return {checkers.split()[0] for _, search, checkers, _ in listed if search == wanted}

    for checker in sorted(first_checkers("long") - first_checkers("all")):
        yield f"--quick searches for no bug of the checker `{checker}`; mark one IN_ALL in tests/sim/mutants.inc"


def check_this_program(cores, bug, target, test, failure):
    """Spoils a good row in each way. No core has the switch of SYNC_SKIPPED, so that bug changes nothing here."""
    assert "does not pass" in flaw_of(cores, bug, target, "no_such_test", failure)
    assert "passes with the bug" in flaw_of(cores, "SYNC_SKIPPED", target, test, failure)
    assert "does not say" in flaw_of(cores, bug, target, test, "another failure")
    assert [gap[0] for gap in gaps({"A", "B", "C"}, {"B"}, {"C", "D"}, {"B"})] == ["A", "D", "B"]
    assert len(list(untried_checkers([("A", "long", "x y", ""), ("B", "all", "y x", ""), ("C", "long", "y", "")]))) == 1


def main(table_path, cores, mutants, *wanted):
    with open(table_path) as file:
        table = json.load(file)
    rows = [(bug, target, *rest) for target, rows in table["scenarios"].items() for bug, *rest in rows]
    listed = [line.split("\t") for line in subprocess.check_output([mutants, "--list"], text=True).splitlines()]
    bugs = {bug for bug, *_ in listed}
    searched = {bug for bug, search, *_ in listed if search != "never"}
    directed = {row[0] for row in rows}
    flaws = list(gaps(bugs, searched, directed, set(table["uncaught"]))) + list(untried_checkers(listed))
    flaws += [f"{bug}: it has no scenario" for bug in wanted if bug not in directed]
    for row in rows:
        if (not wanted or row[0] in wanted) and (flaw := flaw_of(cores, *row)):
            flaws.append(f"{row[0]}: {flaw}")
    for flaw in flaws:
        print("FAILED:", flaw)
    if flaws:
        return 1
    check_this_program(cores, *rows[-1])
    for bug, reason in table["uncaught"].items():
        print(f"not caught: {bug}: {reason}")
    print(
        f"{len(bugs)} planted bugs, those of consensus once per protocol: {len(directed)} have a scenario, "
        f"{len(searched - directed)} only a search, and {len(table['uncaught'])} are not caught"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
