#!/usr/bin/python3
"""Users on real nodes and routers."""

import json
import re
import shutil
import signal

from tests.cluster.lib.processes import ROUTER, if_long, run
from tests.cluster.lib.talk import Client, add_router, address, pairs
from tests.cluster.lib.waiting import wait_until

SECRET = "s3cret-word"


def set_password(cluster, name, *rules):
    (cluster.dir / "password").write_text(SECRET + "\n")
    cluster.admin("user", "set", name, *rules, "--password-file", cluster.dir / "password", "--yes", expect=0)


def users_of(cluster):
    listed = json.loads(cluster.admin("user", "list", "--json", expect=0)[1])
    return {user["name"]: user["rules"] for user in listed["users"]}


def wait_for_login(at, *login):
    wait_until(lambda: Client(at)("AUTH", *login) == "OK", f"{login[0]} can log in")
    return Client(at, *login)


def check_passwords(cluster, first, second):
    admin = Client(first)
    assert admin("CONFIG", "SET", "slowlog-log-slower-than", 0) == "OK"
    assert Client(second)("GET", "a") is None
    assert admin("CONFIG", "SET", "requirepass", SECRET) == "OK"
    assert Client(first)("GET", "a").startswith("-NOAUTH")
    assert Client(second)("GET", "a").startswith("-NOAUTH")
    client = Client(second)
    assert client("HELLO", 2).startswith("-NOAUTH") and client("AUTH", SECRET + "x").startswith("-WRONGPASS")
    assert client("AUTH", SECRET, "x").startswith("-WRONGPASS")  # The password in the place of the name.
    assert pairs(client("HELLO", 2, "AUTH", "default", SECRET))["proto"] == 2
    assert client("SET", "a", "x" * 20000) == "OK"
    assert client.all(["MULTI"], ["AUTH", SECRET], ["RESET"], ["PING"])[1:] == [
        "-ERR Command not allowed inside a transaction", "RESET", "-NOAUTH Authentication required."]
    assert client(*"a" * 11) == "-ERR Protocol error: unauthenticated multibulk length"

    for words in (["ACL", "SETUSER", "u", ">" + SECRET], ["CONFIG", "SET", "requirepass", SECRET]):
        assert admin.all(["MULTI"], words, ["EXEC"])[2].startswith("-EXECABORT") and admin(*words) == "OK"
    admin.all(["AUTH", SECRET], ["AUTH", "a", "b", SECRET], ["HELLO", 2, "AUTH", "default", SECRET])
    shown = str(admin.all(["SLOWLOG", "GET", 100], ["CONFIG", "GET", "*"], ["ACL", "LIST"], ["INFO"]))
    assert "requirepass" in shown and SECRET not in shown
    assert len({admin("ACL", "GENPASS") for _ in range(3)}) == 3
    wait_until(cluster.is_healthy, "users without keys leave the cluster healthy")
    return admin


def check_live_clients(admin, second):
    assert admin("ACL", "SETUSER", "news", "on", "nopass", "&a", "&b", "+@all") == "OK"
    keeps, loses = wait_for_login(second, "news", ""), Client(second, "news", "")
    assert keeps("SUBSCRIBE", "a")[2] == 1 and loses("SUBSCRIBE", "b")[2] == 1
    assert admin("ACL", "SETUSER", "news", "resetchannels", "&a") == "OK"
    assert loses.read() == "CLOSED" and keeps("PING") == ["pong", ""]
    assert admin("ACL", "DELUSER", "news", "news", "nobody") == 1 and keeps.read() == "CLOSED"


