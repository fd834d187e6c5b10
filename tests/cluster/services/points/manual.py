#!/usr/bin/python3 -B
"""Types the commands of docs/run/history.md into a shell, beside a running application.

tests/cluster/install/packages/guides.py types the whole guide on a secure cluster, and compares all its output.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import redis

import recorded
from tests.cluster.lib.manual import check_output, commands_under, steps_under
from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until

PAGE = "docs/run/history.md"
SCRATCH = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
USERS = {f"user:{i}".encode(): b"%d" % i for i in range(500)}
COUNTERS = [f"visits:page {i}" for i in range(6)]


PORT = free_ports(4)
client = redis.Redis("127.0.0.1", PORT, socket_timeout=60)
# The programs are built, the cluster has another port, and apt's package list would take too long.
PROGRAMS = {
    "dev": f'[[ $1 != up ]] || set -- "$@" --port {PORT} --no-load\nTORC_DEV=1 exec {shlex.quote(str(ADMIN))} dev "$@"',
    "torc-admin": f'exec {shlex.quote(str(ADMIN))} "$@"',
    "redis-cli": f'exec {shutil.which("redis-cli")} -p {PORT} "$@"',
}


def shell(script):
    env = dict(os.environ, PATH=f"{SCRATCH}:{os.environ['PATH']}", TMPDIR=str(SCRATCH))
    words = ["bash", "-eo", "pipefail", "-c", script]
    done = subprocess.run(words, cwd=SCRATCH, env=env, capture_output=True, text=True)
    assert done.returncode == 0, done
    return done.stdout


def history():
    return json.loads(shell("./dev status --json || true"))["history"]


def wait_for_point():
    now_ms = time.time() * 1000
    wait_until(lambda: history()["point_ms"] > now_ms, "a new point")


def recorder():
    return next((one for one in json.loads(shell("./dev ps --json")) if one["role"] == "recorder"), None)


def the_history_begins_on_a_grown_cluster():
    shell("./dev up --detach")
    client.mset(USERS)
    assert history() is None and recorder() is None
    shell("./dev admin -- shard add --yes && ./dev admin -- rebalance --yes")
    assert "in 4 shards" in shell("./dev admin -- verify")
    shell("./dev down && ./dev up --detach --history")


def the_supervisor_keeps_the_recorder():
    os.kill(recorder()["pid"], signal.SIGKILL)
    wait_until(lambda: recorder()["state"] == "down", "ps shows that the recorder is down")
    began_ms = time.time() * 1000
    shell("./dev restart h1")
    assert history()["point_ms"] > began_ms
    pid, oldest_ms = recorder()["pid"], history()["oldest_ms"]
    shell("./dev down && ./dev up --detach --respawn")
    assert recorder()["pid"] not in (pid, None) and not Path(f"/proc/{pid}/cwd").exists()
    wait_until(lambda: history()["oldest_ms"] == oldest_ms, "the same history continues")


def count_visits(over):
    """Returns how often it has counted each of the first three counters. Any error fails the test."""
    count = 0
    while not over.wait(0.01):
        for key in COUNTERS[:3]:
            client.incr(key)
        count += 1
    return count


def adapted(commands, target="--yes"):
    """The development cluster has another archive, and neither a profile, nor TLS, nor a password."""
    commands = re.sub(r"export REDISCLI_AUTH.*\n| --tls .* -p 7379", "", commands)
    return re.sub(r"--profile \w+", target, commands).replace("/var/backups/torc-history", ".torc/history")


def undo_as_the_page_says():
    listing, extracting, restoring = steps_under(PAGE, "Undoing a FLUSHALL")
    wait_for_point()  # A reader is slower than the recorder.
    check_output(listing[1], said := shell(adapted(listing[0])))
    shell(re.sub(r"--point \d+", re.findall(r"--point \d+", said)[-1], adapted(extracting[0])))
    shell(adapted(commands_under("docs/reference/history.md", "Merging keys that were created again")))
    shell(adapted(restoring[0]))


def the_page_works():
    client.mset(dict.fromkeys(COUNTERS, 500))
    client.hset("cart", mapping={"apples": 3})
    wait_for_point()
    # As for any real history, the list then has a row for each period, and not for each point.
    wait_until(lambda: history()["point"] > 15, "enough points", 300)
    client.flushall()
    over = threading.Event()
    with ThreadPoolExecutor() as pool:
        counting = pool.submit(count_visits, over)
        try:
            undo_as_the_page_says()
        finally:
            over.set()
    assert [int(value) for value in client.mget(COUNTERS)] == [500 + counting.result()] * 3 + [500] * 3
    assert dict(zip(USERS, client.mget(*USERS))) == USERS and client.hgetall("cart") == {b"apples": b"3"}
    assert list(client.info("keyspace")) == ["db0"] and COUNTERS[0] in (SCRATCH / "undo.log").read_text()

    wait_for_point()
    with recorded.another() as new:
        shell(adapted(commands_under(PAGE, "Restoring into a new cluster"), f"--nodes {new.at(1)} --yes"))
        wait_until(lambda: recorded.is_open(new), "the router admits clients")
        assert new.client().mget(*USERS, *COUNTERS) == client.mget(*USERS, *COUNTERS)
    shell("torc-admin history check .torc/history")


def a_stopped_history_stays_off():
    shell("./dev admin -- history stop --yes")
    wait_until(lambda: "h1 stays down" in (SCRATCH / ".torc/supervisor.log").read_text(), "--respawn spares h1")
    shell("./dev down && ./dev up --detach")
    assert history() is None and recorder() is None


def main():
    for name, script in PROGRAMS.items():
        (SCRATCH / name).write_text(f"#!/bin/bash\n{script}\n")
        (SCRATCH / name).chmod(0o755)
    try:
        the_history_begins_on_a_grown_cluster()
        the_supervisor_keeps_the_recorder()
        the_page_works()
        a_stopped_history_stays_off()
    finally:
        shell("./dev down")
        shutil.rmtree(SCRATCH)


main()
