"""Servers of Redis or Valkey beside a cluster, and the way of their data into the cluster and back."""

import json
import shutil
import subprocess

from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.samples import collections, content, details
from tests.cluster.lib.talk import Client, address, pairs
from tests.cluster.lib.waiting import wait_until

DEBIAN = "redis-check-rdb"  # tests/cluster/lib/redis.c says why the executable has another name.
LATER = 4102444800000  # The year 2100.
STREAMS = ["stream", "emptied", "unused"]


def start_redis(cluster, place, *options, program=DEBIAN):
    """Starts a server whose key is its place, and returns its address."""
    host, port = address(cluster, place)
    words = ["redis-server", "--bind", host, "--port", port, "--save", "", "--protected-mode", "no", *options]
    with open(cluster.dir / f"{place}.log", "ab") as log:
        process = subprocess.Popen(list(map(str, words)), cwd=cluster.dir, stdout=log, executable=program)
    cluster.running[place] = process
    wait_until(lambda: cluster.listens(place) or process.poll() is not None, "the server listens")
    return host, port


class Server(Client):
    """It keeps its data in PLACE.rdb, and loads that file if it exists."""

    def __init__(self, cluster, place, *options, program=DEBIAN):
        self.cluster, self.place, self.path = cluster, place, cluster.dir / f"{place}.rdb"
        options = ["--enable-debug-command", "yes", "--sanitize-dump-payload", "yes", "--dbfilename", self.path.name,
                   "--databases", 20, "--repl-diskless-sync-delay", 0, *options]
        super().__init__(start_redis(cluster, place, *options, program=program))
        self.socket.settimeout(600)
        wait_until(lambda: self("PING") == "PONG", "the server has loaded its file")

    def save(self):
        assert self("SAVE") == "OK"
        return self.path

    def stop(self):
        self.cluster.stop(self.place)
        self.path.unlink(missing_ok=True)


def create(cluster, count=1):
    """Returns a client of the new, empty cluster."""
    cluster.router_settings["databases"] = 20
    cluster.create(count=count)
    torc = Client(address(cluster))
    reply = torc("FLUSHALL")
    assert reply == "OK", reply
    return torc


def admin_words(cluster, *words):
    where = [] if words[0] == "export" else ["--nodes", ",".join(cluster.addresses())]
    return [ADMIN, *map(str, words), *where]


def admin_json(cluster, *words, expect=0):
    done = subprocess.run(admin_words(cluster, *words, "--json"), capture_output=True, text=True,
                          stdin=subprocess.DEVNULL)
    assert done.returncode == expect, done
    return json.loads(done.stdout)


def do(server, commands):
    commands = list(commands)
    for command, reply in zip(commands, server.all(*commands)):
        assert not str(reply).startswith("-"), (command[:3], reply)


def lua(server, count, body):
    reply = server("EVAL", f"local call = redis.call for i = 1, {count} do {body} end", 0)
    assert reply is None, reply


def large_fill(server, count):
    """Makes a collection of each type with `count` elements. All entries of the stream are pending."""
    lua(server, count, """local word = 'element:' .. i * 7919 % 1000003 .. ':' .. i
        call('RPUSH', 'large list', word) call('SADD', 'large set', word) call('HSET', 'large hash', word, i)
        call('ZADD', 'large zset', i % 1000 / 8, word) call('XADD', 'large stream', i .. '-1', 'word', word)""")
    do(server, [["XGROUP", "CREATE", "large stream", "g", 0], ["PEXPIREAT", "large set", LATER]])
    lua(server, count // 10,
        "call('XREADGROUP', 'GROUP', 'g', 'c' .. i % 7, 'COUNT', 10, 'STREAMS', 'large stream', '>')")


def fill(server):
    """Makes keys of all types and encodings, in three databases."""
    do(server, collections())
    large_fill(server, 15000)
    do(server, [["SET", "", "the empty key"], ["SET", "empty", ""], ["SET", "number", -70000],
                ["SET", "\xfftorc\x9e\x1c\xd3\x87\xf6\x05\xb2k", "begins as keys of other databases do"],
                ["SETRANGE", "wide", 3000000, "end"], ["RPUSH", "wide list", "a", 2000000 * "b", "c"],
                ["ZADD", "wide zset", 1, 400000 * "m" + "a", 1, 400000 * "m" + "b", 1, 400000 * "m" + "c"],
                ["XADD", "wide stream", "1-1", "f", 2097146 * "v"], ["PFADD", "visitors", "a", "b"],
                ["PEXPIREAT", "hash small", LATER + 1],
                ["SELECT", 1], ["SET", "string", "another", "PXAT", LATER + 2], ["SADD", "", "member"],
                ["SELECT", 19], ["DEBUG", "POPULATE", 3000], ["SELECT", 0]])


def expiries(client):
    """DEBUG DIGEST covers only whether a key expires."""
    found = {}
    for database in (19, 1, 0):
        assert client("SELECT", database) == "OK"
        keys = client("KEYS", "*")
        found[database] = dict(zip(keys, client.all(*(["PEXPIRETIME", key] for key in keys))))
    return found


