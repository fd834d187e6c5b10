#!/usr/bin/python3 -B
"""A node starts on an older copy of its data directory, while the only peer that knows better is away."""

import re
import shutil
import signal
import subprocess

from tests.cluster.lib.faults import allow_failing_calls, fail_calls, run
from tests.cluster.lib.processes import if_long
from tests.cluster.lib.waiting import wait_until

INTACT, OLD, THIRD = 1, 2, 3
KEYS = [f"paid{i}" for i in range(30)]


def wait_for_leaders(cluster):
    wait_until(lambda: all(group["leader"] for group in cluster.status()["groups"]), "both shards have leaders")


def elect_with(cluster, voter):
    cluster.stop(INTACT)
    cluster.start(INTACT, INTACT)
    cluster.start(voter, voter)
    wait_for_leaders(cluster)


def roll_back_after_writes(cluster, elections=False):
    """Leaves only INTACT running. No other disk has KEYS. With `elections`, shard 0 loses an entry too."""
    cluster.settings = {"slow_handover": False}
    cluster.create(shards=1)
    wait_until(cluster.is_healthy, "all replicas run")
    cluster.stop(OLD, THIRD)
    data, copy = cluster.dir / f"data{OLD}", cluster.dir / "copy"
    subprocess.check_call(["cp", "-a", "--sparse=always", data, copy])
    if elections:
        # OLD lags behind both peers and wins no election, so its copy cannot repeat one.
        elect_with(cluster, THIRD)
        cluster.stop(THIRD, number=signal.SIGTERM)
        elect_with(cluster, OLD)
    else:
        cluster.start(OLD, OLD)
    wait_until(cluster.serves, "two nodes serve")
    for key in KEYS:
        cluster.client().set(key, 1)
    cluster.stop(OLD, "router")
    shutil.rmtree(data)
    copy.rename(data)


def serve(cluster):
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the shard serves")


def a_late_peer_stops_the_node_for_good(cluster):
    roll_back_after_writes(cluster)
    cluster.running[INTACT].send_signal(signal.SIGSTOP)
    # The node's last write is slow, so its timers are due while it closes. They must not touch what it has freed.
    allow_failing_calls(cluster)
    fail_calls(cluster, "delay", 1, "*/older-copy.new")
    cluster.env["MALLOC_CONF"] = "junk:free"
    cluster.start(OLD, OLD)
    command = cluster.running[OLD].args
    cluster.wait_logged(OLD, "event=node_silent")
    cluster.running[INTACT].send_signal(signal.SIGCONT)
    cluster.expect_exit(OLD, 1)
    assert "is an older copy" in cluster.log(OLD)
    cluster.stop(INTACT)  # Now no running node remembers the longer log.
    again = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert again.returncode == 1 and "the file older-copy" in again.stderr, again
    cluster.start(INTACT, INTACT)
    cluster.start(THIRD, THIRD)
    serve(cluster)
    assert cluster.client().exists(*KEYS) == len(KEYS)


def a_restarted_peer_stops_a_copy_that_has_grown(cluster):
    roll_back_after_writes(cluster)
    cluster.stop(INTACT, number=signal.SIGTERM)
    cluster.start(THIRD, THIRD)
    cluster.start(OLD, OLD)
    serve(cluster)
    for number in range(10 * len(KEYS)):
        cluster.client().set("later", number)
    cluster.stop(OLD)
    cluster.start(OLD, OLD)
    cluster.start(INTACT, INTACT)
    cluster.expect_exit(OLD, 1)
    seen, found = re.search(r"expected_batch=(\d+) found_batch=(\d+).*is an older copy", cluster.log(OLD)).groups()
    assert int(seen) <= int(found)


