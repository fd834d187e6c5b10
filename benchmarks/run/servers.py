"""Runs the measured servers on loopback: torc, etcd, Redis Cluster and Kvrocks. Each has its own folder.

The first three have the same methods. start() and stop() run and end the servers. fill() writes the keys, and
settle() waits until work in the background has ended. pids(), syncs() (by node) and clients() serve to measure.
"""

import functools
import json
import os
import socket
import struct
import time
import urllib.request
from typing import Any, Optional, Union

from processes import Failure, Process, cpu_seconds, run, wait_until

BIN = "bazel-bin"
LOAD = f"{BIN}/benchmarks/load/torc-load"
ADMIN = f"{BIN}/admin/torc-admin"
ROUTER = f"{BIN}/router/driver/torc-router"
VALKEY = os.path.abspath(f"{__file__}/../../../tools/build/unpacked-valkey9/bin/valkey-server")
FILL = ["--op", "fill", "--clients", "16", "--pipeline", "16"]
# Servers are idle if they use less than QUIET_SHARE of a CPU for QUIET_SECONDS. A node of torc begins some flushes
# and compactions only 3.5 s after its last writes.
QUIET_SHARE = 0.1
QUIET_SECONDS = 5


def redis_server() -> str:
    """Returns Valkey if tools/bench.sh could get it, and otherwise the system's Redis."""
    return VALKEY if os.access(VALKEY, os.X_OK) else "redis-server"


def redis_name() -> str:
    """Returns the name of redis_server() for tables."""
    return "Valkey" if redis_server() == VALKEY else "Redis"


def counting(folder: str) -> dict[str, str]:
    """Returns environment variables with which a program counts its syncs in a file of that folder."""
    os.makedirs(folder, exist_ok=True)
    counter = os.path.abspath(f"{BIN}/benchmarks/load/libsynccount.so")
    return {"LD_PRELOAD": counter, "SYNC_COUNT_DIR": os.path.abspath(folder)}


def counted(folder: str, pid: int) -> int:
    with open(f"{folder}/{pid}", "rb") as stream:
        return struct.unpack("<Q", stream.read(8))[0]


def admin_of(checkout: str) -> str:
    admin = os.path.abspath(os.path.join(checkout, ADMIN))
    if not os.access(admin, os.X_OK):
        raise Failure(f"there is no {admin}: run ./dev build in that checkout")
    return admin


class Client:
    """A load generator for a server. The run adds the options of a case to `command`."""

    def __init__(
        self,
        server: "Server",
        name: str,
        command: list[str],
        ops: tuple[str, ...] = ("set", "get", "mix"),
        wait: bool = False,
    ) -> None:
        self.server, self.name, self.command, self.ops, self.wait = server, name, command, ops, wait


def wait_until_quiet(pids: list[int], limit: float = 300) -> None:
    """Waits until compactions and other background work have ended."""
    deadline, quiet = time.monotonic() + limit, 0
    before = cpu_seconds(pids)
    while quiet < QUIET_SECONDS:
        if time.monotonic() > deadline:
            raise Failure(f"servers {pids} do not come to rest within {limit} s")
        time.sleep(1)
        now = cpu_seconds(pids)
        quiet = quiet + 1 if now - before < QUIET_SHARE else 0
        before = now


def serves(port: int) -> bool:
    """DBSIZE needs every shard, so the router then knows all leaders."""
    try:
        return run(["redis-cli", "-p", str(port), "DBSIZE"]).strip().isdigit()
    except Failure:
        return False


def start_router(folder: str, first_port: int, port: int, *settings: str) -> Process:
    """Starts a further router for the cluster of `./dev up` in that folder, and waits until it serves."""
    with open(os.path.join(folder, "cluster.json"), encoding="utf-8") as stream:
        cluster = json.load(stream)["cluster"]
    settings = (f"cluster={cluster}", f"seeds=tcp://127.0.0.1:{first_port + 1}", f"id=r{port}",
                f"resp.listen=127.0.0.1:{port}", *settings)
    router = Process([ROUTER, *(word for one in settings for word in ("--set", one))], f"{folder}-router{port}.log")
    wait_until(lambda: serves(port), f"the router at port {port} serves")
    return router


