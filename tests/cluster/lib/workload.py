"""Bank transfers and a job queue that record each write, so that a copy of the keys can be judged against a time.

    with Workload(cluster.client) as load:
        load.wait_for(100)                      # further acknowledged writes of each client
    load.judge(cluster.client())                # has every acknowledged write
    load.judge(restored.client(), at=unix_s)    # has the keys of that instant

A client that meets an error drops its connection, and calls `load.connect` again. Set that to move the clients to
another cluster. No write is repeated, so each one is in a copy once or not at all.
"""

import collections
import dataclasses
import math
import random
import threading
import time

import redis

ACCOUNTS = [f"account:{i}" for i in range(40)]
BALANCE = 1000
TELLERS, PRODUCERS = 3, 2
TRANSFER = """
redis.call('DECRBY', KEYS[1], ARGV[1])
redis.call('INCRBY', KEYS[2], ARGV[1])
return redis.call('SADD', KEYS[3], ARGV[2])
"""
PASSING_ERRORS = ("TIMEOUT", "UNKNOWN", "LOADING", "READONLY", "MISCONF", "discarded", "read only")


@dataclasses.dataclass
class Write:
    kind: str  # transfer; or a step of a job: store, push, take, delete.
    name: str
    sent: float  # Unix times.
    acknowledged: float = math.inf
    transfer: tuple = ()  # Payer, payee and amount.


def body_of(job):
    return job.encode() * 20


class Workload:
    def __init__(self, connect, pause_s=0.02):
        """Each of the six clients pauses so long after a transfer or job."""
        self.connect, self.pause_s = connect, pause_s
        self.writes, self.counts, self.failures = [], collections.Counter(), []
        self.over = threading.Event()
        steps = {f"teller{i}": self.transfer for i in range(TELLERS)}
        steps |= {f"producer{i}": self.produce for i in range(PRODUCERS)} | {"consumer": self.consume}
        self.threads = [threading.Thread(target=self.repeat, args=(name, step), name=name, daemon=True)
                        for name, step in steps.items()]
        connect().mset(dict.fromkeys(ACCOUNTS, BALANCE))
        self.began = time.time()  # Earlier instants cannot be judged.

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *exception):
        self.stop()

    def stop(self):
        self.over.set()
        for thread in self.threads:
            thread.join()
        assert not self.failures, self.failures

    def wait_for(self, count, seconds=120):
        goals = {thread.name: self.counts[thread.name] + count for thread in self.threads}
        deadline = time.monotonic() + seconds
        while behind := [name for name, goal in goals.items() if self.counts[name] < goal]:
            assert not self.failures, self.failures
            assert time.monotonic() < deadline, f"not within {seconds} s: {count} more writes of {behind}"
            time.sleep(0.05)

    # ---- The clients ----

    def repeat(self, name, step):
        client, number = None, 0
        while not self.over.wait(self.pause_s):
            number += 1
            try:
                if client is None:
                    client = self.connect()
                    client.ping()
                step(client, f"{name}:{number}")
            except Exception as error:  # The test's thread reports it.
                is_passing = isinstance(error, (redis.ConnectionError, redis.TimeoutError, redis.ReadOnlyError))
                if not is_passing and not any(word in str(error) for word in PASSING_ERRORS):
                    self.failures.append((name, error))
                    return
                client = None
                self.over.wait(0.1)

    def record(self, write, function):
        self.writes.append(write)
        reply = function()
        write.acknowledged = time.time()
        self.counts[threading.current_thread().name] += 1
        return reply

    def transfer(self, client, name):
        payer, payee = random.sample(ACCOUNTS, 2)
        amount, ledger = random.randint(1, 9), "ledger:" + name.partition(":")[0]
        write = Write("transfer", name, time.time(), transfer=(payer, payee, amount))
        if amount % 2:
            self.record(write, lambda: client.eval(TRANSFER, 3, payer, payee, ledger, amount, name))
        else:
            self.record(write, client.pipeline().decrby(payer, amount).incrby(payee, amount).sadd(ledger, name).execute)

    def produce(self, client, job):
        """The two writes usually go to two shards, and only their order ties them together."""
        self.record(Write("store", job, time.time()), lambda: client.set(f"job:{job}", body_of(job), ex=86400))
        self.record(Write("push", job, time.time()), lambda: client.rpush("queue", job))

    def consume(self, client, _):
        for _ in range(PRODUCERS):
            sent = time.time()
            if (job := client.lmove("queue", "finished")) is None:
                return
            self.writes.append(Write("take", job.decode(), sent, time.time()))
            self.record(Write("delete", job.decode(), time.time()), lambda: client.delete(b"job:" + job))  # noqa: B023

    def judge(self, client, at=math.inf, slack_s=0.002):
        return judge_keys(read_keys(client), list(self.writes), at, slack_s)


