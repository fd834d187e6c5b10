#!/usr/bin/python3
"""Runs units of Redis's own test suite against a new cluster, and prints counts for each unit.

tests/compat/suite/suite.def lists the tests that do not pass, with the reasons. The exit status is 1 if
another test does not pass, or if an entry of that list names a test that passes or does not exist.
"""

import argparse
import ast
import collections
import contextlib
import dataclasses
import fnmatch
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
LIST = "tests/compat/suite/suite.def"
TYPE_UNITS = ("string", "incr", "hash", "list", "list-3", "set", "zset", "stream", "stream-cgroups")
UNITS = (*TYPE_UNITS, "sort", "expire", "keyspace", "scan", "bitops", "bitfield", "dump", "protocol", "multi",
         "hyperloglog", "scripting", "functions", "pubsub", "pubsubshard", "tracking", "other", "auth", "acl",
         "acl-v2", "geo")
UNIT_TIME_MAX_S = 600
COLUMNS = ("tests", "passed", "listed", "unexpected")


@dataclasses.dataclass(frozen=True)
class Entry:
    kind: str  # FAILS or SKIPPED
    unit: str
    pattern: str


@dataclasses.dataclass(frozen=True)
class Result:
    outcome: str  # passed, failed or skipped
    name: str
    detail: str


def run(*command: str | Path, cwd: Path = ROOT) -> str:
    done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}compare: this has failed: {' '.join(map(str, command))}")
    return done.stdout


# ---- Redis's source ----

def sources_list() -> str:
    """Returns a deb-src line for each Debian archive from which this machine gets packages."""
    lines = run("apt-get", "indextargets", "--format", "deb-src $(REPO_URI) $(RELEASE) main",
                "Origin: Debian", "Component: main", "Created-By: Packages").splitlines(keepends=True)
    if not lines:
        sys.exit("compare: apt knows no Debian archive; as root, run: apt-get update")
    return "".join(sorted(set(lines)))


def fetch_source(target: Path) -> None:
    """Unpacks Debian's source package. Needs no root, and leaves the machine's apt as it is."""
    print(f"getting Debian's source package of Redis into {target}", flush=True)
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target.parent) as name:
        work = Path(name)
        (work / "lists/partial").mkdir(parents=True)
        (work / "parts").mkdir()
        (work / "sources.list").write_text(sources_list())
        apt = ("apt-get", "-o", f"Dir::Etc::SourceList={work}/sources.list", "-o", f"Dir::Cache={work}",
               "-o", f"Dir::Etc::SourceParts={work}/parts", "-o", f"Dir::State::Lists={work}/lists")
        run(*apt, "update")
        run(*apt, "source", "redis", cwd=work)
        shutil.move(next(work.glob("redis-*")), target)


# ---- Running ----

@contextlib.contextmanager
def cluster(port: int) -> Iterator[None]:
    admin = ROOT / "bazel-bin/admin/torc-admin"
    with tempfile.TemporaryDirectory(prefix="torc-suite-") as directory:
        try:
            run(admin, "dev", "up", "--detach", "--no-load", "--dir", directory, "--port", str(port),
                "--set", "insecure=true",  # It stores users without keys.
                "--set", "redis_version=7.0.15")  # The suite is that of Redis 7.0.
            os.environ.update(TORC_ADMIN=str(admin), TORC_DIR=directory)
            yield
        finally:
            subprocess.run([admin, "dev", "down", "--dir", directory], capture_output=True)


def run_unit(source: Path, port: int, unit: str, entries: list[Entry]) -> list[Result]:
    file = f"unit/type/{unit}" if unit in TYPE_UNITS else f"unit/{unit}"
    skipped = [entry.pattern for entry in entries if entry.kind == "SKIPPED"]
    with subprocess.Popen(["tclsh", str(ROOT / "tests/compat/suite/unit.tcl"), str(port), file, *skipped], cwd=source,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, errors="replace") as process:
        try:
            output, errors = process.communicate(timeout=UNIT_TIME_MAX_S)
        except subprocess.TimeoutExpired:
            process.kill()
            output, errors = process.communicate()[0], f"it has not ended in {UNIT_TIME_MAX_S} s"
    results = [Result(*fields) for fields in re.findall(r"^(passed|failed|skipped)\t(.*)\t(.*)$", output, re.M)]
    if process.returncode != 0 or not results:
        results.append(Result("failed", f"the rest of the unit, after {len(results)} tests", errors))
    return results


# ---- Judging ----

def read_list() -> list[Entry]:
    rows = re.findall(r'^(FAILS|SKIPPED)(\(".*?"\))$', (ROOT / LIST).read_text(), re.M | re.S)
    return [Entry(kind, *ast.literal_eval(arguments)) for kind, arguments in rows]


def judge(results: list[Result], entries: list[Entry]) -> tuple[collections.Counter[str], list[str]]:
    """Returns the counts of one unit by column, and a line for everything that is unexpected."""
    counts = collections.Counter(tests=len(results))
    findings = []
    used = set()
    for result in results:
        entry = next((entry for entry in entries if fnmatch.fnmatchcase(result.name, entry.pattern)), None)
        used.add(entry)
        if entry is None and result.outcome == "passed":
            counts["passed"] += 1
        elif entry is None:
            findings.append(f"{result.outcome}, and not listed: {result.name}\n    {result.detail}")
        elif result.outcome == "passed" or (result.outcome == "skipped" and entry.kind == "FAILS"):
            findings.append(f"{result.outcome}, but listed as {entry.kind}: {result.name}")
        else:
            counts["listed"] += 1
    findings += [f"listed, but there is no such test: {entry.pattern}" for entry in entries if entry not in used]
    counts["unexpected"] = len(findings)
    return counts, findings


def print_row(name: str, counts: collections.Counter[str]) -> None:
    print(f"{name:14}" + "".join(f"{counts[column]:13}" for column in COLUMNS), flush=True)


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev compare --suite", description=__doc__)
    parser.add_argument("units", nargs="*", metavar="UNIT", default=UNITS, help=f"some of {', '.join(UNITS)}")
    parser.add_argument("--port", type=int, default=18379, help="RESP port; nodes use the next ones (18379)")
    parser.add_argument("--verbose", action="store_true", help="print the outcome of every test")
    options = parser.parse_args()
    for unit in options.units:
        if unit not in UNITS:
            parser.error(f"there is no unit '{unit}'; the units are {', '.join(UNITS)}")
    return options


def main() -> int:
    options = read_options()
    source = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "torc-redis-source"
    if not source.exists():
        fetch_source(source)
    print("the tests of", *(source / "debian/changelog").read_text().split()[:2])
    listed = read_list()
    findings = [f"{entry.unit}: listed, but there is no such unit" for entry in listed if entry.unit not in UNITS]
    total: collections.Counter[str] = collections.Counter()
    with cluster(options.port):
        print(f"{'unit':14}" + "".join(f"{column:>13}" for column in COLUMNS))
        for unit in options.units:
            entries = [entry for entry in listed if entry.unit == unit]
            results = run_unit(source, options.port, unit, entries)
            if options.verbose:
                for result in results:
                    print(unit, result.outcome, result.name, result.detail, sep="\t")
            counts, lines = judge(results, entries)
            print_row(unit, counts)
            total += counts
            findings += [f"{unit}: {line}" for line in lines]
    print_row("all", total)
    if findings:
        print(*findings, f"The list is {LIST}.", sep="\n")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
