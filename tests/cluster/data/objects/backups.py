#!/usr/bin/python3 -B
"""`backup`, `restore` and `export` with a bucket: in SeaweedFS over TLS, and in a mock that fails."""

import contextlib
import json
import os
import signal
import subprocess
import threading
import time

from tests.cluster.lib import processes, seaweed, signing
from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.mock_s3 import MockS3, Request, error
from tests.cluster.lib.waiting import wait_until

BUCKET = "s3://torc-test"


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.settings, self.router_settings = {"election_timeout_ms": 2000}, {"request_timeout_ms": 25000}
        self.settings["insecure"] = True  # It stores users without keys.

    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", 16] if words[0] == "init" else []), **options)

    def begin(self, *words):
        nodes = [] if words[0] == "export" else ["--nodes", self.at(1)]
        self.tool = subprocess.Popen([processes.ADMIN, *map(str, words), *nodes], env=self.env, text=True,
                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        return self.tool

    def run(self, *words, expect=0):
        return outcome(self.begin(*words), expect)

    def backup(self, *words, expect=0):
        return json.loads(self.run("backup", *words, "--json", expect=expect)[0])

    def fill(self):
        """Makes a backup of two objects, with users and a collection."""
        client = self.client()
        for i in range(18):
            client.set(f"large{i}", os.urandom(1000_000))
        client.rpush("list", *range(5000))
        client.execute_command("ACL", "SETUSER", "reader", "on", ">a-password", "+get", "~*")

    def contents(self):
        client = self.client()
        return {key: client.lrange(key, 0, -1) if key == b"list" else client.get(key) for key in client.scan_iter()}


def outcome(process, expect):
    printed = process.communicate()
    assert process.returncode == expect, (process.args, process.returncode, printed)
    assert not any(secret in "".join(printed) for secret in (signing.KEY_ID, signing.SECRET))
    return printed


def listens_only_on_loopback(pid):
    lines = subprocess.check_output(["ss", "-Hltunp"], text=True).splitlines()
    addresses = [line.split()[4] for line in lines if f"pid={pid}," in line]
    return addresses and all(address.startswith("127.0.0.1:") for address in addresses)


def real_server(cluster):
    with seaweed.Seaweed(cluster.dir, tls=True) as store:
        assert listens_only_on_loopback(store.process.pid)
        cluster.env = store.environment(cluster.env)
        subprocess.run(["tests/cluster/data/objects/contract_test", BUCKET + "/contract"], env=cluster.env, check=True)
        cluster.create(count=1, shards=2)
        cluster.fill()
        before, place = cluster.contents(), BUCKET + "/a day"
        made = cluster.backup(place)
        assert made["keys"] == len(before) and made["bytes"] > 2**24 and made["users"] == 1, made
        assert "is not empty" in cluster.backup(place, expect=2)["error"]
        for name, value, text in (("AWS_CA_BUNDLE", "", "AWS_CA_BUNDLE"),
                                  ("AWS_SECRET_ACCESS_KEY", "wrong", "secret key")):
            cluster.env, good = {**cluster.env, name: value}, cluster.env
            assert text in cluster.backup(place, "--check", expect=1)["error"]
            cluster.env = good

        if IS_LONG:
            store.kill()
            store.start()
        cluster.client().flushall()
        cluster.client().set("large0", "newer")
        cluster.run("restore", place, "--missing", "--yes")
        assert cluster.contents() == {**before, b"large0": b"newer"}
        cluster.client().execute_command("ACL", "DELUSER", "reader")
        cluster.run("restore", place, "--overwrite", "--replace-users", "--yes")
        wait_until(lambda: "reader" in cluster.client().acl_users(), "the user is back")
        wait_until(cluster.serves, "the cluster is open")
        assert cluster.contents() == before
        cluster.run("export", place, cluster.dir / "dump.rdb")
        assert before[b"large17"] in (cluster.dir / "dump.rdb").read_bytes()

        if not IS_LONG:  # failing_server rotates backups too.
            return
        cluster.client().flushall()
        made = [cluster.backup(BUCKET + "/kept", "--keep", 2, "--yes") for _ in range(4)]
        assert [one["deleted"] for one in made] == [[], [], [made[0]["name"]], [made[1]["name"]]], made
        assert "holds 2 backups" in cluster.run("restore", BUCKET + "/kept", expect=2)[1]


@contextlib.contextmanager
def meeting(store, method, ending, fault):
    """Requests for the keys with this ending get the fault."""
    def choose(request):
        return fault(request) if request.command == method and request.key.endswith(ending) else request.carry_out()

    store.always = choose
    yield
    store.always = Request.carry_out


def deny(request):
    return error(403, "AccessDenied")


def damage_is_named(cluster, store):
    made = cluster.backup(BUCKET + "/one")
    users, first, last = (f"one/{made['folder']}/{name}"
                          for name in ("users.torc", "keys.torc.00000000", "keys.torc.00000001"))
    assert set(store.objects) == {"one/backup.json", users, first, last}
    assert [key for method, key, _ in store.seen if method == "PUT"][-1] == "one/backup.json"
    for key in (users, first, last):
        good = store.objects.pop(key)
        assert f"{key} is missing" in cluster.run("restore", BUCKET + "/one", "--missing", "--yes", expect=2)[1]
        middle = len(good) // 2
        for bad in (good[:-1], good + b"x", good[:middle] + bytes([good[middle] ^ 1]) + good[middle + 1:]):
            store.objects[key] = bad
            said = cluster.run("export", BUCKET + "/one", cluster.dir / "dump.rdb", expect=2)[1]
            assert f"{key} is damaged" in said or (key == last and f"{first}, or an object after it" in said), said
            assert not (cluster.dir / "dump.rdb").exists()
        store.objects[key] = good
    with meeting(store, "GET", "00000001", deny):
        assert "damaged" not in cluster.backup(BUCKET + "/one", "--check", expect=1)["error"]

    for key, value in store.objects.items():  # As `aws s3 sync` would.
        (cluster.dir / key).parent.mkdir(parents=True, exist_ok=True)
        (cluster.dir / key).write_bytes(value)
    assert cluster.backup(cluster.dir / "one", "--check")["checksum"] == made["checksum"]
    store.objects.clear()


def failed_backups_leave_nothing(cluster, store):
    def signal_tool(number):
        def fault(request):
            cluster.tool.send_signal(number)
            request.rfile.read(1)  # Until the tool hangs up.

        return fault

    def spoil(request):
        answer = request.carry_out()
        store.objects[request.key] = bytes(len(request.body))
        return answer

    def lose_keys(request):
        del store.objects[max(store.objects)]
        return request.carry_out()

    for ending, fault, text in (("00000001", deny, "AccessDenied"), ("00000000", spoil, "is damaged"),
                                ("00000000", signal_tool(signal.SIGINT), "interrupted"),
                                (".json", lose_keys, "has lost")):
        with meeting(store, "PUT", ending, fault):
            assert text in cluster.backup(BUCKET + "/two", expect=1)["error"]
        assert store.objects == {}, list(store.objects)
    with meeting(store, "PUT", "00000001", signal_tool(signal.SIGKILL)):
        cluster.run("backup", BUCKET + "/two", expect=-signal.SIGKILL)
    assert store.objects and "no finished backup" in cluster.run("restore", BUCKET + "/two", expect=2)[1]
    cluster.client().delete(*(f"large{i}" for i in range(18)))
    folder = cluster.backup(BUCKET + "/two")["folder"]
    assert all(folder in key or key == "two/backup.json" for key in store.objects)
    store.objects.clear()


@contextlib.contextmanager
def held_backup(cluster, store, *words, expect):
    """A backup waits just before its manifest, until the block has ended."""
    arrived, released = threading.Event(), threading.Event()

    def hold(request):
        if not arrived.is_set():
            arrived.set()
            released.wait()
        return request.carry_out()

    with meeting(store, "PUT", ".json", hold):
        process = cluster.begin("backup", *words)
        assert arrived.wait(120)
        yield
        released.set()
        outcome(process, expect)


def writers_race(cluster, store):
    with held_backup(cluster, store, BUCKET + "/race", expect=1):
        made = cluster.backup(BUCKET + "/race")
    assert cluster.backup(BUCKET + "/race", "--check")["folder"] == made["folder"]
    with held_backup(cluster, store, BUCKET + "/both", "--keep", 1, "--yes", expect=0):
        made = cluster.backup(BUCKET + "/both", "--keep", 1, "--yes")
    cluster.backup(f"{BUCKET}/both/{made['name']}", "--check")
    store.objects.clear()


def rotation_cleans_up(cluster, store):
    abandoned = "kept/000001-20200101T000000Z/0123456789abcdef/users.torc"
    foreign = "kept/000002-20200101T000000Z/notes"
    store.objects.update({abandoned: b"x", foreign: b"x"})
    first = cluster.backup(BUCKET + "/kept/", "--keep", 1, "--yes")
    assert first["name"].startswith("000003-") and abandoned not in store.objects
    with meeting(store, "DELETE", "users.torc", deny):
        assert cluster.backup(BUCKET + "/kept", "--keep", 1, "--yes", expect=3)["deleted"] == []
    assert "is being deleted" in cluster.run("restore", f"{BUCKET}/kept/{first['name']}", expect=2)[1]
    last = cluster.backup(BUCKET + "/kept", "--keep", 1, "--yes")
    assert [key for key in store.objects if last["name"] not in key] == [foreign]


def stores_are_tested_first(cluster, store):
    with meeting(store, "PUT", "", deny):
        store.seen = []
        assert "AccessDenied" in cluster.backup(BUCKET + "/denied", expect=1)["error"]
        assert not any("keys.torc" in key for _, key, _ in store.seen)
    with meeting(store, "DELETE", "", deny):
        cluster.backup(BUCKET + "/undeletable")
    cluster.backup(BUCKET + "/undeletable", "--check")
    store.keeps_conditions = False
    for store.knows_conditions, text in (True, "ignores"), (False, "not implement"):
        store.objects = {"plain/000001-20200101T000000Z/0123456789abcdef/users.torc": b"x"}
        assert f"{text} the condition" in cluster.run("backup", BUCKET + "/plain", "--keep", 1, "--yes")[1]
        name = cluster.backup(BUCKET + "/plain", "--keep", 1, "--yes")["name"]
        assert all(name in key for key in store.objects), list(store.objects)
        cluster.backup(f"{BUCKET}/plain/{name}", "--check")
    store.keeps_conditions = store.knows_conditions = True


def bad_locations_are_refused(cluster):
    metrics = cluster.dir / "torc.prom"
    for place in (f"s3://{signing.KEY_ID}:{signing.SECRET}@torc-test/x", "s3://", BUCKET + "/a/../b",
                  "ftp://127.0.0.1/x"):
        assert "s3://BUCKET/PREFIX" in cluster.backup(place, "--metrics-file", metrics, expect=2)["error"]
        cluster.run("restore", place, expect=2)
    assert not metrics.exists()
    for more in ([], ["--keep", 1, "--yes"]):  # After status 1 a service tries again.
        assert "Create the bucket" in cluster.backup("s3://no-bucket/x", *more, expect=1)["error"]
    assert "--temp-dir" in cluster.backup(BUCKET + "/x", "--temp-dir", cluster.dir / "missing", expect=2)["error"]


def ctrl_c_ends_the_first_request(cluster, store):
    """The command of credential_process shares the tool's standard error, so that pipe ends only after both have."""
    usual, config, began = cluster.env, cluster.dir / "aws-config", cluster.dir / "began"
    config.write_text(f"[default]\ncredential_process = touch {began}; sleep 100; true\n")
    cluster.env = {name: value for name, value in usual.items() if "ACCESS_KEY" not in name}
    cluster.env["AWS_CONFIG_FILE"] = str(config)
    for words, status in ([], 1), (["--keep", 2, "--yes"], -signal.SIGTERM), (["--check"], -signal.SIGTERM):
        tool = cluster.begin("backup", BUCKET + "/hangs", *words)
        wait_until(began.exists, "credential_process runs")
        if words == ["--check"]:
            assert "waiting for credentials from credential_process" in tool.stderr.readline()
        tool.terminate()  # A test may have inherited an ignored SIGINT.
        printed = tool.communicate(timeout=30)
        assert tool.returncode == status, (words, tool.returncode, printed)
        began.unlink()
    cluster.env, asked, done = usual, threading.Event(), threading.Event()
    store.always = lambda request: (asked.set(), done.wait(), error(503, "SlowDown"))[2]
    tool = cluster.begin("backup", BUCKET + "/hangs")
    wait_until(asked.is_set, "the store has a request")
    tool.send_signal(signal.SIGINT)
    assert "interrupted" in tool.communicate(timeout=30)[1]
    store.always = Request.carry_out
    done.set()


def failing_server(cluster):
    with MockS3() as store:
        store.page_size = 2
        cluster.env = store.environment(cluster.env)
        cluster.create(count=1, shards=2)
        cluster.fill()
        for case in (damage_is_named, failed_backups_leave_nothing, writers_race, rotation_cleans_up,
                     stores_are_tested_first, ctrl_c_ends_the_first_request):
            case(cluster, store)
        bad_locations_are_refused(cluster)


def slow_server(cluster):
    """An upload takes longer than the minute for which nodes keep a view that nobody uses."""
    with MockS3() as store:
        cluster.env = store.environment(cluster.env)
        cluster.create(count=1, shards=8)
        for i in range(60):
            cluster.client().set(f"large{i}", os.urandom(1000_000))
        # The list and the test of the store come first.
        store.faults = [Request.carry_out] * 5 + [lambda request: time.sleep(23) or error(503, "SlowDown")] * 3
        assert "beginning again" not in cluster.run("backup", BUCKET + "/slow")[1] and store.faults == []


processes.run(real_server, failing_server, slow_server, kind=Cluster)
