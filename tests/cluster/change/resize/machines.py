"""A cluster whose nodes are on machines of their own, with new machines that wait for a number."""

import json
import os
import pty
import select
import signal
import subprocess
import time
from collections import Counter

from tests.cluster.lib.processes import ADMIN, SHARD, Cluster
from tests.cluster.lib.waiting import wait_until

COMMAND_SECONDS = 240


class Command:
    """A run of torc-admin at a terminal. Its standard output goes to a file."""

    def __init__(self, cluster, *words):
        self.terminal, other_end = pty.openpty()
        self.said, self.deadline = "", time.monotonic() + COMMAND_SECONDS
        self.output = cluster.dir / f"output{time.monotonic_ns()}"
        seeds = ",".join(cluster.at(node) for node in (1, 2, 3))
        with open(self.output, "wb") as output:
            self.process = subprocess.Popen([ADMIN, *map(str, words), "--nodes", seeds], env=cluster.env,
                                            stdin=other_end, stdout=output, stderr=other_end)
        cluster.running[self.output.name] = self.process
        os.close(other_end)

    def read_some(self):
        """Returns False at the command's end."""
        assert select.select([self.terminal], [], [], max(0, self.deadline - time.monotonic()))[0], self.said
        try:
            self.said += os.read(self.terminal, 65536).decode()
        except OSError:
            return False
        return True

    def read_until(self, text):
        """Returns whether the command has said the text before its end. None: reads to the end."""
        while text is None or text not in self.said:
            if not self.read_some():
                return False
        return True

    def wait_for_question(self):
        assert self.read_until("[yes/no]"), self.said
        return self

    def answer(self, word="yes"):
        os.write(self.terminal, f"{word}\n".encode())
        return self

    def close_terminal(self, after):
        wait_until(lambda: after in self.output.read_text(), f"the command prints {after}")
        os.close(self.terminal)
        self.process.send_signal(signal.SIGHUP)
        assert self.process.wait(COMMAND_SECONDS) == 3

    def finish(self, expect=0):
        """Returns all output, with single blanks between its words."""
        self.read_until(None)
        os.close(self.terminal)
        text = " ".join((self.output.read_text() + self.said).split())
        assert self.process.wait() == expect, (self.process.returncode, text)
        return text

    def json(self, expect=0):
        self.finish(expect)
        return json.loads(self.output.read_text())


class Machines(Cluster):
    def __init__(self):
        super().__init__()
        self.settings = {"memory": "256MiB"}
        self.router_settings = {"memory": "256MiB"}
        self.zones = {}

    def start(self, node, place, stderr=None):
        self.settings.update(host=f"machine{place}", zone=self.zones.get(place, ""))
        super().start(node, place, stderr)

    def boot_node(self, key, place, port, **more):
        directory = self.dir / f"data{key}"
        words = [SHARD, "format", "--dir", directory, "--cluster", self.id, "--segment-size", "20971520"]
        subprocess.check_output(words)
        self.settings.update(host=f"machine{place}", zone=self.zones.get(place, ""))
        settings = {"cluster": self.id, "dir": str(directory), "listen": f"tcp://{self.net}.{place}:{port}", **more}
        (self.dir / f"{key}.log").unlink(missing_ok=True)
        self.launch(key, SHARD, {**settings, **self.settings}, None)
        wait_until(lambda: "event=started" in self.log(key), f"machine {place} starts")

    def boot(self, *places):
        """Starts nodes without numbers, and returns their addresses."""
        for place in places:
            self.boot_node(place, place, self.port)
        return [self.at(place) for place in places]

    def boot_machine(self, place, nodes):
        """Starts the nodes PLACE.0, PLACE.1 and so on unless they run, and returns the address of the first."""
        ports = list(range(self.port, self.port + nodes))
        for i, port in enumerate(ports):
            if f"{place}.{i}" not in self.running:
                self.boot_node(f"{place}.{i}", place, port, host_ports=ports)
        return self.at(place).removeprefix("tcp://")

    def kill_machine(self, place):
        self.stop(*[key for key in self.running if str(key).startswith(f"{place}.")])

    def hosts(self):
        return Counter(row["host"] for row in self.nodes().values())

    def order(self):
        return self.status()["order"]

    def run(self, *words):
        return Command(self, *words)

    def json(self, *words, expect=0):
        return self.run(*words, "--json").json(expect)

    def shard_of(self, key):
        """During an election the command names the shard all the same, but exits with 1."""
        return json.loads(self.admin("key", key, "--json")[1])["group"]

    def nodes(self):
        return {row["node"]: row for row in self.json("node", "list")["nodes"]}
