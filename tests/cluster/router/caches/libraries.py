#!/usr/bin/python3 -B
"""The client-side caches of node-redis and redis-py. A library that cannot be installed is skipped.

Each program reads a key twice for every line of its input, and prints the second value.
"""

import os
import shutil
import subprocess
from pathlib import Path

from tests.cluster.lib import talk
from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until
from two_routers import run


def check(cluster, command, can_race=False):
    host, port = talk.address(cluster)
    observer = cluster.first()
    with subprocess.Popen([*command, host, str(port)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          bufsize=1) as program:
        assert program.stdin is not None and program.stdout is not None

        def ask(line="GET"):
            print(line, file=program.stdin)
            return program.stdout.readline().strip()

        def is_cached():
            before = observer.info("key_commands")
            ask()
            return observer.info("key_commands") == before

        for change, value in ((["SET", "k", 1], "1"), (["MSET", "k", 2, "a", 1, "b", 1], "2"), (["FLUSHALL"], "none"),
                              (["SET", "k", 3], "3"), (["PEXPIRE", "k", 100], "none"), (["SET", "k", 4], "4")):
            cluster.writer(*change)
            wait_until(lambda value=value: ask() == value, f"the library sees {change}", 20)
            assert value == "none" or is_cached() or is_cached()
        for value in range(5, 50):
            expect(ask(value), str(value))
        if can_race:
            ask("RACE")
            wait_until(lambda: ask() == "none", "the library forgets a reply that arrived with the invalidation", 20)
        with cluster.paused("router"):
            cluster.stop(1, 2, 3)
            for node in (1, 2, 3):
                cluster.start(node, node)
            expect(cluster.writer("SET", "k", "after"), "OK")
        wait_until(lambda: ask() == "after", "the library sees a write that its router has missed", 30)


def node_redis(cluster):
    command = ["tests/compat/clients/node.sh", "node/node_redis_cache"]
    said = subprocess.run([*command, "check"], check=True, stdout=subprocess.PIPE, text=True).stdout
    if "SKIPPED" in said:
        print(said)
        return
    check(cluster, command, can_race=True)


def redis_py(cluster):
    prefix = Path(os.environ["TEST_TMPDIR"]) / "redis-py"
    micromamba = shutil.which("micromamba", path=f"{os.environ['PATH']}:/usr/local/bin")
    install = ["create", "--yes", "--quiet", "--prefix", prefix, "--root-prefix", f"{prefix}-root",
               "--override-channels", "--channel", "conda-forge", "redis-py=7"]
    if micromamba is None or subprocess.run([micromamba, *install], check=False).returncode != 0:
        print("SKIPPED: redis-py comes from conda-forge, and needs micromamba")
        return
    check(cluster, [prefix / "bin/python", "tests/cluster/router/caches/redis_py.py"])


run(node_redis, redis_py)
