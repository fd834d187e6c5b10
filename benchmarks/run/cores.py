"""./dev bench --cores: what three large machines gain from four nodes and routers each, in place of one.

As in capacity.py, a CPU quota stands for the CPUs that one process can use. Here the routers have the quota too.
"""

import argparse
import contextlib
import itertools
import json
import os
import statistics

import capacity
import cgroups
import outputs
from filled import Found, bar_table, judged, say, verdicts
from limited import (CLIENTS_PER_NODE, KEYS_PER_NODE, NODE_SETTINGS, OPS, PIPELINE, ROUTER_SETTINGS,
                     Limited, resp_options)
from processes import Failure, Process, run, wait_until
from servers import ADMIN, BIN, FILL, LOAD, ROUTER

HOSTS, FEW, MANY = 3, 1, 4  # FEW and MANY count the nodes of a host, and also its routers.
QUOTA_PERCENT, SECONDS = 5, 6  # With this quota, 24 processes and their clients fit into two CPUs.
AIM = 3.0
NODE = f"{BIN}/shard/driver/torc-shard"


class Hosts(Limited):
    """The processes of `torc-setup`, without keys and TLS: the routers of a host share a port, and `init` chooses the
    shards. `nodes` lists all processes that get a quota, so the routers follow the nodes there."""

    name = "torc"

    def __init__(self, folder: str, port: int, size: int, value: int) -> None:
        super().__init__(size, KEYS_PER_NODE * size, value)
        self.folder, self.ports = folder, range(port, port + HOSTS)
        self.addresses = [f"tcp://127.0.0.1:{port + HOSTS + i}" for i in range(size)]
        self.servers: list[Process] = []

    @staticmethod
    def port_count(size: int) -> int:
        return HOSTS + size

    def admin(self, *words: str) -> str:
        return run([ADMIN, *words, "--nodes", ",".join(self.addresses)], 120)

    def launch(self, program: str, name: str, settings: list[str]) -> None:
        path = f"{self.folder}/{name}"
        with open(f"{path}.yaml", "w", encoding="utf-8") as stream:
            stream.writelines(setting.replace("=", ": ", 1) + "\n" for setting in settings)
        self.servers.append(Process([program, "--config", f"{path}.yaml"], f"{path}.log"))

    def serves(self) -> bool:
        try:
            return len(json.loads(self.admin("status", "--json"))["routers"]) == self.size
        except Failure:  # A shard has no leader yet.
            return False

    def start(self) -> None:
        os.makedirs(self.folder)
        cluster = os.urandom(16).hex()
        for i, address in enumerate(self.addresses):
            data = f"{self.folder}/node{i}"
            run([NODE, "format", "--dir", data, "--cluster", cluster])
            self.launch(NODE, f"node{i}", [f"cluster='{cluster}'", f"dir='{data}'", f"listen={address}",
                                           f"host=h{i * HOSTS // self.size}", *NODE_SETTINGS])
        self.admin("init", "--yes")
        for i in range(self.size):
            self.launch(ROUTER, f"router{i}", [
                f"cluster='{cluster}'", f"seeds=[{', '.join(self.addresses)}]", f"id=r{i}", "memory=512MiB",
                f"resp.listen=127.0.0.1:{self.ports[i % HOSTS]}", "resp.reuse_port=true", *ROUTER_SETTINGS])
        wait_until(self.serves, "all shards and routers serve")
        run([LOAD, "--backend", "resp", "--ports", str(self.ports[0]), *FILL, *self.data])
        self.nodes = [[server.pid] for server in self.servers]

    def stop(self) -> None:
        for server in reversed(self.servers):
            server.kill()  # A gentle stop would hand the leaders from node to node.

    def prepare(self) -> None:
        self.admin("leader", "balance")

    def loads(self, op: str) -> list[list[str]]:
        return [[LOAD, "--backend", "resp", "--ports", str(port), *resp_options(op),
                 "--clients", str(CLIENTS_PER_NODE * self.size // HOSTS)] for port in self.ports]


# ---- Figures ----


def row_of(turns: list[Found], bases: list[Found]) -> Found:
    """`bases` are the turns of the small cluster in the same rounds."""
    size = turns[0]["nodes"]
    nodes, routers = (capacity.summed([{**one, "nodes_cpu_s": one["nodes_cpu_s"][first:first + size]} for one in turns])
                      for first in (0, size))
    saturated = [name for name, used in (("the nodes", nodes), ("the routers", routers))
                 if used["busiest"] >= capacity.SATURATED]
    return {"op": turns[0]["op"], "each": size // HOSTS, "nodes": nodes, "routers": routers,
            "times": statistics.median(one["ops_s"] / base["ops_s"] for one, base in zip(turns, bases, strict=True)),
            "is_saturated": bool(saturated), "limit": " and ".join(saturated) or nodes["limit"]}


def rows_of(turns: list[Found]) -> list[Found]:
    def of(op: str, each: int) -> list[Found]:
        return [one for one in turns if one["op"] == op and one["nodes"] == HOSTS * each]

    return [row_of(of(op, each), of(op, FEW)) for op in OPS if of(op, FEW) for each in (FEW, MANY)]


def bars(rows: list[Found]) -> list[Found]:
    """A ratio counts only if a quota was the limit of the small cluster. Otherwise it would be too high."""
    return judged([(f"{OPS[many['op']]}: rate with {MANY} of each / with {FEW}", ">=", AIM,
                    many["times"] if few["is_saturated"] else None) for few, many in zip(rows[::2], rows[1::2])])


def cells_of(row: Found) -> list[str]:
    nodes, kinds = row["nodes"], (row["nodes"], row["routers"])
    limit = row["limit"] if row["is_saturated"] else f"**{row['limit']}**"
    return [OPS[row["op"]], str(row["each"]), f"{nodes['ops_s']:,.0f} ({nodes['least']:,.0f}-{nodes['most']:,.0f})",
            *(f"{100 * used['busiest']:.0f} %, {100 * used['mean']:.0f} %" for used in kinds),
            ", ".join(f"{used['node_us']:.1f}" for used in kinds), f"{100 * nodes['machine']:.0f} %",
            limit + (f"; **{nodes['errors']:,} errors**" if nodes["errors"] else "")]


def rate_table(rows: list[Found]) -> str:
    return capacity.table(["", "nodes and routers per host", "per second", "quota used: busiest node, mean",
                           "busiest router, mean", "CPU per operation, µs: nodes, routers", "machine busy",
                           "the limit"], [cells_of(row) for row in rows])


# ---- The run ----


def measure(options: argparse.Namespace, folder: str, quotas: cgroups.Quotas) -> list[Found]:
    """The clusters take turns, and GETs come first, as in capacity.py."""
    clusters: list[Hosts] = []
    turns, port = [], options.port
    with contextlib.ExitStack() as stack:
        for each in FEW, MANY:
            say(f"{HOSTS} hosts with {each} of each start and get their keys")
            clusters.append(Hosts(f"{folder}/hosts-{each}", port, HOSTS * each, options.value))
            port += Hosts.port_count(HOSTS * each)
            stack.callback(clusters[-1].stop)
            clusters[-1].start()
        stack.callback(quotas.lift)
        for pids in (pids for cluster in clusters for pids in cluster.nodes):
            quotas.limit(pids)
        for op, number in itertools.product(("get", "keys", "set"), range(options.rounds)):
            for cluster in reversed(clusters) if number % 2 else clusters:
                turns.append({**cluster.turn(op, options.seconds, seed=2 + number), "quota_percent": options.quota})
                say(f"  {OPS[op]}, {cluster.size // HOSTS} of each: {turns[-1]['ops_s']:8,.0f}/s")
    return turns


def run_cores(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns False if a request has failed, or the report cannot be written."""
    place = capacity.usable_place(options.quota)
    if place is None:
        return True
    say(f"each node and each router gets {options.quota} % of a CPU")
    with cgroups.quotas(place, options.quota) as quotas:
        turns = measure(options, folder, quotas)
    rows = rows_of(turns)
    listed = bars(rows)
    say("\n\n".join([rate_table(rows), bar_table(listed), verdicts("aim", listed)]))
    settings = {"value": options.value, "rounds": options.rounds, "seconds": options.seconds,
                "quota_percent": options.quota, "clients_per_node": CLIENTS_PER_NODE, "pipeline": PIPELINE}
    report = {"machine": machine, "settings": settings, "bars": listed, "rows": rows, "turns": turns}
    return outputs.write({options.json: json.dumps(report, indent=1)}) and not any(one["errors"] for one in turns)
