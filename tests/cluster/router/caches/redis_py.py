"""The program of redis-py for libraries.py. A line that is not GET is first written as the key's value."""

import sys

import redis
from redis.cache import CacheConfig

client = redis.Redis(sys.argv[1], int(sys.argv[2]), protocol=3, cache_config=CacheConfig(), decode_responses=True)
for line in sys.stdin:
    if line.strip() != "GET":
        client.set("k", line.strip())
    client.get("k")
    print(client.get("k") or "none", flush=True)