class Torc:
    """A cluster as `./dev up` starts it. `lease_ms`: the duration of its leaders' leases.
    `consensus` and `commit`: its protocols, as the options of these names take them."""

    def __init__(
        self, folder: str, port: int, lease_ms: int = 0, consensus: str = "paxos", commit: str = "2pc", nodes: int = 3
    ) -> None:
        self.nodes, self.shards = nodes, 0  # 0: as many shards as nodes.
        self.consensus, self.commit = consensus, commit
        self.folder, self.port, self.lease_ms = folder, port, lease_ms
        self.name = "torc-lease" if lease_ms else "torc"
        self.started = self.is_secure = False
        self.settings: list[str] = []  # NAME=VALUE, for the next start.
        self.env: dict[str, str] = {}  # If set, the nodes run with it, and do not count their syncs.
        self.admin = ADMIN  # It starts the programs of its own checkout.

    def start(self) -> None:
        command = [self.admin, "dev", "up", "--detach", "--no-load", "--dir", self.folder, "--port", str(self.port)]
        command += ["--nodes", str(self.nodes), "--shards", str(self.shards or self.nodes)]
        command += ["--secure"] if self.is_secure else []
        self.started = True
        lease = ["--lease", str(self.lease_ms)] if self.lease_ms else []
        protocols = ["--consensus", self.consensus, "--commit", self.commit, "--experimental"]
        settings = [word for setting in self.settings for word in ("--set", setting)]
        run(command + lease + protocols + settings, 120, self.env or counting(f"{self.folder}-syncs"))
        with open(os.path.join(self.folder, "cluster.json"), encoding="utf-8") as stream:
            self.cluster = json.load(stream)["cluster"]

    def balance_leaders(self) -> None:
        """Shards with one leader share their messages, so clusters only compare if their leaders are spread."""
        run([self.admin, "leader", "balance", "--dir", self.folder], 120)

    def processes(self) -> list[dict[str, Any]]:
        return json.loads(run([self.admin, "dev", "ps", "--json", "--dir", self.folder]))

    def pids(self) -> list[int]:
        listed = self.processes()
        for one in listed:
            if one["state"] != "running":
                raise Failure(f"{self.name}: {one['id']} is {one['state']}: {one['log']}")
        return [one["pid"] for one in listed]

    def syncs(self) -> dict[str, int]:
        # The nodes also count their syncs, but update the number in their status too rarely.
        return {
            one["id"]: counted(f"{self.folder}-syncs", one["pid"])
            for one in self.processes()
            if one["id"].startswith("s")
        }

    def clients(self) -> list[Client]:
        ports = ",".join(str(self.port + i) for i in (1, 2, 3))
        router = [LOAD, "--backend", "resp", "--ports", str(self.port)]
        if self.lease_ms:
            return [Client(self, "torc-lease", router, ops=("get",))]
        library = [LOAD, "--backend", "libtorc", "--cluster", self.cluster, "--ports", ports]
        return [Client(self, "torc", router), Client(self, "torc-libtorc", library)]

    def fill(self, data: list[str]) -> None:
        run([LOAD, "--backend", "resp", "--ports", str(self.port)] + FILL + data)

    def settle(self) -> None:
        # The storage flushes and compacts by itself, and has no command for that.
        wait_until_quiet(self.pids())

    def stop(self) -> None:
        # If `dev up` failed early, there is no cluster to end.
        if self.started and os.path.exists(os.path.join(self.folder, "cluster.json")):
            run([self.admin, "dev", "down", "--dir", self.folder], 60)
            self.started = False


class TorcWithRouters(Torc):
    """The same cluster with two further routers. Only the client "torc-3" uses those."""

    def __init__(self, folder: str, port: int) -> None:
        super().__init__(folder, port)
        self.router_ports = [port, port + self.nodes + 1, port + self.nodes + 2]
        self.routers: list[Process] = []

    def start(self) -> None:
        super().start()
        self.routers.extend(start_router(self.folder, self.port, port) for port in self.router_ports[1:])

    def pids(self) -> list[int]:
        return super().pids() + [router.pid for router in self.routers]

    def clients(self) -> list[Client]:
        command = [LOAD, "--backend", "resp", "--ports", ",".join(map(str, self.router_ports))]
        return [Client(self, "torc-3", command), *super().clients()]

    def stop(self) -> None:
        for router in self.routers:
            router.end()
        super().stop()


