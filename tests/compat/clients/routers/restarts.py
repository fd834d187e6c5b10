#!/usr/bin/python3
"""Cluster clients write and scan while each master is stopped, and then killed, in turn. The masters are routers, and
then the servers of a real Redis Cluster. A client keeps its one object all the time.

Each program gets the addresses as arguments, and answers each line of its input with `ok KEYS...` or `error TEXT`:
`set KEY`, `scan PATTERN` on all masters, and `tagged PATTERN` on the master of the pattern's tag alone, as Jedis does.
CLIENTS_ONLY may name some clients.
"""

import collections
import os
import select
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.redis_servers import start_redis
from tests.cluster.lib.three_routers import Cluster
from tests.cluster.lib.waiting import wait_until

HERE = "tests/compat/clients/routers"
NODE = ["tests/compat/clients/node.sh", "node/router_calls"]
NEWER = ["env", f"PYTHONPATH={os.environ['TEST_TMPDIR']}/redis-py-7"]
INSTALL_NEWER = [*NEWER, f"{HERE}/python_jobs.py", "redis-py-7", "check"]
# Each has a program, and a command that installs its library or prints SKIPPED.
CLIENTS = {
    "redis-py": ([*NEWER, f"{HERE}/python_calls.py", "single"], INSTALL_NEWER),
    "redis-py-pipelines": ([*NEWER, f"{HERE}/python_calls.py", "pipelines"], INSTALL_NEWER),
    "redis-rb": (["ruby", f"{HERE}/ruby_calls.rb"], ["ruby", f"{HERE}/ruby_calls.rb"]),
    "phpredis": (["php", f"{HERE}/php_calls.php", "phpredis"], ["php", f"{HERE}/php_calls.php", "phpredis"]),
    "predis": (["php", f"{HERE}/php_calls.php", "predis"], ["php", f"{HERE}/php_calls.php", "predis"]),
    "ioredis": ([*NODE, "ioredis"], [*NODE, "check"]),
    "node-redis": ([*NODE, "node-redis"], [*NODE, "check"]),
}
TAGS = [f"{{tenant{number}}}" for number in range(30)]
KEYS = [f"{tag}:{number}" for tag in TAGS for number in range(3)]
WRITES_IN_A_ROW = 200


class Routers:
    name, has_spares = "torc", True

    def __init__(self, cluster, count):
        self.cluster, self.hosts = cluster, [cluster.host(number) for number in range(count)]
        cluster.create(1)
        for number in range(1, count):
            self.start(number)

    def start(self, number):
        self.cluster.start_numbered(number)

    def stop(self, number, how):
        self.cluster.stop(f"router{number}", number=how)


