"""Runs torc or etcd on the hosts of a trial of --faults. Both have the same methods, and so have their clients."""

import base64
import http.client
import itertools
import json
import os
import random
import socket
import subprocess
from pathlib import Path
from typing import Any

from fault_hosts import CLIENT_PORT, HTTP_PORT, NODE_PORT, ZONES, Hosts, address, router_of
from fault_kinds import VALUE_SIZE, Fault
from processes import Failure, run, wait_until
from servers import ADMIN, BIN

SHARD, ROUTER = f"{BIN}/shard/driver/torc-shard", f"{BIN}/router/driver/torc-router"
COLD_KEYS, FILL_KEYS = 5000, 100  # In each shard, and in each MSET.
ERRORS = (OSError, http.client.HTTPException, Failure)


class TorcClient:
    def __init__(self, zone: int, timeout: float) -> None:
        self.socket = socket.create_connection((address(router_of(zone)), CLIENT_PORT), timeout)
        self.replies = self.socket.makefile("rb")

    def call(self, *words: bytes) -> None:
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(one), one) for one in words))
        line = self.replies.readline()
        if line.startswith(b"$") and int(line[1:]) >= 0:
            self.replies.read(int(line[1:]) + 2)
        elif line != b"+OK\r\n":
            raise Failure(line.decode(errors="replace").strip() or "the connection was closed")

    def read(self, key: str) -> None:
        self.call(b"GET", key.encode())

    def write(self, *keys: str, size: int = VALUE_SIZE) -> None:
        pairs = (word for key in keys for word in (key.encode(), os.urandom(size)))
        self.call(b"MSET" if keys[1:] else b"SET", *pairs)

    def close(self) -> None:
        self.replies.close()
        self.socket.close()


class TorcStore:
    """Three shards. Node N leads shard N, and node 1 also shard 0."""

    client = TorcClient

    def __init__(self, hosts: Hosts, fault: Fault, consensus: str, has_keys: bool) -> None:
        self.hosts, self.fault, self.consensus, self.has_keys = hosts, fault, consensus, has_keys
        self.id, self.keys = os.urandom(16).hex(), f"{hosts.folder}/keys"
        self.seeds = [f"tcp://{address(zone)}:{NODE_PORT}" for zone in ZONES]
        self.zones = ZONES[1:] if fault.loses_router else ZONES
        self.key_count = COLD_KEYS if fault.needs_cold_keys else FILL_KEYS
        self.tags: dict[int, str] = {}

    def admin(self, *words: str, nodes: str = "") -> list[str]:
        keys = ["--cluster-file", f"{self.keys}/cluster.yaml", "--key-file", f"{self.keys}/cluster.key"]
        return [ADMIN, *words, "--nodes", nodes or ",".join(self.seeds), *(keys if self.has_keys else [])]

    def launch(self, host: int, program: str, key: str, settings: dict[str, Any]) -> None:
        settings.update(cluster=self.id, insecure=True, memory="512MiB")
        if self.has_keys:
            settings.update(cluster_file=f"{self.keys}/cluster.yaml", key_file=f"{self.keys}/{key}.key")
        config = Path(self.hosts.folder, f"host{host}.yaml")
        config.write_text("".join(f"{name}: {json.dumps(one)}\n" for name, one in settings.items()), encoding="utf-8")
        self.hosts.start(host, [program, "--config", str(config)])

    def start_nodes(self) -> None:
        for zone, seed in zip(ZONES, self.seeds, strict=True):
            self.launch(zone, SHARD, "cluster", {"node": zone, "dir": f"{self.hosts.folder}/data{zone}", "listen": seed,
                                                 "host": f"host{zone}", "zone": f"zone{zone}"})

    def create(self) -> None:
        if self.has_keys:
            run([ADMIN, "cluster", "keys", self.keys, "--cluster", self.id, "--seeds", ",".join(self.seeds)])
        listed = []
        for zone, seed in zip(ZONES, self.seeds, strict=True):
            printed = run([SHARD, "format", "--dir", f"{self.hosts.folder}/data{zone}", "--cluster", self.id,
                           "--node", str(zone)])
            listed.append(f"{zone}={seed}={printed.strip().removeprefix('storage=')}")
        self.start_nodes()
        run(self.admin("init", "--cluster", self.id, "--consensus", self.consensus, nodes=",".join(listed)))
        if self.has_keys:
            run(self.admin("cluster", "adopt", self.keys))
        for host in map(router_of, ZONES):
            self.launch(host, ROUTER, "router", {"seeds": self.seeds, "resp.listen": f"{address(host)}:{CLIENT_PORT}",
                                                 "http.listen": f"{address(host)}:{HTTP_PORT}"})

    def fill(self) -> None:
        for tag in itertools.takewhile(lambda _: len(self.tags) < len(ZONES), map(str, itertools.count())):
            self.tags[json.loads(run(self.admin("key", tag, "--json")))["group"]] = tag
        client = TorcClient(1, 30)
        for shard, first in itertools.product(ZONES, range(0, self.key_count, FILL_KEYS)):
            client.write(*(self.key(shard, str(first + i)) for i in range(FILL_KEYS)))
        client.close()

    def start(self) -> None:
        self.create()
        wait_until(self.is_well, "the new cluster is healthy")
        self.fill()
        if self.fault.needs_cold_keys:
            for zone in ZONES:
                self.hosts.servers[zone].end()
            self.start_nodes()
            wait_until(self.is_well, "the restarted cluster is healthy")
        for shard in (0, *ZONES):
            run(self.admin("leader", "transfer", str(shard), str(shard or 1)))

    def key(self, shard: int, name: str) -> str:
        return f"{{{self.tags[shard]}}}{name}"

    def stored_key(self, shard: int) -> str:
        return self.key(shard, str(random.randrange(self.key_count)))

    def is_well(self) -> bool:
        verdict = self.verdict()
        return verdict["health"] == "healthy" and not verdict["unready"]

    def verdict(self) -> dict[str, Any]:
        # The exit status is not 0 if the cluster has a problem.
        done = subprocess.run(self.admin("status", "--json"), capture_output=True, check=False, timeout=60)
        status = json.loads(done.stdout)
        return {"health": status.get("health", "no answer"), "problems": status.get("problem_details", []),
                "unready": [zone for zone in ZONES if not is_ready(router_of(zone), HTTP_PORT, "/readyz")]}


