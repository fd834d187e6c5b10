"""A Redis Cluster beside a cluster of torc, and the comparison of the two."""

import os
import subprocess

from tests.cluster.lib.redis_servers import DEBIAN, Server, do, exported
from tests.cluster.lib.talk import address
from tests.cluster.lib.waiting import wait_until

FIRST = 220  # The place of the first node.
SLOTS = 16384


def for_each_server(*cases):
    """Returns each case for Debian's Redis, and for the servers that TORC_REDIS_SERVERS names."""
    def bound(case, program):
        version = "v=7." if program == DEBIAN else subprocess.check_output([program, "--version"], text=True)

        def one(cluster):
            case(cluster, program)

        one.__name__ = case.__name__ + ("_valkey" if "Valkey" in version else "_7" if "v=7." in version else "_8")
        return one

    programs = [DEBIAN, *filter(None, os.environ.get("TORC_REDIS_SERVERS", "").split(":"))]
    return [bound(case, program) for program in programs for case in cases]


def info(server):
    return dict(line.split(":", 1) for line in server("INFO").splitlines() if ":" in line)


def digests(server):
    keys = server("KEYS", "*")
    return dict(zip(keys, zip(*(server.all(*([*words, key] for key in keys))
                                for words in (["DEBUG", "DIGEST-VALUE"], ["PEXPIRETIME"])))))


class Source:
    """Only the test starts a failover. The primaries send no PING, which could put the follower ahead of a replica."""

    def __init__(self, cluster, program=DEBIAN, count=3, options=()):
        self.cluster, self.program, self.options, self.nodes = cluster, program, options, []
        self.next_place = FIRST
        self.primaries = [self.start() for _ in range(count)]
        for i, server in enumerate(self.primaries):
            do(server, [["CLUSTER", "ADDSLOTSRANGE", SLOTS * i // count, SLOTS * (i + 1) // count - 1],
                        ["CLUSTER", "SET-CONFIG-EPOCH", i + 1]])
        for server in self.primaries:
            self.meet(server)
        self.settle()

    def start(self):
        place, self.next_place = self.next_place, self.next_place + 1
        host, port = address(self.cluster, place)
        self.nodes.append(Server(
            self.cluster, place, "--cluster-enabled", "yes", "--cluster-config-file", f"{place}.conf", "--cluster-port",
            port - 1, "--cluster-announce-ip", host, "--replica-announce-ip", host, "--bind-source-addr", host,
            "--cluster-replica-no-failover", "yes", "--cluster-allow-replica-migration", "no",
            "--repl-ping-replica-period", 3000, "--repl-timeout", 6000, "--repl-backlog-size", "16mb", *self.options,
            program=self.program))
        return self.nodes[-1]

    def meet(self, server):
        do(server, (["CLUSTER", "MEET", *address(self.cluster, other.place), self.cluster.port - 1]
                    for other in self.nodes if other.place < server.place))

    def settle(self):
        owners = {address(self.cluster, server.place)[0] for server in self.primaries}
        ids = [node("CLUSTER", "MYID") for node in self.nodes]
        for node in self.nodes:
            wait_until(lambda node=node: "cluster_state:ok" in node("CLUSTER", "INFO") and
                       set(ids) <= set(node("CLUSTER", "NODES").split()) and
                       {one[2][0] for one in node("CLUSTER", "SLOTS")} == owners, "the nodes agree")

    def add_node(self):
        self.meet(node := self.start())
        self.settle()
        return node

    def add_replica(self, index):
        replica = self.add_node()
        do(replica, [["CLUSTER", "REPLICATE", self.primaries[index]("CLUSTER", "MYID")]])
        wait_until(lambda: info(replica).get("master_link_status") == "up", "the replica follows")
        return replica

    def fail_over(self, index, replica):
        """Kills the primary."""
        self.nodes.remove(self.primaries[index])
        self.primaries[index].stop()
        do(replica, [["CLUSTER", "FAILOVER", "TAKEOVER"]])
        self.primaries[index] = replica
        self.settle()

    def write(self, commands):
        """Each primary refuses the keys of the others."""
        commands = list(commands)
        for command, *replies in zip(commands, *(server.all(*commands) for server in self.primaries)):
            assert any(not str(reply).startswith("-") for reply in replies), (command[:2], replies)

    def assert_same(self):
        """Loads an export of the open cluster into another server. Returns the number of keys."""
        back = exported(self.cluster, 209, self.program)
        ours = digests(back)
        back.stop()
        theirs = {key: value for server in self.primaries for key, value in digests(server).items()}
        assert ours == theirs != {}, [key for key in {**ours, **theirs} if ours.get(key) != theirs.get(key)][:10]
        return len(ours)
