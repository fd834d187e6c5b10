#!/usr/bin/python3 -B
"""Commands that came after Redis 7.0, and shard channels, on two routers."""

from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib import talk
from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until
from two_routers import OTHER_ROUTER, Client, run

ROUNDS = 40


def clients_of_both_routers(cluster):
    return [Client(address) for address in 3 * [talk.address(cluster), talk.address(cluster, OTHER_ROUTER)]]


def in_parallel(function, clients):
    with ThreadPoolExecutor(len(clients)) as pool:
        return list(pool.map(function, clients))


def shard_channels_reach_the_other_router(cluster):
    listener = cluster.first()
    listener.send(["SSUBSCRIBE", "a"])
    listener.send(["PSUBSCRIBE", "*"])
    expect(listener.take(), [["ssubscribe", "a", 1], ["psubscribe", "*", 1]])
    heard = []

    def publish_and_hear():  # A message may be lost when a node stalls.
        cluster.writer.all(["SPUBLISH", "a", "plain"], ["PUBLISH", "a", "other"],
                           ["EVAL", "redis.call('SPUBLISH', 'a', 'script')", 0])
        heard.extend(" ".join(push) for push in listener.take())
        return len(set(heard)) >= 3

    wait_until(publish_and_hear, "all three messages arrive")
    expect(set(heard), {"smessage a plain", "smessage a script", "pmessage * a other"})


def compare_and_set_loses_no_update(cluster):
    def count(client):
        done = 0
        while done < ROUNDS:
            _, _, _, (value, digest) = client.all(["MULTI"], ["GET", "n"], ["DIGEST", "n"], ["EXEC"])
            condition = ["IFEQ", value] if done % 2 else ["IFDEQ", digest]
            reply = client("SET", "n", int(value) + 1, *condition)
            assert reply in ("OK", None), reply
            done += reply == "OK"

    cluster.writer("SET", "n", 0)
    in_parallel(count, clients_of_both_routers(cluster))
    expect(cluster.writer("GET", "n"), str(6 * ROUNDS))


def increx_admits_exactly_its_bound(cluster):
    def admitted(client):
        return sum(client("INCREX", "n", "UBOUND", 100, "EX", 1000, "ENX")[1] for _ in range(ROUNDS))

    expect(sum(in_parallel(admitted, clients_of_both_routers(cluster))), 100)


def bitop_has_the_later_operators(cluster):
    cluster.writer("MSET", "x", 9 * "\x07", "y", 10 * "\x03", "z", 11 * "\x0e")
    for operator, result in {"DIFF": 11 * "\0", "DIFF1": 9 * "\x08" + "\x0f\x0e", "ANDOR": 9 * "\x07" + "\0\0",
                             "ONE": 9 * "\x08" + "\x0d\x0e"}.items():
        expect(cluster.writer.all(["BITOP", operator, "to", "x", "y", "z"], ["GET", "to"]), [11, result])
    expect(cluster.writer.all(["BITOP", "DIFF", "to", "z", "y"], ["GET", "to"]), [11, 10 * "\x0c" + "\x0e"])


def a_script_shows_on_the_other_router(cluster):
    text = "#!lua flags=no-writes\nreturn 7"
    expect(cluster.first()("SCRIPT", "SHOW", cluster.writer("SCRIPT", "LOAD", text)), text)


run(shard_channels_reach_the_other_router, compare_and_set_loses_no_update, increx_admits_exactly_its_bound,
    bitop_has_the_later_operators, a_script_shows_on_the_other_router)
