"""The operator's tools read keys that transactions over several shards keep locking."""

from tests.cluster.lib.running import admin, connect, repeating

KEYS = {f"key:{i}": i for i in range(12)}

connect().mset(KEYS)
with repeating(*[lambda client: client.mset(KEYS)] * 4):
    for i in range(20):
        admin("key", f"key:{i % len(KEYS)}")
    admin("verify")
