#!/usr/bin/python3
"""Users that may use only some databases (docs/run/security.md#databases)."""

from tests.cluster.lib.processes import run
from tests.cluster.lib.talk import Client, address, pairs
from tests.cluster.lib.waiting import wait_until

DENIED = "-NOPERM No permissions to access database"


def user(admin, cluster, *rules):
    assert admin("ACL", "SETUSER", "app", "reset", "on", "nopass", *rules) == "OK"
    return Client(address(cluster), "app", "any")


def expect(client, *pairs_of_line_and_reply):
    """Sends all lines as one pipeline, so that no command waits for the reply to an earlier SELECT."""
    lines, replies = zip(*pairs_of_line_and_reply)
    for line, reply, got in zip(lines, replies, client.all(*map(str.split, lines))):
        assert got == reply, (line, got)


def check_commands(admin, cluster):
    app = user(admin, cluster, "~*", "&*", "+@all", "db=1,2")
    expect(app, ("PING", "PONG"), ("PUBLISH c m", 0), ("SPUBLISH c m", 0), *((line, DENIED) for line in (
        "GET k", "DBSIZE", "SCAN 0", "RANDOMKEY", "FLUSHDB", "WATCH k", "EVAL return 0", "SELECT 0", "SELECT 3",
        "MOVE k 1", "COPY k k DB 1", "SWAPDB 0 1", "SWAPDB 1 0")))
    expect(app, ("SELECT 1", "OK"), ("GET k", "one"), ("COPY k c", 1), ("MOVE c 2", 1), ("COPY k d DB 2", 1),
           ("SWAPDB 2 2", "OK"), ("SELECT x", "-ERR value is not an integer or out of range"),
           ("SELECT 256", "-ERR DB index is out of range"), ("COPY k DB DB", "-ERR syntax error"),
           *((line, DENIED) for line in ("MOVE k 0", "COPY k c DB 0", "COPY k c REPLACE DB 0", "COPY k c DB 2 db 0",
                                         "FLUSHALL")))
    assert "access database" in app("EVAL", "redis.call('SELECT', 0) return redis.call('GET', 'k')", 0)
    assert app("EVAL", "redis.pcall('SELECT', 0) return redis.call('GET', 'k')", 0) == "one"


def check_selectors(admin, cluster):
    """Database 0 may be read, and database 1 be written."""
    app = user(admin, cluster, "+select", "+multi", "+exec", "(~* +get +eval +copy db=0)", "(~* +set +copy db=1)")
    denied = "-NOPERM this user has no permissions to run the '{}' command".format
    expect(app, ("COPY k c DB 1", denied("copy")), ("SET s 1", denied("set")),
           ("MULTI", "OK"), ("GET k", "QUEUED"), ("SELECT 1", "QUEUED"), ("SET s 1", "QUEUED"),
           ("EXEC", ["zero", "OK", "OK"]), ("SET s 2", "OK"), ("GET k", denied("get")),
           ("MULTI", "OK"), ("SELECT 0", "QUEUED"), ("EXEC", ["OK"]), ("SET s 3", denied("set")))
    assert "can't run" in app("EVAL", "redis.call('SELECT', 1) return redis.call('GET', 'k')", 0)
    assert app("EVAL", "redis.call('SELECT', 1) return redis.acl_check_cmd('SET', 'k', 1)", 0) == 1


def check_changes(admin, cluster):
    queuer = user(admin, cluster, "~*", "+@all")
    losing, keeping, idle = (Client(address(cluster), "app", "any") for _ in range(3))
    expect(queuer, ("SELECT 1", "OK"), ("MULTI", "OK"), ("SELECT 0", "QUEUED"), ("GET k", "QUEUED"))
    assert keeping("SELECT", 1) == "OK"
    for client in losing, keeping:
        client.send(["BLPOP", "queue", 0])
    wait_until(lambda: "blocked_clients:2" in admin("INFO", "clients"), "both clients block")
    cluster.admin("user", "set", "app", "db=1", "--yes", expect=0)
    assert losing.read() == "CLOSED"
    refusal, value = queuer("EXEC")
    assert refusal.endswith("access the database") and value == "one", (refusal, value)
    expect(idle, ("GET k", DENIED), ("SELECT 1", "OK"), ("RPUSH queue job", 1))
    assert keeping.read() == ["queue", "job"]


def check_replies_of_acl(admin, cluster):
    app = user(admin, cluster, "+@all", "db=2,1", "(+get)")
    assert "resetchannels db=1,2 +@all (resetchannels -@all +get)" in admin("ACL", "LIST")[0]
    described = pairs(admin("ACL", "GETUSER", "app"))
    assert (described["databases"], pairs(described["selectors"][0])["databases"]) == ("db=1,2", "alldbs")
    assert "databases" not in admin("ACL", "GETUSER", "default")
    assert admin("ACL", "SETUSER", "app", "clearselectors") == "OK"
    assert admin("ACL", "DRYRUN", "app", "SELECT", 3).endswith("access database 3")
    expect(app, ("DBSIZE", DENIED), ("SELECT 3", DENIED))
    entries = [pairs(entry) for entry in admin("ACL", "LOG", 2)]
    assert [(entry["reason"], entry["object"]) for entry in entries] == [("database", "3"), ("database", "dbsize")]


def check_tracking(admin, cluster):
    reader, ear = user(admin, cluster, "~*", "+@all", "db=1"), Client(address(cluster))
    assert reader("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", ear("CLIENT", "ID")) == "OK"
    ear("SUBSCRIBE", "__redis__:invalidate")
    named = []
    while "{t}mine" not in named:  # After an invalidation of all keys, no name may follow.
        admin.all(["MULTI"], ["SET", "{t}other", 1], ["SELECT", 1], ["SET", "{t}mine", 1], ["SELECT", 0], ["EXEC"])
        named += ear.read()[2] or []
    assert "{t}other" not in named


def check_backup(admin, cluster):
    before = admin("ACL", "LIST")
    cluster.admin("backup", cluster.dir / "backup", expect=0)
    assert admin("ACL", "SETUSER", "app", "alldbs") == "OK"
    cluster.admin("restore", cluster.dir / "backup", "--overwrite", "--replace-users", "--yes", expect=0)
    assert "db=1" in before[0] and Client(address(cluster))("ACL", "LIST") == before


def a_user_stays_in_its_databases(cluster):
    cluster.settings["insecure"] = True
    cluster.create(count=1, shards=1)
    admin = Client(address(cluster))
    expect(admin, ("SELECT 1", "OK"), ("SET k one", "OK"), ("SELECT 0", "OK"), ("SET k zero", "OK"))
    for check in check_commands, check_selectors, check_changes, check_replies_of_acl, check_tracking, check_backup:
        check(admin, cluster)


run(a_user_stays_in_its_databases)