def check_one_commit(cluster, admin, first):
    """The router is stopped while two users send, so it takes their scripts in one turn."""
    assert admin.all(["ACL", "SETUSER", "one", "on", "nopass", "+@all", "~shared", "~one"],
                     ["ACL", "SETUSER", "two", "on", "nopass", "+@all", "~shared", "~two"],
                     ["MSET", "one", "of one", "two", "of two"]) == ["OK"] * 3
    script = "redis.call('INCR', KEYS[1]); return {redis.pcall('GET', 'one'), redis.pcall('APPEND', 'two', '')}"
    one, two = Client(first, "one", ""), Client(first, "two", "")

    def share_a_batch():
        before = int(admin("INFO").split("transaction_batches:")[1].split()[0])
        cluster.running["router"].send_signal(signal.SIGSTOP)
        for client in (one, two):
            client.send(["EVAL", script, 1, "shared"])
        cluster.running["router"].send_signal(signal.SIGCONT)
        of_one, of_two = one.read(), two.read()
        assert of_one[0] == "of one" and "can't access" in of_one[1], of_one
        assert "can't access" in of_two[0] and of_two[1] == len("of two"), of_two
        return int(admin("INFO").split("transaction_batches:")[1].split()[0]) == before + 1

    wait_until(share_a_batch, "two users share a batch")
    assert one.all(["MULTI"], ["GET", "one"], ["SET", "shared", 0]) == ["OK", "QUEUED", "QUEUED"]
    assert admin("ACL", "SETUSER", "one", "resetkeys", "~shared") == "OK"
    denied, done = one("EXEC")
    assert denied.startswith("-NOPERM") and done == "OK"


def check_concurrent_changes(admin, second):
    other = Client(second, SECRET)
    for client, letter in ((admin, "a"), (other, "b")):
        client.send(*(["ACL", "SETUSER", "both", f"~{letter}{i}"] for i in range(10)))
    replies = [client.read() for client in (admin, other) for _ in range(10)]
    stored = {f"~{'ab'[at // 10]}{at % 10}" for at, reply in enumerate(replies) if reply == "OK"}
    assert len(stored) > 10, replies  # On a slow machine some may time out.
    wait_until(lambda: stored <= set(pairs(admin("ACL", "GETUSER", "both"))["keys"].split()), "no change is lost")


def check_audit(cluster):
    cluster.wait_logged("router", r'event=audit_command .* user=default what=acl\|setuser object=news outcome=ok')
    cluster.wait_logged("router", r'event=audit_denied .* user=one what=append object=two outcome=key_denied')
    cluster.wait_logged("audit", r'event=audit_login .* from=127\S+ user=news what=login outcome=ok')
    cluster.wait_logged("audit", r'event=audit_denied .* user=news what=close outcome=channel_lost')
    for _ in range(30):
        Client(address(cluster, 201), "two", "")
    wait_until(lambda: cluster.log("audit").count("user=two what=login") == 30, "the file has no rate limit")
    assert (cluster.dir / "audit.log").stat().st_mode & 0o777 == 0o600
    assert all(SECRET not in log.read_text() for log in cluster.dir.glob("*.log"))
    cluster.launch("third", ROUTER, {"cluster": cluster.id, "seeds": [cluster.at(1)], "audit.file": str(cluster.dir)},
                   None)
    cluster.wait_logged("third", "event=no_audit_file")
    cluster.expect_exit("third", 1)


def check_stalled_router(cluster, admin, second):
    """The reply waits for the end of the router's lease. The router then asks the nodes before it runs a command."""
    assert admin("ACL", "SETUSER", "shop", "on", ">old", "~*", "&*", "+@all") == "OK"
    writer, waiter, stranger = Client(second, "shop", "old"), Client(second, "shop", "old"), Client(second)
    waiter.send(["BLPOP", "jobs", 0])
    wait_until(lambda: "blocked_clients:1" in writer("INFO", "clients"), "the client is blocked")
    cluster.running[201].send_signal(signal.SIGSTOP)
    assert admin.all(["ACL", "SETUSER", "shop", "<old", ">new", "-@write"], ["RPUSH", "jobs", "a"]) == ["OK", 1]
    writer.send(["SET", "late", 1])
    stranger.send(["AUTH", "shop", "old"])
    cluster.running[201].send_signal(signal.SIGCONT)
    assert writer.read().startswith("-NOPERM") and stranger.read().startswith("-WRONGPASS")
    assert waiter.read() == "CLOSED" and admin("LLEN", "jobs") == 1


