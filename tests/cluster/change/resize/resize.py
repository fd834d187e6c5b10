#!/usr/bin/python3 -B
"""`grow` and `shrink` on a cluster whose tenants differ in size and load, while clients work (docs/run/growing.md)."""

import re
import signal

from loaded import TENANTS, VALUE, Loaded
from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def a_loaded_cluster_grows_and_shrinks(cluster):
    cluster.fill()
    grow = ["grow", *cluster.boot(4, 5)]
    before = cluster.layout()
    # While the client stalls, its load looks as if it had ended, and the command chooses size.
    wait_until(lambda: cluster.json(*grow, "--dry-run")["plan"]["by"] == "load", "grow chooses the measure load")
    grow += ["--by", "load"]
    plan = cluster.json(*grow, "--dry-run")["plan"]
    assert (plan["by"], plan["shards_then"]) == ("load", 5) and plan["bytes"] > 0 and plan["ms"] > 3000, plan
    assert [node["node"] for node in plan["nodes"] if node["joins"]] == [4, 5], plan
    assert cluster.layout() == before and len(cluster.nodes()) == 3

    # The second command has chosen the number 4 for the other node, and has to choose again.
    first, second = (cluster.run(*words).wait_for_question() for words in (grow, ["grow", grow[2]]))
    text = first.answer().finish()
    print(first.output.read_text())
    assert f"The node at {grow[2]} is node 5" in second.answer().finish()
    assert text.count("[yes/no]") == 1 and "from 3 to 5 shards" in text, text
    cluster.check_size(nodes=5, shards=5)
    shards = [cluster.shard_of(tag) for tag in cluster.counts]
    assert max(map(shards.count, shards)) <= 4, shards
    moved = next(tag for tag, shard in zip(cluster.counts, shards) if shard != 1)
    assert "grow" in cluster.run("explain", moved).finish()
    cluster.check_repeat(*grow)

    assert "needs 3 nodes" in cluster.run("shrink", 3, 4, 5, "--yes").finish(expect=1)
    assert cluster.json("shrink", 4, 5, "--yes")["done"]
    cluster.check_size(nodes=3, shards=3)
    assert cluster.causes("vnodes") == ["grow", "shrink"]
    cluster.check_repeat("shrink", 4, 5)
    cluster.check_data()


