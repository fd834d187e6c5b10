#!/usr/bin/python3 -B
"""Below feature level 20 the tool takes the steps. The test has its own network: the archive fixes the ports."""

import json
import signal
import subprocess
import tarfile

import redis

from loaded import Loaded
from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until
from tests.released import released

ARCHIVE = "tests/released/7624546.tar.xz"
PORT = released.manifest(ARCHIVE)["port"]
NODES = 1, 2, 3


class Archived(Loaded):
    def at(self, place):
        return f"tcp://127.0.0.1:{PORT + place}" if place in NODES else super().at(place)

    def listens(self, place):
        return "event=started" in self.log(place)

    def client(self):
        return redis.Redis(port=PORT, socket_timeout=30)

    def unpack(self):
        with tarfile.open(ARCHIVE) as tar:
            tar.extractall(self.dir)
        self.id = json.loads((self.dir / "cluster.json").read_text())["cluster"]
        self.settings["node"] = 0  # Two nodes were replaced, so their numbers are not those of their places.
        self.settings["insecure"] = True  # It stores users without keys.
        for node in NODES:
            (self.dir / f"s{node}").rename(self.dir / f"data{node}")
            self.storages[node] = None
            self.start(node, node)
        self.router_settings["resp.listen"] = f"127.0.0.1:{PORT}"
        self.start_router(self.addresses())
        wait_until(self.serves, "the archived cluster serves")
        # The archive has moves under way, and a history without a recorder.
        self.run("history", "stop", "--yes").finish()
        self.run("rebalance", "--watch", "--throttle", "off").finish()


def interrupt(cluster, *words):
    command = cluster.run(*words, "--throttle", "4KiB", "--yes", "--json")
    assert command.read_until("vnodes left"), command.said
    command.process.send_signal(signal.SIGHUP)
    assert "the same command continues" in command.json(expect=3)["error"]


def the_tool_takes_the_steps(cluster):
    cluster.unpack()
    cluster.zones = {4: "d", 5: "d"}  # The archived nodes have zones.
    grow = ["grow", cluster.boot_machine(4, nodes=2), "--shards", 8]
    assert "needs level 20" in cluster.run(*grow, "--detach", "--yes").finish(expect=1)
    interrupt(cluster, *grow)
    assert cluster.json(*grow, "--throttle", "off", "--yes")["done"]
    cluster.check_size(nodes=5, shards=8)
    cluster.check_repeat(*grow)

    cluster.kill_machine(4)
    assert cluster.json("replace", "machine4", "--with", cluster.boot_machine(5, nodes=2), "--yes")["done"]
    assert cluster.json("shrink", max(cluster.nodes()), "--shards", 7, "--yes")["done"]
    cluster.check_size(nodes=4, shards=7)

    shrink = ["shrink", "machine5", "--shards", 6]
    interrupt(cluster, *shrink)
    assert cluster.status()["feature_level"] == 19 and cluster.order() is None
    cluster.run("upgrade", "--yes").finish()
    assert cluster.json(*shrink, "--throttle", "off", "--yes")["order"]["state"] == "done"
    cluster.check_size(nodes=3, shards=6)
    released.check(ARCHIVE)


enter_namespaces("--map-root-user --net", "unshare --map-root-user --net true", "nested network namespaces")
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
run(the_tool_takes_the_steps, kind=Archived)
