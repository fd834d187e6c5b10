#!/usr/bin/python3 -B
"""Types the loop of docs/run/upgrading.md under load, and asks `ok-to-stop` when it must say no.

The machines a, b and c each have a node and a router. The test plays what `ssh HOST sudo torc-setup restart` does.
"""

import itertools
import json
import signal
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.manual import blocks_under
from tests.cluster.lib.waiting import wait_until

LOOP = blocks_under("docs/run/upgrading.md", "A rolling restart")[0]
NODES = {"a": 1, "b": 2, "c": 3}
# The loop gets its exit status for each ssh from standard input.
SHELL = """
torc-admin() {{ {admin} "${{@:1:$#-2}}" --settle 1 --nodes {nodes} >&2; }}
ssh() {{ echo "$1"; read -r status; return "$status"; }}
"""


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.reserved_resp = socket.create_server((f"{self.net}.254", 0))
        self.resp_port = self.reserved_resp.getsockname()[1]

    def launch(self, key, program, settings, stderr):
        if key in NODES.values():
            settings = {**settings, "host": "abc"[key - 1], "greeting_timeout_ms": 100}
        super().launch(key, program, settings, stderr)

    def start_router_on(self, host):
        settings = {"cluster": self.id, "seeds": self.addresses(), "request_timeout_ms": 30000}
        self.launch(host, processes.ROUTER, {**settings, "resp.listen": f"{self.net}.{NODES[host]}:{self.resp_port}"},
                    None)

    def start_router(self, seeds, stderr=None):
        self.start_router_on("a")

    def client(self, host="a"):
        return redis.Redis(host=f"{self.net}.{NODES[host]}", port=self.resp_port, socket_timeout=60)

    def ask(self, *words):
        """Returns the exit status and the JSON."""
        first = [processes.ADMIN, "ok-to-stop", "--json", "--settle", "0", "--nodes", ",".join(self.addresses())]
        done = subprocess.run([*first, *words], stdout=subprocess.PIPE)
        return done.returncode, json.loads(done.stdout)

    def wait_for_answer(self, code, text, *words):
        """An election may give another answer for a moment."""
        def is_given():
            status, answer = self.ask(*words)
            assert status != 0, answer
            return status == code and text in answer["text"]

        wait_until(is_given, f"{words}: {text}")

    def type_loop(self):
        shell = SHELL.format(admin=processes.ADMIN, nodes=",".join(self.addresses()))
        with open(self.dir / "loop.log", "w") as log:
            self.running["loop"] = subprocess.Popen(["bash", "-c", shell + LOOP], stdin=subprocess.PIPE, stderr=log,
                                                    stdout=subprocess.PIPE, text=True, bufsize=1)
        return self.running["loop"]


def write_until(over, cluster, acknowledged, errors):
    clients = [cluster.client(host) for host in NODES]
    for number, client in enumerate(itertools.cycle(clients)):
        if over.wait(0.005):
            return
        try:
            client.set(f"load{number}", number)
            acknowledged.append(number)
        except redis.ConnectionError:
            pass  # Its router restarts.
        except redis.RedisError as error:
            errors.append(error)


def the_only_router_may_not_stop(cluster):
    wait_until(lambda: cluster.status()["routers"], "the nodes know the router")
    cluster.wait_for_answer(4, "Redis clients would have none", "a")
    assert cluster.ask("a", "--ignore-routers", "--wait")[0] == 0 and cluster.ask("1", "--wait")[0] == 0
    for host in "bc":
        cluster.start_router_on(host)
    assert cluster.ask("a", "--wait") == (0, {
        "ok": True, "reason": "ok", "nodes": [1], "groups": 0,
        "text": "each of its shards keeps a majority that has caught up"})


def the_loop_restarts_each_machine(cluster):
    over, acknowledged, errors = threading.Event(), [], []
    writer = threading.Thread(target=write_until, args=(over, cluster, acknowledged, errors), daemon=True)
    writer.start()
    loop = cluster.type_loop()
    for host, node in NODES.items():
        assert loop.stdout.readline() == f"{host}\n"
        if host == "a":  # The loop has reserved its turn, so a second operator must wait.
            cluster.wait_for_answer(3, "node 1 on a is about to stop", "b")
        assert cluster.stop(node, host, number=signal.SIGTERM) == [0, 0]
        print(0, file=loop.stdin)  # As with `reboot`, ssh returns before the machine is back.
        if host != "c":
            cluster.wait_logged("loop", f"waiting: .*node {node} on {host} is unreachable")
        cluster.start(node, node)
        cluster.start_router_on(host)
    assert cluster.running.pop("loop").wait(60) == 0
    over.set()
    writer.join()
    assert acknowledged and not errors, errors
    assert list(map(int, cluster.client().mget(f"load{number}" for number in acknowledged))) == acknowledged
    cluster.wait_for_answer(3, "node 3 on c has only just started", "2", "--settle", "3600")


def one_of_two_operators_gets_a_yes(cluster):
    assert cluster.ask("a", "--wait")[0] == 0
    with ThreadPoolExecutor() as pool:
        asked = {pool.submit(cluster.ask, host, "--wait", "--reserve"): host for host in "ab"}
        wait_until(lambda: any(future.done() for future in asked), "one gets a yes")
        first, second = sorted(asked, key=lambda future: not future.done())
        node = NODES[asked[first]]
        cluster.wait_for_answer(3, f"node {node} on {asked[first]} is about to stop", "c")
        assert first.result()[0] == 0 and not second.done()
        cluster.stop(node, number=signal.SIGTERM)
        cluster.start(node, node)
        assert second.result()[0] == 0
    cluster.stop(NODES[asked[second]], number=signal.SIGTERM)
    cluster.start(NODES[asked[second]], NODES[asked[second]])


def the_loop_stops_at_the_first_failure(cluster):
    loop = cluster.type_loop()
    assert loop.communicate("5\n0\n0\n", timeout=120)[0] == "a\n" and cluster.running.pop("loop").returncode == 5


def machines_restart_in_turn(cluster):
    cluster.create(shards=2)
    assert cluster.ask(f"{cluster.net}.9")[0] == 2
    status, answer = cluster.ask("a,b", "--wait", "--timeout", "0")
    assert (status, answer["reason"], answer["groups"]) == (4, "too_few_replicas", 3)
    the_only_router_may_not_stop(cluster)
    the_loop_restarts_each_machine(cluster)
    one_of_two_operators_gets_a_yes(cluster)
    the_loop_stops_at_the_first_failure(cluster)


processes.run(machines_restart_in_turn, kind=Cluster)
