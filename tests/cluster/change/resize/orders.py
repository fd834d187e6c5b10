#!/usr/bin/python3 -B
"""An operator changes whole machines, and leaves the work to the cluster (docs/run/growing.md#orders)."""

import re
import shutil
import signal
import subprocess

from loaded import Loaded
from tests.cluster.lib.browser import Browser
from tests.cluster.lib.processes import ADMIN, run
from tests.cluster.lib.waiting import wait_until


def check_console(cluster, pattern):
    words = [ADMIN, "console", "--nodes", cluster.at(1)]
    console = cluster.running["console"] = subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=cluster.env)
    page = Browser(cluster.dir)
    try:
        page.driver.get(re.search(r"http://\S+#\w+", console.stdout.readline())[0])
        wait_until(lambda: re.search(pattern, page.text("#order"), re.S), "the console shows the order")
        page.keep_picture("order")
        assert not page.errors()
    finally:
        print("The console shows:", page.text("#order"))
        page.driver.quit()
        cluster.stop("console")


def check_result(cluster, plan):
    promised = {node["node"]: node["replicas_then"] for node in plan["nodes"] if not node["leaves"]}
    assert {node: row["replicas"] for node, row in cluster.nodes().items()} == promised, plan


def grow_and_close_the_terminal(cluster):
    grow = ["grow", cluster.boot_machine(4, nodes=4)]
    command = cluster.run(*grow, "--throttle", "4KiB").wait_for_question().answer()
    command.close_terminal(after="--cancel")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the grow moves vnodes")
    check_console(cluster, "grow machine4.*vnodes.*iB is left to move.*grow --cancel")
    for rival in ["shrink", 3], ["shard", "add"], ["shard", "remove", 1], ["rebalance"], ["replica", "balance"]:
        assert "a grow is under way" in cluster.run(*rival, "--dry-run").finish(expect=1)
    assert cluster.json(*grow, "--dry-run")["plan"]["ms"] is None
    assert cluster.json(*grow, "--detach", "--throttle", "32KiB")["order"]["number"] == 1
    # The cluster tells the time only when enough vnodes have arrived to know their rate.
    shown = r"order: grow machine4; moving vnodes: .* left, about .* progress: \[#*-+\] \d+ %"
    wait_until(lambda: re.search(shown, cluster.admin("status")[1]), "status shows the time left and a bar")
    assert cluster.json("grow", "--watch", "--throttle", "off")["done"]
    assert cluster.hosts() == {"machine1": 1, "machine2": 1, "machine3": 1, "machine4": 4}
    cluster.check_size(nodes=7, shards=7)


def shrink_the_wrong_machine(cluster):
    command = cluster.run("shrink", "machine3", "--throttle", "4KiB", "--yes")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the shrink moves vnodes")
    assert "about to leave" in cluster.run("node", "add", cluster.at(3), "--yes").finish(expect=1)
    for other in ["grow"], ["shrink", "machine2"]:
        assert '"shrink machine3"' in cluster.run(*other, "--cancel", "--yes").finish(expect=1)
    assert cluster.json("shrink", "--cancel", "--dry-run")["order"]["state"] == "running"
    assert "Taken back" in cluster.run("shrink", "--cancel", "--throttle", "off").wait_for_question().answer().finish()
    assert "cancelled" in command.finish(expect=1)
    cluster.check_size(nodes=7, shards=7)
    assert all(shard["weight"] == 1 for shard in cluster.json("rebalance", "--dry-run")["plan"]["shards"])


def replace_the_dead_machine(cluster):
    assert "is not dead" in cluster.run("shrink", "machine4", "--dead", "--yes").finish(expect=1)
    cluster.kill_machine(4)
    wait_until(lambda: "replace machine4 --with" in cluster.admin("status")[1], "the advice names the machine")
    replace = ["replace", "machine4", "--with", cluster.boot_machine(5, nodes=2)]
    assert cluster.run(*replace).wait_for_question().answer().finish().count("is dead") == 4
    assert cluster.hosts() == {"machine1": 1, "machine2": 1, "machine3": 1, "machine5": 2}
    cluster.check_size(nodes=5, shards=7)
    cluster.check_repeat(*replace)
    wait_until(cluster.is_healthy, "the cluster is healthy")


def an_operator_grows_errs_and_repairs(cluster):
    cluster.fill()
    grow_and_close_the_terminal(cluster)
    shrink_the_wrong_machine(cluster)
    replace_the_dead_machine(cluster)
    cluster.check_data()


def plans_agree_with_their_results(cluster):
    cluster.fill(shards=4)
    cluster.check_data()
    check_result(cluster, cluster.json("grow", *cluster.boot(4), "--by", "size", "--yes")["plan"])

    cluster.json("grow", *cluster.boot(5), "--throttle", "1KiB", "--detach", "--yes")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the grow moves vnodes")
    cluster.run("rebalance", "--pause").finish()
    owners = cluster.layout()[0]
    said = cluster.run("grow", "--cancel", "--dry-run").finish()
    assert "gives up the moves of" in said and "on their way" not in said, said
    plan = cluster.json("grow", "--cancel", "--detach", "--yes")["plan"]
    wait_until(lambda: cluster.order()["wait"] in ("paused", None), "the cancel has given up the moves")
    cluster.run("rebalance", "--resume").finish()
    cluster.json("grow", "--watch", "--throttle", "off")
    moved = sum(before != after for before, after in zip(owners, cluster.layout()[0]))
    # The pause lets a vnode arrive that is nearly there.
    assert abs(moved - (plan["vnodes"] or {"moves": 0})["moves"]) <= 2, (moved, plan)
    check_result(cluster, plan)

    cluster.stop(3)
    check_result(cluster, cluster.json("replace", 3, "--with", *cluster.boot(6), "--yes")["plan"])


