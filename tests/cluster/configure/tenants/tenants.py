"""An operator finds the database, the user and the keys that fill a cluster, and limits them."""

import time

import redis

from tests.cluster.lib.running import DIR, admin, admin_json, connect
from tests.cluster.lib.waiting import wait_until

MIB = 1 << 20
plain = connect()
plain.execute_command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all", "connections=2")
shop = connect(db=3, username="shop", password="secret")
shop.mset({f"cart:{i}": "x" * 500 for i in range(4000)})
shop.hset(b"log/\x1b\xff", mapping={i: "y" * 1000 for i in range(1000)})
plain.mset({f"user:{i}:name": "z" for i in range(2000)})


def stored(database):
    return {row["database"]: row for row in admin_json("usage")["databases"]}.get(database, {"bytes": 0})


def error_of(call):
    try:
        call()
    except redis.RedisError as error:
        return str(error)
    return None


# ---- Who uses what
wait_until(lambda: 2.9 * MIB < stored(3)["bytes"] < 3.3 * MIB, "usage shows the database", 30)
wait_until(lambda: [row["clients"] for row in admin_json("usage")["users"] if row["user"] == "shop"] == [1],
           "usage shows the user", 30)

largest = admin_json("largest", "--time", "1m")
first = largest["keys"][0]
assert not largest["sampled"] and largest["read_keys"] == 6001, largest
assert (first["key"], first["database"], first["type"]) == (r"log/\x1b\xff", 3, "hash"), first
assert first["bytes"] > 1000000, first
assert [(row["prefix"], row["database"], row["keys"]) for row in largest["prefixes"]] == [
    ("cart:", 3, 4000), ("log/", 3, 1), ("user:", 0, 2000)], largest
text = admin("largest", "--database", "0", "--time", "1m").stdout
assert '2,000   0  "user:"' in text and "cart" not in text and "sample" not in text, text
assert "This is a sample" in admin("largest", "--time", "1ms").stdout

# ---- A quota
assert "cannot SELECT database 16" in admin("quota", "set", "16", "1GiB").stderr
assert "Database 4 has no keys" in admin("quota", "set", "4", "1GiB").stderr
assert admin_json("quota", "set", "4", "1GiB")["done"]
admin("backup", f"{DIR}/backup")
shop.set("cart:1", "oops")
shop.delete("cart:2")
assert "no keys" not in admin("quota", "set", "3", "2MiB", "--yes").stderr
wait_until(lambda: "database 3 has reached its quota of 2.0 MiB" in (error_of(lambda: shop.set("more", 1)) or ""),
           "the quota holds", 30)
assert stored(3)["full"] and shop.get("cart:1") and plain.set("other", 1)
assert "quota" in admin("status").stdout
done = admin("restore", f"{DIR}/backup", "--replace", "--match", "cart:?", "--yes").stdout
assert "quota of 2.0 MiB" in done and "quota set 3" in done and shop.mget("cart:1", "cart:2") == [b"x" * 500] * 2, done
shop.delete(*(f"cart:{i}" for i in range(4000)))
wait_until(lambda: error_of(lambda: shop.set("more", 1)) is None, "the database opens again", 30)

# ---- Limits of a user
second = connect(db=3, username="shop", password="secret")
assert second.ping()
assert "max number of clients" in error_of(lambda: connect(username="shop", password="secret").ping())
plain.execute_command("ACL", "SETUSER", "shop", "commands/s=200")
began = time.monotonic()
pipeline = shop.pipeline(transaction=False)
for _ in range(300):
    pipeline.get("more")
assert pipeline.execute() == [b"1"] * 300
assert time.monotonic() - began > 1, "the user was not slowed down"