def check_start_without_group_0(cluster):
    """A stranger writes to a router that has no map yet. Then a single node of three returns, with an old map."""
    wait_until(lambda: b"last" in (cluster.dir / "data1/access").read_bytes(), "node 1 has stored the last user")
    cluster.stop(1, 2, 3, "router", 201)
    at = add_router(cluster, 202, {"request_timeout_ms": 30000})
    stranger, member = Client(at), Client(at)
    assert stranger("PING") == "PONG"
    stranger.send(["SET", "one", "of a stranger"], ["CONFIG", "GET", "id"])
    member.send(["AUTH", "two", ""], ["ACL", "WHOAMI"])
    wait_until(lambda: "inflight:1\r" in Client(at)("INFO", "torc"), "the write waits for a map")
    cluster.start(1, 1)
    assert stranger.read().startswith("-LOADING") and stranger.read().startswith("-NOAUTH")
    assert [member.read(), member.read()] == ["OK", "two"]
    impatient = wait_for_login(add_router(cluster, 203, {"request_timeout_ms": 500}), SECRET)
    assert impatient("ACL", "SETUSER", "late").startswith(("-TIMEOUT", "-UNKNOWN"))
    cluster.start(2, 2)
    assert Client(at, SECRET).all(["GET", "one"], ["ACL", "SETUSER", "late"]) == ["of one", "OK"]


def all_routers_have_the_users(cluster):
    cluster.settings["insecure"] = True
    cluster.router_settings["request_timeout_ms"] = 30000
    cluster.create()
    first, second = address(cluster), add_router(cluster, 201, {"audit.file": str(cluster.dir / "audit.log")})
    admin = check_passwords(cluster, first, second)
    cluster.wait_logged("router", "what=config.set object=default")
    check_live_clients(admin, second)
    check_one_commit(cluster, admin, first)
    check_concurrent_changes(admin, second)
    check_stalled_router(cluster, admin, second)
    check_audit(cluster)
    assert admin("ACL", "SETUSER", "last") == "OK"
    check_start_without_group_0(cluster)


def check_the_tool(cluster):
    file = cluster.dir / "users.acl"
    for words in (["set", "u", ">" + SECRET], ["set", "u", "+nosuch"], ["set", "a b"], ["delete", "default"],
                  ["load", file], ["set", "u", "--password-file", "/dev/null"]):
        assert SECRET not in cluster.admin("user", *words, expect=2)[1]
    set_password(cluster, "default")
    for words in (["set", "shpo", "nocommands"], ["set", "shpo", "on", "nopass", "~*"], ["delete", "shpo"],
                  ["set", "shpo", "--password-file", cluster.dir / "password"]):
        assert "no such user" in cluster.admin("user", *words, expect=1)[1]
    cluster.admin("user", "delete", "shpo", "--if-exists", expect=0)
    set_password(cluster, "old", "on", "+ping")
    set_password(cluster, "shop", "on", "+ping")
    old, shop = (wait_for_login(address(cluster), name, SECRET) for name in ("old", "shop"))
    file.write_text(f"user shop on >{SECRET} ~shop:* +@all -@dangerous -hset\nuser shop off\n")
    assert "line 2" in cluster.admin("user", "load", file, "--yes", expect=2)[1]
    file.write_text(file.read_text().replace("shop off", "spare off"))
    cluster.admin("user", "load", file, "--yes", expect=0)
    assert old.read() == "CLOSED" and shop("SET", "shop:1", "kept") == "OK" and shop("KEYS", "*").startswith("-NOPERM")
    cluster.admin("user", "delete", "spare", "--yes", expect=0)
    assert list(users_of(cluster)) == ["default", "shop"] and "nopass" not in users_of(cluster)["default"]


def users_need_keys(cluster):
    """A cluster that has users from before still serves them."""
    cluster.settings["insecure"] = True
    cluster.create(count=1, shards=1)
    set_password(cluster, "shop", "on", "+ping")
    cluster.admin("backup", cluster.dir / "backup", expect=0)
    cluster.stop(1, number=signal.SIGTERM)
    del cluster.settings["insecure"]
    cluster.start(1, 1)
    cluster.wait_problem("users_unguarded")
    assert Client(address(cluster), "shop", SECRET)("PING") == "PONG"
    cluster.admin("user", "delete", "shop", "--yes", expect=0)
    cluster.wait_problem_ends("users_unguarded")
    client, remedy = Client(address(cluster)), "insecure: true"
    assert remedy in client("CONFIG", "SET", "requirepass", SECRET) and remedy in client("ACL", "SETUSER", "u")
    assert remedy in cluster.admin("user", "set", "default", "resetkeys", "--yes", expect=1)[1]
    assert client.all(["CONFIG", "SET", "requirepass", ""], ["SET", "kept", 1]) == ["OK", "OK"]
    assert remedy in cluster.admin("restore", cluster.dir / "backup", "--overwrite", "--yes", expect=1)[1]
    assert client("GET", "kept") == "1" and list(users_of(cluster)) == ["default"]


