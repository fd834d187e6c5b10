#!/usr/bin/python3
"""With the setting pop_receipts, an element that a client may not have taken over outlives the client's router."""

import select
import signal
import socket
import subprocess
import threading
import time

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.three_routers import ROUTERS, Cluster
from tests.cluster.lib.waiting import wait_until

HOLD_SECONDS = 3


def pop(cluster, router, queue):
    """Returns a connection that has got the queue's only element, and has sent nothing since."""
    cluster.ordinary(router).rpush(queue, "job")
    connection = redis.Connection(cluster.master_host(router), cluster.port, socket_timeout=60, decode_responses=True)
    connection.send_command("BRPOP", queue, 0)
    assert connection.read_response() == [queue, "job"]
    return connection


def interrupt_after_pop(cluster, router, queue, interrupt):
    """On a busy machine the test may be so slow that the router stops waiting for the client. It then tries again."""
    while True:
        began = time.monotonic()
        connection = pop(cluster, router, queue)
        cluster.running[f"router{router}"].send_signal(signal.SIGSTOP)
        if time.monotonic() - began < HOLD_SECONDS - 1:
            interrupt()
            return connection
        cluster.running[f"router{router}"].send_signal(signal.SIGCONT)


def returned(cluster, router):
    return cluster.ordinary(router).info("torc")["receipt_elements_returned"]


def elements_outlive_their_router(cluster):
    cluster.begin(nodes=1)
    cluster.use_receipts()
    survivor = cluster.ordinary(2)

    # A socket that is closed with an unread reply sends a reset.
    survivor.rpush("unread", "job")
    with socket.create_connection((cluster.master_host(2), cluster.port)) as client:
        client.sendall(b"BRPOP unread 0\r\n")
        assert select.select([client], [], [], 60)[0]
    wait_until(lambda: survivor.llen("unread") == 1, "the unread element is back")

    silent = pop(cluster, 1, "stopped")
    assert cluster.stop("router1", number=signal.SIGTERM) == [0]
    silent.disconnect()

    # The drop shares the commit of the next pop, so it is durable once that pop has its reply.
    taken = pop(cluster, 0, "taken")
    survivor.rpush("taken", "next")
    taken.send_command("BRPOP", "taken", 0)
    assert taken.read_response() == ["taken", "next"]
    interrupt_after_pop(cluster, 0, "killed", lambda: cluster.stop("router0"))
    assert survivor.brpop("killed", 50) == ("killed", "job")
    assert survivor.llen("stopped") == 0 and "job" not in survivor.lrange("taken", 0, -1)
    assert returned(cluster, 2) >= 2


def a_paused_router_loses_nothing(cluster):
    cluster.begin()
    cluster.use_receipts()
    connection = interrupt_after_pop(cluster, 0, "queue", lambda: None)
    wait_until(lambda: cluster.ordinary(1).llen("queue") == 1, "the element is back")
    cluster.running["router0"].send_signal(signal.SIGCONT)
    connection.send_command("PING")
    assert connection.read_response() == "PONG"
    assert cluster.stop("router0", number=signal.SIGTERM) == [0]
    assert cluster.ordinary(1).lrange("queue", 0, -1) == ["job"]
    assert returned(cluster, 1) + returned(cluster, 2) == 1


def a_backup_has_the_receipts(cluster):
    cluster.begin()
    cluster.use_receipts()
    cluster.stop("router1", "router2")
    cluster.ordinary(0).set("plain", 1)
    interrupt_after_pop(cluster, 0, "queue", lambda: cluster.stop("router0"))
    cluster.admin("backup", cluster.dir / "backup", expect=0)
    export = subprocess.run([processes.ADMIN, "export", "backup", "dump.rdb"], cwd=cluster.dir, check=False,
                            capture_output=True, text=True)
    assert export.returncode == 3 and '"queue"' in export.stderr and (cluster.dir / "dump.rdb").exists(), export
    other = Cluster()
    try:
        other.begin(nodes=1)
        other.admin("restore", cluster.dir / "backup", "--missing", "--match", "p*", "--yes", expect=0)
        other.admin("restore", cluster.dir / "backup", "--missing", "--yes", expect=3)
        other.ordinary(0).flushall()
        other.admin("restore", cluster.dir / "backup", "--yes", expect=0)
        other.use_receipts()
        assert other.ordinary(0).brpop("queue", 50) == ("queue", "job")
    finally:
        other.stop(*other.running)


def busy_workers_lose_nothing(cluster):
    """Twelve workers share two queues, on all routers. Each router is killed once while they work at full speed."""
    cluster.begin()
    cluster.use_receipts()
    pushed, done, ends = [], [], threading.Event()

    def repeat(step):
        while not ends.is_set():
            try:
                step()
            except redis.RedisError:
                time.sleep(0.1)

    def work(client):
        if job := client.brpop(["a", "b"], 1):
            done.append(int(job[1]))

    def push(count):
        jobs = range(len(pushed), len(pushed) + count)
        cluster.ordinary(0).pipeline().lpush("a", *jobs[::2]).lpush("b", *jobs[1::2]).execute()
        pushed.extend(jobs)

    clients = [cluster.ordinary(router) for router in ROUTERS for _ in range(4)]
    workers = [threading.Thread(target=repeat, args=[lambda client=client: work(client)]) for client in clients]
    for worker in workers:
        worker.start()
    try:
        for router in ROUTERS:
            push(1000)
            wait_until(lambda: len(done) > len(pushed) - 900, "the workers are busy")
            cluster.stop(f"router{router}")
            cluster.start_numbered(router)
            wait_until(lambda: set(done) == set(pushed), "all jobs are done", 120)
    finally:
        ends.set()
        for worker in workers:
            worker.join()
    print(f"{len(pushed)} jobs, {len(done) - len(pushed)} duplicates")


processes.run(elements_outlive_their_router, a_paused_router_loses_nothing, a_backup_has_the_receipts,
              busy_workers_lose_nothing, kind=Cluster)