def exported(cluster, place, program=DEBIAN, dialect=None):
    """Returns a server that has loaded an export of the cluster. Only some data needs a dialect."""
    backup = cluster.dir / "backup"
    shutil.rmtree(backup, ignore_errors=True)
    keys = admin_json(cluster, "backup", backup)["keys"]
    words = ["export", backup, cluster.dir / f"{place}.rdb"]
    if dialect is not None:
        assert "--for" in admin_json(cluster, *words, expect=2)["error"]
        words += ["--for", dialect]
    assert admin_json(cluster, *words)["keys"] == keys
    return Server(cluster, place, program=program)


def there_and_back(cluster, torc, source, program=DEBIAN):
    """Compares the data in the cluster and in its export with that of the source, which `fill` has filled."""
    told = admin_json(cluster, "import", source.save(), "--yes")
    keyspace = {name[2:]: int(facts.split(",")[0][5:]) for name, facts in
                (line.split(":") for line in source("INFO", "keyspace").split()[2:])}
    assert told["databases"] == keyspace and told["keys"] == told["importable"] == sum(keyspace.values()), told
    assert told["expiring"] == 3 and told["types"]["stream"] == 5 and told["unsupported"] == [], told
    assert expiries(torc) == expiries(source)
    for key in source("KEYS", "*"):
        assert content(torc, key) == content(source, key), key

    # Trees that were built from their leaves take changes as any others do.
    for command in [["LTRIM", "large list", 700, -900], ["LINSERT", "large list", "BEFORE", "no such", "x"],
                    ["LSET", "large list", 5000, 3000 * "x"], ["ZREMRANGEBYSCORE", "large zset", 10, 12],
                    ["ZADD", "large zset", 3.3, "new"], ["ZRANK", "large zset", "element:7919:1"],
                    ["HDEL", "large hash", "element:7919:1"], ["HSET", "large hash", "new", 1],
                    ["SISMEMBER", "large set", "element:15838:2"], ["SREM", "large set", "element:7919:1"],
                    ["ZREM", "wide zset", 400000 * "m" + "b"], ["XADD", "large stream", "99999-1", "a", "b"],
                    ["XGROUP", "CREATE", "large stream", "h", "5-1"], ["XACK", "large stream", "g", "15-1"],
                    ["XGROUP", "DELCONSUMER", "large stream", "g", "c3"], ["XPENDING", "large stream", "g"]]:
        assert torc(*command) == source(*command), command[:2]

    back = exported(cluster, 210, program, "7.0" if program == DEBIAN else "8.8")
    assert back("DEBUG", "DIGEST") == source("DEBUG", "DIGEST") != 40 * "0"
    assert expiries(back) == expiries(source)
    for key in STREAMS:
        assert details(back, key) == details(source, key), key
    groups = [pairs(details(server, "large stream"))["groups"][0] for server in (back, source)]
    assert groups[0] == groups[1]
    back.stop()


def primaries(cluster, torc, program=DEBIAN):
    """Imports the files of a Redis Cluster. Returns them."""
    port, bus = cluster.port, cluster.port - 1
    servers = [Server(cluster, place, "--cluster-enabled", "yes", "--cluster-config-file", f"{place}.conf",
                      "--cluster-port", bus, "--cluster-announce-ip", f"{cluster.net}.{place}", program=program)
               for place in (202, 203, 204)]
    whole = Server(cluster, 205, program=program)
    for i, server in enumerate(servers):
        do(server, [["CLUSTER", "ADDSLOTSRANGE", 5462 * i, min(5462 * i + 5461, 16383)],
                    ["CLUSTER", "SET-CONFIG-EPOCH", i + 1], ["CLUSTER", "MEET", f"{cluster.net}.202", port, bus]])
    wait_until(lambda: all("cluster_state:ok" in server("CLUSTER", "INFO") for server in servers),
               "Redis Cluster is up")
    commands = [command for i in range(200) for command in (
        ["SET", f"s{i}", i, "PXAT", LATER], ["HSET", f"h{i}", "f", i], ["RPUSH", f"l{i}", i, "x"],
        ["ZADD", f"z{i}", i, "m"], ["SADD", f"m{i}", i], ["XADD", f"x{i}", "1-1", "f", i])]
    do(whole, commands)
    files = [cluster.dir / f"primary{i}.rdb" for i in range(3)]
    for server, file in zip(servers, files):
        server.all(*commands)  # It refuses the keys of the others.
        assert 300 < server("DBSIZE") < 500
        shutil.copy(server.save(), file)
    told = admin_json(cluster, "import", *files, "--yes")
    assert told["keys"] == torc("DBSIZE") == 1200 and len(told["files"]) == 3, told
    back = exported(cluster, 210, program)
    assert back("DEBUG", "DIGEST") == whole("DEBUG", "DIGEST")
    for server in (*servers, whole, back):
        server.stop()
    return files