class Etcd:
    """Members with etcd's default settings, which sync every write."""

    name = "etcd"

    def __init__(self, folder: str, port: int, go_client: str = "", size: int = 3) -> None:
        self.folder, self.port, self.go_client, self.size = folder, port, go_client, size
        self.members: list[Process] = []
        self.flags: list[str] = []  # For the next start.
        self.detours: dict[int, int] = {}  # For a member's port, another one by which its peers reach it.

    def start(self) -> None:
        os.makedirs(self.folder)
        peer_ports = range(self.port + 1, self.port + 2 * self.size, 2)
        advertised = [f"http://127.0.0.1:{self.detours.get(port, port)}" for port in peer_ports]
        cluster = ",".join(f"m{i}={url}" for i, url in enumerate(advertised))
        for i in range(self.size):
            client, peer = (f"http://127.0.0.1:{self.port + 2 * i + j}" for j in (0, 1))
            command = ["etcd", "--name", f"m{i}", "--data-dir", f"{self.folder}/m{i}", "--log-level", "error"]
            command += ["--logger", "zap", "--listen-client-urls", client, "--advertise-client-urls", client]
            command += ["--listen-peer-urls", peer, "--initial-advertise-peer-urls", advertised[i]]
            command += ["--initial-cluster", cluster, "--initial-cluster-state", "new"]
            # The default quota is too small for all revisions of a round.
            command += ["--quota-backend-bytes", str(8 << 30), *self.flags]
            self.members.append(Process(command, f"{self.folder}/m{i}.log"))
        wait_until(lambda: self.leader() is not None, "etcd has a leader")

    def control(self, *arguments: str, endpoints: tuple[int, ...] = (), limit: float = 600) -> str:
        addresses = ",".join(f"127.0.0.1:{self.port + 2 * i}" for i in endpoints or range(self.size))
        env = {"ETCDCTL_API": "3"}
        command = ["etcdctl", "--command-timeout", f"{limit}s", "--endpoints", addresses]
        return run(command + list(arguments), limit + 10, env)

    def leader(self) -> Optional[int]:
        try:
            answers = json.loads(self.control("endpoint", "status", "-w", "json", limit=5))
        except Failure:
            return None
        for one in answers:
            status = one["Status"]
            if status.get("leader", 0) != 0 and status["leader"] == status["header"]["member_id"]:
                return int(one["Endpoint"].rpartition(":")[2])
        return None

    def pids(self) -> list[int]:
        return [member.pid for member in self.members]

    def syncs(self) -> dict[str, int]:
        wanted = ("etcd_disk_wal_fsync_duration_seconds_count", "etcd_disk_backend_commit_duration_seconds_count")
        counts = {}
        for i in range(self.size):
            url = f"http://127.0.0.1:{self.port + 2 * i}/metrics"
            with urllib.request.urlopen(url, timeout=10) as answer:
                lines = answer.read().decode().splitlines()
            values = [float(line.split()[1]) for line in lines if line.split(" ")[0] in wanted]
            if len(values) != len(wanted):
                raise Failure(f"{url} does not count its syncs")
            counts[f"m{i}"] = int(sum(values))
        return counts

    def clients(self) -> list[Client]:
        port = str(self.leader())
        own = [LOAD, "--backend", "etcd", "--ports", port]
        return [Client(self, "etcd-c", own), Client(self, "etcd-go", [self.go_client, "--port", port])]

    def fill(self, data: list[str]) -> None:
        # Many clients, since etcd batches their writes. The time of the filling is not measured.
        fill = ["--op", "fill", "--clients", "64", "--pipeline", "16"]
        run([LOAD, "--backend", "etcd", "--ports", str(self.leader())] + fill + data)

    def settle(self) -> None:
        answers = json.loads(self.control("endpoint", "status", "-w", "json"))
        revision = max(one["Status"]["header"]["revision"] for one in answers)
        self.control("compact", "--physical", str(revision), endpoints=(0,))
        for i in range(self.size):
            self.control("defrag", endpoints=(i,))
        wait_until(lambda: self.leader() is not None, "etcd has a leader")
        # The members are never completely idle, because of their timers.
        time.sleep(QUIET_SECONDS)

    def stop(self) -> None:
        """Kills the members. After SIGTERM, a leader would first try for seconds to hand over to a stopped member."""
        for member in self.members:
            member.kill()
        self.members = []