class Servers:
    name, has_spares = "Redis", False

    def __init__(self, cluster, count):
        self.cluster, self.hosts = cluster, [f"{cluster.net}.{220 + number}" for number in range(count)]
        for number, host in enumerate(self.hosts):
            self.start(number)
            call = redis.Redis(host, cluster.port).execute_command
            call("CLUSTER", "ADDSLOTSRANGE", 16384 * number // count, 16384 * (number + 1) // count - 1)
            call("CLUSTER", "MEET", self.hosts[0], cluster.port, cluster.port - 1)

    def start(self, number):
        start_redis(self.cluster, 220 + number, "--cluster-enabled", "yes", "--cluster-config-file", f"{number}.conf",
                    "--cluster-port", self.cluster.port - 1, "--cluster-announce-ip", self.hosts[number],
                    "--appendonly", "yes", "--appenddirname", f"log{number}")

    def stop(self, number, how):
        self.cluster.stop(220 + number, number=how)


def wait_whole(masters):
    """A router would take CLUSTER NODES from this host for a sign of a cluster client, so this asks CLUSTER INFO."""
    def is_whole(host):
        try:
            info = redis.Redis(host, masters.cluster.port).execute_command("CLUSTER INFO")
        except redis.RedisError:
            return False
        return (info["cluster_state"], info["cluster_size"]) == ("ok", str(len(masters.hosts)))
    wait_until(lambda: all(map(is_whole, masters.hosts)), "the masters know each other")


class Client:
    def __init__(self, name, masters, key_count):
        self.key_count = key_count
        self.name, self.written, self.is_waiting = name, 0, False
        self.failed, self.errors, self.pause = [], collections.Counter(), 0
        addresses = [f"{host}:{masters.cluster.port}" for host in masters.hosts]
        self.process = subprocess.Popen([*CLIENTS[name][0], *addresses], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)

    def receive(self, seconds):
        self.is_waiting = not select.select([self.process.stdout], [], [], seconds)[0]
        status, *words = ["error", "no reply"] if self.is_waiting else self.process.stdout.readline().split()
        if status == "ok":
            return words
        self.errors[" ".join(words)[:40]] += 1
        return None

    def call(self, line, seconds=30):
        """Returns None after an error."""
        if self.is_waiting:
            self.receive(seconds)
        if self.is_waiting:
            return None
        print(line, file=self.process.stdin, flush=True)
        return self.receive(seconds)

    def writes(self, seconds=30):
        """Returns whether the client gets to write many keys in a row in this time."""
        began = succeeded = time.monotonic()
        row = 0
        while row < WRITES_IN_A_ROW and (row > 0 or time.monotonic() - began < seconds):
            self.written += 1
            row = 0 if self.call(f"set key{self.written % self.key_count}", seconds) is None else row + 1
            self.pause = max(self.pause, time.monotonic() - succeeded)
            succeeded = time.monotonic() if row > 0 else succeeded
            time.sleep(0.02)
        return row == WRITES_IN_A_ROW

    def scans(self):
        return set(self.call("scan *tenant*") or []) == set(KEYS)

    def finds_tags(self):
        return all(set(self.call(f"tagged {tag}*") or []) == {key for key in KEYS if tag in key} for tag in TAGS)


def restart_each(masters, names, key_count):
    """Returns the checks that each client has failed."""
    wait_whole(masters)
    clients = [Client(name, masters, key_count) for name in names]

    def check(when, *steps):
        with ThreadPoolExecutor(len(clients)) as pool:
            for step in steps:
                for client, has_passed in zip(clients, pool.map(step, clients)):
                    client.failed += [] if has_passed else [f"{step.__name__} {when}"]

    def tries(client):
        """Without replicas, Redis cannot take all writes while a master is down."""
        client.writes(5)
        return True
    try:
        assert all(clients[0].call(f"set {key}") == [] for key in KEYS), clients[0].errors
        check("at first", Client.writes, Client.scans, Client.finds_tags)
        for how in signal.SIGTERM, signal.SIGKILL:
            for number in range(len(masters.hosts)):
                masters.stop(number, how)
                check(f"during {how.name} {number}", Client.writes if masters.has_spares else tries)
                masters.start(number)
                wait_whole(masters)
                check(f"after {how.name} {number}", Client.writes, Client.scans, Client.finds_tags)
    finally:
        for client in clients:
            client.process.kill()
            client.process.wait()
            print(f"  {masters.name}, {client.name}: failed {client.failed}, longest pause {client.pause:.1f} s,",
                  f"{client.errors.total()} errors, most often {client.errors.most_common(3)}", flush=True)
    return {client.name: client.failed for client in clients if client.failed}


def installed():
    checks = {}
    for name in os.environ.get("CLIENTS_ONLY", " ".join(CLIENTS)).split():
        words = tuple(CLIENTS[name][1])
        if words not in checks:
            try:
                checks[words] = subprocess.check_output(words, text=True)
            except FileNotFoundError:
                checks[words] = f"SKIPPED: {words[0]} is not installed\n"
            print(checks[words], end="")
        if "SKIPPED" not in checks[words]:
            yield name


def compare(cluster, count, key_count=10**9):
    names = list(installed())
    if not names:
        return
    routers = Routers(cluster, count)
    on_torc = restart_each(routers, names, key_count)
    cluster.stop(*cluster.running)
    on_redis = restart_each(Servers(cluster, count), names, key_count)
    assert not on_torc, f"failed on torc: {on_torc}, and on Redis: {on_redis}"


def two_masters(cluster):
    compare(cluster, 2)


def three_masters(cluster):
    compare(cluster, 3)


def few_keys(cluster):
    """phpredis learns of a router only from MOVED, so even a client with few keys must get it."""
    compare(cluster, 2, key_count=8)


processes.run(two_masters, three_masters, few_keys, kind=Cluster)
