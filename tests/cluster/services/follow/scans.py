#!/usr/bin/python3
"""Imports from servers that forbid PSYNC and CONFIG, as hosted ones do."""

import contextlib
import random
import re
import socket
import subprocess
import threading
import time

from tests.cluster.lib.following import (SOURCE, assert_same, finish, follower_lines, follower_start, is_closed,
                                         source_address, source_start, wait_caught_up)
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import DEBIAN, LATER, admin_json, admin_words, create, do, fill, lua
from tests.cluster.lib.samples import collections
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.follow.redis_cluster import FIRST, Source, for_each_server, info

LIBRARY = "#!lua name=moved\nredis.register_function('version', function() return %d end)"
PROVIDER = 202
AGAIN = "must be copied again"
MODULE = r"""
#include <stdint.h>
static void (*save_number)(void *, uint64_t);
static void *(*open_key)(void *, void *, int), *type;
static int (*set_value)(void *, void *, void *), (*reply)(void *, long long);
static void (*close_key)(void *);
static void value_save(void *io, void *value) { save_number(io, 1); }
static void value_free(void *value) {}
static void note_save(void *io, int when) { save_number(io, 0); }
static int note_load(void *io, int version, int when) { return 0; }
static int make(void *context, void **words, int count)
{
    void *key = open_key(context, words[1], 3);
    set_value(key, type, &type);
    close_key(key);
    return reply(context, 1);
}
int RedisModule_OnLoad(void *context, void *words, int count)
{
    int (*find)(const char *, void *) = *(void **)context;
    void (*name)(void *, const char *, int, int), *(*make_type)(void *, const char *, int, void *);
    int (*make_command)(void *, const char *, void *, const char *, int, int, int);
    struct { uint64_t version; void *calls[8]; int when; } methods =
        {2, {0, value_save, 0, 0, 0, value_free, note_load, note_save}, 1};
    find("RedisModule_SetModuleAttribs", &name), find("RedisModule_CreateDataType", &make_type);
    find("RedisModule_CreateCommand", &make_command), find("RedisModule_SaveUnsigned", &save_number);
    find("RedisModule_OpenKey", &open_key), find("RedisModule_CloseKey", &close_key);
    find("RedisModule_ModuleTypeSetValue", &set_value), find("RedisModule_ReplyWithLongLong", &reply);
    name(context, "idle", 1, 1);
    type = make_type(context, "idlenotes", 1, &methods);
    return make_command(context, "idle.make", make, "write", 1, 1, 1);
}"""


def hosted(*forbidden, events=""):
    """The test plays the provider, who has CONFIG under another name."""
    names = ["SYNC", "PSYNC", "REPLCONF", *forbidden]
    return ["--notify-keyspace-events", events, "--rename-command", "CONFIG", "PROVIDER",
            *(word for name in names for word in ("--rename-command", name, ""))]


def log(cluster):
    return (cluster.dir / "follower.log").read_text()


