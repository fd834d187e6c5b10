#!/usr/bin/python3 -B
"""Somebody deletes all data. The log says who, the last backup with the data stays, and a restore locks nobody out."""

import json
import os
import pty
import re
import subprocess

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"


class Cluster(processes.Cluster):
    """It has a profile, one node and one router without TLS."""

    def tool(self, *words, expect=0):
        done = subprocess.run([processes.ADMIN, *words], cwd=self.dir, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, env=dict(os.environ, TORC_PROFILE="p"))
        assert done.returncode == expect, done
        return done

    def create(self):
        self.tool("cluster", "new", "p", "--hosts", f"{self.net}.1", "--port", str(self.port))
        self.password, keys = (self.dir / "p/password").read_text().strip(), self.dir / "p"
        common = {"cluster_file": str(keys / "cluster.yaml")}
        (self.dir / "data").mkdir()
        self.launch(1, processes.SHARD, {**common, "key_file": str(keys / "cluster.key"), "listen": self.at(1),
                                         "dir": str(self.dir / "data"), "format_if_empty": True}, None)
        assert "REDISCLI_AUTH" in self.tool("init", "--yes").stdout
        self.launch("router", processes.ROUTER, {**common, "key_file": str(keys / "router.key"), "log.level": "warn",
                                                 "resp.listen": f"{self.net}.200:{self.port}"}, None)
        wait_until(self.serves, "the cluster serves")

    def client(self, password=None, **more):
        return redis.Redis(f"{self.net}.200", self.port, password=password or self.password, socket_timeout=60, **more)

    def admits(self, password):
        try:
            return self.client(password).ping()
        except redis.RedisError:
            return False

    def set_password(self, user, password, *rules):
        (self.dir / "secret").write_text(password)
        self.tool("user", "set", user, "--yes", "--password-file", "secret", "--", *rules)


def deletions_are_audited(cluster):
    cluster.set_password("intern", "x", "on", "~*", "+@all")
    intern = cluster.client("x", username="intern", db=3)
    wait_until(lambda: "intern" in cluster.client().acl_users(), "the router knows the user")
    for _ in range(15):  # The rate limit lets ten lines of other events pass.
        intern.flushdb()
    intern.swapdb(4, 5)
    intern.pipeline().set("k", 1).flushdb().execute_command("FUNCTION", "FLUSH").execute()
    intern.eval("for i = 1, 3 do redis.call('SELECT', 7) redis.call('FLUSHDB') end", 0)
    intern.function_load(LIBRARY)
    intern.execute_command("FUNCTION", "RESTORE", intern.function_dump(), "REPLACE")
    intern.function_delete("lib")
    for wrong in ["FLUSHALL", "wrong"], ["FUNCTION", "DELETE", "lib"], ["SWAPDB", 1, "x"]:
        assert isinstance(intern.pipeline(False).execute_command(*wrong).execute(False)[0], redis.ResponseError)
    intern.script_flush()
    intern.flushall()
    cluster.wait_logged("router", "what=flushall")
    pattern = r"event=audit_deletion .* from=127\S+ user=intern what=(.*) outcome=started"
    assert re.findall(pattern, cluster.log("router")) == ["flushdb object=3"] * 15 + [
        "swapdb object=4,5", "flushdb object=3", "function|flush", "flushdb object=7", "function|restore",
        "function|delete object=lib", "script|flush", "flushall"], cluster.log("router")


def export_asks_before_it_overwrites(cluster, backup):
    assert "is a part of a backup" in cluster.tool("export", backup, f"{backup}/keys.torc", "--overwrite",
                                                   expect=2).stderr
    (cluster.dir / "dump.rdb").write_text("older")
    ours, theirs = pty.openpty()
    os.write(ours, b"no\n")
    words = [processes.ADMIN, "export", backup, "dump.rdb", "--overwrite"]
    assert subprocess.run(words, cwd=cluster.dir, stdin=theirs, stderr=theirs).returncode == 1
    assert (cluster.dir / "dump.rdb").read_text() == "older"
    cluster.tool(*words[1:], "--yes")


def all_data_is_deleted(cluster):
    cluster.create()
    cluster.set_password("default", "earlier")
    assert "REDISCLI_AUTH" not in cluster.tool("init", "--yes").stdout
    large = json.loads(cluster.tool("backup", "all", "--keep", "1", "--yes", "--json").stdout)["name"]
    cluster.set_password("default", cluster.password)
    wait_until(lambda: cluster.admits(cluster.password), "the router has the profile's password")
    deletions_are_audited(cluster)

    done = cluster.tool("backup", "all", "--keep", "1", "--yes", "--json")
    assert json.loads(done.stdout)["spared"] == [large] and f"{large} stays" in done.stderr
    for words in ["restore", "all", "--yes"], ["export", "all", "dump.rdb"]:
        assert f"all/{large}  40 keys" in cluster.tool(*words, expect=2).stderr
    export_asks_before_it_overwrites(cluster, f"all/{large}")

    users = cluster.tool("user", "list").stdout
    assert "keeps its users" in cluster.tool("restore", f"all/{large}", "--yes").stdout
    assert cluster.tool("user", "list").stdout == users
    assert "locked out: intern" in cluster.tool("restore", f"all/{large}", "--overwrite", "--replace-users",
                                                "--yes").stderr
    wait_until(lambda: cluster.admits("earlier"), "the router has the users of the backup")
    assert cluster.client().dbsize() == 40
    assert "REDISCLI_AUTH" in cluster.tool("init", "--yes").stdout


processes.run(all_data_is_deleted, kind=Cluster)
