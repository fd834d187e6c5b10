#!/usr/bin/python3
"""Cross-builds the programs for arm64, and runs a node, a router and torc-admin under qemu beside amd64 processes.

Each architecture leads all shards in turn. Both routers must give the same replies, and all replicas must have the same
rows and checksums. qemu keeps the memory order and the page size of this machine.
"""

import json
import os
import platform
import random
import sys
from pathlib import Path

import systems
from tests.cluster.install.packages.packaged import run
from tests.cluster.lib import processes, talk
from tests.cluster.lib.waiting import wait_until

BUILT = Path(os.environ["TEST_TMPDIR"]) / "arm64"
ARM_NODE, ARM_ROUTER, SHARDS, ROUNDS = 3, 201, 3, 150


def emulated(program):
    """Returns a script that runs the arm64 build of the program."""
    script = BUILT / program.name
    script.write_text(f'#!/bin/sh\nunset LD_PRELOAD\nexec qemu-aarch64 -L "{BUILT}/root" '
                      f'"{BUILT}/bin/{program.name}" "$@"\n')
    script.chmod(0o755)
    return script


class Mixed(processes.Cluster):
    on_arm = {ARM_NODE, ARM_ROUTER}

    def launch(self, key, program, settings, stderr):
        super().launch(key, emulated(program) if key in self.on_arm else program, {"memory": "512MiB", **settings},
                       stderr)

    def leaders(self):
        return {group["leader"] for group in self.status()["groups"]}

    def lead(self, node):
        def leads():
            for shard in range(SHARDS + 1):
                self.admin("leader", "transfer", shard, node)
            return self.leaders() == {node}

        wait_until(leads, f"node {node} leads all shards")

    def verify(self):
        for admin in processes.ADMIN, emulated(processes.ADMIN):
            found = json.loads(run(admin, "verify", "--json", "--nodes", self.at(1)))
            assert found["keys"] > ROUNDS and not found["flaws"] and not found["uncompared"], found
        print(found["keys"], "keys are equal on all replicas")


def commands(prefix):
    """The architectures differ in the sign of char, in fused arithmetic, and in casts of floats that do not fit."""
    draw = random.Random(1)
    for i in range(1, ROUNDS + 1):
        name, real = draw.randbytes(draw.randrange(1, 20)).decode("latin-1"), repr(draw.uniform(-1e6, 1e6))
        value = draw.randbytes(draw.choice([1, 100, 5000])).decode("latin-1")
        for command, key, *rest in [
            ("SET", f"string{name}", value), ("BITCOUNT", f"string{name}"), ("DUMP", f"string{name}"),
            ("INCRBYFLOAT", "float", real), ("INCRBY", "integer", draw.randrange(-2**50, 2**50)),
            ("BITFIELD", "bits", "INCRBY", "i7", i, -i), ("HSET", "hash", name, value),
            ("HINCRBYFLOAT", "hash", "sum", real), ("RPUSH", "list", name), ("SADD", "set", name),
            ("ZINCRBY", "scores", real, i % 9), ("ZADD", "names", 0, name), ("ZRANK", "names", name),
            ("XADD", "stream", f"{i}-1", name, value), ("PFADD", "distinct", name), ("PFCOUNT", "distinct"),
            ("GEOADD", "places", draw.uniform(-180, 180), draw.uniform(-85, 85), i), ("GEODIST", "places", 1, i),
            ("GEOPOS", "places", i),
        ]:
            yield command, prefix + key, *rest
        yield "MSET", f"{prefix}a{i}", name, f"{prefix}b{i}", name
        yield "EVAL", "return redis.call('INCRBYFLOAT', KEYS[1], ARGV[1] * 1.1 + 3)", 1, prefix + "lua", real
    yield "SORT", prefix + "list", "ALPHA"
    yield "ZUNION", 2, prefix + "scores", prefix + "scores", "WEIGHTS", 1.1, -0.3, "WITHSCORES"
    yield "EVAL", "return {1e300, -1e300, 0/0, bit.tobit(2^40 + 5), cmsgpack.pack(2^63, -1.5, 1e300)}", 0


def replicas_stay_equal(cluster):
    cluster.create(shards=SHARDS)
    clients = [talk.Client(talk.address(cluster)), talk.Client(talk.add_router(cluster, ARM_ROUTER))]
    wait_until(lambda: clients[1]("GET", "key1") == "1", "the arm64 router serves")
    expected = None
    for leader in 1, ARM_NODE:
        for number, client in enumerate(clients):
            cluster.lead(leader)
            sent = list(commands(f"{leader}:{number}:"))
            replies = [client(*words) for words in sent]
            expected = expected or replies
            for words, reply, wanted in zip(sent, replies, expected):
                is_error = str(reply)[:1] == "-" and str(reply)[1:2].isalpha()
                assert reply == wanted and not is_error, (leader, number, words, reply, wanted)
            assert leader in cluster.leaders()
    cluster.verify()

    # Each architecture opens the log and the state that the other has written.
    cluster.stop(1, ARM_NODE)
    cluster.on_arm = {1}
    for node in 1, ARM_NODE:
        cluster.start(node, node)
    cluster.lead(1)
    wait_until(cluster.serves, "the cluster serves again")
    cluster.verify()


if platform.machine() != "x86_64":
    print("SKIPPED: the test needs amd64")
    sys.exit(0)
systems.begin("clang-22", "aarch64-linux-gnu-ld", "qemu-aarch64", "bazel")
run(Path(__file__).resolve().with_name("cross.sh"), BUILT, cwd=systems.TREE)
processes.run(replicas_stay_equal, kind=Mixed)