def admin(cluster, *words, expect):
    done = subprocess.run(admin_words(cluster, *words), capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == expect, done
    return done.stdout + done.stderr


class Writer(threading.Thread):
    """Changes keys of all types, also by commands that send no notification."""

    def __init__(self, send, databases=(0,)):
        super().__init__(daemon=True)
        self.send, self.databases, self.rounds, self.stops = send, databases, 0, False
        self.start()

    def run(self):
        draw = random.Random(1).randrange
        while not self.stops:
            n, k = self.rounds, draw(20)
            self.send([["SELECT", self.databases[n % len(self.databases)]], ["INCR", "count"],
                       ["APPEND", f"trail{k}", n], ["RPUSH", f"{{{k}}}list", n, n], ["LPOP", f"{{{draw(20)}}}list"],
                       ["SADD", f"set{k}", n], ["HSET", f"hash{k}", draw(200), n],
                       ["ZINCRBY", f"zset{k}", 0.1, draw(9)],
                       ["DEL", f"set{draw(60)}"], ["RENAME", f"{{{k}}}list", f"{{{k}}}renamed{draw(2)}"],
                       ["SET", f"brief{n}", 1, "PX", draw(1, 200)], ["PEXPIREAT", f"hash{draw(20)}", LATER + n],
                       ["PERSIST", f"hash{draw(20)}"], ["XADD", "jobs", "MAXLEN", 30, "*", "n", n],
                       ["XGROUP", "CREATE", "jobs", "workers", 0],
                       ["XREADGROUP", "GROUP", "workers", f"w{draw(3)}", "COUNT", 1, "STREAMS", "jobs", ">"]])
            self.rounds += 1
            time.sleep(0.01)

    def write_more(self):
        rounds = self.rounds
        wait_until(lambda: self.rounds > rounds + 20, "the writer writes")

    def stop(self):
        self.stops = True
        self.join()


def expiries_await(*servers):
    for server in servers:
        for database in range(2 if "cluster_enabled:0" in server("INFO") else 1):
            wait_until(lambda: server.all(["SELECT", database], ["KEYS", "brief*"])[1] == [], "the brief keys expire")


def written_server(cluster, program, *forbidden):
    torc = create(cluster)
    source = source_start(cluster, *hosted(*forbidden, events="EA"), program=program)
    do(source, collections())
    lua(source, 1500, "call('RPUSH', 'large', string.rep(i, 250))")
    do(source, [["FUNCTION", "LOAD", LIBRARY % 1], ["DEBUG", "POPULATE", 1500],
                ["XADD", "quiet", "1-1", "a", 1], ["XADD", "quiet", "2-1", "a", 2],
                ["XGROUP", "CREATE", "quiet", "g", 0]])
    if program != DEBIAN:
        do(source, [["HSET", "timed", "a", 1, "b", 2], ["HPEXPIREAT", "timed", LATER, "FIELDS", 1, "a"]])
    if dialect_of(source) == "8.8":
        do(source, [["XADD", "released", "1-1", "a", 1], ["XGROUP", "CREATE", "released", "g", 0],
                    ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "released", ">"],
                    ["XNACK", "released", "g", "FAIL", "IDS", 1, "1-1"]])
    client = Client(address(cluster, SOURCE))
    writer = Writer(lambda commands: client.all(*commands), databases=(0, 1))
    writer.write_more()
    follower_start(cluster)
    wait_caught_up(cluster)
    assert "with SCAN" in log(cluster) and "still being written" in admin(cluster, "import", "--finish", expect=1)

    # The deletion is lost with the subscription.
    passes = log(cluster).count(AGAIN)
    assert source.all(["MULTI"], ["CLIENT", "KILL", "TYPE", "pubsub"], ["DEL", "key:7"], ["EXEC"])[-1] == [1, 1]
    wait_until(lambda: log(cluster).count(AGAIN) > passes, "the follower notices the broken subscription")
    wait_caught_up(cluster)
    passes = log(cluster).count(AGAIN)
    writer.write_more()
    writer.stop()
    expiries_await(source)
    wait_caught_up(cluster)
    # Only the first of these sends a notification.
    do(source, [["SELECT", 0], ["XGROUP", "CREATECONSUMER", "quiet", "g", "c"]])
    wait_caught_up(cluster)
    do(source, [["XREADGROUP", "GROUP", "g", "c", "STREAMS", "quiet", ">"], ["XACK", "quiet", "g", "1-1"],
                ["FUNCTION", "LOAD", "REPLACE", LIBRARY % 2]])
    assert is_closed(cluster) and finish(cluster)["sampled"] > 0 and log(cluster).count(AGAIN) == passes, log(cluster)
    keys = assert_same(cluster, source, program, dialect_of(source))
    assert torc("XINFO", "GROUPS", "jobs")[0][:10] == source("XINFO", "GROUPS", "jobs")[0][:10]
    print(f"{writer.rounds} rounds, {keys} keys are the same")


