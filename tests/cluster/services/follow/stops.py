#!/usr/bin/python3
"""Makes a follower stop and `--finish` refuse, and continues as an operator would."""

import json
import os
import signal
import subprocess
import threading
import time

from tests.cluster.lib.following import (SOURCE, assert_same, finish, follow_words, follower_end, follower_start,
                                         is_closed, source_address, source_start, wait_caught_up)
from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import admin_json, admin_words, create, do
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until

UNSENT = "redis.set_repl(redis.REPL_NONE) return redis.call(unpack(ARGV))"


def error_of(cluster, *words, expect=1):
    error = admin_json(cluster, *words, expect=expect)["error"]
    print(error)  # A failed assertion would not show it.
    return error


def command_lines(cluster, torc):
    at = source_address(cluster)
    for words, text in [([], "name an address"), ([at, "--follow"], "needs --spool"), ([at, "a.rdb"], "one address"),
                        (["a.rdb", "--finish"], "no file"), ([at, "--restart"], "belong to --follow"),
                        (["--finish", "--pause-writers", "3s"], "from 10s to"),
                        (follow_words(cluster, "--overwrite")[1:], "only for one snapshot")]:
        assert text in error_of(cluster, "import", *words, expect=2), words
    assert "follows no Redis" in error_of(cluster, "import", "--finish")

    # Not even --restart empties an open cluster.
    assert admin_json(cluster, "import", at, "--yes")["keys"] == torc("DBSIZE") == 100
    assert "has 100 keys" in error_of(cluster, *follow_words(cluster, "--restart"))
    assert torc("FLUSHALL") == "OK"


def late_extensions(cluster, source):
    """The cluster has the keys with their short expiries, and learns of the extensions after these."""
    do(source, [["SET", "extended", 1, "PX", 8000], ["RPUSH", "persisted", 1], ["PEXPIRE", "persisted", 8000]])
    due = time.monotonic() + 8.2
    wait_caught_up(cluster)
    cluster.stop("follower")
    do(source, [["PEXPIRE", "extended", 10 ** 7], ["INCR", "extended"], ["PERSIST", "persisted"]])
    assert "another spool" in error_of(cluster, *follow_words(cluster, spool="other"))
    time.sleep(max(due - time.monotonic(), 0))


def large_commands(cluster, source):
    """A value above the limit stops the follower, which has applied all earlier writes and no later one."""
    names = [f"many{i}" for i in range(6000)]
    do(source, [["MSET", *(word for name in names for word in (name, 1))], ["DEL", *names[10:]],
                ["RPUSH", "long", *range(100000)], ["INCR", "once"], ["SETRANGE", "wide", 9 << 20, "x"],
                ["INCR", "once"]])
    follower_start(cluster)
    error = follower_end(cluster, 1)
    assert 'SETRANGE "WIDE"' in error.upper() and "torc-admin limits" in error and is_closed(cluster), error
    assert cluster.status()["import"]["phase"] == "stopped"
    cluster.wait_problem("import_stopped")
    assert "the follower has stopped" in error_of(cluster, "import", "--finish")
    cluster.admin("limits", "--value-size-max", "14MiB", "--yes", expect=0)
    follower_start(cluster)
    cluster.wait_problem_ends("import_stopped")
    wait_caught_up(cluster)


def garbage(cluster, source):
    """The pages of a deleted collection go, although expired keys stay."""
    def size():
        return sum(group["estimated_bytes"] or 0 for group in cluster.status()["groups"])

    before = size()
    do(source, (["RPUSH", "garbage", *100 * [1000 * "g"]] for _ in range(50)))
    wait_until(lambda: size() > before + 4000000, "the cluster has the list")
    do(source, [["DEL", "garbage"]])
    wait_until(lambda: size() < before + 1000000, "its pages are freed")


