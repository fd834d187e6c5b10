#!/usr/bin/python3
"""A standby of another size follows a cluster that has bank transfers and a job queue."""

import contextlib
import hashlib
import json
import math
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.workload import ACCOUNTS, BALANCE, Workload

IS_LONG = "TORC_TEST_LONG" in os.environ


class Site(processes.Cluster):
    vnodes = 64

    def __init__(self):
        super().__init__()
        self.archive = self.dir / "archive"
        self.env["TMPDIR"] = str(self.dir)
        self.settings["insecure"] = True  # It stores users without keys.
        self.router_settings["http.listen"] = f"{self.net}.201:{self.port}"

    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", self.vnodes] if words[0] == "init" else []), **options)

    def nodes(self):
        return ",".join(map(self.at, self.places.values()))

    def start_tool(self, key, *words):
        with open(self.dir / f"{key}.log", "ab") as log:
            self.running[key] = subprocess.Popen([ADMIN, *map(str, words), "--nodes", self.nodes()], env=self.env,
                                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def record(self):
        self.start_tool("recorder", "history", "record", self.archive, "--every", "1s")

    def follow(self, source, *options):
        (self.dir / "follower.log").write_text("")
        self.start_tool("follower", "standby", "follow", source.archive, "--json", *options)

    def lines(self):
        return [json.loads(line) for line in self.log("follower").splitlines(True) if line[0] + line[-2:] == "{}\n"]

    def wait_point(self):
        """Waits until the standby has all that was written before this call."""
        now = time.time() + 0.25  # A point's time is read after its cut.
        wait_until(lambda: any((line["time_ms"] or 0) > now * 1000 for line in self.lines()), "a new point", 120)

    def standby(self, *words):
        return run_json(self, "standby", *words, "--nodes", self.nodes())

    def map_version(self):
        return run_json(self, "shard", "list", "--nodes", self.nodes())["map_version"]

    def wait_exit(self, key):
        return self.running.pop(key).wait(60)

    def error_of(self, *command):
        """Returns the first line of the raw reply if that is an error, since redis-py drops its code."""
        connection = redis.Connection(host=f"{self.net}.200", port=self.port, socket_timeout=30)
        connection.send_command(*command)
        with connection._sock.makefile("rb") as replies:
            line = replies.readline().decode()
        connection.disconnect()
        return line[1:] if line[0] == "-" else ""

    def is_open(self):
        return not self.error_of("DEL", "absent") and not self.error_of("PING")

    def is_ready(self):
        try:
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            return direct.open(f"http://{self.net}.201:{self.port}/readyz", timeout=30).status == 200
        except urllib.error.HTTPError:
            return False


def run_json(site, *words):
    done = subprocess.run([ADMIN, *map(str, words), "--json"], env=site.env, capture_output=True, text=True)
    assert done.returncode == 0, done
    return json.loads(done.stdout)


@contextlib.contextmanager
def second_site(count=1, shards=2, vnodes=Site.vnodes, has_busy_disk=False):
    site = Site()
    try:
        if has_busy_disk:
            site.preload("busy_disk")
            site.env["TORC_TEST_BUSY_DISK"] = str(site.dir / "sync_ms")
        site.vnodes = vnodes
        site.create(count=count, shards=shards)
        site.client().flushall()
        yield site
    except BaseException:
        for log in sorted(site.dir.glob("*.log")):
            print(f"--- {log.name} of the second site", *log.read_text().splitlines()[-10:], sep="\n")
        raise
    finally:
        site.stop(*site.running)
        site.reserved.close()
        shutil.rmtree(site.dir)


def fill(client):
    """Rows of all kinds."""
    client.set("large", os.urandom(3 << 20))
    client.rpush("list", *range(20000))
    client.rpush("garbage", *range(20000))
    client.hset("fields", mapping={"stays": 1, "expires": 2})
    client.execute_command("HEXPIRE", "fields", 3600, "FIELDS", 1, "expires")
    client.set("swapped", 1)
    client.swapdb(0, 1)
    client.delete("garbage")
    client.function_load("#!lua name=library\nredis.register_function('answer', function() return 42 end)")


def check_filled(site):
    client = redis.Redis(host=f"{site.net}.200", port=site.port, db=1)
    assert (client.strlen("large"), client.lindex("list", 12345), client.get("swapped")) == (3 << 20, b"12345", b"1")
    assert 3000 < client.execute_command("HTTL", "fields", "FIELDS", 1, "expires")[0] <= 3600
    assert client.fcall("answer", 0) == 42


def switch_words(source, target):
    return ["standby", "switch", "--from", source.nodes(), "--to", target.nodes(), "--new-archive", target.archive,
            "--yes"]


def interrupt_switch(source, target):
    """Kills the command later and later, until it finishes."""
    delay = 0.02
    while True:
        with subprocess.Popen([ADMIN, *switch_words(source, target)], env=target.env, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as command:
            try:
                assert command.wait(delay) == 0, command.stdout.read()
                return
            except subprocess.TimeoutExpired:
                command.kill()
        assert not (target.is_open() and not source.error_of("DEL", "absent")), "both clusters take writes"
        delay *= random.uniform(1.05, 1.2) if IS_LONG else random.uniform(1.2, 1.6)


def switches_there_and_back(first):
    first.create(count=3 if IS_LONG else 1, shards=3)
    fill(first.client())
    first.record()
    with second_site() as second, Workload(first.client) as load:
        second.follow(first)
        second.wait_point()
        source, target = first, second
        for turn in range(6 if IS_LONG else 2):
            load.wait_for(10)
            blocked = redis.Connection(host=f"{source.net}.200", port=source.port, socket_timeout=60)
            blocked.send_command("BLPOP", "never", 0)
            subscriber = source.client().pubsub()
            subscriber.subscribe("news")
            assert subscriber.get_message(timeout=60)
            if turn % 2 == 0:
                print(run_json(target, *switch_words(source, target)))
            else:
                interrupt_switch(source, target)
            assert not run_json(target, *switch_words(source, target))["switched"]
            load.connect = target.client
            assert (target.wait_exit("follower"), source.wait_exit("recorder")) == (0, 0)
            assert source.error_of("GET", ACCOUNTS[0]).startswith("LOADING")
            assert blocked._sock.recv(100).startswith(b"-LOADING"), "a blocked client must learn that it has to move"
            with contextlib.suppress(ConnectionResetError):
                assert subscriber.connection._sock.recv(100) == b"", "and so must a subscriber"
            assert source.error_of("SUBSCRIBE", "news").startswith("LOADING")
            assert source.error_of("PUBLISH", "news", "lost").startswith("LOADING")
            source, target = target, source

            # No recorder has stored an image yet, so the old source must do without.
            target.follow(source)
            wait_until(lambda: any(line["phase"] == "following" for line in target.lines()), "it follows")  # noqa: B023
            source.record()
            load.wait_for(10)
            target.wait_point()
            assert "images" not in target.log("follower") and "number of rows" not in target.log("follower")
        load.stop()
        assert load.judge(source.client()) == []
        check_filled(source)
        target.wait_point()
        assert target.standby("verify")["different_vnodes"] == []


def check_silent_store(site):
    """A store that was lost with its site refuses nothing, and a promotion must not wait minutes for it."""
    with socket.create_server(("127.0.0.1", 0)) as silent:
        env = dict(site.env, AWS_ENDPOINT_URL=f"http://127.0.0.1:{silent.getsockname()[1]}", no_proxy="*",
                   AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret")
        done = subprocess.run([ADMIN, "standby", "promote", "--archive", "s3://lost/prod", "--nodes", site.nodes()],
                              env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=90)
    assert "Waiting up to" in done.stderr and "no useful answer within" in done.stderr, done


def loses_only_what_promote_says(first):
    """Follower, source and archive go at a random moment."""
    first.create(count=3 if IS_LONG else 1, shards=3)
    fill(first.client())
    first.record()
    with second_site(count=3) as second:
        with Workload(first.client) as load:
            second.follow(first)
            second.wait_point()
            second.stop(1, "follower")
            second.follow(first)
            second.wait_point()
            second.start(1, 1)
            time.sleep(random.uniform(0, 1))
            second.stop("follower")
            load.wait_for(5)
            first.stop(*first.running)
        first.archive.rename(first.dir / "lost")
        assert "--as-is opens" in second.admin("standby", "promote", "--yes", expect=1)[1]
        assert "nothing was changed" in second.admin("standby", "promote", "--as-is", expect=1)[1]
        check_silent_store(second)
        result = second.standby("promote", "--as-is", "--yes")
        assert result["promoted"] and result["archive_point"] is None, result
        wait_until(second.is_open, "the router admits clients")
        lost = load.judge(second.client(), at=result["time_ms"] / 1000, slack_s=1)
        print(result, f"{len(lost)} writes are lost")
        assert lost
        check_filled(second)
        assert not second.standby("promote")["promoted"]
        second.admin("verify", expect=0)

        # A service that starts again must not empty the promoted cluster.
        (first.dir / "lost").rename(first.archive)
        second.follow(first)
        assert second.wait_exit("follower") == 2
        load.judge(second.client(), at=result["time_ms"] / 1000, slack_s=math.inf)


def the_promoted_site_replaces_the_source(first):
    """No follower runs while the source changes its limits and settings, so the promotion must do all the work."""
    first.create(count=1, shards=1)
    first.record()
    with second_site(shards=1) as second:
        second.admin("config", "set", "log.level=debug", "timeout=77", "--yes", expect=0)
        second.follow(first)
        second.wait_point()
        second.stop("follower")
        client = first.client()
        first.admin("limits", "--value-size-max", "12MiB", "--key-size-max", "8KiB", "--yes", expect=0)
        wait_until(lambda: not first.error_of("SET", "large", bytes(11 << 20)), "the router has the new limits")
        first.admin("limits", "--value-size-max", "2MiB", "--request-size-max", "3MiB", "--string-size-max", "5MiB",
                    "--yes", expect=0)
        first.admin("config", "set", "databases=32", "redis_version=7.0.1", "--yes", expect=0)
        first.admin("index", "add", "tenant:", expect=0)
        client.config_set("notify-keyspace-events", "Ex")
        script = client.script_load("return 7")
        now_ms = time.time() * 1000
        wait_until(lambda: (first.status()["history"]["point_ms"] or 0) > now_ms, "the archive has all that")

        result = second.standby("promote", "--yes")
        assert [found["name"] for found in result["settings"]["differences"]] == ["log.level"] * 2, result
        assert second.admin("limits")[1] == first.admin("limits")[1]
        wait_until(second.is_open, "the router admits clients")
        client = second.client()
        assert client.exists("large") and client.evalsha(script, 0) == 7
        assert "tenant:" in second.admin("index", "list")[1]
        assert client.config_get("notify-keyspace-events", "databases", "timeout", "redis_version") == {
            "notify-keyspace-events": "xE", "databases": "32", "timeout": "0", "redis_version": "7.0.1"}

        wait_until(lambda: first.error_of("SET", "lock", 1).startswith("LOADING"), "the old source closes")
        first.stop("recorder", 1)
        first.start(1, 1)
        first.wait_problem("standby_promoted")
        assert "its standby was promoted" in first.admin("standby", "promote", "--yes", expect=1)[1]
        # Only the old source has its last writes, and they must be saved without opening it.
        first.admin("backup", first.dir / "last", expect=0)
        assert not first.is_open()


def check_paused(site):
    client = site.client()
    wait_until(lambda: site.error_of("SET", "k", 1).startswith("READONLY") and not site.error_of("PING"), "a pause")
    assert site.error_of("EVAL", "return redis.call('SET', 'k', 1)", 0).startswith("READONLY")
    assert site.error_of("FLUSHALL").startswith("READONLY")
    assert site.error_of("BLPOP", "queue", 1).startswith("READONLY")
    total = "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + redis.call('GET', key) end return sum"
    assert client.eval(total, len(ACCOUNTS), *ACCOUNTS) == BALANCE * len(ACCOUNTS)
    reads = client.pipeline()
    for account in ACCOUNTS:
        reads.get(account)
    assert sum(map(int, reads.execute())) == BALANCE * len(ACCOUNTS)
    assert not site.is_ready() and client.info("persistence")["loading"] == 0


def pauses_for_readers(first):
    first.create(count=1, shards=3)
    first.record()
    with second_site() as second, Workload(first.client) as load:
        second.follow(first)
        for value in (b"first", b"second"):
            first.client().set("tracked", value)
            second.wait_point()
            wait_until(lambda: "standby" in second.error_of("GET", "k"), "the router knows the mark")
            assert not second.is_ready()
            result = second.standby("pause", "--yes")
            assert second.standby("pause", "--yes") == result
            check_paused(second)
            load.judge(second.client(), at=result["time_ms"] / 1000, slack_s=1)

            tracker = redis.Connection(host=f"{second.net}.200", port=second.port, socket_timeout=30)
            for command in (["HELLO", 3], ["CLIENT", "TRACKING", "ON"], ["GET", "tracked"]):
                tracker.send_command(*command)
            raw = tracker._sock.makefile("rb")
            while raw.readline().strip() != value:
                continue
            assert second.standby("resume", "--yes")["resumed"]
            while raw.readline().strip() != b"invalidate":
                continue

        assert second.standby("verify")["different_vnodes"] == []
        first.admin("backup", first.dir / "backup", expect=0)
        subprocess.run([ADMIN, "export", first.dir / "backup", first.dir / "dump.rdb"], capture_output=True, check=True)
        second.start(2, 2)
        for words in (["loading", "end"], ["shard", "add"], ["grow", second.at(2)], ["import", first.dir / "dump.rdb"],
                      ["restore", first.dir / "backup"], ["restore", first.dir / "backup", "--missing"]):
            said = second.admin(*words, "--yes", nodes=[second.at(1)], expect=1)[1]
            assert "standby promote" in said, said
        second.stop(2)
        del second.places[2]
        assert "only rise" in second.admin("limits", "--key-size-max", "1KiB", "--yes", expect=1)[1]
        first.admin("limits", "--key-size-max", "8KiB", "--yes", expect=0)
        digest = hashlib.sha256(b"secret").hexdigest()
        first.admin("user", "set", "reader", "on", f"#{digest}", "~*", "+@read", expect=0)
        second.wait_point()

        # The follower and the source still run.
        load.stop()
        second.wait_point()
        result = second.standby("promote", "--yes")
        assert result["point"] >= result["archive_point"] and second.wait_exit("follower") == 0
        wait_until(lambda: second.is_open() and second.is_ready(), "the router admits clients")
        assert load.judge(second.client()) == []
        assert not second.error_of("AUTH", "reader", "secret")


def refuses_and_waits(first):
    first.create(count=1, shards=1)
    with second_site(shards=1) as second, second_site(shards=1, vnodes=32) as other:
        second.client().set("own", 1)
        second.follow(first)
        wait_until(second.lines, "the follower waits for the archive")
        assert second.stop("follower", number=signal.SIGTERM) == [0]
        assert "no standby" in second.admin("standby", "pause", expect=1)[1]
        first.record()
        for site, words in ((first, "this very cluster"), (other, "64 vnodes"), (second, "has 1 keys")):
            site.follow(first)
            assert site.wait_exit("follower") == 2 and words in site.log("follower"), site.log("follower")
            assert site.is_open()
        done = subprocess.run([ADMIN, *switch_words(first, second)], env=first.env, capture_output=True, text=True)
        assert done.returncode == 1 and "is no standby" in done.stderr and first.is_open(), done

        second.follow(first, "--yes")
        second.wait_point()
        words = [word for word in switch_words(second, first) if word != "--json"]
        done = subprocess.run([ADMIN, *words], env=first.env, capture_output=True, text=True)
        assert done.stdout.startswith("Nothing was changed") and first.is_open(), done

        second.admin("config", "set", "state.free_size_min=1000TiB", "--yes", expect=0)
        wait_until(lambda: first.client().incr("more") and "nearly full" in second.log("follower"), "the disk is full")
        said = second.admin("standby", "promote", "--yes", expect=1)[1]
        assert "nearly full" in said and "when the archive can be read" not in said, said
        second.admin("config", "unset", "state.free_size_min", "--yes", expect=0)
        second.wait_point()
        second.standby("pause", "--yes")
        wait_until(lambda: not second.error_of("GET", "own"), "clients may read")
        assert second.client().mget("own", "key1") == [None, b"1"]
        second.standby("promote", "--empty", "--yes")
        wait_until(second.is_open, "the router admits clients")
        assert second.client().dbsize() == 0 and second.wait_exit("follower") == 0


def an_interrupted_emptying_leaves_no_point(first):
    first.create(count=1, shards=1)
    first.record()
    with second_site(shards=1, has_busy_disk=True) as second:
        second.follow(first)
        second.wait_point()
        wait_until(lambda: "can be promoted" in second.admin("status")[1], "the standby can be promoted")
        second.stop("follower")
        (second.dir / "sync_ms").write_text("30")  # The command then takes long enough to be caught.
        second.start_tool("promote", "standby", "promote", "--empty", "--yes")
        wait_until(lambda: second.status()["groups"][1]["keys"] < 40, "the first keys are deleted", pause_s=0)
        second.stop("promote")
        text = second.admin("status")[1]
        assert "can be promoted" not in text and "has no complete point" in text, text
        second.standby("promote", "--empty", "--yes")
        wait_until(second.is_open, "the router admits clients")


def a_damaged_point_is_given_up_only_on_request(first):
    first.create(count=1, shards=1)
    first.record()
    with second_site(shards=1) as second:
        second.follow(first)
        second.wait_point()
        second.stop("follower")
        now_ms = time.time() * 1000
        wait_until(lambda: (first.status()["history"]["point_ms"] or 0) > now_ms, "the archive has a later point")
        first.stop("recorder", number=signal.SIGTERM)
        max(path for path in (first.archive / "points").rglob("[0-9]*") if path.is_file()).write_text("damaged")
        assert "--as-is opens" in second.admin("standby", "promote", "--yes", expect=1)[1]
        assert second.standby("promote", "--as-is", "--yes")["source_notified"]
        first.record()
        wait_until(lambda: not first.is_open(), "the old source closes")


def fails_back_without_the_old_warning(first):
    first.create(count=1, shards=1)
    first.record()
    with second_site(shards=1) as second:
        second.follow(first)
        second.wait_point()
        second.standby("promote", "--yes")
        wait_until(lambda: not first.is_open(), "the old source closes")
        second.record()
        first.follow(second)
        assert first.wait_exit("follower") == 2 and "standby_promoted" in dict(first.problems())
        first.follow(second, "--yes")
        first.wait_point()
        assert first.wait_exit("recorder") == 0
        assert run_json(first, *switch_words(second, first))["switched"]
        assert "standby_promoted" not in dict(first.problems())
        assert first.status()["history"]["point"] is None

        # The archive still has the notice, and a drill writes none.
        first.record()
        second.follow(first)
        second.wait_point()
        assert not second.standby("promote", "--drill", "--yes")["source_notified"]
        now_ms = time.time() * 1000
        wait_until(lambda: first.status()["history"]["point_ms"] > now_ms + 2500, "the recorder has read the archive")
        assert first.is_open() and "standby_promoted" not in dict(first.problems())


def gives_way_after_a_pause(first):
    """A second follower stands for a command, such as `promote --empty`, that ends the pause and takes the standby."""
    first.create(count=1, shards=1)
    first.record()
    with second_site(shards=1) as second:
        second.follow(first)
        second.wait_point()
        second.standby("pause", "--yes")
        wait_until(lambda: second.lines()[-1]["phase"] == "paused", "the follower knows of the pause")
        second.running["follower"].send_signal(signal.SIGSTOP)
        before = len(second.lines())
        second.standby("resume", "--yes")
        second.start_tool("other", "standby", "follow", first.archive, "--json", "--spool", first.dir)
        wait_until(lambda: '"following"' in second.log("other"), "the other loader has the standby")
        second.running["follower"].send_signal(signal.SIGCONT)
        wait_until(lambda: len(second.lines()) > before, "the follower knows that the pause is over")
        assert second.lines()[before]["phase"] == "giving way to another command", second.lines()

        # Both learn at the same moment that a pause is over. The one that comes second must not try again.
        def phases():
            return sorted(re.findall(r'"phase":"([^"]*)"', second.log(name))[-1] for name in both)
        both = ("follower", "other")
        second.standby("pause", "--yes")
        wait_until(lambda: phases() == ["paused", "paused"], "both know of the pause")
        for name in both:
            second.running[name].send_signal(signal.SIGSTOP)
        second.standby("resume", "--yes")
        before = second.map_version()
        time.sleep(1)  # Each asks for the map once a second.
        for name in both:
            second.running[name].send_signal(signal.SIGCONT)
        wait_until(lambda: phases() == ["following", "giving way to another command"], "one of them follows")
        assert second.map_version() == before + 1


def keeps_long_strings(first):
    """One long string is in the history's image, and one arises behind it."""
    first.create(count=1, shards=2)
    client, piece = first.client(), os.urandom(100000)
    client.setbit("early", 2**32 - 1, 1)
    client.set("late", piece, ex=3600)
    first.record()
    with second_site() as second:
        second.follow(first)
        second.wait_point()
        client.setrange("early", 300 << 20, piece)
        client.setbit("late", 800 << 20, 1)
        second.wait_point()
        run_json(second, *switch_words(first, second))
        client, ones = second.client(), bin(int.from_bytes(piece, "big")).count("1") + 1
        for key, size, at in [("early", 512 << 20, 300 << 20), ("late", (100 << 20) + 1, 0)]:
            assert (client.strlen(key), client.bitcount(key)) == (size, ones)
            assert client.getrange(key, at, at + len(piece) - 1) == piece
        assert 3000 < client.ttl("late") <= 3600


processes.run(switches_there_and_back, loses_only_what_promote_says, the_promoted_site_replaces_the_source,
              *processes.if_long(keeps_long_strings, pauses_for_readers, refuses_and_waits, gives_way_after_a_pause,
                                 an_interrupted_emptying_leaves_no_point, fails_back_without_the_old_warning,
                                 a_damaged_point_is_given_up_only_on_request),
              kind=Site)