def dialect_of(source):
    facts = info(source)
    return "valkey" if "valkey_version" in facts else "7.0" if facts["redis_version"] < "8" else "8.8"


def with_dump(cluster, program):
    written_server(cluster, program)


def without_dump(cluster, program):
    written_server(cluster, program, "DUMP", "MEMORY")


def stopped_writers(cluster):
    """Without --follow: all types and sizes by their commands, after a kill in the middle."""
    torc = create(cluster)
    source = source_start(cluster, *hosted("DUMP"))
    fill(source)
    words = ["import", source_address(cluster), "--yes"]
    assert "neither --overwrite" in admin(cluster, *words, "--overwrite", expect=2)
    assert admin_json(cluster, *words, "--check")["scans"] and not is_closed(cluster)

    def scans():
        return int(source("INFO", "commandstats").partition("cmdstat_scan:calls=")[2].partition(",")[0] or 0)

    def types():
        return int(source("INFO", "commandstats").partition("cmdstat_type:calls=")[2].partition(",")[0])

    # The fifth SCAN is the third of the last database, and the throttle keeps the import there.
    cluster.running["import"] = subprocess.Popen(admin_words(cluster, *words, "--throttle", "2MiB"))
    wait_until(lambda: scans() >= 5, "the import has copied most keys", 300)
    cluster.stop("import")
    before = types()
    told = admin_json(cluster, *words, "--scan", "--sample", 1)
    assert types() - before < 2000 < told["keys"], (types(), before, told)
    assert_same(cluster, source)
    for key in "stream", "emptied", "unused":
        assert torc("XINFO", "GROUPS", key) == source("XINFO", "GROUPS", key), key
        assert torc("XINFO", "STREAM", key)[6:14] == source("XINFO", "STREAM", key)[6:14], key


def running_writers(cluster):
    """Without --follow, the cluster stays closed until the writers have stopped, with notifications or without."""
    create(cluster)
    source = source_start(cluster, *hosted())
    client = Client(address(cluster, SOURCE))
    writer = Writer(lambda commands: client.all(*commands))
    words = ["import", source_address(cluster), "--yes"]
    for events in "", "KA":
        do(source, [["PROVIDER", "SET", "notify-keyspace-events", events]])
        writer.write_more()
        assert "Stop its writers" in admin(cluster, *words, expect=1) and is_closed(cluster)
    writer.stop()
    expiries_await(source)
    assert "Both sides have" in admin(cluster, *words, expect=0)
    assert_same(cluster, source)


def silent_changes(cluster):
    """The cluster never opens without a change of which no notification has told."""
    create(cluster)
    source = source_start(cluster, *hosted(events="K$g"))
    do(source, [["DEBUG", "POPULATE", 1200], ["HSET", "hash", "f", 0], ["SET", "expires", 1, "PX", 3000]])
    follower_start(cluster)
    for commands, reason in [([["SET", "a", 1], ["HSET", "hash", "f", 1]], "sent no notification"),
                             ([["SET", "a", 2], ["SWAPDB", 0, 3]], "SWAPDB"),
                             ([["PROVIDER", "SET", "notify-keyspace-events", ""], ["SET", "a", 3]], "settings")]:
        wait_caught_up(cluster)
        source.all(["MULTI"], *commands, ["EXEC"])
        wait_until(lambda: reason in log(cluster), "the follower notices the loss")
    wait_caught_up(cluster)
    cluster.stop("follower")
    do(source, [["SET", "a", 4]])
    follower_start(cluster)
    wait_until(lambda: "had no connection" in log(cluster), "the follower notices its absence")

    def has_warned():
        do(source, [["INCR", "count"]])
        return any("sends no keyspace notifications" in str(line.get("trouble")) for line in follower_lines(cluster))

    wait_until(has_warned, "the follower waits for the writers to stop")
    do(source, [["INCR", "count"]])
    finish(cluster, "--pause-writers", "1h", "--yes")
    do(source, [["CLIENT", "UNPAUSE"]])
    assert_same(cluster, source)


