#!/usr/bin/python3
"""Appends the result of each test to a file as soon as Bazel reports it. tools/test.sh pipes `bazel test` into this.

A line has these fields, with tabs between them: tier, label, commit, outcome (passed, failed or skipped),
passed cases, failed cases, seconds ("cached" if Bazel did not run the test), and the reason for the outcome, or "-".
"""

import argparse
import json
import os
import re
import select
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple


class Verdict(NamedTuple):
    outcome: str
    passed: int
    failed: int
    reason: str = "-"


def judge(status: str, log: str) -> Verdict:
    """Counts the Criterion tests in the log of a target. A target without Criterion tests counts as one."""
    skip = re.search(r"^SKIPPED: (.*)", log, flags=re.M)
    if status == "PASSED" and skip:
        return Verdict("skipped", 0, 0, " ".join(skip[1].split()) or "-")
    counts = re.findall(r"Synthesis: Tested: (\d+) \| Passing: (\d+)", log)
    tested, passing = map(int, counts[-1]) if counts else (int(status == "PASSED"),) * 2
    if passing < tested:
        return Verdict("failed", passing, tested - passing, f"{tested - passing} of {tested}")
    if status != "PASSED":
        return Verdict("failed", passing, 1, status)
    if tested == 0:
        return Verdict("failed", 0, 1, "has no tests in it")
    # Criterion has counted a test as passed before the sanitizer looks for leaks. So Bazel does not show the log.
    if leak := re.search(r"ERROR: LeakSanitizer(.*\n?){1,13}", log):
        print(leak[0], flush=True)
        return Verdict("failed", passing, 1, "leaks memory")
    return Verdict("passed", passing, 0)


def finished_tests(events: Path) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields the label and the result of each test from a growing file of events, until standard input is closed."""
    rest = b""
    is_running = True
    with events.open("rb") as stream:
        while is_running:
            is_running = not select.select([0], [], [], 0.2)[0] or os.read(0, 1 << 16) != b""
            *lines, rest = (rest + stream.read()).split(b"\n")
            for event in (json.loads(line) for line in lines if b'"testResult"' in line):
                if "testResult" in event:
                    yield event["id"]["testResult"]["label"], event["testResult"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", type=Path)
    parser.add_argument("--tier", required=True)
    parser.add_argument("--commit", required=True)
    parser.add_argument("--events", type=Path, required=True, help="Bazel's --build_event_json_file")
    parser.add_argument("--logs", type=Path, required=True, help="the folder bazel-testlogs")
    parser.add_argument("--long", type=int, metavar="TOTAL", help="sync each result to disk, and print the progress")
    options = parser.parse_args()
    # Ctrl-C stops Bazel, whose last results still count.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with options.results.open("a", encoding="utf-8") as results:
        for number, (label, result) in enumerate(finished_tests(options.events), 1):
            log = options.logs / label[2:].replace(":", "/").lstrip("/") / "test.log"
            text = log.read_text(encoding="utf-8", errors="replace") if log.exists() else ""
            outcome, passed, failed, reason = judge(result.get("status", "NO_STATUS"), text)
            is_cached = result.get("cachedLocally") or result.get("executionInfo", {}).get("cachedRemotely")
            seconds = "cached" if is_cached else f"{int(result.get('testAttemptDurationMillis', 0)) / 1000:.1f}"
            fields = (options.tier, label, options.commit, outcome, passed, failed, seconds, reason)
            print(*fields, sep="\t", file=results, flush=True)
            if options.long:
                os.fsync(results)
                detail = (" (cached)" if is_cached else f" in {seconds} s") + (f", see {log}" if failed else "")
                print(f"  {options.tier} {number}/{options.long}: {label} {outcome}{detail}", flush=True)


if __name__ == "__main__":
    main()
