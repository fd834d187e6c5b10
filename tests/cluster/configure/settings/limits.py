"""`torc-admin limits` changes the limits of a serving cluster, and the largest ones work everywhere."""

import os

import redis

from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.running import DIR, admin, admin_json, connect
from tests.cluster.lib.waiting import wait_until

KIB, MIB = 1 << 10, 1 << 20
client = connect()


def error_of(call):
    try:
        call()
    except redis.ResponseError as error:
        return str(error)
    return ""


assert admin_json("limits") == {"key_size_max": 4 * KIB, "value_size_max": 8 * MIB, "request_size_max": 9 * MIB,
                                "string_size_max": 512 * MIB}
for words in (["--value-size-max", "15MiB"], ["--key-size-max", "big"], ["--request-size-max", "8MiB"],
              ["--string-size-max", "513MiB"]):
    assert admin("limits", *words, "--yes", check=False).returncode == 2, words

assert admin_json("limits", "--string-size-max", "1KiB", "--yes")["string_size_max"] == 8 * MIB

# This entry is refused under these limits. Replicas that are built later have to refuse it too.
client.set("grown", "x")
assert "value_size_max" in error_of(lambda: client.setrange("grown", 10 * MIB, "x"))

assert admin_json("limits", "--value-size-max", "14MiB", "--key-size-max", "32KiB", "--yes") == {
    "key_size_max": 32 * KIB, "value_size_max": 14 * MIB, "request_size_max": 15 * MIB, "string_size_max": 14 * MIB}
key, value = b"k" * (32 * KIB), os.urandom(14 * MIB)
wait_until(lambda: error_of(lambda: client.set(key, "x")) == "", "the router has the new limits", 30)
client.mset({key: value, **{f"small{i}": "s" * (40 * KIB) for i in range(20)}})
assert client.getset(key, value) == value
assert "key_size_max is 32768" in error_of(lambda: client.set(key + b"k", "x"))
assert "value_size_max" in error_of(lambda: client.append(key, "x"))
client.set(b"e" * (32 * KIB), "x", px=1)

shard = str(admin_json("key", "grown")["group"])
admin("replica", "replace", shard, "2", "--yes")
if IS_LONG:  # Further copies of the largest key and value.
    admin("shard", "add", "--yes")
    admin("rebalance", "--yes", "--throttle", "off", *(f"--weight={old}=0" for old in (1, 2, 3)))
    admin("replica", "replace", "4", "3", "--yes")
    admin("backup", f"{DIR}-backup")
    client.flushall()
    admin("restore", f"{DIR}-backup", "--yes")
assert client.get(key) == value and client.dbsize() == 22
assert client.setrange("grown", 10 * MIB, "x") == 10 * MIB + 1

# Commands would treat a longer key as missing, so the limit cannot fall below a stored name, in any database.
refusal = admin("limits", "--key-size-max", "64", "--yes", check=False)
assert refusal.returncode == 1 and "32,768 bytes" in refusal.stderr, refusal
assert client.get(key) == value and client.move(key, 5)
assert "database 5" in admin("limits", "--key-size-max", "64", "--dry-run", check=False).stderr
client.pipeline().select(5).delete(key).select(0).set("k" * 64, "x").execute()

# Lower limits delete nothing.
admin("limits", "--value-size-max", "1KiB", "--key-size-max", "64", "--request-size-max", "2MiB", "--yes")
wait_until(lambda: "value_size_max is 1024" in error_of(lambda: client.set("a", "x" * 1025)), "the router has them", 30)
assert "value_size_max" in error_of(lambda: client.append("small1", "x"))
assert client.get("small1") == b"s" * (40 * KIB) and client.get("k" * 64) == b"x"
assert error_of(lambda: client.get("grown")) != ""
for large in ("small1", "grown"):  # An answer has room for the first one only.
    for command in ("RENAME", "COPY"):
        assert "value_size_max" in error_of(lambda: client.execute_command(command, large, "other"))
assert client.exists("small1", "grown", "other") == 2
assert client.eval("return redis.call('EXPIRE', ARGV[1], 3600)", 0, "grown") == 1  # It writes no value.
client.swapdb(1, 2)
admin("limits", "--value-size-max", "14MiB", "--key-size-max", "32KiB", "--yes")
wait_until(lambda: error_of(lambda: client.get("grown")) == "", "the large value is back", 30)
admin("verify")
