"""bank.py KILLS [mixed|3pc] -- moves money by MULTI, WATCH and scripts while nodes and the router are killed.

Every snapshot must have the same total, and every acknowledged transfer must count once. Each node that is killed
leads a shard, and so coordinates some transactions and takes part in others. Every fourth time two nodes die, and
no shard has a majority. Three seconds after the processes are back, no transaction from before may be left.
With `mixed`, half of the accounts first move to new shards of Raft. With `3pc`, main.c makes the cluster with
three-phase commit.
"""

import collections
import json
import os
import random
import signal
import sys
import time

import redis

from tests.cluster.lib.running import admin, admin_json, connect, repeating
from tests.cluster.lib.waiting import wait_until

ACCOUNTS = [f"account{i}" for i in range(40)]
TOTAL = 100 * len(ACCOUNTS)
TRANSFER = """
redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]) - ARGV[2])
redis.call('SET', ARGV[1], redis.call('GET', ARGV[1]) + ARGV[2])
return redis.call('INCR', KEYS[2])
"""
SUM = "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + redis.call('GET', key) end return sum"
done, unknown = collections.Counter(), collections.Counter()


def by_multi(client, name, payer, payee, amount):
    client.pipeline().decrby(payer, amount).incrby(payee, amount).incr(name).execute()


def by_watch(client, name, payer, payee, amount):
    with client.pipeline() as pipe:
        pipe.watch(payer, payee)
        first, second = int(pipe.get(payer)), int(pipe.get(payee))
        pipe.multi()
        pipe.mset({payer: first - amount, payee: second + amount}).incr(name).execute()


def by_script(client, name, payer, payee, amount):
    client.eval(TRANSFER, 2, payer, name, payee, amount)


def audit(client, *_):
    assert sum(map(int, client.mget(ACCOUNTS))) == TOTAL
    assert client.eval(SUM, len(ACCOUNTS), *ACCOUNTS) == TOTAL


def worker(name, function):
    draw = random.Random(name)

    def once(client):
        try:
            client.ping()  # Without a router nothing is sent, so no outcome is unknown.
        except redis.ConnectionError:
            time.sleep(0.01)
            return
        try:
            function(client, name, *draw.sample(ACCOUNTS, 2), draw.randint(1, 9))
            done[name] += 1
        except redis.WatchError as error:
            unknown[name] += "ConnectionError" in str(error)
        except redis.ConnectionError:
            unknown[name] += 1
        except redis.ResponseError as error:
            assert str(error).startswith(("TIMEOUT", "UNKNOWN")), error
            unknown[name] += str(error).startswith("UNKNOWN")

    return once


def victims(number, draw):
    if number % 4 == 2:
        return ["r1"]
    if number % 4 == 3:
        return draw.sample(["s1", "s2", "s3"], 2)
    return [f"s{admin_json('key', draw.choice(ACCOUNTS))['leader']}"]


def kill_and_restart(names):
    """Returns the seconds from the restart until all older transactions have ended."""
    for process in admin_json("dev", "ps"):
        if process["id"] in names:
            os.kill(process["pid"], signal.SIGKILL)
    wait_until(lambda: all(one["state"] != "running" for one in admin_json("dev", "ps") if one["id"] in names),
               "kill", 30)
    for name in names:
        admin("dev", "restart", name)
    back = time.monotonic()
    older = None

    def are_gone():
        nonlocal older
        listed = admin("txn", "list", "--json", check=False)
        if listed.returncode != 0:
            return False
        ids = {one["id"] for one in json.loads(listed.stdout)["transactions"]}
        older = ids if older is None else older & ids
        return not older

    wait_until(are_gone, "the locks from before the restart are gone", seconds=3)
    return time.monotonic() - back


def main():
    kills, draw, longest = int(sys.argv[1]), random.Random(1), 0
    payers = {f"{function.__name__}{i}": function for function in (by_multi, by_watch, by_script) for i in range(3)}
    workers = {**payers, "audit": audit}
    connect().mset(dict.fromkeys(ACCOUNTS, 100))
    if sys.argv[2:] == ["mixed"]:
        admin("shard", "add", "--count", "3", "--consensus", "raft", "--yes")
        admin("rebalance", "--yes")
    with repeating(*(worker(*item) for item in workers.items())):
        for number in range(kills):
            before = done.copy()
            wait_until(lambda: all(done[name] > before[name] for name in workers), "all clients get on", 30)
            longest = max(longest, kill_and_restart(victims(number, draw)))
    audit(connect())
    assert json.loads(admin("txn", "list", "--json", check=False).stdout)["splits"] == 0
    for name in payers:
        assert done[name] <= int(connect().get(name)) <= done[name] + unknown[name], name
    print(f"{kills} kills, {sum(done[name] for name in payers)} transfers, {2 * done['audit']} snapshots, "
          f"{sum(unknown.values())} unknown; locks were gone {longest:.2f} s after a restart at the latest")


main()
