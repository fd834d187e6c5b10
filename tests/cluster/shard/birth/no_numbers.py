#!/usr/bin/python3 -B
"""Nodes that are formatted without numbers get them from `init`, `node add` and `node replace`."""

import fcntl
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.processes import ADMIN, SHARD
from tests.cluster.lib.waiting import wait_until

PASSWORD = "c0ffee" * 8


class Machines(processes.Cluster):
    """A node is named by its machine and its index there: "2b" is the second node of machine 2."""

    def __init__(self):
        super().__init__()
        self.second = socket.create_server((f"{self.net}.254", 0))
        self.ports = {"a": self.port, "b": self.second.getsockname()[1]}
        self.settings = {"memory": "256MiB", "format_if_empty": True}
        self.router_settings = {"memory": "256MiB"}
        self.profile = self.dir / "prod"
        self.password = None

    def address(self, name):
        return f"tcp://{self.net}.{name[0]}:{self.ports[name[1]]}"

    def addresses(self):
        return [self.address(name) for name in self.running if name != "router"]

    def boot(self, *names, **more):
        for name in names:
            (self.dir / name).mkdir(exist_ok=True)
            settings = {"cluster": self.id, "dir": str(self.dir / name), "listen": self.address(name),
                        "host": f"machine{name[0]}", **self.settings, **more}
            starts = self.count(name, "event=started")
            self.launch(name, SHARD, settings, None)
            wait_until(lambda: self.count(name, "event=started") > starts, f"{name} starts")

    def count(self, name, text):
        return self.log(name).count(text) if (self.dir / f"{name}.log").exists() else 0

    def wipe(self, *names, **more):
        self.stop(*names)
        for name in names:
            shutil.rmtree(self.dir / name)
        self.boot(*names, **more)

    def tool(self, *words, expect=0):
        done = subprocess.run([ADMIN, *map(str, words)], env=self.env, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert expect in (None, done.returncode), done
        return " ".join(done.stdout.split())

    def init(self, names, *words, expect=0):
        return self.tool("init", "--nodes", ",".join(map(self.address, names.split())), *words, expect=expect)

    def kill_tool_when(self, condition, *words):
        tool = subprocess.Popen([ADMIN, *map(str, words)], env=self.env, stdout=subprocess.DEVNULL)
        while not condition() and tool.poll() is None:
            time.sleep(0.001)
        tool.kill()
        tool.wait()
        assert condition(), f"{words} has ended with {tool.returncode} before its step"

    def number(self, name):
        """The number with which the node has started last."""
        return int(re.findall(r"event=started node=(\d+)", self.log(name))[-1])

    def listed(self):
        rows = json.loads(self.admin("node", "list", "--json", expect=0)[1])["nodes"]
        return {row["node"]: row for row in rows}

    def client(self):
        return redis.Redis(host=f"{self.net}.200", port=self.port, password=self.password, socket_timeout=30)

    def make_profile(self):
        seeds = ",".join(self.address(f"{machine}a") for machine in "123")
        self.tool("cluster", "keys", self.profile, "--cluster", self.id, "--seeds", seeds)
        (self.profile / "password").write_text(PASSWORD + "\r\n")
        self.password = PASSWORD
        for settings, key in (self.settings, "cluster.key"), (self.router_settings, "router.key"):
            settings.update(cluster_file=str(self.profile / "cluster.yaml"), key_file=str(self.profile / key))
        self.env["TORC_PROFILE"] = str(self.profile)


def http_status(url):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30).status
    except urllib.error.HTTPError as error:
        return error.code


def refusal(cluster, name, *settings):
    words = [SHARD, "--config", cluster.dir / f"{name}.yaml", *(f"--set={setting}" for setting in settings)]
    done = subprocess.run(words, stderr=subprocess.PIPE, text=True, timeout=60)
    assert done.returncode == 2, done
    return done.stderr


