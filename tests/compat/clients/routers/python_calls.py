#!/usr/bin/python3
"""The calls of restarts.py with redis-py. The first argument says whether it writes only in `pipelines`."""

import sys

from redis.cluster import ClusterNode, RedisCluster

NODES = [ClusterNode(host, int(port)) for host, port in (address.split(":") for address in sys.argv[2:])]
client = RedisCluster(startup_nodes=NODES, decode_responses=True)


def call(verb, word):
    if verb == "set":
        if sys.argv[1] == "pipelines":
            assert client.pipeline().set(word, 1).incr(word).execute() == [True, 2]
        else:
            client.set(word, 1)
        return []
    where = {"target_nodes": client.get_node_from_key(word)} if verb == "tagged" else {}
    return list(client.scan_iter(word, 1000, **where))


for line in sys.stdin:
    try:
        print("ok", *call(*line.split()), flush=True)
    except Exception as error:  # The library's errors have no common class.
        print("error", repr(error), flush=True)