def new_shards_get_new_keys_after_a_bulk_load(cluster):
    """The writes are far more uneven than the sizes, but they have ended."""
    cluster.create(shards=3)
    grow = ["grow", *cluster.boot(4, 5), "--yes"]
    client = cluster.client()
    for n in range(1, TENANTS + 1):
        assert client.mset({f"{{tenant{n}}}:{i}": VALUE for i in range(600 // (n + 4))})
        assert client.mset({f"session:{n}:{i}": VALUE[:500] for i in range(60)})
        assert client.mset({f"{{index}}:{i}": n for i in range(400)})
    counted = [shard["usage"]["bytes"] for shard in cluster.json("ring", "show")["groups"]]
    assert [shard["bytes"] for shard in cluster.json("shard", "list")["shards"]] == counted
    assert cluster.json(*grow)["plan"]["by"] == "size"
    owners, places = cluster.layout()
    assert all(41 <= owners.count(shard) <= 61 for shard in places), owners


def kill_at_each_step(cluster, *words):
    """Repeats the command until it ends by itself. Each run is killed when it reports a new step."""
    seen = set()
    while True:
        command = cluster.run(*words, "--yes", "--json")
        new = []
        while not new and command.read_some():
            steps = re.findall(r"(does the work|^\w+ing [a-z ]+(?=:))", command.said, re.M)
            new = [line for line in steps if line not in seen]
        if not new:
            assert command.json()["done"]
            print(*sorted(seen), sep="\n")
            return len(seen)
        command.process.kill()
        command.process.wait()
        seen.add(new[0])
        assert len(seen) < 30, seen


def commands_are_killed_and_repeated(cluster):
    cluster.fill(shards=6)
    grow = ["grow", *cluster.boot(4, 5), "--by", "size"]
    assert kill_at_each_step(cluster, *grow) >= 2
    cluster.check_size(nodes=5, shards=10)
    assert all(row["replicas"] >= 5 for row in cluster.nodes().values()), cluster.nodes()
    assert cluster.causes("vnodes") == ["grow"]
    cluster.check_repeat(*grow)
    assert kill_at_each_step(cluster, "shrink", 4, 5, "--shards", 6) >= 2
    cluster.check_size(nodes=3, shards=6)
    assert cluster.causes("vnodes") == ["grow", "shrink"]
    cluster.check_data()


def ctrl_c_leaves_the_moves_running(cluster):
    cluster.fill()
    grow = ["grow", *cluster.boot(4, 5), "--yes", "--json"]
    command = cluster.run(*grow, "--throttle", "20KiB")
    assert command.read_until("vnodes left"), command.said
    command.process.send_signal(signal.SIGINT)
    assert not command.json(expect=3)["done"]
    assert cluster.run(*grow, "--throttle", "off").json()["done"]
    cluster.check_size(nodes=5, shards=5)
    assert cluster.causes("vnodes") == ["grow"]
    cluster.check_data()


def run_at_once(cluster, *lines):
    commands = [cluster.run(*words).wait_for_question() for words in lines]
    for command in [command.answer() for command in commands]:
        assert "format" not in command.finish()


def two_commands_run_at_once(cluster):
    cluster.fill()
    cluster.run("balance", "on", "--after", "1s", "--yes").finish()
    four, five, six, seven = cluster.boot(4, 5, 6, 7)
    run_at_once(cluster, ["grow", four, five], ["grow", five, four])
    cluster.check_size(nodes=5, shards=5)
    run_at_once(cluster, ["grow", six], ["grow", seven])
    cluster.check_size(nodes=7, shards=7)
    run_at_once(cluster, ["shrink", 4, 5, 6, 7], ["shrink", 7, 6, 5, 4])
    cluster.check_size(nodes=3, shards=6)
    cluster.check_data()


def a_late_answer_keeps_the_measure_of_the_cluster(cluster):
    """The waiting command has chosen size by itself, and the operator chooses another measure meanwhile."""
    cluster.create(shards=3)
    grow = ["grow", *cluster.boot(4)]
    waiting = cluster.run(*grow).wait_for_question()
    assert cluster.json(*grow, "--by", "vnodes", "--yes")["done"]
    assert "Nothing is left to do" in waiting.answer().finish()
    cluster.check_repeat(*grow, "--by", "vnodes")


def zones_stay_apart(cluster):
    cluster.zones = {1: "a", 2: "b", 3: "c", 4: "a", 5: "b"}
    cluster.fill()
    four, five, without_zone = cluster.boot(4, 5, 6)
    assert "has no zone" in cluster.run("grow", without_zone, "--yes").finish(expect=1)
    assert cluster.json("grow", four, five, "--yes")["done"]
    cluster.check_size(nodes=5, shards=5)
    assert all(sorted(map(cluster.zones.get, nodes)) == list("abc") for nodes in cluster.layout()[1].values())
    assert "too few zones" in cluster.run("shrink", 3, "--yes").finish(expect=1)
    cluster.check_data()
    cluster.stop(4)
    assert "shrink machine4 --dead" in cluster.run("shrink", 5, "--by=vnodes", "--yes", "--timeout=1").finish(expect=1)


run(a_loaded_cluster_grows_and_shrinks, commands_are_killed_and_repeated, ctrl_c_leaves_the_moves_running,
    two_commands_run_at_once, zones_stay_apart, new_shards_get_new_keys_after_a_bulk_load,
    a_late_answer_keeps_the_measure_of_the_cluster, kind=Loaded)
