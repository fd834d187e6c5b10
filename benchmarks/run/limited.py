"""Clusters of torc, Redis and etcd whose nodes each have a CPU quota, and a turn of load on one of them."""

import abc
import ctypes
import json
import time
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from cgroups import words_in
from filled import Found, results, start
from processes import Failure, Process, machine_ticks, run, wait_until
from servers import ADMIN, LOAD, Etcd, Redis, Torc, redis_name, start_router
from transactions import PAIR, owners_of

CLIENTS_PER_NODE, PIPELINE, KEYS_PER_NODE, COPIES = 64, 16, 10000, 3
# Under its quota etcd does so few operations that more requests under way would time out.
ETCD_CLIENTS_PER_NODE, ETCD_KEYS = 2, 3000
# Under its quota a node takes at least twelve times as long for everything. With the default timers, its peers would
# mistake a long turn for a failure, and heartbeats would use much of the quota. So the timers of all stores are ten
# times as long. The default `memory` depends on the number of nodes.
NODE_SETTINGS = ["election_timeout_ms=3s", "heartbeat_interval_ms=500ms", "retransmit_timeout_ms=2s", "memory=512MiB"]
ROUTER_SETTINGS = ["silence_timeout_ms=1500ms", "request_timeout_ms=50s"]
REDIS_SETTINGS = ["hz", "1", "cluster-node-timeout", "150000"]
ETCD_FLAGS = ["--heartbeat-interval", "1000", "--election-timeout", "10000"]
OPS = {"set": "SET", "keys": "SET in the order keys", "get": "GET", "plain": "plain SET",
       "multi": "two-shard MULTI"}
ORDERS = ("set", "keys")  # These run in every form.
ROUTERS_MAX = 3


class Form(NamedTuple):
    """How clients reach torc. Routers that write the same hot keys are the hardest case for the strict order."""

    routers: int = 1
    choice: str = "uniform"

    def title(self) -> str:
        return f"{self.routers} router{'s' * (self.routers > 1)}, {'Zipf' if self.choice == 'zipf' else 'even'} keys"


USUAL = Form()


def exact_cpu_seconds(pids: Iterable[int]) -> float:
    """Reads the CPU clocks of the processes. /proc counts in steps of 10 ms, which is much of a quota."""
    total, clock = 0.0, ctypes.c_int()
    for pid in pids:
        if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
            raise Failure(f"server process {pid} has exited; --keep keeps its log")
        total += time.clock_gettime(clock.value)
    return total


def cpu_wait_seconds(pids: Iterable[int]) -> float:
    """Returns for how long the main threads could have run, but had no CPU. 0 if the kernel does not count that."""
    return sum(int(ns) for pid in pids for ns in words_in(Path(f"/proc/{pid}/schedstat"))[1:2]) / 1e9


def resp_options(op: str) -> list[str]:
    """A plain SET is sent as a MULTI is: its client waits for the reply. Only `keys` leaves torc's default order."""
    if op == "keys":
        return [*resp_options("set"), "--first", "CLIENT ORDER KEYS"]
    return ["--op", "set"] if op == "plain" else ["--op", op, "--pipeline", str(PIPELINE)]


def router_info(port: int) -> dict[str, str]:
    lines = run(["redis-cli", "-p", str(port), "INFO", "torc"]).splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


class Usage(NamedTuple):
    """Counters at one instant. `since` makes their differences."""

    seconds: float
    nodes: list[float]  # CPU seconds.
    router: float
    machine: tuple[int, int]  # Busy ticks, and all ticks.
    router_wait: float = 0  # Seconds in which its loop had work, but no CPU.

    def since(self, before: "Usage") -> Found:
        busy, ticks = (now - then for now, then in zip(self.machine, before.machine, strict=True))
        return {"wall_s": self.seconds - before.seconds, "router_cpu_s": self.router - before.router,
                "nodes_cpu_s": [now - then for now, then in zip(self.nodes, before.nodes, strict=True)],
                "router_wait_s": self.router_wait - before.router_wait, "machine_busy": busy / max(1, ticks)}


