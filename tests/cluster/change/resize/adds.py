#!/usr/bin/python3 -B
"""Several `node add` at once. Each has chosen its numbers when it asks, so the order of the answers makes the race."""

import re

from machines import Machines
from tests.cluster.lib.processes import run


def two_commands_choose_one_number(cluster):
    cluster.create(shards=4)
    addresses = cluster.boot(4, 5)
    first, second, again = (cluster.run("node", "add", at).wait_for_question() for at in addresses + addresses[1:])
    texts = [first.answer().finish(), second.answer().finish(), again.answer().finish()]
    for text in texts:
        assert re.search(r" 4 tcp:\S+ (?:(?!tcp:).)* joins", text) and "format" not in text, text
    assert all(f"The node at {addresses[1]} is node 5" in text for text in texts[1:]), texts
    nodes = cluster.nodes()
    assert [row["address"] for row in nodes.values()][3:] == addresses, nodes
    assert [row["replicas"] for row in nodes.values()] == [3] * 5, nodes


def commands_run_side_by_side(cluster):
    cluster.create(shards=5)
    addresses = cluster.boot(4, 5, 6)
    commands = [cluster.run("node", "add", at).wait_for_question() for at in addresses * 2]
    for command in [command.answer() for command in commands]:
        assert "format" not in command.finish()
    nodes = cluster.nodes()
    assert sorted(row["address"] for row in nodes.values())[3:] == addresses, nodes
    assert all(row["replicas"] >= 2 for row in nodes.values()), nodes


run(two_commands_choose_one_number, commands_run_side_by_side, kind=Machines)