def differences(cluster, source):
    for change, text, undo in [(["SET", "unsent", 1], "keys, and the source", ["DEL", "unsent"]),
                               (["SET", "tiny", "b"], 'key "tiny" in database 4', ["SET", "tiny", "a"])]:
        do(source, [["SELECT", 4], ["SET", "tiny", "a"], ["EVAL", UNSENT, 0, *change]])
        assert text in error_of(cluster, "import", "--finish", "--pause-writers", "1h", "--yes") and is_closed(cluster)
        do(source, [["EVAL", UNSENT, 0, *undo], ["SELECT", 0]])  # The pause has ended.
    # One key among several batches differs.
    writes = ["SET"], ["RPUSH"], ["SADD"], ["ZADD", 1], ["HSET", "field"], ["XADD", "1-1", "field"]
    for command, *words in writes if IS_LONG else writes[:2]:
        do(source, [["SELECT", 5], *([command, f"key{i}", *words, "a"] for i in range(300))])
        do(source, [["EVAL", UNSENT, 0, "DEL", "key150"], ["EVAL", UNSENT, 0, command, "key150", *words, "b"]])
        assert 'key "key150" in database 5' in error_of(cluster, "import", "--finish", "--sample", 1000000), command
        do(source, [["FLUSHDB"], ["SELECT", 0]])


def the_source_is_spared(cluster, source):
    """The sample's replies must not make it evict keys, and a command that fails must end its pause."""
    do(source, [["SELECT", 5], *(["RPUSH", f"key{i}", "x" * (50000, 400000)[i % 10 == 0]] for i in range(100)),
                ["EVAL", UNSENT, 0, "PEXPIRE", "key1", 10 ** 9], ["SELECT", 0]])
    wait_caught_up(cluster)
    used = int(source("INFO", "memory").partition("used_memory:")[2].split()[0])
    do(source, [["CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", used + (2 << 20)]])
    assert 'key "key1" in database 5' in error_of(cluster, "import", "--finish", "--sample", 1000000)
    assert "evicted_keys:0" in source("INFO", "stats")
    do(source, [["CONFIG", "SET", "maxmemory", 0]])

    reader, writer = os.pipe()
    os.close(reader)
    do(source, [["CONFIG", "RESETSTAT"]])
    words = admin_words(cluster, "import", "--finish", "--pause-writers", "1h", "--yes", "--sample", 1000000)
    assert subprocess.run(words, stderr=writer).returncode == 1
    os.close(writer)
    assert "cmdstat_client|unpause:calls=1," in source("INFO", "commandstats")

    # The keys' counts differ, so the command tries for two seconds. Meanwhile it loses its connection.
    do(source, [["SELECT", 5], ["EVAL", UNSENT, 0, "SET", "unsent", 1]])
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as command:
        assert any("source's writers are paused" in line for line in command.stderr)
        source("CLIENT", "KILL", "TYPE", "normal")
        told = command.stderr.read()
    assert "sides differ" in told and "takes writes again" in told, told
    do(source, [["FLUSHDB"], ["SELECT", 0]])


def expiries_are_no_writers(cluster, source):
    do(source, (["SET", f"brief{i}", 1, "PX", 1 + 3 * i] for i in range(1000)))
    assert finish(cluster)["paused_until_ms"] is None
    wait_until(lambda: not source("KEYS", "brief*"), "the brief keys have expired")


def unknown_command(cluster, source):
    do(source, [["PFADD", "visitors", 1], ["PFDEBUG", "TODENSE", "visitors"], ["DEL", "key:1"],
                ["CONFIG", "RESETSTAT"]])
    error = follower_end(cluster, 1)
    assert "PFDEBUG" in error and "--restart" in error and is_closed(cluster), error
    follower_start(cluster, "--restart")
    wait_caught_up(cluster)


def writers(cluster, source, torc):
    acknowledged = [0]

    def write():
        client = Client(address(cluster, SOURCE))
        while isinstance(reply := client("INCR", "steady"), int):
            acknowledged[0] = reply
            time.sleep(0.01)

    threading.Thread(target=write, daemon=True).start()
    wait_until(lambda: acknowledged[0] > 0, "the writer runs")
    dry = ["import", "--finish", "--dry-run"]
    assert admin_json(cluster, *dry, "--pause-writers", "1h", "--yes")["plan"]["pause_ms"] == 3600000
    assert "still being written" in error_of(cluster, "import", "--finish") and is_closed(cluster)
    # The command that comes too late must not end the pause of the other one.
    words = admin_words(cluster, "import", "--finish", "--pause-writers", "1h", "--yes", "--json")
    both = []
    for _ in range(2):
        both.append(subprocess.Popen(words, stdout=subprocess.PIPE))
        time.sleep(0.05)
    told = [json.loads(one.communicate()[0]) for one in both]
    assert max(one.get("paused_until_ms", 0) for one in told) > 1000 * time.time() + 3000000, told
    assert not any("sides differ" in (one["error"] or "") for one in told) and follower_end(cluster, 0) is None, told
    wait_until(lambda: not is_closed(cluster), "the router serves")
    assert torc("GET", "steady") == str(acknowledged[0]) == source("GET", "steady")
    wait_until(lambda: "blocked_clients:1" in source("INFO", "clients"), "the pause outlasts both commands")
    # This test's own comparison sends PFCOUNT, which waits during a pause. The writer's waiting INCR must not run.
    source.all(["CLIENT", "KILL", "TYPE", "normal"], ["CLIENT", "UNPAUSE"])


