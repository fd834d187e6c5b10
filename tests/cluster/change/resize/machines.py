"""A cluster whose nodes are on machines of their own, with new machines that wait for a number."""

import json
import os
import pty
import select
import subprocess
import time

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

    def boot(self, *places):
        """Starts nodes without numbers, and returns their addresses."""
        for place in places:
            directory = self.dir / f"data{place}"
            words = [SHARD, "format", "--dir", directory, "--cluster", self.id, "--segment-size", "20971520"]
            subprocess.check_output(words)
            self.settings.update(host=f"machine{place}", zone=self.zones.get(place, ""))
            settings = {"cluster": self.id, "dir": str(directory), "listen": self.at(place), **self.settings}
            self.launch(place, SHARD, settings, None)
        for place in places:
            wait_until(lambda: "event=started" in self.log(place), f"machine {place} starts")
        return [self.at(place) for place in places]

    def run(self, *words):
        return Command(self, *words)

    def json(self, *words, expect=0):
        return self.run(*words, "--json").json(expect)

    def shard_of(self, key):
        """During an election the command names the shard all the same, but exits with 1."""
        return json.loads(self.admin("key", key, "--json")[1])["group"]

    def nodes(self):
        return {row["node"]: row for row in self.json("node", "list")["nodes"]}