class Redis:
    """A cluster of masters with `replicas` replicas each, which all sync every write before they answer.
    It takes two ports for each process: those for clients, and then those of the cluster bus."""

    name = "redis"

    def __init__(self, folder: str, port: int, masters: int = 3, replicas: int = 1) -> None:
        self.folder, self.port, self.replicas, self.size = folder, port, replicas, masters * (1 + replicas)
        self.nodes: list[Process] = []
        self.env: dict[str, str] = {}  # If set, the servers run with it, and do not count their syncs.

    def ports(self) -> list[int]:
        return [self.port + i for i in range(self.size)]

    def start(self) -> None:
        for i, port in enumerate(self.ports()):
            folder = f"{self.folder}/n{i}"
            os.makedirs(folder)
            command = [redis_server(), "--port", str(port), "--bind", "127.0.0.1", "--dir", folder]
            command += ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
            command += ["--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf"]
            command += ["--cluster-port", str(port + self.size), "--repl-diskless-sync-delay", "0"]
            self.nodes.append(Process(command, f"{folder}/log", self.env or counting(f"{self.folder}/syncs")))
        for i in range(self.size):
            wait_until(functools.partial(self.answers, i), f"Redis node {i} answers")
        addresses = [f"127.0.0.1:{port}" for port in self.ports()]
        run(["redis-cli", "--cluster", "create", *addresses, "--cluster-replicas", str(self.replicas), "--cluster-yes"])
        wait_until(self.settled, "Redis Cluster is whole")

    def ask(self, index: int, *words: str) -> str:
        return run(["redis-cli", "-p", str(self.port + index), *words], 30)

    def answers(self, index: int) -> bool:
        try:
            return "PONG" in self.ask(index, "ping")
        except Failure:
            return False

    def settled(self) -> bool:
        for i in range(self.size):
            if "cluster_state:ok" not in self.ask(i, "cluster", "info"):
                return False
            replication = self.ask(i, "info", "replication")
            if "role:slave" in replication:
                if "master_link_status:up" not in replication:
                    return False
            elif f"connected_slaves:{self.replicas}" not in replication:
                return False
        return True

    def pids(self) -> list[int]:
        return [node.pid for node in self.nodes]

    def syncs(self) -> dict[str, int]:
        return {f"n{i}": counted(f"{self.folder}/syncs", node.pid) for i, node in enumerate(self.nodes)}

    def command(self) -> list[str]:
        return [LOAD, "--backend", "redis-cluster", "--ports", ",".join(map(str, self.ports()))]

    def clients(self) -> list[Client]:
        return [Client(self, "redis", self.command(), wait=True)]

    def fill(self, data: list[str]) -> None:
        run(self.command() + FILL + data)

    def settle(self) -> None:
        for i in range(self.size):
            self.ask(i, "bgrewriteaof")
        self.wait_until_idle()

    def wait_until_idle(self) -> None:
        wait_until(self.rewritten, "Redis has rewritten its files", 300)
        wait_until(self.settled, "Redis Cluster is whole")
        wait_until_quiet(self.pids())

    def rewritten(self) -> bool:
        infos = [self.ask(i, "info", "persistence") for i in range(self.size)]
        return all(
            "aof_rewrite_in_progress:0" in info and "aof_rewrite_scheduled:0" in info for info in infos
        )

    def stop(self) -> None:
        for node in self.nodes:
            node.end()
        self.nodes = []


class Kvrocks:
    """One server that keeps its keys in RocksDB, and reads them in its worker threads."""

    WORKERS, PORT_OFFSET = 8, 38
    SYNC = "rocksdb.write_options.sync"

    def __init__(self, program: str, folder: str, port: int) -> None:
        self.program, self.folder, self.port = program, folder, port
        self.server: Optional[Process] = None

    def start(self, env: dict[str, str], cache_mib: int, write_buffer_mib: int, *flags: str) -> None:
        os.makedirs(self.folder, exist_ok=True)
        command = [self.program, "--bind", "127.0.0.1", "--port", str(self.port), "--dir", self.folder]
        command += ["--workers", str(self.WORKERS), "--rocksdb.block_cache_size", str(cache_mib)]
        command += ["--rocksdb.write_buffer_size", str(write_buffer_mib), *flags]
        self.server = Process(command, f"{self.folder}/log", env)
        wait_until(self.listens, "Kvrocks answers")

    def start_syncing(self) -> None:
        """Starts with default settings, except that it syncs its write-ahead log before it answers."""
        os.makedirs(self.folder)
        command = [self.program, "--bind", "127.0.0.1", "--port", str(self.port), "--dir", self.folder]
        self.server = Process(command + [f"--{self.SYNC}", "yes"], f"{self.folder}/log")
        wait_until(self.listens, "Kvrocks answers")
        self.check_syncing()

    def check_syncing(self) -> None:
        if run(["redis-cli", "-p", str(self.port), "CONFIG", "GET", self.SYNC], 30).split() != [self.SYNC, "yes"]:
            raise Failure(f"{self.program} does not sync its writes, although it was told to")

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def settle(self) -> None:
        assert self.server is not None
        wait_until_quiet([self.server.pid])

    def stop(self) -> None:
        if self.server is not None:
            self.server.end()

    def kill(self) -> None:
        if self.server is not None:
            self.server.kill()


Server = Union[Torc, Etcd, Redis]