def a_new_node_waits(cluster):
    (cluster.dir / "1a/lost+found").mkdir(parents=True)
    http = f"{cluster.net}.1:{cluster.ports['b']}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{cluster.id}")
        systemd.settimeout(60)
        cluster.env["NOTIFY_SOCKET"] = f"@{cluster.id}"
        cluster.boot("1a", **{"http.listen": http})
        assert systemd.recv(100) == b"READY=1"
    cluster.wait_logged("1a", "event=formatted")
    cluster.wait_logged("1a", "event=no_number")
    assert (http_status(f"http://{http}/healthz"), http_status(f"http://{http}/readyz")) == (200, 503)
    text = cluster.admin("status")[1]
    assert "is new, and waits for" in text and "node 0" not in text and "lost" not in text, text

    assert cluster.stop("1a", number=signal.SIGTERM) == [0]
    assert "formatted without a number" in refusal(cluster, "1a", "node=1", "format_if_empty=false")
    assert "its old number" in refusal(cluster, "1a", "node=1")
    assert "does not exist" in refusal(cluster, "1a", f"dir={cluster.dir}/unmounted")
    assert "never formatted" in refusal(cluster, "1a", f"dir={cluster.dir}")


def machines_join(cluster):
    ports = list(cluster.ports.values())
    cluster.boot("1a", "1b", "2a", "2b", "3a", host_ports=ports)
    text = cluster.init("1a 2a 3a", "--yes", "--timeout=1", expect=1)
    assert f"{cluster.address('3b')} (from the setting host_ports) does not answer" in text, text
    cluster.boot("3b", host_ports=ports)
    text = cluster.init("1a 2a 3a", "--dry-run")
    assert f"4 machine2 - {cluster.address('2b')}" in text, text
    assert cluster.number("1a") == 0

    cluster.start_router(cluster.addresses())
    assert "6 nodes have the initial configuration: 6 shards of 3 replicas" in cluster.init("1a 2a 3a")
    cluster.wait_logged("2b", "event=numbered node=4 ")
    wait_until(cluster.serves, "the cluster serves")
    assert "6 nodes have the initial configuration" in cluster.init("3b 1a 2a")  # Nothing changes, so it does not ask.

    cluster.boot("4a", "4b", host_ports=ports)
    add = ["node", "add", cluster.address("4a"), "--yes", "--nodes", cluster.address("1a")]
    cluster.kill_tool_when(lambda: cluster.count("4a", "event=numbered"), *add)
    cluster.stop("4a")
    cluster.boot("4a", host_ports=ports)
    assert "Done in" in cluster.tool(*add)
    nodes = cluster.listed()
    assert [nodes[n]["address"] for n in (7, 8)] == [cluster.address("4a"), cluster.address("4b")], nodes
    assert len(nodes) == 8 and all(row["replicas"] > 0 for row in nodes.values()), nodes


def a_wiped_node_founds_no_cluster(cluster):
    cluster.boot("1a", "2a", "3a")
    cluster.init("1a 2a 3a", "--yes")
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the cluster serves")
    cluster.wipe("2a")
    text = cluster.init("2a", "--yes", expect=1)
    assert "the cluster exists, and this node's data was lost" in text, text
    assert "another node or data directory answers" in cluster.init("1a 2a 3a", "--yes", expect=1)
    assert cluster.number("2a") == 0 and cluster.serves()
    assert "is the address of node 2" in cluster.admin("node", "add", cluster.address("2a"), "--yes", expect=1)[1]

    lines = len(cluster.log("1a").splitlines()) + len(cluster.log("2a").splitlines())
    time.sleep(5)
    assert len(cluster.log("1a").splitlines()) + len(cluster.log("2a").splitlines()) < lines + 10

    text = cluster.admin("status", nodes=[cluster.address("1a")])[1]
    assert "node 0" not in text, text
    advice = re.search(r"`torc-admin (replace machine2 --with \S+ --nodes \S+)`", text)
    assert advice, text
    cluster.tool(*advice[1].split(), "--yes")
    assert sorted(cluster.listed()) == [1, 3, 4]
    wait_until(cluster.is_healthy, "the new node has its replicas")
    cluster.stop("1a")
    wait_until(cluster.serves, "nodes 3 and 4 serve")


