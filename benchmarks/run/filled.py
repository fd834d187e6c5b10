"""A filled cluster whose clients are measured in turns, and the table of bars. For --move and --repair."""

import argparse
import json
import subprocess
from typing import Any, Optional, Sequence

import figures
import spent
from processes import Failure, die_with_parent, run
from servers import LOAD, Torc

KEY_SIZE, CLIENTS = 16, 64
TURN_SECONDS = 4

Found = dict[str, Any]


def say(words: str) -> None:
    print(words, flush=True)


def start(command: list[str]) -> "subprocess.Popen[str]":
    return subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent
    )


def results(programs: list["subprocess.Popen[str]"], word: str = "") -> list[Found]:
    """Sends `word` to programs that run side by side. Each prints one line of JSON."""
    for program in programs:
        assert program.stdin is not None
        program.stdin.write(word)
        program.stdin.flush()
    said = [program.communicate()[0] for program in programs]
    for program in programs:
        if program.returncode != 0:
            raise Failure(f"{program.args!r}: exit {program.returncode}; what it said is above")
    return [json.loads(line) for line in said]


class Filled:
    def __init__(self, options: argparse.Namespace, folder: str, keys: int = 0) -> None:
        """Without `keys`, the cluster gets as many as --size says."""
        self.options, self.folder = options, folder
        self.keys = max(4, keys or (options.size << 20) // (KEY_SIZE + options.value))
        self.data = ["--keys", str(self.keys), "--value", str(options.value)]
        self.torc = Torc(f"{folder}/torc", options.port)
        self.runs = 0

    def fill(self) -> None:
        say(f"3 shards get {self.keys:,} keys of {KEY_SIZE} + {self.options.value} bytes")
        router = [LOAD, "--backend", "resp", "--ports", str(self.torc.port)]
        run(router + ["--op", "fill", "--clients", "64", "--pipeline", "16"] + self.data)
        self.torc.settle()

    def clients(self, seconds: int) -> Found:
        """Runs the clients: half of them write, half read. Each call has other keys, or caches would have them all."""
        self.runs += 1
        command = [LOAD, "--backend", "resp", "--ports", str(self.torc.port), "--clients", str(CLIENTS // 2)]
        command += ["--seconds", str(seconds)] + self.data
        disk = spent.disk_of(self.folder)
        writes, reads = results(
            [start(command + ["--op", op, "--seed", str(2 * self.runs + i)]) for i, op in enumerate(("set", "get"))]
        )
        if writes["errors"] + reads["errors"] > 0:
            raise Failure(
                f"{writes['errors']} writes and {reads['errors']} reads failed; {spent.writes_text(self.folder, disk)}"
            )
        return {"set": writes, "get": reads}

    def turn(self, name: str) -> Found:
        found = self.clients(TURN_SECONDS)
        say(f"  {name:8}" + "".join(
            f"  {op.upper()} {one['ops_s']:7,.0f}/s, p50 {one['p50_us'] / 1000:5.2f},"
            f" p99 {one['p99_us'] / 1000:5.1f} ms"
            for op, one in found.items()))
        return found


def judged(listed: Sequence[tuple[str, Optional[str], Optional[float], Optional[float]]]) -> list[Found]:
    """Takes the name, relation, bound and measured value of each bar."""
    return [
        {"name": name, "relation": relation, "bound": bound, "value": value,
         "met": None if value is None or bound is None else value >= bound if relation == ">=" else value <= bound}
        for name, relation, bound, value in listed
    ]


def bar_table(listed: list[Found]) -> str:
    """Only the JSON file has the bounds, since this table goes into benchmarks/README.md."""
    lines = ["| figure | measured |", "|---|---|"]
    for one in listed:
        lines.append(f"| {one['name']} | {figures.measured(one['value'])} |")
    return "\n".join(lines)


def verdicts(kind: str, listed: list[Found]) -> str:
    """Returns a line for each measured bar that has a bound. `kind` is "must" or "aim"."""
    return "\n".join(f"{kind} {'met' if one['met'] else 'MISSED'}: {one['name']}: {figures.measured(one['value'])}"
                     f" (at {'least' if one['relation'] == '>=' else 'most'} {one['bound']})"
                     for one in listed if one["met"] is not None)
