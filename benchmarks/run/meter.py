"""Runs the program of tests/cost/instructions under callgrind, and returns its figures for one operation."""

import json
import os
import shutil
import subprocess
from typing import NamedTuple

from processes import Failure, Refusal, die_with_parent

Figures = dict[str, dict[str, float]]  # Workload: figure: value.

INSTRUCTIONS = {"router": "router_instructions", "nodes": "node_instructions"}
NEVER = 1 << 40
ENVIRONMENT = {
    # valgrind counts these string instructions once for each byte.
    "GLIBC_TUNABLES": f"glibc.cpu.x86_rep_movsb_threshold={NEVER}:glibc.cpu.x86_rep_stosb_threshold={NEVER}",
    # jemalloc would otherwise return pages by the clock, and look at the kernel's settings for huge pages.
    "MALLOC_CONF": "background_thread:false,dirty_decay_ms:-1,muzzy_decay_ms:-1,thp:default",
}


class Measured(NamedTuple):
    platform: str
    figures: Figures


def instructions_in(profile: str) -> int:
    with open(profile, encoding="utf-8", errors="replace") as stream:
        totals = [int(line.split()[1]) for line in stream if line.startswith("totals:")]
    if len(totals) != 1 or totals[0] == 0:
        raise Failure(f"callgrind has counted nothing in {profile}")
    return totals[0]


def measure(program: str, workloads: list[str], folder: str) -> Measured:
    """Leaves the profiles in `folder`, as WORKLOAD.router and WORKLOAD.nodes."""
    valgrind = shutil.which("valgrind")
    if valgrind is None:
        raise Failure("valgrind is not installed; ./dev deps installs it")
    # The first option makes valgrind ignore its files of options.
    command = [valgrind, "--command-line-only=yes", "--tool=callgrind", "--quiet", "--vgdb=no", "--instr-atstart=no",
               "--collect-atstart=no", "--callgrind-out-file=pid.%p", os.path.abspath(program), *workloads]
    environment = {**ENVIRONMENT, "TMPDIR": os.path.abspath(folder)}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, errors="replace",
                          check=False, preexec_fn=die_with_parent)
    if done.returncode == 2:
        raise Refusal(done.stderr.strip())
    if done.returncode != 0:
        raise Failure(f"{program} has ended with status {done.returncode} under valgrind:\n{done.stderr}")
    head, *children = map(json.loads, done.stdout.splitlines())
    figures: Figures = {}
    for child in children:
        name, operations = child["workload"], child["operations"]
        profile = f"{folder}/{name}.{child['party']}"
        os.replace(f"{folder}/pid.{child['pid']}", profile)
        counts = {figure: count / operations for figure, count in child["counts"].items()}
        row = figures.setdefault(name, {**dict.fromkeys(INSTRUCTIONS.values(), 0), **counts})
        if any(row[figure] != value for figure, value in counts.items()):
            raise Failure(f"{name}: two runs from the same state differ, so a core is not deterministic")
        row[INSTRUCTIONS[child["party"]]] = instructions_in(profile) / operations
    return Measured(head["platform"], figures)
