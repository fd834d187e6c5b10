#!/usr/bin/python3
"""DUMP, RESTORE, backups, `export` and `import` carry the expiries of hash fields.

TORC_REDIS_SERVERS may name newer servers, as for newer.py. They then get and give the same hashes.
"""

import os
import shutil
import struct
import time
from pathlib import Path

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import LATER, Server, admin_json, create, do
from tests.cluster.lib.talk import pairs
from tests.cluster.lib.waiting import wait_until

PROGRAMS = [path for path in os.environ.get("TORC_REDIS_SERVERS", "").split(":") if path]
LARGE = 6000  # So many fields need several portions of an import, and several parts of a backup.
# For each field its value, and its expiry or -1.
HASHES = {"small": {"a": ("1", LATER), "b": ("2", -1), "c": ("", 2**46 - 1)},
          "all": {"a": (99 * "x", LATER + 7), "b": ("2", LATER + 5)},
          "plain": {"a": ("1", -1)},
          "large": {f"field:{i}": (f"{i:040}", LATER + i % 50 if i % 3 else -1) for i in range(LARGE)},
          "large all": {f"field:{i}": ("v", LATER - i % 50) for i in range(LARGE)}}


def fill(server):
    for key, fields in HASHES.items():
        by_expiry = {}
        for name, (value, expiry) in fields.items():
            by_expiry.setdefault(expiry, []).extend((name, value))
        do(server, (["HSETEX", key, *(["PXAT", expiry] if expiry > 0 else []), "FIELDS", len(words) // 2, *words]
                    for expiry, words in by_expiry.items()))


def fields_of(server, key):
    values = pairs(server("HGETALL", key))
    assert server("HLEN", key) == len(values), key
    return dict(zip(values, zip(values.values(), server("HPEXPIRETIME", key, "FIELDS", len(values), *values))))


def assert_filled(server, prefix=""):
    for key, fields in HASHES.items():
        assert fields_of(server, prefix + key) == fields, key


def copy(source, target):
    do(target, [["RESTORE", "copy " + key, 0, source("DUMP", key), "REPLACE"] for key in HASHES])
    assert_filled(target, "copy ")
    assert target("DEL", *("copy " + key for key in HASHES)) == len(HASHES)


def backup_of(cluster):
    backup = cluster.dir / "backup"
    shutil.rmtree(backup, ignore_errors=True)
    return backup, admin_json(cluster, "backup", backup)


def refill(cluster, torc, *words):
    assert torc("FLUSHALL") == "OK"
    return admin_json(cluster, *words, "--yes")


def with_newer_server(cluster, torc, program):
    is_valkey = "valkey" in Path(program).name
    server = Server(cluster, 201, program=program)
    fill(server)
    copy(server, torc)
    assert refill(cluster, torc, "import", server.save())["hashes_with_expiring_fields"] == 4
    assert_filled(torc)
    if is_valkey:
        assert "version or checksum" in server("RESTORE", "copy", 0, torc("DUMP", "small"))
    else:
        copy(torc, server)
    admin_json(cluster, "export", backup_of(cluster)[0], cluster.dir / "210.rdb", "--for",
               "valkey" if is_valkey else "8.8")
    back = Server(cluster, 210, program=program)
    assert_filled(back)
    assert back("DEBUG", "DIGEST") == server("DEBUG", "DIGEST")
    back.stop()
    server.stop()


def all_ways_keep_expiries(cluster):
    torc = create(cluster)
    fill(torc)
    copy(torc, torc)
    old = Server(cluster, 201)
    assert "version or checksum" in old("RESTORE", "small", 0, torc("DUMP", "small"))
    assert old("RESTORE", "plain", 0, torc("DUMP", "plain")) == "OK"
    old.stop()

    backup, told = backup_of(cluster)
    assert (told["format"], told["timed_hashes"]) == (6, 4), told
    for words in ([], ["--missing"]):
        refill(cluster, torc, "restore", backup, *words)
        assert_filled(torc)
        refill(cluster, torc, "restore", backup, *words, "--shift-expiries")
        shifts = {torc("HPEXPIRETIME", key, "FIELDS", 1, name)[0] - HASHES[key][name][1]
                  for key, name in (("small", "a"), ("large", "field:1"))}
        assert len(shifts) == 1 and 0 < shifts.pop() < 600_000
    refill(cluster, torc, "restore", backup)
    file = cluster.dir / "export.rdb"
    for words in ([], ["--for", "7.0"]):
        assert "--for valkey" in admin_json(cluster, "export", backup, file, *words, expect=2)["error"]
        assert not file.exists()
    for server, version in (("8.8", 12), ("valkey", 80)):
        told = admin_json(cluster, "export", backup, file, "--for", server, "--overwrite", "--yes")
        assert told["rdb_version"] == version
        assert admin_json(cluster, "import", file, "--check")["hashes_with_expiring_fields"] == 4
        assert refill(cluster, torc, "import", file)["keys"] == len(HASHES)
        assert_filled(torc)
    for program in PROGRAMS:
        with_newer_server(cluster, torc, program)

    refill(cluster, torc, "restore", "tests/released/backup-5")
    assert fields_of(torc, "small") == HASHES["small"] and fields_of(torc, "all") == HASHES["all"]
    assert fields_of(torc, "pages") == {f"field:{i}": (str(i), LATER + i if i % 2 else -1) for i in range(300)}


def clocks_are_converted(cluster):
    """The shards are an hour ahead. Later the node's clock passes the expiries, and so do restored fields."""
    clock = open(cluster.dir / "clock", "wb", buffering=0)

    def clock_set(error_s):
        os.pwrite(clock.fileno(), struct.pack("q", error_s), 0)

    clock_set(3600)
    cluster.preload("wrong_clock")
    cluster.env["TORC_TEST_CLOCK"] = clock.name
    torc = create(cluster)
    clock_set(0)
    wait_until(lambda: all(f"the clock of shard {shard} is" in cluster.admin("status", "--json")[1]
                           for shard in (1, 2, 3)), "the shards are ahead")
    names = [f"field:{i}" for i in range(LARGE)]
    pairs_of_names = [word for name in names for word in (name, 40 * "v")]
    do(torc, [["HSET", "h", "lasting", 1]] + [["HSETEX", key, "EX", 1000, "FIELDS", LARGE, *pairs_of_names]
                                              for key in ("h", "gone")])

    def assert_ttl(key):
        assert 700 < torc("HTTL", key, "FIELDS", 1, names[7])[0] < 1300

    payload = torc("DUMP", "h")
    assert abs(struct.unpack("<q", payload[1:9].encode("latin-1"))[0] / 1000 - time.time() - 1000) < 300
    assert torc("RESTORE", "copy", 0, payload) == "OK"
    assert_ttl("copy")
    backup, file = backup_of(cluster)[0], cluster.dir / "export.rdb"
    admin_json(cluster, "export", backup, file, "--for", "8.8")
    at = file.read_bytes().index(b"\x18\x04copy") + 6  # The form and the key stand before the first expiry.
    assert abs(struct.unpack_from("<q", file.read_bytes(), at)[0] / 1000 - time.time() - 1000) < 300
    for words in (["restore", backup], ["restore", backup, "--missing"], ["import", file]):
        refill(cluster, torc, *words)
        assert_ttl("h")

    clock_set(7200)
    wait_until(lambda: torc("HLEN", "h") == 1 and torc("EXISTS", "gone", "copy") == 1, "the fields expire")
    for words in (["restore", backup], ["restore", backup, "--missing"], ["import", file]):
        refill(cluster, torc, *words)
        assert torc("HKEYS", "h") == ["lasting"] and torc("EXISTS", "gone") == 0
    assert torc("RESTORE", "copy", 0, payload, "REPLACE") == "OK" and torc("HKEYS", "copy") == ["lasting"]
    cluster.admin("verify", expect=0)


run(all_ways_keep_expiries, clocks_are_converted)
