#!/usr/bin/python3
"""Rights to keys that a command does not name: those of BCAST tracking, and those of the patterns of SORT."""

from tests.cluster.lib.processes import run
from tests.cluster.lib.talk import Client, address


def user(admin, cluster, *rules):
    assert admin("ACL", "SETUSER", "app", "reset", "on", "nopass", *rules) == "OK"
    return Client(address(cluster), "app", "any")


def hears(admin, cluster, rules):
    """Whether a user with these rules hears of app:{k}. The same write changes a key that the user may read."""
    reader = user(admin, cluster, "(+client)", "(+get ~app:{k}mark)", *rules)
    ear = Client(address(cluster))
    assert reader("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "app:", "REDIRECT", ear("CLIENT", "ID")) == "OK"
    ear("SUBSCRIBE", "__redis__:invalidate")
    named = []
    while "app:{k}mark" not in named:  # After an invalidation of all keys, no name may follow.
        assert admin("MSET", "app:{k}", 1, "app:{k}mark", 1) == "OK"
        named = ear.read()[2] or []
    assert reader("CLIENT", "TRACKING", "OFF") == "OK"
    return "app:{k}" in named


def every_reader_hears_of_a_change(cluster):
    cluster.settings["insecure"] = True
    cluster.create(count=1, shards=1)
    admin = Client(address(cluster))
    for rule in ("+mget", "+hmget", "+@stream", "+zunion", "+getdel", "+bitfield", "+sunionstore", "+get|app:{k}"):
        assert hears(admin, cluster, ["~app:*", rule]), rule
    assert hears(admin, cluster, ["%W~app:*", "+strlen"])
    for rules in (["~app:*", "+del", "+eval", "+spublish"], ["%W~app:*", "+get"], ["~app:*", "(+get ~other)"]):
        assert not hears(admin, cluster, rules), rules


def one_selector_allows_all_of_a_sort(cluster):
    cluster.settings["insecure"] = True
    cluster.create(count=1, shards=1)
    admin = Client(address(cluster))
    assert admin.all(["SET", "private:1", 7], ["RPUSH", "public:ids", 1]) == ["OK", 1]
    app = user(admin, cluster, "(+sort %R~*)", "(+sort +eval +multi +exec ~public:*)")
    assert app("SORT", "public:ids", "GET", "private:*") == ["7"]
    assert app("SORT", "public:ids", "BY", "nosort", "STORE", "public:copy") == 1
    for option in ("GET", "BY"):
        words = ["SORT", "public:ids", option, "private:*", "STORE", "public:copy"]
        for reply in (app(*words), app.all(["MULTI"], words, ["EXEC"])[2][0],
                      app("EVAL", "return redis.pcall(unpack(ARGV))", 0, *words)):
            assert f"{option} option of SORT denied" in str(reply), reply
    assert admin("LRANGE", "public:copy", 0, -1) == ["1"]
    app = user(admin, cluster, "+sort|public:ids", "%R~*", "%W~public:*")
    assert app("SORT", "public:ids", "GET", "private:*", "STORE", "public:copy") == 1


run(every_reader_hears_of_a_change, one_selector_allows_all_of_a_sort)