def shards_change_by_orders(cluster):
    cluster.fill()
    added = cluster.json("shard", "add", "--count", 2)
    assert added["serving"] and len(added["added"]) == 2 and added["order"]["kind"] == "shard add", added
    first, second = (shard["shard"] for shard in added["added"])
    assert "too late" in cluster.run("shard", "add", "--cancel").finish(expect=1)

    cluster.run("rebalance", "--throttle", "1KiB").wait_for_question().answer().close_terminal(after="--cancel")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the rebalance moves vnodes")
    assert "order: rebalance; moving vnodes" in cluster.admin("status")[1]
    assert '"rebalance"' in cluster.run("grow", "--cancel", "--yes").finish(expect=1)
    assert cluster.json("rebalance", "--cancel")["order"]["state"] == "cancelled"
    wait_until(lambda: cluster.json("move", "list")["left"] == 0, "all vnodes stay")

    # Another order takes the place of the rebalance, whose command goes on following the moves.
    command = cluster.run("rebalance", "--weight", f"{second}=0", "--yes")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the rebalance moves vnodes")
    assert cluster.json("shard", "add")["order"]["state"] == "done"
    assert cluster.json("rebalance", "--watch", "--throttle", "off")["done"]
    assert "every vnode is where it should be" in command.finish()
    assert "--weight" in cluster.run("shard", "remove", first).finish(expect=1)
    for _ in range(2):
        assert cluster.json("shard", "remove", second)["removed"] == second
    cluster.check_data()


def machines_are_wiped_replaced_and_lost(cluster):
    cluster.zones = {1: "a", 2: "b", 3: "c", 4: "c"}
    cluster.fill(shards=6)
    assert cluster.json("replace", "machine3", "--with", cluster.boot_machine(4, nodes=3), "--yes")["done"]
    cluster.check_repeat("replace", cluster.at(3), "--with", cluster.at(4))
    cluster.check_size(nodes=5, shards=6)
    for wiped, then in (["4.1"], [1, 2, 4, 6, 7]), (["4.0", "4.1", "4.2"], [1, 2, 8, 9, 10]):
        cluster.stop(*wiped)
        for key in wiped:
            shutil.rmtree(cluster.dir / f"data{key}")
        in_place = ["replace", "machine4", "--with", cluster.boot_machine(4, nodes=3)]
        assert cluster.json(*in_place, "--yes")["done"] and list(cluster.nodes()) == then
        cluster.check_size(nodes=5, shards=6)
        cluster.check_repeat(*in_place)
    cluster.resolve(4, 4)
    plan = cluster.json("shrink", cluster.name(4), "--dry-run")["plan"]
    assert [node["node"] for node in plan["nodes"] if node["leaves"]] == [8], plan
    cluster.kill_machine(4)
    assert "needs 3 nodes" in cluster.run("shrink", "machine4", "--dead", "--yes").finish(expect=1)
    without_zone = ["replace", f"{cluster.net}.4", "--with", cluster.boot_machine(5, nodes=2)]
    assert cluster.json(*without_zone, "--yes")["done"]
    assert [row["zone"] for row in cluster.nodes().values()] == list("abcc")
    cluster.check_repeat(*without_zone)
    for wrong in [99], [cluster.at(99)], ["machine9"], [11, 99]:
        assert "has no node" in cluster.run("shrink", *wrong, "--yes").finish(expect=2)
    # The map has forgotten machine 4. A command that still names that machine must continue with the others.
    assert "assumes that it has left" in cluster.run("shrink", cluster.at(4), 11, "--dry-run").finish()
    assert "has no new node" in cluster.run("replace", 11, "--with", cluster.at(1), "--yes").finish(expect=1)
    cluster.check_data()


def a_machine_dies_during_an_order(cluster):
    cluster.fill()
    grow = ["grow", cluster.boot_machine(4, nodes=2), *cluster.boot(5)]
    assert not cluster.json(*grow, "--throttle", "4KiB", "--detach", "--yes")["done"]
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the grow moves vnodes")
    cluster.kill_machine(4)
    blocked = cluster.json("grow", "--watch", "--throttle", "off", "--timeout", "10s", expect=3)
    assert "shrink machine4 --dead" in blocked["error"] and blocked["order"]["blocked"], blocked
    cluster.wait_problem("order_blocked", 4)
    assert cluster.json("shrink", "machine4", "--dead", "--yes")["order"]["number"] == 1
    cluster.wait_problem_ends("order_blocked")
    cluster.check_size(nodes=4, shards=6)
    assert "too late" in cluster.run("grow", "--cancel", "--yes").finish(expect=1)

    command = cluster.run("shrink", "machine5", "--shards", 3, "--throttle", "4KiB", "--yes")
    wait_until(lambda: cluster.order()["wait"] == "vnodes", "the shrink moves vnodes")
    command.process.send_signal(signal.SIGINT)
    assert re.search("interrupted. The cluster continues .*shrink --cancel", command.finish(expect=3))
    assert cluster.json("shrink", "--cancel", "--force", "--yes")["order"]["state"] == "stopped"
    cluster.check_data()


run(an_operator_grows_errs_and_repairs, machines_are_wiped_replaced_and_lost, a_machine_dies_during_an_order,
    plans_agree_with_their_results, shards_change_by_orders, kind=Loaded)
