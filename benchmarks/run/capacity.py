"""./dev bench --capacity: how the capacity of a cluster grows with its nodes.

One machine cannot show the throughput of twelve. But a cluster is saturated when its busiest node is, so the inverse
of that node's CPU time for an operation is the capacity that the cluster would have with a machine for each node.
tests/traffic counts the messages of larger clusters, which it simulates.
"""

import argparse
import collections
import contextlib
import json

import outputs
from filled import Found, bar_table, judged, say
from processes import Failure, cpu_seconds, run
from repair import admin
from servers import BIN, LOAD, Torc

SIZES, SIMULATED_SIZES, QUICK_SIMULATED_SIZES = (3, 6, 12), (3, 48, 256), (3, 48)
OPS = ("set", "get")
CLIENTS_PER_NODE, PIPELINE, KEYS_PER_NODE = 16, 16, 10000
AIM = 3.6  # The capacity of the largest cluster, in capacities of the smallest.
TRAFFIC = f"{BIN}/tests/traffic/traffic"


class Cluster:
    """A running cluster, and the CPU time that its processes have spent on the measured operations."""

    def __init__(self, torc: Torc, value: int) -> None:
        self.torc = torc
        self.data = ["--keys", str(KEYS_PER_NODE * torc.nodes), "--value", str(value)]
        self.operations = dict.fromkeys(OPS, 0)
        self.cpu: dict[str, dict[str, float]] = {op: collections.defaultdict(float) for op in OPS}
        self.leaders_max = 0

    def count_leaders(self) -> None:
        shards = json.loads(admin(self.torc, "status", "--json"))["groups"][1:]
        self.leaders_max = max(self.leaders_max, *collections.Counter(one["leader"] for one in shards).values())

    def measure(self, op: str, seed: int) -> None:
        """The machine does about as many operations a second for every size. So a turn lasts longer with more
        nodes: then each node does the same work in all clusters, with the same flushes and compactions."""
        pids = {one["id"]: one["pid"] for one in self.torc.processes()}
        command = [LOAD, "--backend", "resp", "--ports", str(self.torc.port), "--op", op, "--seed", str(seed)]
        command += ["--clients", str(CLIENTS_PER_NODE * self.torc.nodes), "--pipeline", str(PIPELINE)]
        command += ["--seconds", str(self.torc.nodes // SIZES[0])] + self.data
        before = {name: cpu_seconds([pid]) for name, pid in pids.items()}
        result = json.loads(run(command))
        for name, pid in pids.items():
            self.cpu[op][name] += cpu_seconds([pid]) - before[name]
        if result["errors"] > 0:
            raise Failure(f"{result['errors']} operations failed on {self.torc.nodes} nodes; --keep keeps their logs")
        self.operations[op] += result["operations"]
        self.count_leaders()
        say(f"  {self.torc.nodes:2} nodes: {result['ops_s']:8,.0f} {op.upper()}s a second")

    def row(self, op: str) -> Found:
        """Returns the microseconds of CPU time for an operation."""
        us = {name: seconds / self.operations[op] * 1e6 for name, seconds in self.cpu[op].items()}
        nodes = [one for name, one in us.items() if name.startswith("s")]
        return {"op": op, "nodes": self.torc.nodes, "operations": self.operations[op], "leaders_max": self.leaders_max,
                "busiest_us": max(nodes), "nodes_us": sum(nodes), "router_us": sum(us.values()) - sum(nodes),
                "processes_us": us}


def with_capacities(rows: list[Found]) -> list[Found]:
    """Adds the capacity to each row, as a multiple of that of the smallest cluster."""
    smallest = {one["op"]: one["busiest_us"] for one in rows if one["nodes"] == SIZES[0]}
    return [{**one, "capacity": smallest[one["op"]] / one["busiest_us"]} for one in rows]


def capacity_table(rows: list[Found]) -> str:
    lines = ["| | nodes | most shards that one node led | busiest node, µs | all nodes, µs | router, µs | capacity |",
             "|---" * 7 + "|"]
    for one in rows:
        lines.append(f"| {one['op'].upper()} | {one['nodes']} | {one['leaders_max']} | {one['busiest_us']:.2f}"
                     f" | {one['nodes_us']:.2f} | {one['router_us']:.2f} | {one['capacity']:.2f} |")
    return "\n".join(lines)


def traffic_table(rows: list[Found]) -> str:
    kinds = {"set": "for a SET", "get": "for a GET", "idle": "of an idle node, a second"}
    lines = ["| simulated nodes | " + " | ".join(f"messages {text} | bytes" for text in kinds.values()) + " |",
             "|---" * (1 + 2 * len(kinds)) + "|"]
    for one in rows:
        cells = [f"{one[kind]['messages']:,.{0 if kind == 'idle' else 3}f} | {one[kind]['bytes']:,.0f}"
                 for kind in kinds]
        lines.append(f"| {one['nodes']} | " + " | ".join(cells) + " |")
    return "\n".join(lines)


def measure_real(options: argparse.Namespace, folder: str) -> list[Found]:
    """The clusters take short turns, so that a machine whose speed drifts treats them alike."""
    clusters, port = [], options.port
    with contextlib.ExitStack() as stack:
        for nodes in SIZES:
            say(f"{nodes} nodes with {nodes} shards get {KEYS_PER_NODE * nodes:,} keys")
            torc = Torc(f"{folder}/{nodes}", port, nodes=nodes)
            port += 1 + nodes
            stack.callback(torc.stop)
            torc.start()
            clusters.append(Cluster(torc, options.value))
            torc.fill(clusters[-1].data)
            admin(torc, "leader", "balance")
        for op in OPS:
            for number in range(options.rounds):
                for cluster in reversed(clusters) if number % 2 else clusters:
                    cluster.measure(op, seed=2 + number)
    return with_capacities([cluster.row(op) for op in OPS for cluster in clusters])


def run_capacity(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    rows = measure_real(options, folder)
    traffic = []
    for nodes in QUICK_SIMULATED_SIZES if options.quick else SIMULATED_SIZES:
        say(f"{nodes} simulated nodes")
        traffic.append(json.loads(run([TRAFFIC, str(nodes)])))
    largest = [one for one in rows if one["nodes"] == SIZES[-1]]
    bars = judged([(f"{one['op'].upper()}: capacity of {SIZES[-1]} nodes", ">=", AIM, one["capacity"])
                   for one in largest])
    say("\n\n".join([capacity_table(rows), traffic_table(traffic), bar_table(bars)]))
    settings = {"value": options.value, "rounds": options.rounds, "clients_per_node": CLIENTS_PER_NODE,
                "pipeline": PIPELINE, "keys_per_node": KEYS_PER_NODE}
    report = {"machine": machine, "settings": settings, "bars": bars, "rows": rows, "traffic": traffic}
    return outputs.write({options.json: json.dumps(report, indent=1)})
