#!/usr/bin/python3 -B
"""Access keys on real processes: what each role may do, revocation, and the nodes' files."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib.keyed import run
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until

LONG_MS = 45000
REFUSED = "does not admit this key"


class Caller:
    """A libtorc program with an open handle."""

    def __init__(self, cluster, name):
        words = ["tests/cluster/configure/access/caller", cluster.cluster_file, cluster.keys / f"{name}.key"]
        self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)

    def call(self, what, ms=LONG_MS):
        print(what, ms, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()


def access(cluster, *words):
    """Returns the exit status and the JSON."""
    words = [ADMIN, "access", *map(str, words), "--json"]
    done = subprocess.run(words, env=cluster.env, stdout=subprocess.PIPE)
    return done.returncode, json.loads(done.stdout)


def wait_confirmed(cluster):
    wait_until(lambda: access(cluster, "list")[0] == 0, "all nodes have confirmed the keys")


def add(cluster, *roles):
    """Adds a key of each role, all at once. Keys and their files have the name of the role."""
    def add_one(role):
        cluster.admin("access", "add", role, "--role", role, "--file", cluster.keys / f"{role}.key", expect=0)
    with ThreadPoolExecutor() as pool:
        list(pool.map(add_one, roles))
    wait_confirmed(cluster)


def wait_told(cluster, name, text, *words, node=1):
    """Runs the command with this key until it says the text. On a busy machine it may get no answer in time."""
    with cluster.using(cluster.keys / f"{name}.key"):
        wait_until(lambda: text in cluster.admin(*words, nodes=[cluster.at(node)])[1], f"{words} says {text}")


def forge(cluster, name, node):
    keys = cluster.keys / "cluster.key", cluster.keys / f"{name}.key"
    return subprocess.check_output(["tests/cluster/configure/access/forge", cluster.at(1), *keys, str(node)],
                                   text=True).strip()


def each_role_has_its_rights(cluster):
    audit = cluster.dir / "audit.log"
    cluster.settings["audit.file"] = str(audit)
    cluster.create_keyed(count=1)
    add(cluster, "client", "reader", "router", "viewer", "admin")
    listed = access(cluster, "list")[1]
    assert [key["name"] for key in listed["keys"]] == ["admin", "client", "reader", "router", "viewer"]
    assert listed["nodes"][0]["checks_keys"] and listed["callers_without_key"] == []
    add(cluster, "admin")
    assert access(cluster, "list")[1]["version"] == listed["version"] == 5
    public = listed["keys"][0]["public_key"]
    for code, text, *words in [
        (1, "under another name", "add", "again", "--role", "admin", "--public-key", public),
        (1, "another key has the name", "add", "admin", "--role", "admin", "--file", cluster.keys / "never"),
        (1, "no key has the name", "revoke", "nobody"),
        (2, "--role must be", "add", "x", "--role", "root", "--public-key", public),
        (2, "64 hexadecimal", "add", "x", "--role", "admin", "--public-key", "12"),
        (2, "letters, digits", "add", "x y", "--role", "admin", "--public-key", public),
        (2, "is the cluster key", "add", "x", "--role", "viewer", "--file", cluster.keys / "cluster.key"),
    ]:
        assert text in cluster.admin("access", *words, expect=code)[1], words
    assert not (cluster.keys / "never").exists()
    cluster.wait_logged("audit", r'event=audit_change .*key=\(cluster\) .*from=127.* what="change_access add_keys '
                                 r'reader:reader" outcome=done')
    assert "what=init outcome=done" in audit.read_text() and "audit_change" not in cluster.log(1)

    with Caller(cluster, "reader") as reader:
        answers = [reader.call("get"), reader.call("put"), reader.call("get")]
        assert answers == ["TORC_OK", "TORC_DENIED", "TORC_OK"], answers
    # A viewer's handle is denied again and again, which uses up the rate limit of the event.
    cluster.wait_logged(1, "event=access_denied .*key=reader role=reader from=127.*may not write")
    with Caller(cluster, "client") as client, Caller(cluster, "viewer") as viewer:
        assert [viewer.call("get"), viewer.call("put")] == ["TORC_DENIED"] * 2
        assert cluster.client().get("key1") == b"1"
        assert client.call("put") == "TORC_OK" and cluster.client().get("key1") == b"key1"

    assert forge(cluster, "admin", 0) == "status"
    assert forge(cluster, "admin", 2).endswith("has the role admin, which may not send in the name of a node")

    wait_told(cluster, "viewer", "healthy", "status")
    wait_told(cluster, "viewer", "Shards that would stop", "rehearse", "--lose", 1)
    wait_told(cluster, "admin", "agree", "verify")
    wait_told(cluster, "admin", "uses the key 'admin' itself", "access", "revoke", "admin")
    for name, *words in [
        ("viewer", "verify"),
        ("viewer", "backup", cluster.dir / "backup"),
        ("viewer", "key", "key1"),
        ("viewer", "shard", "add", "--yes"),
        ("viewer", "access", "list", "--json"),
        ("router", "access", "revoke", "admin"),
        ("client", "status"),
    ]:
        wait_told(cluster, name, f"has the role {name}, which may not", *words)

    # A node with a damaged state has only its file.
    cluster.stop(1)
    (cluster.dir / "data1/state/CURRENT").write_text("MANIFEST-999999\n")
    cluster.start(1, 1)
    cluster.wait_logged(1, "state=refused")
    assert forge(cluster, "viewer", 0) == "status"
    cluster.tool("cluster", "keygen", cluster.keys / "stranger.key")
    wait_told(cluster, "stranger", REFUSED, "status")


def a_revoked_key_stays_out(cluster):
    cluster.create_keyed(shards=1)
    add(cluster, "client", "viewer", "admin")
    with Caller(cluster, "client") as client:
        assert client.call("put") == "TORC_OK"
        assert access(cluster, "revoke", "client", "--yes")[0] in (0, 3)
        wait_confirmed(cluster)
        assert client.call("get", 500) != "TORC_OK"

    # Node 3 misses the revocation, and node 2 cannot store it.
    cluster.stop("router", 3)
    (cluster.dir / "data2/access.new").mkdir()
    code, revoked = access(cluster, "revoke", "viewer", "--yes")
    assert code == 3 and {2, 3} <= set(revoked["unconfirmed_nodes"]), revoked
    cluster.wait_logged(2, "event=access_not_stored .*Is a directory")
    wait_told(cluster, "viewer", REFUSED, "status", node=2)
    (cluster.dir / "data2/access.new").rmdir()
    for node in 1, 2:
        cluster.wait_logged(node, f"event=access_stored .*version={revoked['version']}")

    # Node 1 comes back alone after kill -9, so group 0 has no leader.
    cluster.stop(1, 2)
    cluster.start(1, 1)
    assert forge(cluster, "admin", 0) == "status"
    wait_told(cluster, "viewer", REFUSED, "status", node=1)

    (cluster.dir / "data2/access").write_bytes(b"not a record of keys")
    cluster.start(2, 2)
    cluster.wait_logged(2, "event=access_file_damaged")
    cluster.start(3, 3)
    wait_confirmed(cluster)
    wait_told(cluster, "viewer", REFUSED, "status", node=3)


def a_backup_key_records_and_changes_no_data(cluster):
    archive = cluster.dir / "archive"
    cluster.create_keyed(count=1)
    add(cluster, "backup")
    cluster.client().set("key", "value")

    def newest():
        return json.loads(subprocess.run([ADMIN, "history", "list", archive, "--json"], capture_output=True).stdout)

    with cluster.using(cluster.keys / "backup.key"):
        words = [ADMIN, "history", "record", archive, "--nodes", cluster.at(1)]
        cluster.running["recorder"] = subprocess.Popen(words, env=cluster.env, stderr=subprocess.DEVNULL)
        wait_until(lambda: newest().get("newest"), "a point is complete")
        cluster.admin("backup", cluster.dir / "backup", expect=0)
        cluster.admin("history", "stop", "--yes", expect=0)
    for words in ["verify"], ["shard", "add", "--yes"]:
        wait_told(cluster, "backup", "has the role backup, which may not", *words)
    with Caller(cluster, "backup") as caller:
        assert caller.call("put") == "TORC_DENIED"


run(each_role_has_its_rights, a_revoked_key_stays_out, a_backup_key_records_and_changes_no_data)