class Limited(abc.ABC):
    """A cluster with `size` nodes. A node is the processes that share one quota."""

    name: str
    ops: tuple[str, ...] = ("set", "get")

    def __init__(self, size: int, keys: int, value: int) -> None:
        self.size, self.data = size, ["--keys", str(keys), "--value", str(value)]
        self.nodes: list[list[int]] = []
        self.routers: list[int] = []

    @staticmethod
    @abc.abstractmethod
    def port_count(size: int) -> int:
        """Returns how many consecutive ports a cluster needs."""

    @abc.abstractmethod
    def start(self) -> None:
        """Starts and fills the cluster, without quotas. Sets `nodes` and `routers`."""

    @abc.abstractmethod
    def stop(self) -> None:
        """Also works after a start that has failed."""

    @abc.abstractmethod
    def loads(self, op: str) -> list[list[str]]:
        """Returns the commands of the load generators, without their data and duration."""

    def prepare(self) -> None:
        """Runs before each turn."""

    def use(self, form: Form) -> None:
        """Sets the form of the next turns."""
        assert form == USUAL

    def counts(self) -> dict[str, int]:
        """Returns totals that explain the cost of an operation."""
        return {}

    def usage(self) -> Usage:
        return Usage(time.monotonic(), [exact_cpu_seconds(pids) for pids in self.nodes],
                     exact_cpu_seconds(self.routers), machine_ticks(), cpu_wait_seconds(self.routers))

    def turn(self, op: str, seconds: int, seed: int) -> Found:
        """The rate includes the time in which the last requests drain, so the CPU time is that of all operations."""
        self.prepare()
        commands = [[*load, *self.data, "--seconds", str(seconds), "--seed", str(100 * seed + i)]
                    for i, load in enumerate(self.loads(op))]
        counts, before = self.counts(), self.usage()
        loads = results([start(command) for command in commands])
        used = self.usage().since(before)
        operations = sum(one["operations"] for one in loads)
        if operations == 0:
            raise Failure(f"{self.name} with {self.size} nodes did no {OPS[op]}; --keep keeps the servers' logs")
        return {"store": self.name, "op": op, "nodes": self.size, "operations": operations,
                "errors": sum(one["errors"] for one in loads),
                "ops_s": operations / max(one["seconds"] for one in loads),
                "load_cpu_s": max(one["client_cpu_s"] for one in loads), **used,
                "counts": {name: count - counts[name] for name, count in self.counts().items()}}