def is_ready(host: int, port: int, path: str) -> bool:
    connection = http.client.HTTPConnection(address(host), port, timeout=2)
    try:
        connection.request("GET", path)
        return connection.getresponse().status == 200
    except ERRORS:
        return False
    finally:
        connection.close()


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class EtcdClient:
    """Talks to one member, which forwards to the leader."""

    def __init__(self, zone: int, timeout: float) -> None:
        self.connection = http.client.HTTPConnection(address(zone), CLIENT_PORT, timeout=timeout)

    def call(self, path: str, body: dict[str, Any]) -> Any:
        self.connection.request("POST", f"/v3/{path}", json.dumps(body))
        response = self.connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise Failure(text.decode(errors="replace"))
        return json.loads(text)

    def read(self, key: str) -> None:
        self.call("kv/range", {"key": encoded(key.encode())})

    def write(self, *keys: str, size: int = VALUE_SIZE) -> None:
        puts = [{"key": encoded(key.encode()), "value": encoded(os.urandom(size))} for key in keys]
        if keys[1:]:
            self.call("kv/txn", {"success": [{"request_put": put} for put in puts]})
        else:
            self.call("kv/put", puts[0])

    def close(self) -> None:
        self.connection.close()


class EtcdStore:
    """Member 1 leads. The members use pre-votes, which are the default from etcd 3.5 on."""

    client = EtcdClient

    def __init__(self, hosts: Hosts, fault: Fault) -> None:
        self.hosts, self.fault, self.zones = hosts, fault, ZONES[1:] if fault.loses_node else ZONES

    def start(self) -> None:
        cluster = ",".join(f"m{zone}=http://{address(zone)}:{NODE_PORT}" for zone in ZONES)
        for zone in ZONES:
            client, peer = (f"http://{address(zone)}:{port}" for port in (CLIENT_PORT, NODE_PORT))
            self.hosts.start(zone, [
                "etcd", "--name", f"m{zone}", "--data-dir", f"{self.hosts.folder}/data{zone}", "--pre-vote",
                "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                "--initial-advertise-peer-urls", peer, "--initial-cluster", cluster], {"NO_PROXY": "10.0.0.0/24"})
        wait_until(lambda: not self.verdict()["unready"], "etcd has a leader")
        clients = [EtcdClient(zone, 30) for zone in ZONES]
        answers = [one.call("maintenance/status", {}) for one in clients]
        ids = [one["header"]["member_id"] for one in answers]
        clients[ids.index(answers[0]["leader"])].call("maintenance/transfer-leadership", {"targetID": ids[0]})
        clients[0].write(*map(self.stored_key, ZONES))

    def key(self, shard: int, name: str) -> str:
        return f"{shard}/{name}"

    def stored_key(self, shard: int) -> str:
        return self.key(shard, "stored")

    def verdict(self) -> dict[str, Any]:
        return {"unready": [zone for zone in ZONES if not is_ready(zone, CLIENT_PORT, "/health")]}
