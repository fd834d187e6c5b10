"""Nodes and a router that a test starts one by one, as docs/run/by-hand.md does."""

import faulthandler
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis

from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.waiting import wait_until

PROGRAMS = Path(os.environ.get("TORC_BIN_DIR", ".")).resolve()
SHARD = PROGRAMS / "shard/driver/torc-shard"
ROUTER = PROGRAMS / "router/driver/torc-router"
ADMIN = PROGRAMS / "admin/torc-admin"


def library(name):
    """Returns the path of a library of preload/. It must exist, since the loader would only warn of a wrong path."""
    return str(Path(f"tests/cluster/lib/preload/lib{name}.so").resolve(strict=True))


class Cluster:
    """Each place is an address 127.X.Y.PLACE. All use one port, as pods do."""

    def __init__(self):
        self.dir = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        self.id = os.urandom(16).hex()
        self.net = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
        # The port stays reserved on an address that no place has.
        self.reserved = socket.create_server((f"{self.net}.254", int(os.environ.get("TORC_PORT", 0))))
        self.port = self.reserved.getsockname()[1]
        self.running, self.places, self.storages = {}, {}, {}
        self.settings, self.router_settings = {}, {}  # Further settings of the nodes, and of the router.
        (self.dir / "names").mkdir()
        self.env = dict(os.environ, LD_PRELOAD=library("names"), TORC_TEST_NAMES=str(self.dir / "names"))
        self.env["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"

    def preload(self, name):
        """Gives a library of preload/ to the processes that start from now on."""
        self.env["LD_PRELOAD"] += f" {library(name)}"

    def volumes(self, mb_s):
        """Gives each node that starts from now on a volume that writes so many MB per second. 0: the real disk."""
        if "TORC_TEST_VOLUME_MB_S" not in self.env:
            self.preload("volume")
        self.env["TORC_TEST_VOLUME_MB_S"] = str(mb_s)

    def at(self, place):
        return f"tcp://{self.net}.{place}:{self.port}"

    def name(self, node):
        return f"tcp://node{node}.test:{self.port}"

    def resolve(self, node, place):
        (self.dir / "name").write_text(f"{self.net}.{place}")
        (self.dir / "name").rename(self.dir / f"names/node{node}.test")

    def launch(self, key, program, settings, stderr):
        if not IS_LONG:  # By default each process takes half of the machine, and spends long on clearing its tables.
            settings = {"memory": "512MiB", **settings}
        config = self.dir / f"{key}.yaml"
        config.write_text("".join(f"{name}: {json.dumps(value)}\n" for name, value in settings.items()))
        with open(self.dir / f"{key}.log", "ab") as log:
            self.running[key] = subprocess.Popen([program, "--config", config], env=self.env, stderr=stderr or log)

    def start(self, node, place, stderr=None):
        directory = str(self.dir / f"data{node}")
        if node not in self.storages:
            words = [SHARD, "format", "--dir", directory, "--cluster", self.id, "--node", str(node)]
            printed = subprocess.check_output(words + ["--segment-size", "20971520"], text=True)
            self.storages[node] = printed.strip().removeprefix("storage=")
        self.places[node] = place
        settings = {"cluster": self.id, "node": node, "dir": directory, "listen": self.at(place), **self.settings}
        self.launch(node, SHARD, settings, stderr)
        wait_until(lambda: self.listens(place), f"node {node} listens")

    def start_router(self, seeds, stderr=None):
        settings = {"cluster": self.id, "seeds": seeds, "resp.listen": f"{self.net}.200:{self.port}"}
        self.launch("router", ROUTER, {**settings, **self.router_settings}, stderr)

    def create(self, count=3, named=False, shards=3, stderr=None, after_init=lambda: None):
        addresses = {node: self.name(node) if named else self.at(node) for node in range(1, count + 1)}
        for node in addresses:
            self.resolve(node, node)
            self.start(node, node, stderr)
        listed = ",".join(f"{node}={address}={self.storages[node]}" for node, address in addresses.items())
        self.admin("init", "--cluster", self.id, "--shards", shards, nodes=[listed], expect=0)
        after_init()
        self.start_router(list(addresses.values()), stderr)
        wait_until(self.serves, "the new cluster serves")

    def stop(self, *keys, number=signal.SIGKILL):
        for key in keys:
            self.running[key].send_signal(number)
        return [self.running.pop(key).wait(30) for key in keys]

    def expect_exit(self, key, status):
        """Waits until the process exits by itself with this status. A negative status is the number of a signal."""
        found = self.running[key].wait(60)
        del self.running[key]
        last_lines = "\n".join(self.log(key).splitlines()[-5:])
        assert found == status, f"{key} has exited with status {found} instead of {status}:\n{last_lines}"

    def addresses(self):
        return [self.at(place) for node, place in self.places.items() if node in self.running]

    def admin(self, *words, nodes=None, expect=None):
        """Returns the exit status, and all output with single blanks between its words."""
        words = [ADMIN, *map(str, words), "--nodes", ",".join(nodes or self.addresses())]
        done = subprocess.run(words, env=self.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert expect in (None, done.returncode), done
        return done.returncode, " ".join(done.stdout.split())

    def status(self, nodes=None):
        """The tool waits one second for a node, and a shared disk can stall all nodes for longer. So this asks again
        if no running node answers."""
        for _ in range(1 if nodes else 4):
            status = json.loads(self.admin("status", "--json", nodes=nodes)[1])
            if "cluster_unreachable" not in (problem["code"] for problem in status.get("problem_details", [])):
                break
        return status

    def leader_of(self, shard):
        """Returns the node that leads the shard. Waits out an election, which any stall of the machine can cause."""

        def leader():
            return next((group["leader"] for group in self.status()["groups"] if group["group"] == shard), None)

        return wait_until(leader, f"shard {shard} has a leader")

    def chosen(self):
        """Returns the last chosen slot of each shard."""
        return [max(replica["chosen"] for replica in group["replicas"]) for group in self.status()["groups"][1:]]

    def problems(self, nodes=None):
        """Returns the code and node of each problem."""
        return [(problem["code"], problem["node"]) for problem in self.status(nodes)["problem_details"]]

    def wait_problem(self, code, node=None, nodes=None):
        wait_until(lambda: (code, node) in self.problems(nodes), f"the problem {code} begins")

    def wait_problem_ends(self, code, nodes=None):
        wait_until(lambda: code not in dict(self.problems(nodes)), f"the problem {code} ends")

    def listens(self, place):
        with socket.socket() as probe:
            return probe.connect_ex((f"{self.net}.{place}", self.port)) == 0

    def is_healthy(self, nodes=None):
        return self.status(nodes)["health"] == "healthy"

    def client(self):
        return redis.Redis(host=f"{self.net}.200", port=self.port, socket_timeout=30)

    def serves(self, shards=all):
        """Whether all shards take writes; or any."""
        pipeline = self.client().pipeline(transaction=False)
        for i in range(40):
            pipeline.set(f"key{i}", i)
        try:
            return shards(reply is True for reply in pipeline.execute(raise_on_error=False))
        except redis.RedisError:
            return False

    def log(self, key):
        return (self.dir / f"{key}.log").read_text()

    def wait_logged(self, key, pattern):
        wait_until(lambda: re.search(pattern, self.log(key)), f"{key} logs {pattern}")


def if_long(*cases):
    """Returns the cases under `./dev test --long`, or if the command line names cases. Otherwise returns none."""
    return cases if "TORC_TEST_LONG" in os.environ or sys.argv[1:] else ()


def run(*cases, kind=Cluster):
    """Runs the cases that the command line names, or all, each with a cluster of its own."""
    faulthandler.register(signal.SIGTERM, chain=True)  # Shows where a test hangs, when Bazel's timeout ends it.
    by_name = {case.__name__: case for case in cases}
    for name in sys.argv[1:] or by_name:
        cluster, began = kind(), time.monotonic()
        try:
            by_name[name](cluster)
            print(f"{name}: passed in {time.monotonic() - began:.0f} s", flush=True)
        except BaseException:
            for log in sorted(cluster.dir.glob("*.log")):
                print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
            raise
        finally:
            cluster.stop(*cluster.running)
            cluster.reserved.close()
            shutil.rmtree(cluster.dir)