# ---- The judge ----


def read_keys(client):
    """Returns the workload's keys in a form that JSON can store. Nobody may write to them meanwhile."""
    jobs = list(client.scan_iter("job:*", count=1000))
    return {
        **{key: [job.decode() for job in client.lrange(key, 0, -1)] for key in ("queue", "finished")},
        "bodies": {key.decode().removeprefix("job:"): (body or b"").decode("latin-1")
                   for key, body in zip(jobs, client.mget(jobs) if jobs else [])},
        "transfers": [name.decode() for i in range(TELLERS) for name in client.smembers(f"ledger:teller{i}")],
        "balances": [value and int(value) for value in client.mget(ACCOUNTS)],
    }


def found_in(keys):
    """Returns the kind and name of each write that the keys show."""
    queue, finished, bodies = keys["queue"], keys["finished"], keys["bodies"]
    assert None not in keys["balances"], "an account is missing"
    assert len({*queue, *finished}) == len(queue) + len(finished), "a job is there twice"
    assert not (wrong := [job for job in bodies if bodies[job] != body_of(job).decode()]), f"wrong bodies: {wrong}"
    assert not (bare := set(queue) - set(bodies)), f"queued jobs lack their bodies: {bare}"
    names = {"store": [*bodies, *finished], "push": queue + finished, "take": finished,
             "delete": set(finished) - set(bodies), "transfer": keys["transfers"]}
    return {(kind, name) for kind in names for name in names[kind]}


def judge_keys(keys, writes, at=math.inf, slack_s=0.002):
    """Asserts that the keys are those of one instant, between `at` - `slack_s` and `at`.

    The default slack is for a time in whole milliseconds. With math.inf, any instant up to `at` passes. Returns
    the acknowledged writes that the keys lack.
    """
    found = found_in(keys)
    there = [write for write in writes if (write.kind, write.name) in found]
    absent = [write for write in writes if (write.kind, write.name) not in found]
    unsent = {one for one in found - {(write.kind, write.name) for write in there} if one[0] != "take"}
    assert not unsent, f"no client has sent {unsent}"  # A take without a reply is not recorded.

    balances, expected = keys["balances"], dict.fromkeys(ACCOUNTS, BALANCE)
    assert sum(balances) == BALANCE * len(ACCOUNTS), f"the total is {sum(balances)}"
    for payer, payee, amount in (write.transfer for write in there if write.transfer):
        expected[payer] -= amount
        expected[payee] += amount
    assert balances == list(expected.values()), "the balances do not match the transfers in the ledgers"

    lost = sorted((write for write in absent if write.acknowledged < math.inf), key=lambda one: one.acknowledged)
    newest = max(there, key=lambda write: write.sent, default=None)
    assert not newest or newest.sent <= at + 0.001, f"{newest} was sent after {at}"
    if lost:
        assert not newest or newest.sent <= lost[0].acknowledged, f"{newest} is there without the earlier {lost[0]}"
        assert slack_s == math.inf or lost[0].acknowledged >= at - slack_s, f"{lost[0]} is missing at {at}"
    return lost