def past_expiries(cluster, program):
    """Later servers delete such a key at once, and send a notification of another class than that of SET."""
    torc = create(cluster)
    source = source_start(cluster, *hosted(events="E$"), "--user", "default", *"on nopass ~* &* +@all -memory".split(),
                          program=program)
    do(source, [["SET", "a", 1], ["SET", "b", 1]])
    follower_start(cluster)
    wait_caught_up(cluster)
    source.all(["MULTI"], ["SET", "b", 2], ["SET", "a", 2, "PXAT", 1], ["EXEC"])
    assert finish(cluster)["sampled"] > 0, "the sample needs no MEMORY USAGE"
    assert torc("MGET", "a", "b") == [None, "2"]


class Provider(threading.Thread):
    """Relays to the source, and takes the lines that match `hidden` out of INFO."""

    def __init__(self, cluster, hidden):
        super().__init__(daemon=True)
        self.hidden, self.source = hidden, address(cluster, SOURCE)
        self.listener = socket.create_server(address(cluster, PROVIDER))
        self.start()

    def run(self):
        while True:
            client, server = self.listener.accept()[0], socket.create_connection(self.source)
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for work in self.send_commands, self.send_replies:
                threading.Thread(target=work, args=(client, server), daemon=True).start()

    def send_commands(self, client, server):
        with contextlib.suppress(OSError):
            while data := client.recv(65536):
                server.sendall(data)

    def send_replies(self, client, server):
        with contextlib.suppress(OSError), server.makefile("rb") as replies:
            for line in replies:
                if line.startswith(b"$") and int(line[1:]) >= 0:
                    text = replies.read(int(line[1:]) + 2)[:-2]
                    text = re.sub(rb"(?m)^(%s).*\n" % self.hidden, b"", text) if text.startswith(b"# ") else text
                    line = b"$%d\r\n%s\r\n" % (len(text), text)
                client.sendall(line)


def hidden_counts(cluster):
    """Azure's INFO has no count of changes. That of Upstash has no counts of commands and no role either."""
    torc = create(cluster)
    rights = "on nopass ~* resetchannels +@all".split()
    source = source_start(cluster, *hosted(events="EA"), "--user", "default", *rights)
    do(source, [["DEBUG", "POPULATE", 50], ["FUNCTION", "LOAD", LIBRARY % 1]])
    provider = Provider(cluster, b"rdb_|master_repl|number_of_|cmdstat_|role")
    words = ["import", source_address(cluster, PROVIDER), "--yes"]
    assert "--trial" in admin(cluster, *words, expect=2) and not is_closed(cluster)
    assert "has 50 keys" in admin(cluster, *words, "--trial", expect=0)
    wait_until(lambda: torc("FLUSHALL") == "OK", "the cluster is open")
    assert torc("FCALL", "version", 0) == 1

    provider.hidden = b"rdb_|master_repl|number_of_"
    follower_start(cluster, place=PROVIDER)
    wait_until(lambda: "+psubscribe allchannels" in log(cluster), "the follower names the missing right")
    wait_caught_up(cluster)
    cluster.stop("follower")
    do(source, [["SET", "key:7", "new"], ["ACL", "SETUSER", "default", "allchannels"]])
    follower_start(cluster, place=PROVIDER)
    wait_until(lambda: "had no connection" in log(cluster), "the follower notices its absence")
    wait_caught_up(cluster)
    client = Client(address(cluster, SOURCE))
    writer = Writer(lambda commands: client("INCR", "count"))
    writer.write_more()
    assert "still being written" in admin(cluster, "import", "--finish", expect=1)
    writer.stop()
    finish(cluster)
    wait_until(lambda: not is_closed(cluster), "the cluster is open")
    assert torc("MGET", "key:7", "count") == ["new", str(writer.rounds)]