def clones_are_refused(cluster):
    cluster.boot("1a")
    cluster.stop("1a")
    shutil.copytree(cluster.dir / "1a", cluster.dir / "2a")
    cluster.boot("1a", "2a")
    assert "have the same storage id" in cluster.init("1a 2a", "--yes", expect=1)

    cluster.resolve(1, 1)
    text = cluster.tool("init", "--nodes", f"{cluster.address('1a')},node1.test:{cluster.port}", "--yes")
    assert "1 node has the initial configuration" in text, text
    add = ["node", "add", "--yes", "--nodes", cluster.address("1a")]
    assert "have the same storage id" in cluster.tool(*add, cluster.address("2a"), expect=1)
    assert "are in the cluster" in cluster.tool(*add, cluster.name(1))


def an_empty_cluster_is_made_anew(cluster):
    cluster.boot("1a", "2a", "3a", "4a")
    cluster.init("2a 3a", "--yes")
    nodes = ",".join(cluster.addresses())
    for name, event in ("2a", "map_given_up"), ("3a", "map_given_up"), ("2a", "reset"), ("1a", "numbered"):
        cluster.kill_tool_when(lambda: cluster.count(name, f"event={event}"), "init", "--nodes", nodes, "--yes")
    assert "4 nodes have the initial configuration: 5 shards" in cluster.init("1a 2a 3a 4a", "--shards=5", "--yes")
    assert [cluster.number(name) for name in ("1a", "2a", "3a", "4a")] == [3, 1, 2, 4]
    wait_until(cluster.is_healthy, "the cluster is healthy")


def an_unsent_map_is_given_up(cluster):
    cluster.make_profile()
    cluster.boot("1a", "2a", "3a")
    saved = cluster.profile / "first-map"
    cluster.kill_tool_when(saved.exists, "init", "--yes", "--shards=2")
    first = saved.read_bytes()
    text = cluster.tool("init", "--shards=4", expect=1)
    assert "it has 2 shards, given were 4" in text and "--yes" in text and saved.read_bytes() == first, text
    assert "4 shards of 3 replicas" in cluster.tool("init", "--shards=4", "--yes")
    assert "keys or users were stored" in cluster.tool("init", "--shards=5", "--yes", expect=1)

    cluster.wipe("1a", "2a", "3a")
    for words in [], ["--shards=4"]:
        assert "`init` sends no other one" in cluster.tool("init", "--yes", *words, expect=1)
    assert cluster.number("1a") == 0
    saved.write_bytes(saved.read_bytes()[:-1])
    assert "is damaged" in cluster.tool("init", "--yes", expect=2)


def is_open(cluster):
    try:
        return redis.Redis(host=f"{cluster.net}.200", port=cluster.port, socket_timeout=30).set("open", 1)
    except redis.RedisError:
        return False