class LimitedTorc(Limited):
    """As many shards as nodes, with three replicas each. The routers have no quota, since more can be added."""

    name, ops = "torc", tuple(OPS)

    def __init__(self, folder: str, port: int, size: int, value: int) -> None:
        super().__init__(size, KEYS_PER_NODE * size, value)
        self.torc, self.clients = Torc(folder, port, nodes=size), CLIENTS_PER_NODE * size
        self.torc.settings = [*NODE_SETTINGS, *ROUTER_SETTINGS]
        self.form, self.ports = USUAL, [port]
        self.more_routers: list[Process] = []

    @staticmethod
    def port_count(size: int) -> int:
        return ROUTERS_MAX + size

    def admin(self, *words: str, limit: float = 60) -> str:
        return run([ADMIN, *words, "--dir", self.torc.folder], limit)

    def start(self) -> None:
        self.torc.start()
        self.torc.fill(self.data)
        processes = self.torc.processes()
        self.nodes = [[one["pid"]] for one in processes if one["id"].startswith("s")]
        self.routers = [one["pid"] for one in processes if one["id"].startswith("r")]

    def stop(self) -> None:
        for router in self.more_routers:
            router.kill()
        self.torc.stop()

    def add_router(self) -> None:
        port = self.torc.port + self.size + len(self.ports)
        router = start_router(self.torc.folder, self.torc.port, port, "memory=512MiB", *ROUTER_SETTINGS)
        self.more_routers.append(router)
        self.routers.append(router.pid)
        self.ports.append(port)

    def use(self, form: Form) -> None:
        """Routers start only when a form needs them, because even an idle one takes some of the nodes' quotas."""
        self.form = form
        while len(self.ports) < form.routers:
            self.add_router()
        while len(self.ports) > form.routers:
            self.more_routers.pop().end()
            del self.routers[-1], self.ports[-1]

    def prepare(self) -> None:
        self.admin("leader", "balance")

    def loads(self, op: str) -> list[list[str]]:
        options = ["--commands", PAIR, "--owners", owners_of(self.torc)] if op == "multi" else resp_options(op)
        return [[LOAD, "--backend", "resp", "--ports", str(port), "--clients", str(self.clients // len(self.ports)),
                 "--choice", self.form.choice, *options] for port in self.ports]

    def counts(self) -> dict[str, int]:
        shards = json.loads(self.admin("status", "--json"))["groups"][1:]
        routers = [router_info(port) for port in self.ports]
        return {"replies": sum(int(router["messages_received"]) for router in routers),
                "leader_changes": int(routers[0]["leader_changes"]),
                "entries": sum(max(one["chosen"] for one in shard["replicas"]) for shard in shards),
                "syncs": sum(self.torc.syncs().values())}


def redis_nodes(cluster_nodes: str) -> list[list[int]]:
    """Reads the reply to CLUSTER NODES. Returns the ports of each node: a master, and a replica of each of the two
    masters before it. torc places its replicas in the same way."""
    lines = [line.split() for line in cluster_nodes.splitlines() if line.strip()]
    ports = {words[0]: int(words[1].partition("@")[0].rpartition(":")[2]) for words in lines}
    masters = sorted((words[0] for words in lines if "master" in words[2].split(",")), key=ports.__getitem__)
    nodes = [[ports[master]] for master in masters]
    for i, master in enumerate(masters):
        for j, replica in enumerate((words[0] for words in lines if words[3] == master), start=1):
            nodes[(i + j) % len(nodes)].append(ports[replica])
    return nodes


class LimitedRedis(Limited):
    """As many masters as nodes, with two replicas each. All sync every write, and a client waits for one replica."""

    ops = ("set", "get", "plain")

    def __init__(self, folder: str, port: int, size: int, value: int) -> None:
        super().__init__(size, KEYS_PER_NODE * size, value)
        self.name = f"{redis_name()} Cluster"
        self.redis = Redis(folder, port, masters=size, replicas=COPIES - 1)
        self.command: list[str] = []

    @staticmethod
    def port_count(size: int) -> int:
        return 2 * COPIES * size

    def placed(self) -> list[list[int]]:
        return redis_nodes(self.redis.ask(0, "cluster", "nodes"))

    def start(self) -> None:
        self.redis.start()
        wait_until(lambda: [len(ports) for ports in self.placed()] == [COPIES] * self.size, "Redis knows its replicas")
        placed, pids = self.placed(), dict(zip(self.redis.ports(), self.redis.pids(), strict=True))
        self.nodes = [[pids[port] for port in ports] for ports in placed]
        self.command = [LOAD, "--backend", "redis-cluster", "--ports", ",".join(str(ports[0]) for ports in placed),
                        "--clients", str(CLIENTS_PER_NODE * self.size)]
        run([*self.command, *resp_options("fill"), *self.data])
        for i in range(self.redis.size):  # Only now, since the timers also set the pace at which a cluster forms.
            if (reply := self.redis.ask(i, "config", "set", *REDIS_SETTINGS).strip()) != "OK":
                raise Failure(f"{self.name} has answered CONFIG SET with {reply!r}")

    def stop(self) -> None:
        self.redis.stop()

    def loads(self, op: str) -> list[list[str]]:
        return [[*self.command, *resp_options(op), *([] if op == "get" else ["--wait"])]]


class LimitedEtcd(Limited):
    """Every member has all keys. The clients are spread over the members, which all serve linearizable reads."""

    name = "etcd"

    def __init__(self, folder: str, port: int, size: int, value: int) -> None:
        super().__init__(size, ETCD_KEYS, value)
        self.etcd = Etcd(folder, port, size=size)
        self.etcd.flags = ETCD_FLAGS

    @staticmethod
    def port_count(size: int) -> int:
        return 2 * size

    def start(self) -> None:
        self.etcd.start()
        self.etcd.fill(self.data)
        self.nodes = [[pid] for pid in self.etcd.pids()]

    def stop(self) -> None:
        self.etcd.stop()

    def loads(self, op: str) -> list[list[str]]:
        return [[LOAD, "--backend", "etcd", "--ports", str(self.etcd.port + 2 * i), "--op", op, "--connections", "1",
                 "--clients", str(ETCD_CLIENTS_PER_NODE), "--pipeline", str(PIPELINE)] for i in range(self.size)]