def an_interrupted_trial(cluster):
    """A trial ignores writes behind its cursor, so the real import must not continue it."""
    create(cluster)
    source = source_start(cluster, *hosted())
    do(source, [["DEBUG", "POPULATE", 6000]])

    def scans_await(more):
        def scans():
            return int(source("INFO", "commandstats").partition("cmdstat_scan:calls=")[2].partition(",")[0] or 0)
        goal = scans() + more
        wait_until(lambda: scans() >= goal, "the trial reads on")

    words = ["import", source_address(cluster), "--yes"]
    cluster.running["import"] = subprocess.Popen(admin_words(cluster, *words, "--trial", "--throttle", "64KiB"))
    scans_await(2)
    lua(source, 5999, "call('SET', 'key:' .. i, 'new')")
    scans_await(2)
    cluster.stop("import")
    admin(cluster, *words, expect=0)
    assert_same(cluster, source)


def a_module(cluster):
    """Its notes are passed over, and its keys must be excluded, with PSYNC and without."""
    torc = create(cluster)
    subprocess.run(["cc", "-shared", "-fPIC", "-w", "-x", "c", "-o", cluster.dir / "idle.so", "-"],
                   input=MODULE.encode(), check=True)
    source = source_start(cluster, "--loadmodule", cluster.dir / "idle.so")
    do(source, [["SET", "plain", 1], ["idle.make", "odd"], ["CONFIG", "RESETSTAT"]])
    told = admin_json(cluster, "import", source.save(), "--check", expect=2)
    assert told["module_notes"] == 1 and [one["kind"] for one in told["unsupported"]] == ["module_value"], told
    words = ["import", source_address(cluster), "--scan", "--yes"]
    assert '"odd" in database 0 has a type that torc lacks' in admin(cluster, *words, expect=1) and is_closed(cluster)
    assert admin_json(cluster, *words, "--exclude", "odd")["excluded"]["count"] == 1
    wait_until(lambda: torc("FLUSHALL") == "OK", "the cluster is open")
    follower_start(cluster, "--exclude", "odd")
    wait_caught_up(cluster)
    assert finish(cluster)["keys"] == 1


def a_redis_cluster(cluster):
    """Its own replica needs PSYNC, so only the user of the import lacks it."""
    create(cluster, count=3)
    rights = "on nopass ~* &* +@all -psync -sync -config"
    source = Source(cluster, options=["--notify-keyspace-events", "KEA", "--user", "mover", *rights.split()])
    replica = source.add_replica(1)
    source.write(["SET", f"key{i}", i] for i in range(3000))
    clients = [Client(address(cluster, server.place)) for server in (*source.primaries, replica)]
    lock = threading.Lock()

    def send(commands):
        with lock:
            for client in clients:
                client.all(*commands)

    def start():
        words = ["import", source_address(cluster, FIRST).replace("//", "//mover@"), "--follow", "--scan", "--yes"]
        with open(cluster.dir / "follower.log", "ab") as errors, open(cluster.dir / "lines", "wb") as lines:
            cluster.running["follower"] = subprocess.Popen(admin_words(cluster, *words, "--json"), stdout=lines,
                                                           stderr=errors, env={"TORC_SOURCE_PASSWORD": "any"})

    writer = Writer(send)
    start()
    wait_caught_up(cluster)
    with lock:
        del clients[1]
        source.fail_over(1, replica)
    wait_until(lambda: AGAIN in log(cluster), "the follower finds the new primary")
    cluster.stop(2)
    writer.write_more()
    cluster.start(2, 2)
    wait_caught_up(cluster)
    do(source.primaries[2], [["FLUSHALL"]])
    writer.write_more()
    writer.stop()
    expiries_await(*source.primaries)
    (cluster.dir / "password").write_text("any")
    finish(cluster, "--source-password-file", cluster.dir / "password")
    print(f"{writer.rounds} rounds, {source.assert_same()} keys are the same")


run(*for_each_server(with_dump, without_dump, past_expiries), stopped_writers, running_writers, silent_changes,
    hidden_counts, an_interrupted_trial, a_module, a_redis_cluster)