def with_debians_redis(cluster):
    torc = create(cluster)
    source = source_start(cluster, "--proto-max-bulk-len", "512mb")
    do(source, [["DEBUG", "POPULATE", 100]])
    cluster.admin("limits", "--string-size-max", "8MiB", "--yes", expect=0)
    command_lines(cluster, torc)
    follower_start(cluster)
    wait_caught_up(cluster)
    assert cluster.status()["import"]["source"] == source_address(cluster)
    assert admin_json(cluster, "import", "--finish", "--dry-run")["plan"]["keys"] == 100 and is_closed(cluster)
    do(source, [["SET", "flushed", 1], ["FLUSHALL"], ["SWAPDB", 0, 2]])
    if IS_LONG:
        late_extensions(cluster, source)
    else:
        wait_caught_up(cluster)
        cluster.stop("follower")
    large_commands(cluster, source)
    for step in [garbage, differences, the_source_is_spared] if IS_LONG else [differences]:
        step(cluster, source)
    expiries_are_no_writers(cluster, source)
    assert_same(cluster, source)
    assert cluster.status()["import"] is None and not list((cluster.dir / "spool").glob("*.rdb"))

    # A second import finds no position of the first.
    assert torc("FLUSHALL") == "OK"
    do(source, [["DEL", "wide", "long"], ["DEBUG", "POPULATE", 2000]])
    follower_start(cluster)
    wait_caught_up(cluster)
    unknown_command(cluster, source)
    writers(cluster, source, torc)
    assert_same(cluster, source)


def after_a_recovery(cluster):
    """The survivor may lack writes that the position counts, so only a new snapshot helps."""
    create(cluster, count=3)
    source = source_start(cluster)
    do(source, [["DEBUG", "POPULATE", 100]])
    follower_start(cluster)
    wait_caught_up(cluster)
    cluster.stop(2, 3)
    do(source, [["INCR", "once"]])
    words, plan = ["recover", "--lost", "2,3", "--silence", "3"], {}

    def is_planned():
        plan.update(json.loads(subprocess.run(admin_words(cluster, *words, "--json"), capture_output=True).stdout))
        return plan.get("outcome") == "planned"

    wait_until(is_planned, "the lost nodes count as silent")
    admin_json(cluster, *words, "--apply", plan["plan"], "--yes")
    assert "may have lost writes" in follower_end(cluster, 1)
    assert "may have lost writes" in error_of(cluster, "import", "--finish")
    follower_start(cluster, "--restart")
    wait_caught_up(cluster)
    finish(cluster)
    assert_same(cluster, source)


def with_a_stalled_node(cluster):
    """The only node stalls when an import is about to close the cluster, and when a follower starts."""
    def stall(seconds):
        cluster.running[1].send_signal(signal.SIGSTOP)
        threading.Timer(seconds, cluster.running[1].send_signal, [signal.SIGCONT]).start()

    torc, source = create(cluster), source_start(cluster, "--repl-diskless-sync-delay", 2)
    do(source, [["DEBUG", "POPULATE", 100]])
    command = cluster.running["import"] = subprocess.Popen(
        admin_words(cluster, "import", source_address(cluster), "--yes"))
    wait_until(lambda: "sync_full:1" in source("INFO", "stats"), "the command waits for its snapshot")
    stall(6)
    assert command.wait() == 0 and torc("DBSIZE") == 100
    stall(4)
    assert "has 100 keys" in error_of(cluster, *follow_words(cluster))


run(with_debians_redis, after_a_recovery, with_a_stalled_node)