def users_survive_a_restore(cluster):
    cluster.settings["insecure"] = True
    cluster.create(count=1)
    plain, backup = cluster.dir / "plain", cluster.dir / "backup"
    cluster.admin("backup", plain, expect=0)
    assert "users" not in json.loads((plain / "backup.json").read_text())
    check_the_tool(cluster)
    users = users_of(cluster)
    cluster.admin("backup", backup, expect=0)
    assert json.loads((backup / "backup.json").read_text())["users"] > 0
    assert (backup / "users.torc").stat().st_mode & 0o777 == 0o600

    cluster.stop(1, "router")
    shutil.rmtree(cluster.dir / "data1")
    cluster.id, cluster.storages = cluster.id[::-1], {}
    cluster.create(count=1, shards=2)
    set_password(cluster, "mine", "--new")
    mine = users_of(cluster)
    for words in ([backup, "--keep-users"], [plain], [backup]):
        cluster.admin("restore", *words, "--overwrite", "--yes", expect=0)
        assert users_of(cluster) == mine
    cluster.admin("restore", backup, "--overwrite", "--replace-users", "--yes", expect=0)
    assert users_of(cluster) == users
    assert wait_for_login(address(cluster), "shop", SECRET)("GET", "shop:1") == "kept"
    assert Client(address(cluster))("GET", "shop:1").startswith("-NOAUTH")

    # A new cluster takes the users, but keeps the password that it was made with.
    cluster.stop(1, "router")
    shutil.rmtree(cluster.dir / "data1")
    cluster.storages = {}
    cluster.create(count=1)
    cluster.client().flushall()
    cluster.admin("user", "set", "default", "#" + "a" * 64, "--yes", expect=0)
    cluster.admin("restore", backup, "--yes", expect=0)
    assert users_of(cluster)["shop"] == users["shop"]
    assert re.findall(r"#(\w+)", users_of(cluster)["default"]) == ["a" * 64]
    set_password(cluster, "default")
    wait_for_login(address(cluster), "default", SECRET)

    # Without stored users the cluster is as before.
    assert Client(address(cluster), SECRET).all(["ACL", "DELUSER", "shop"], ["CONFIG", "SET", "requirepass", ""]) == [
        1, "OK"]
    assert Client(address(cluster)).all(["MULTI"], ["AUTH", "default", ""], ["EXEC"])[2] == ["OK"]

    # A backup whose `default` was open must not take the password of another cluster away.
    cluster.admin("user", "set", "guest", "on", "--new", expect=0)
    cluster.admin("backup", cluster.dir / "open", expect=0)
    set_password(cluster, "default")
    mine = users_of(cluster)
    cluster.admin("restore", cluster.dir / "open", "--overwrite", "--replace-users", "--yes", expect=0)
    assert users_of(cluster) == mine and "nopass" not in mine["default"]

    # The same holds if other rules make that user open. An open cluster takes the user.
    cluster.admin("user", "set", "default", "nopass", "sanitize-payload", "resetchannels", "--yes", expect=0)
    opened = users_of(cluster)
    cluster.admin("backup", cluster.dir / "flagged", expect=0)
    set_password(cluster, "default")
    mine = users_of(cluster)
    assert "default stays" in cluster.admin("restore", cluster.dir / "flagged", "--overwrite", "--replace-users",
                                            "--yes", expect=0)[1]
    assert users_of(cluster) == mine
    cluster.admin("user", "set", "default", "nopass", "allchannels", "--yes", expect=0)
    cluster.admin("restore", cluster.dir / "flagged", "--overwrite", "--replace-users", "--yes", expect=0)
    assert users_of(cluster) == opened


run(all_routers_have_the_users, users_need_keys, *if_long(users_survive_a_restore))