def the_newest_directory_runs_after_its_copy(cluster):
    """The copy starts three times, so INTACT has heard a higher incarnation than the newest directory's next one."""
    cluster.create(shards=1)
    wait_until(cluster.is_healthy, "all replicas run")
    cluster.stop(OLD, THIRD)
    data, newest = cluster.dir / f"data{OLD}", cluster.dir / "newest"
    subprocess.check_call(["cp", "-a", "--sparse=always", data, cluster.dir / "copy"])
    cluster.start(OLD, OLD)
    wait_until(cluster.serves, "two nodes serve")
    cluster.client().set("paid", 1)
    cluster.stop(OLD)
    data.rename(newest)
    (cluster.dir / "copy").rename(data)
    for _ in range(3):
        (data / "older-copy").unlink(missing_ok=True)
        cluster.running[INTACT].send_signal(signal.SIGSTOP)  # Or the copy could exit before it is seen to listen.
        cluster.start(OLD, OLD)
        cluster.running[INTACT].send_signal(signal.SIGCONT)
        cluster.expect_exit(OLD, 1)
    shutil.rmtree(data)
    newest.rename(data)
    cluster.start(OLD, OLD)
    cluster.wait_logged(OLD, "event=incarnation_taken")
    wait_until(cluster.serves, "two nodes serve again")
    assert cluster.client().get("paid") == b"1"

    # A start that cannot store its id raises no alarm, then or at the next start.
    cluster.stop(OLD)
    (data / "lineage.new").mkdir()
    cluster.start(OLD, OLD)
    cluster.wait_logged(OLD, "event=lineage_not_stored")
    wait_until(cluster.serves, "two nodes serve without the id")
    cluster.stop(OLD)
    (data / "lineage.new").rmdir()
    cluster.start(OLD, OLD)
    wait_until(cluster.serves, "two nodes serve after the next start")


def contradict(cluster, elections=False):
    roll_back_after_writes(cluster, elections)
    cluster.stop(INTACT, number=signal.SIGTERM)
    (cluster.dir / f"data{INTACT}/seen").unlink()  # Now no node can know of the copy.
    cluster.start(THIRD, THIRD)
    cluster.start(OLD, OLD)
    cluster.stop(OLD)  # The copy's first start repeats an incarnation.
    cluster.start(OLD, OLD)
    serve(cluster)
    wait_for_leaders(cluster)
    assert cluster.client().exists(*KEYS) == 0
    cluster.start(INTACT, INTACT)
    cluster.wait_logged(INTACT, "event=log_contradicted node=1 group=1")
    cluster.wait_problem("log_contradicted", INTACT)
    assert "have decided different entries" in cluster.admin("verify", expect=1)[1]
    wait_until(cluster.serves, "the majority still serves")


def keep_the_majority(cluster):
    problems = cluster.status()["problem_details"]
    for group in sorted({problem["group"] for problem in problems if problem["code"] == "log_contradicted"}):
        cluster.admin("replica", "replace", group, INTACT, "--yes", expect=0)
    cluster.wait_problem_ends("log_contradicted")
    wait_until(cluster.is_healthy, "the replica is rebuilt")
    cluster.admin("verify", expect=0)


def a_router_returns_from_a_copy_that_no_peer_has_heard(cluster):
    cluster.router_settings["request_timeout_ms"] = 25000
    cluster.create(count=1, shards=1)
    data, newest = cluster.dir / "data1", cluster.dir / "newest"
    cluster.client().set("paid", 1)
    cluster.stop(1)
    subprocess.check_call(["cp", "-a", "--sparse=always", data, newest])
    for _ in range(2):
        cluster.start(1, 1)
        assert cluster.client().get("paid") == b"1"
        cluster.stop(1)
    shutil.rmtree(data)
    newest.rename(data)
    cluster.start(1, 1)
    assert cluster.client().get("paid") == b"1" and "incarnation_taken" not in cluster.log(1)


def the_operator_keeps_the_majority(cluster):
    contradict(cluster)
    keep_the_majority(cluster)


def shard_0_is_replaced_first(cluster):
    contradict(cluster, elections=True)
    cluster.wait_logged(INTACT, "event=log_contradicted node=1 group=0")
    said = cluster.admin("replica", "replace", 1, INTACT, "--yes", expect=1)[1]
    assert "torc-admin replica replace 0 1" in said, said
    keep_the_majority(cluster)


def the_operator_keeps_the_contradicted_replica(cluster):
    contradict(cluster, elections=True)
    cluster.stop(OLD, THIRD, "router")
    recover = ["recover", "--lost", f"{OLD},{THIRD}", "--silence", 3]
    wait_until(lambda: cluster.admin(*recover)[0] == 0, "there is a plan")
    cluster.admin(*recover, "--apply", re.search(r"--apply (\w+)", cluster.admin(*recover)[1])[1], "--yes", expect=0)
    serve(cluster)
    assert cluster.client().exists(*KEYS) == len(KEYS)


run(
    a_late_peer_stops_the_node_for_good,
    *if_long(a_restarted_peer_stops_a_copy_that_has_grown),
    the_newest_directory_runs_after_its_copy,
    *if_long(a_router_returns_from_a_copy_that_no_peer_has_heard),
    the_operator_keeps_the_majority,
    *if_long(shard_0_is_replaced_first, the_operator_keeps_the_contradicted_replica),
)