def init_is_killed_at_each_step(cluster):
    cluster.make_profile()
    cluster.boot("1a", "2a", "3a")
    cluster.start_router(cluster.addresses())
    lock = os.open(cluster.profile, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    assert "another `init`" in cluster.tool("init", "--yes", expect=1)
    os.close(lock)

    saved = cluster.profile / "first-map"
    cluster.kill_tool_when(saved.exists, "init", "--yes", "--shards=2")
    first = saved.read_bytes()
    for name, text in ("1a", "event=numbered"), ("1a", "event=map "), ("3a", "event=map "):
        cluster.kill_tool_when(lambda: cluster.count(name, text), "init")
        cluster.stop(name)
        cluster.boot(name)
        assert not is_open(cluster)
    cluster.kill_tool_when(lambda: any(cluster.count(f"{m}a", "change_access") for m in "123"), "init")
    text = cluster.tool("init", "--profile", cluster.profile, "--shards=2")
    assert f"redis-cli --tls --cacert {cluster.profile}/ca.crt -h {cluster.net}.1 -p 7379" in text, text
    assert saved.read_bytes() == first and PASSWORD not in text and "warning" not in text, text
    wait_until(cluster.serves, "the router serves with the password")
    assert not is_open(cluster)

    cluster.client().config_set("requirepass", "another")
    cluster.tool("access", "revoke", "admin", "--yes", "--key-file", cluster.profile / "cluster.key")
    text = cluster.tool("init", "--yes")
    assert "exists already" in text and "does not admit" in text and "admin.key" in text, text
    cluster.tool("node", "list", expect=1)
    cluster.password = "another"
    assert cluster.serves()


def init_outlasts_busy_disks(cluster):
    """A node syncs about 16 times while it restarts for its number. Here that takes longer than `init` waits for a
    node that it has not found yet."""
    delay = cluster.dir / "sync_ms"
    cluster.preload("busy_disk")
    cluster.env["TORC_TEST_BUSY_DISK"] = str(delay)
    cluster.make_profile()
    cluster.boot("1a", "2a", "3a")
    delay.write_text("2500")
    with open(cluster.dir / "init.log", "w") as log:
        cluster.running["init"] = subprocess.Popen([ADMIN, "init", "--yes"], env=cluster.env, stdout=log, stderr=log)
    wait_until(lambda: cluster.count("1a", "event=started node=1"), "node 1 starts again", 200)
    delay.unlink()
    cluster.expect_exit("init", 0)
    assert "to start again as node 1" in cluster.log("init") and "All shards serve" in cluster.log("init")


def long_names_work_everywhere(cluster):
    def name(machine, letter="n"):
        host = ".".join([f"m{machine}"] + [letter * 59] * 4)[:255 - len(f"tcp://:{cluster.port}")]
        (cluster.dir / "names" / host).write_text(f"{cluster.net}.{machine}")
        return f"tcp://{host}:{cluster.port}"

    cluster.settings["replace_after"] = "1s"
    cluster.boot("1a", advertise=f"tcp://unknown.test:{cluster.port}")
    assert "setting `advertise`" in cluster.init("1a", "--yes", "--timeout=1", expect=1)
    cluster.stop("1a")
    for machine in "123":
        cluster.boot(f"{machine}a", advertise=name(machine))
    cluster.init("1a 2a 3a", "--yes")
    assert [row["address"] for row in cluster.listed().values()] == [name(machine) for machine in "123"]
    cluster.start_router([name(1)])
    wait_until(cluster.serves, "the cluster serves")
    cluster.admin("node", "address", 2, name(2, "o"), "--yes", expect=0)
    assert cluster.listed()[2]["address"] == name(2, "o")
    assert name(2, "o") in cluster.admin("status", "--verbose")[1]

    # The node has no setting `node`, and finds its peers only by its file of addresses.
    wait_until(lambda: name(2, "o").encode() in (cluster.dir / "3a/peers").read_bytes(), "node 3 stores its peers")
    cluster.stop("3a")
    shutil.rmtree(cluster.dir / "3a/state")
    cluster.boot("3a")
    cluster.wait_logged("3a", "event=rebuild_begins node=3 ")
    wait_until(cluster.is_healthy, "node 3 is rebuilt")
    cluster.stop("1a")
    wait_until(cluster.serves, "nodes 2 and 3 serve")


processes.run(a_new_node_waits, machines_join, a_wiped_node_founds_no_cluster, clones_are_refused,
              an_empty_cluster_is_made_anew, an_unsent_map_is_given_up, init_is_killed_at_each_step,
              init_outlasts_busy_disks, long_names_work_everywhere, kind=Machines)
