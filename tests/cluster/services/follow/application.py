#!/usr/bin/python3
"""An application with redis-py's cluster client moves from a Redis Cluster, and works through a rolling restart."""

import logging
import signal
import threading
import time

import redis
from redis.cluster import ClusterNode, RedisCluster

from tests.cluster.lib.following import finish, follower_start, wait_caught_up
from tests.cluster.lib.processes import run
from tests.cluster.lib.talk import address
from tests.cluster.lib.three_routers import ROUTERS, Cluster
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.follow.redis_cluster import FIRST, Source

CUSTOMERS = 30
# A client may repeat a command after a lost connection, so an order counts only once.
BOOK = """if redis.call('SADD', KEYS[1], ARGV[1]) == 1 then
    redis.call('RPUSH', KEYS[2], ARGV[1]) redis.call('HINCRBY', KEYS[3], 'sum', ARGV[1]) end"""


class Client(RedisCluster):
    def __deepcopy__(self, memo):
        """redis-py 4.3.4 copies itself by mistake when it reconnects to a startup node, and fails on its own lock.

        Without this method the client stalls until its first startup node is back, also on a Redis Cluster.
        """
        return self


def keys_of(customer):
    return [f"{{{customer}}}:{name}" for name in ("orders", "history", "account")]


class Shop(threading.Thread):
    """Books one order after the other with one client, and repeats an order until it is acknowledged."""

    def __init__(self, client, booked=0):
        super().__init__(daemon=True)
        self.client, self.booked, self.stops, self.longest = client, booked, False, 0.0
        self.start()

    def run(self):
        last = time.monotonic()
        while not self.stops:
            try:
                self.client.eval(BOOK, 3, *keys_of(self.booked % CUSTOMERS), self.booked)
                self.client.set(f"receipt:{self.booked}", self.booked, ex=86400)
                self.booked += 1
                self.longest, last = max(self.longest, time.monotonic() - last), time.monotonic()
            except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
                print(repr(error))
            time.sleep(0.01)

    def work(self):
        goal = self.booked + 3 * CUSTOMERS
        wait_until(lambda: self.booked >= goal or not self.is_alive(), "the shop books orders")
        assert self.is_alive()

    def close(self):
        self.work()
        self.stops = True
        self.join()


def moves_in(cluster):
    cluster.begin()
    cluster.client().flushall()
    source = Source(cluster)
    shop = Shop(Client(*address(cluster, FIRST)))
    shop.work()
    follower_start(cluster, place=FIRST)
    wait_until(lambda: (cluster.status()["import"] or {}).get("phase") == "applying", "the cluster has the snapshots")
    shop.close()
    wait_caught_up(cluster)
    assert finish(cluster)["keys"] == source.assert_same() == shop.booked + 3 * CUSTOMERS
    for server in source.nodes:
        server.stop()

    routers = [ClusterNode(cluster.host(router), cluster.port) for router in ROUTERS]
    shop = Shop(Client(startup_nodes=routers, **cluster.options), shop.booked)
    for router in ROUTERS:
        shop.work()
        cluster.stop(f"router{router}", number=signal.SIGTERM)
        shop.work()
        cluster.start_numbered(router)
        cluster.wait_listed(*ROUTERS)
    shop.close()
    print(f"{shop.booked} orders, the longest pause {shop.longest:.1f} s")
    for customer in range(CUSTOMERS):
        orders, (_, history, account) = range(customer, shop.booked, CUSTOMERS), keys_of(customer)
        assert shop.client.lrange(history, 0, -1) == list(map(str, orders))
        assert shop.client.hget(account, "sum") == str(sum(orders))
    assert len(set(shop.client.scan_iter("receipt:*", count=1000))) == shop.booked


logging.disable()  # redis-py logs a traceback for each MOVED.
run(moves_in, kind=Cluster)
