"""./dev bench --protocols: Multi-Paxos beside Raft, and two-phase beside three-phase commit.

Each combination has a cluster of its own. The clusters take short turns, so that a machine whose speed drifts treats
them alike. docs/understand/protocols.md has the conclusions.
"""

import argparse
import contextlib
import itertools
import json
import statistics
from collections.abc import Callable, Iterator
from typing import NamedTuple

import outputs
from filled import Found, say
from repair import admin, failovers
from servers import Torc
from transactions import KEYS, PAIR, SECONDS, SET, Case, measure, owners_of

ROUNDS, CLIENTS, KILLS_PER_ROUND = 5, (1, 64), 3
PORTS_PER_CLUSTER = 10


class Protocol(NamedTuple):
    consensus: str
    commit: str
    commands: str


PROTOCOLS = {
    "Multi-Paxos": Protocol("paxos", "2pc", SET),
    "Raft": Protocol("raft", "2pc", SET),
    "two-phase commit": Protocol("paxos", "2pc", PAIR),
    "three-phase commit": Protocol("paxos", "3pc", PAIR),
}


def turns() -> Iterator[tuple[int, str]]:
    """Yields the round and the protocol of each turn. Every second round goes backwards."""
    for number in range(ROUNDS):
        for name in reversed(PROTOCOLS) if number % 2 else PROTOCOLS:
            yield number, name


def write_over_two_shards(torc: Torc) -> str:
    """Returns a transaction that the shard of "key" coordinates."""
    def shard_of(key: str) -> int:
        return int(json.loads(admin(torc, "key", key, "--json"))["group"])

    other = next(key for key in map("other{}".format, itertools.count()) if shard_of(key) != shard_of("key"))
    return f"MSET key value {other} value"


def measure_all(clusters: dict[str, Torc], value: int) -> Found:
    found: Found = {name: {"loads": {str(clients): [] for clients in CLIENTS}, "failover_seconds": []}
                    for name in PROTOCOLS}
    # Single clients come first: later they would share the machine with compactions.
    for clients in CLIENTS:
        for number, name in turns():
            torc = clusters[name]
            more = ["--owners", owners_of(torc), "--value", str(value), "--seed", str(clients * ROUNDS + number)]
            one = measure(Case(PROTOCOLS[name].commands, clients), torc.port, more)
            found[name]["loads"][str(clients)].append(one)
            say(f"  {name:18} {clients:2} at once: {one['ops_s']:6,.0f}/s, p50 {one['p50_us'] / 1000:5.2f} ms")
    for _, name in turns():
        torc = clusters[name]
        command = write_over_two_shards(torc) if PROTOCOLS[name].commands == PAIR else "SET key value"
        print(f"  {name:18} ", end="")
        found[name]["failover_seconds"] += failovers(torc, KILLS_PER_ROUND, command)["failover_seconds"]
    return found


def table(found: Found) -> str:
    """Formats each figure as its median, with the lowest and the highest value."""
    def row(label: str, form: str, values_of: Callable[[Found], list[float]]) -> str:
        cells = [f"{statistics.median(values):{form}} ({min(values):{form}} to {max(values):{form}})"
                 for values in map(values_of, found.values())]
        return "| " + " | ".join([label, *cells]) + " |"

    lines = ["| | " + " | ".join(found) + " |", "|---" * (len(found) + 1) + "|"]
    for clients in map(str, CLIENTS):
        who = "1 client" if clients == "1" else f"{clients} clients"
        lines.append(row(f"p50, {who}, ms", ".2f", lambda one: [x["p50_us"] / 1000 for x in one["loads"][clients]]))
        lines.append(row(f"operations a second, {who}", ",.0f",
                         lambda one: [x["ops_s"] for x in one["loads"][clients]]))
    lines.append(row("leader's death to the next write, s", ".2f", lambda one: one["failover_seconds"]))
    return "\n".join(lines)


def run_protocols(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    running: dict[tuple[str, str], Torc] = {}
    with contextlib.ExitStack() as stack:
        for consensus, commit in dict.fromkeys((one.consensus, one.commit) for one in PROTOCOLS.values()):
            say(f"a cluster with {consensus} and {commit} gets {KEYS:,} keys")
            port = options.port + PORTS_PER_CLUSTER * len(running)
            torc = Torc(f"{folder}/{consensus}-{commit}", port, consensus=consensus, commit=commit)
            running[consensus, commit] = torc
            stack.callback(torc.stop)
            torc.start()
            # A transaction is cheaper if one node leads both shards, so all clusters get the same spread.
            admin(torc, "leader", "balance")
            torc.fill(["--keys", str(KEYS), "--value", str(options.value)])
            torc.settle()
        found = measure_all({name: running[one.consensus, one.commit] for name, one in PROTOCOLS.items()},
                            options.value)
    say(table(found))
    settings = {"value": options.value, "keys": KEYS, "rounds": ROUNDS, "seconds": SECONDS}
    return outputs.write({options.json: json.dumps({"machine": machine, "settings": settings, "protocols": found},
                                                   indent=1)})
