#!/usr/bin/python3
"""Runs `import` with real servers at an address: logins, checks, lost connections, failovers and limits.

All cases of a server share one cluster. Words on the command line choose cases.
"""

import contextlib
import os
import pty
import re
import shlex
import signal
import subprocess
import sys
import termios
import threading
from pathlib import Path

from tests.cluster.lib.following import (SOURCE, assert_same, finish, follow_words, follower_end, follower_lines,
                                         follower_start, is_closed, source_address, source_start, wait_caught_up)
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import DEBIAN, LATER, Server, admin_json, admin_words, create, do
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until

PASSWORD = "correct horse 81f3"
VARIABLE = "TORC_SOURCE_PASSWORD"
IS_LONG = "TORC_NEWER_SOURCES" in os.environ


def info(server, section="all"):
    return dict(line.split(":", 1) for line in server("INFO", section).splitlines() if ":" in line)


def calls(server, command):
    return int(re.match(r"calls=(\d+)", info(server).get(f"cmdstat_{command}", "calls=0"))[1])


def count_up(server, times=200):
    """A write that is lost or applied twice changes these keys. The last write leaves database 3 selected."""
    do(server, [["SELECT", 3], *times * [["INCR", "count"], ["RPUSH", "log", "entry"]]])


def bulk_write(server, mib):
    do(server, (["SET", f"bulk{i}", os.urandom(1 << 15).hex()] for i in range(16 * mib)))


class Rig:
    """A cluster, and the program of its sources."""

    def __init__(self, cluster, program):
        self.cluster, self.program, self.torc = cluster, program, create(cluster)
        self.outputs = []

    def source(self, *options):
        return source_start(self.cluster, *options, program=self.program)

    def server(self, place, *options):
        return Server(self.cluster, place, *options, program=self.program)

    def admin(self, *words, expect, **variables):
        """Returns all output."""
        done = subprocess.run(admin_words(self.cluster, *words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, env={**os.environ, **variables}, timeout=120)
        assert done.returncode == expect, done
        self.outputs.append(done.stdout)
        return done.stdout

    def findings(self, expect=0):
        told = admin_json(self.cluster, *follow_words(self.cluster, "--check"), expect=expect)
        return {finding["code"]: finding["text"] for finding in told["findings"]}

    def follow(self, where, *words):
        command = admin_words(self.cluster, "import", where, *follow_words(self.cluster, *words)[2:], "--json")
        with open(self.cluster.dir / "follower.log", "ab") as log, open(self.cluster.dir / "lines", "wb") as lines:
            self.cluster.running["follower"] = subprocess.Popen(command, stdout=lines, stderr=log)

    def compare(self, source):
        version = info(source, "server")
        dialect = "valkey" if "valkey_version" in version else "7.0" if self.program == DEBIAN else "8.8"
        assert assert_same(self.cluster, source, self.program, dialect) > 0

    def conclude(self, source):
        wait_caught_up(self.cluster)
        finish(self.cluster)
        self.compare(source)

    def clear(self):
        self.cluster.stop(*(key for key in list(self.cluster.running) if key not in (1, "router")))
        for file in self.cluster.dir.glob("2*.rdb"):
            file.unlink()
        wait_until(lambda: self.torc("FLUSHALL") == "OK", "the cluster is empty")


def certificates_make(folder):
    def make(name, *words):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", *words],
                       cwd=folder, check=True, capture_output=True)

    make("ca")
    for name in "old.test", "client":
        make(name, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
             "-addext", f"subjectAltName=DNS:{name}")


def typed_at_terminal(words):
    """Answers the question for the password. Returns all that the terminal has shown."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen(list(map(str, words)), stdin=theirs, stdout=theirs, stderr=theirs,
                               start_new_session=True)
    os.close(theirs)
    shown = b""
    while b"Password for" not in shown:
        shown += os.read(ours, 4096)
    wait_until(lambda: not termios.tcgetattr(ours)[3] & termios.ECHO, "the echo is off")
    os.write(ours, PASSWORD.encode() + b"\n")
    with contextlib.suppress(OSError):
        while piece := os.read(ours, 4096):
            shown += piece
    os.close(ours)
    assert process.wait(60) == 0, shown
    return shown.decode()


def logins(rig):
    """Each mistake gets its own advice, and the password shows up nowhere."""
    cluster, folder = rig.cluster, rig.cluster.dir
    certificates_make(folder)
    host, port = address(cluster, SOURCE)[0], cluster.port - 1
    source = rig.source("--tls-port", port, "--tls-cert-file", "old.test.crt", "--tls-key-file", "old.test.key",
                        "--tls-ca-cert-file", "ca.crt")
    do(source, [["ACL", "SETUSER", "mover", "on", f">{PASSWORD}", "+info", "+replconf"],
                ["ACL", "SETUSER", "default", "resetpass", ">other"]])
    bulk_write(source, 2)
    (folder / "password").write_text(PASSWORD + "\n")
    where = f"rediss://mover@{host}:{port}"
    ca, name = ["--source-ca", folder / "ca.crt"], ["--source-tls-name", "old.test"]
    tls = [*ca, *name, "--source-cert", folder / "client.crt", "--source-key", folder / "client.key"]
    login = [*tls, "--source-password-file", folder / "password"]
    check = follow_words(cluster, "--check")[2:]
    for advice, code, words in [
        ("--source-password-file", 2, [f"rediss://mover:{PASSWORD}@{host}:{port}", *tls]),
        ("rediss://", 1, [f"redis://{host}:{port}"]),
        ("--source-ca", 1, [where]),
        ("--source-tls-name", 1, [where, *ca]),
        ("--source-cert", 1, [where, *ca, *name]),
        ("wants a password", 1, [where, *tls]),
        ("wants a password", 1, [source_address(cluster)]),
        ("refuses the password", 1, [f"rediss://{host}:{port}", *login]),
        ("ACL SETUSER <user> +psync", 0, [where, *login]),
    ]:
        assert advice in rig.admin("import", *words, *check, expect=code), (advice, rig.outputs[-1])
    do(source, [["ACL", "SETUSER", "mover", "+psync"]])
    rig.outputs.append(typed_at_terminal(admin_words(cluster, "import", where, *tls, "--source-ask-password", *check)))
    assert "+config|get" in rig.outputs[-1] and info(source)["sync_full"] == "0"

    rig.follow(where, *login)
    wait_caught_up(cluster)
    count_up(source)
    assert source("CLIENT", "KILL", "USER", "mover") > 0
    bulk_write(source, 3)
    wait_caught_up(cluster)
    seen = [file.read_bytes() for file in (Path(f"/proc/{cluster.running['follower'].pid}/cmdline"),
                                           *(folder / "spool").iterdir())]
    rig.admin("status", "--json", expect=0)
    for words in [], [*ca, *name], tls:
        told = rig.admin("import", "--finish", *words, expect=1)
        assert "all --source- options" in told and ("loading end" not in told or "the connection" in told), told
    assert "no difference" not in rig.admin("import", "--finish", *tls, expect=1, **{VARIABLE: "wrong"})
    printed = shlex.split(re.search(r"^    torc-admin (import --finish .*)", cluster.log("follower"), re.M)[1])
    printed[printed.index("--source-password-file"):printed.index("--source-ca")] = []
    assert "+@read" in rig.admin(*printed, "--sample", 1000, expect=1, **{VARIABLE: PASSWORD})
    do(source, [["ACL", "SETUSER", "mover", "~*", "+@read", "+select"]])
    told = rig.admin(*printed, "--sample", 1000, expect=0, **{VARIABLE: PASSWORD})
    assert re.search(r"have (\d\d) keys, and a sample of \1 shows", told), told
    assert follower_end(cluster, 0) is None
    rig.compare(source)
    seen += [file.read_bytes() for file in (*folder.glob("*.log"), folder / "lines")]
    for text in (*seen, *map(str.encode, rig.outputs)):
        assert b"horse" not in text, text[:2000]


def checks(rig):
    """The advised commands are valid, and the checks themselves change nothing."""
    cluster = rig.cluster
    source = rig.source("--repl-backlog-size", "16kb", "--client-output-buffer-limit", "replica 100kb 0 0")
    settings = source("CONFIG", "GET", "*")
    assert rig.findings() == {}
    advice = {}

    def sees_writes():
        advice.update(rig.findings())
        return advice.keys() == {"backlog", "output_buffer"}

    with written(source, ["SET", "busy", 50000 * "x"]):
        wait_until(sees_writes, "the checks see the writes")
    assert sorted(source("CONFIG", "GET", "*")) == sorted(settings) and info(source)["sync_full"] == "0"
    do(source, (shlex.split(advice[code].partition("Run on the source: ")[2]) for code in ("backlog", "output_buffer")))
    assert int(info(source)["repl_backlog_size"]) > 1 << 20

    source.stop()
    source = rig.source("--rename-command", "PSYNC", "")
    for words in follow_words(cluster), ["import", source_address(cluster), "--yes"]:
        assert "rename-command" in rig.admin(*words, "--check", expect=0) and not is_closed(cluster)


def unknown_command(rig):
    cluster, source = rig.cluster, rig.source()
    do(source, [["PFADD", "one", 1], ["PFADD", "two", 2], ["PFDEBUG", "TODENSE", "one"], ["LOLWUT"]])
    assert "lacks: pfdebug." in rig.findings(expect=2)["commands"]
    do(source, [["CONFIG", "RESETSTAT"]])
    follower_start(cluster)
    wait_caught_up(cluster)
    do(source, [["PFDEBUG", "TODENSE", "two"]])
    assert "pfdebug" in follower_end(cluster, 1).lower() and is_closed(cluster)
    do(source, [["CONFIG", "RESETSTAT"]])
    follower_start(cluster, "--restart")
    rig.conclude(source)


def lost_connections(rig):
    """The snapshot comes from the source's disk here. Each lost connection continues without another one."""
    cluster, source = rig.cluster, rig.source("--repl-diskless-sync", "no", "--repl-backlog-size", "1mb")
    count_up(source)
    follower_start(cluster)
    wait_caught_up(cluster)
    assert "another process" in rig.admin(*follow_words(cluster), expect=1)
    for _ in range(4):
        count_up(source)
        assert source("CLIENT", "KILL", "TYPE", "replica") == 1
        count_up(source)
        assert source("WAIT", 1, 60000) == 1
    assert (info(source)["sync_full"], info(source)["sync_partial_ok"]) == ("1", "4")

    wait_caught_up(cluster)
    cluster.stop("follower")
    wait_until(lambda: info(source)["connected_slaves"] == "0", "the source misses the follower")
    bulk_write(source, 3)
    follower_start(cluster)
    error = follower_end(cluster, 1)
    assert "repl-backlog-size" in error and "--restart" in error and is_closed(cluster), error
    assert info(source)["sync_full"] == "1" and info(source)["sync_partial_err"] == "0"
    follower_start(cluster, "--restart")
    wait_caught_up(cluster)
    count_up(source)
    rig.conclude(source)


def replicate(replica, primary):
    """Returns when the replica has all writes, and the follower has seen it in the primary's INFO."""
    do(replica, [["REPLICAOF", *address(primary.cluster, primary.place)]])
    wait_until(lambda: info(replica).get("master_link_status") == "up" and
               info(replica)["master_repl_offset"] == info(primary)["master_repl_offset"], "the replica follows")
    looks = iter(range(calls(primary, "info") + 3, 1 << 30))  # Each look of the test counts too.
    wait_until(lambda: calls(primary, "info") >= next(looks), "the follower asks the primary")


def failovers(rig):
    """The servers send no PING, which could leave the follower ahead of the next primary."""
    cluster, folder = rig.cluster, rig.cluster.dir

    def server(place):
        return rig.server(place, "--repl-ping-replica-period", 3000, "--repl-timeout", 6000,
                          "--replica-announce-ip", address(cluster, place)[0])

    first, second = server(SOURCE), server(202)
    follower_start(cluster)
    wait_caught_up(cluster)
    count_up(first)
    wait_caught_up(cluster)

    # FAILOVER takes the first replica that has caught up, and the follower is the first of the list.
    replicate(second, first)
    do(first, [["FAILOVER"]])
    wait_until(lambda: info(second)["role"] == "master" and info(first)["master_failover_state"] == "no-failover",
               "the real replica takes over")
    assert "replica" in rig.findings(expect=2)
    count_up(second)
    wait_caught_up(cluster)

    # The primary dies, and names no other. The follower knows its replica from before.
    third = server(203)
    first.stop()
    replicate(third, second)
    if IS_LONG:  # A machine that hangs closes no connection, so the follower needs its timeouts.
        cluster.running[second.place].send_signal(signal.SIGSTOP)
    else:
        second.stop()
    wait_until(lambda: follower_lines(cluster)[-1]["trouble"], "the follower tells its trouble")
    do(third, [["REPLICAOF", "NO", "ONE"]])
    count_up(third)
    wait_caught_up(cluster)

    # The follower is away during a failover, and gets the new address.
    fourth = server(204)
    replicate(fourth, third)
    cluster.stop("follower")
    third.stop()
    do(fourth, [["REPLICAOF", "NO", "ONE"]])
    count_up(fourth)
    unrelated = server(SOURCE)
    follower_start(cluster)
    assert "another replication id" in follower_end(cluster, 1) and info(unrelated)["sync_full"] == "0"
    rig.follow("redis://%s:%d" % address(cluster, 204))
    wait_caught_up(cluster)
    assert info(fourth)["sync_full"] == "0" and fourth("GET", "count") == "800"

    # Sentinel sees the follower, but does not make it a primary.
    host, port = address(cluster, 205)
    (folder / "sentinel.conf").write_text(f"bind {host}\nport {port}\nprotected-mode no\n"
                                          "sentinel monitor old %s %d 1\n" % address(cluster, 204))
    cluster.running[205] = subprocess.Popen(["redis-server", folder / "sentinel.conf", "--sentinel"], cwd=folder,
                                            executable=rig.program, stdout=subprocess.DEVNULL)
    wait_until(lambda: cluster.listens(205), "the Sentinel listens")
    sentinel = Client((host, port))
    wait_until(lambda: len(sentinel("SENTINEL", "REPLICAS", "old")) == 1, "the Sentinel sees the follower")
    assert sentinel("SENTINEL", "FAILOVER", "old").startswith("-NOGOODSLAVE")
    check = follow_words(cluster, "--check")[2:]
    assert "is a Sentinel" in rig.admin("import", f"redis://{host}:{port}", *check, expect=2)
    rig.conclude(fourth)


def waiting_writers(rig):
    """FAILOVER and SHUTDOWN pause the writers until replicas have caught up. Neither may wait for the follower."""
    cluster = rig.cluster
    quiet = ("--repl-ping-replica-period", 3000, "--repl-timeout", 6000, "--shutdown-timeout", 3000)
    first = rig.source(*quiet, "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", 3000)

    def has_ended(server):
        return info(server)["master_failover_state"] == "no-failover"

    def shut_down(server):
        with contextlib.suppress(OSError, EOFError):
            server("SHUTDOWN", "NOSAVE")
        assert cluster.running.pop(server.place).wait(60) == 0

    def fails_over_in_vain(times):
        stream = info(first)["master_replid"]
        do(first, [["FAILOVER"]])
        wait_until(lambda: has_ended(first), "the follower aborts the failover")
        assert (info(first)["role"], info(first)["master_replid"]) == ("master", stream)
        wait_until(lambda: cluster.log("follower").count("has aborted") == times, "the follower warns")

    # One snapshot is fetched, as for a check.
    doomed = rig.server(203, *quiet, "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", 3000)
    words = admin_words(cluster, "import", "redis://%s:%d" % address(cluster, 203), "--check")
    cluster.running["check"] = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    wait_until(lambda: "offset=1," in info(doomed).get("slave0", ""), "the check asks for a snapshot")
    do(doomed, [["FAILOVER"]])
    wait_until(lambda: has_ended(doomed), "the check aborts the failover")
    shut_down(doomed)
    told = cluster.running.pop("check").communicate()[1]
    assert "has aborted" in told and "is shutting down" in told, told

    # The follower is the only replica: before the snapshot, with an empty stream, and behind a GETACK.
    follower_start(cluster)
    wait_until(lambda: "offset=1," in info(first).get("slave0", ""), "the follower asks for a snapshot")
    fails_over_in_vain(1)
    do(first, [["CONFIG", "SET", "repl-diskless-sync-delay", 0]])
    wait_caught_up(cluster)
    assert info(first)["master_repl_offset"] == "0" or "valkey_version" in info(first)  # Its stream is never empty.
    fails_over_in_vain(2)
    count_up(first)
    assert first("WAIT", 1, 60000) == 1
    wait_caught_up(cluster)
    fails_over_in_vain(3)

    do(first, [["ACL", "SETUSER", "default", "-failover"], ["ACL", "SETUSER", "boss", "on", "nopass", "+@all"]])
    boss = Client(address(cluster, SOURCE))
    assert boss("AUTH", "boss", "any") == boss("FAILOVER") == "OK"
    cluster.wait_logged("follower", "Send the source FAILOVER ABORT")
    assert boss("FAILOVER", "ABORT") == "OK"

    # A real replica comes after the follower in the list, and the stream ends with GETACK.
    second = rig.server(202, *quiet, "--replica-announce-ip", address(cluster, 202)[0])
    replicate(second, first)
    count_up(first)
    assert first("WAIT", 3, 2000) <= 2
    wait_caught_up(cluster)
    assert boss("FAILOVER") == "OK"
    wait_until(lambda: info(second)["role"] == "master" and has_ended(first), "the real replica takes over")
    count_up(second)
    wait_caught_up(cluster)

    # The last writes still arrive, and the server does not wait out its shutdown-timeout.
    count_up(second)
    shut_down(second)
    assert boss("REPLICAOF", "NO", "ONE") == "OK"
    wait_caught_up(cluster)
    assert first("GET", "count") == "800"
    rig.conclude(first)


def full_spool(rig):
    """The follower stops without holding up the source, and continues with more room."""
    cluster, source = rig.cluster, rig.source()
    bulk_write(source, 2)
    follower_start(cluster, "--spool-size-max", "1MiB")
    assert "the snapshot does not fit" in follower_end(cluster, 1) and is_closed(cluster)
    follower_start(cluster, "--spool-size-max", "4MiB")
    wait_caught_up(cluster)
    for _ in range(3):  # Applied writes free their room.
        bulk_write(source, 2)
        wait_caught_up(cluster)
    cluster.running[1].send_signal(signal.SIGSTOP)
    count_up(source)
    bulk_write(source, 6)
    wait_until(lambda: info(source)["connected_slaves"] == "0", "the follower leaves the source")
    assert sum(file.stat().st_size for file in (cluster.dir / "spool").iterdir()) < (4 << 20) + 1000
    cluster.running[1].send_signal(signal.SIGCONT)
    assert "--spool-size-max" in follower_end(cluster, 1)
    wait_until(lambda: is_closed(cluster), "the cluster answers that it is closed")
    follower_start(cluster)
    rig.conclude(source)
    assert info(source)["sync_full"] == "2"


def full_disk(rig):
    """The spool's disk has 1 MiB above the reserve, in a mount namespace of the follower's own."""
    cluster, source = rig.cluster, rig.source()
    small = cluster.dir / "small"
    small.mkdir()
    mounted = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=129m tmpfs "$0" && exec "$@"', small]
    if subprocess.run([*mounted, "true"], capture_output=True).returncode != 0:
        print("  left out: this machine gives no mount namespace")
        return
    bulk_write(source, 2)
    done = subprocess.run([*mounted, *admin_words(cluster, *follow_words(cluster, spool="small"))], capture_output=True,
                          text=True, timeout=120)
    assert done.returncode == 1 and "choose a larger disk" in done.stdout and "Make room" in done.stderr, done
    assert is_closed(cluster)
    follower_start(cluster)
    rig.conclude(source)


@contextlib.contextmanager
def written(server, *commands):
    done = threading.Event()

    def write():
        client = Client(address(server.cluster, server.place))
        while not done.wait(0.01):
            client.all(*commands)  # Redis refuses a SAVE during a snapshot.

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        done.set()
        writer.join()


def written_source(rig):
    """A snapshot counts only if no client writes afterwards. Saves and expiries are no writes."""
    cluster, source = rig.cluster, rig.source("--repl-diskless-sync", "no")
    plain = ["import", source_address(cluster), "--yes"]
    with written(source, ["INCR", "count"], ["SAVE"]):
        assert "still being written" in rig.admin(*plain, expect=1) and is_closed(cluster)
        rig.admin(*plain, "--trial", expect=0)
        assert "Nothing was imported" in rig.admin(*plain, "--overwrite", expect=1) and not is_closed(cluster)
        assert rig.torc("FLUSHALL") == "OK"
        assert admin_json(cluster, *plain, "--scan", "--trial")["keys"] == 1 and rig.torc("FLUSHALL") == "OK"

    # One deletion comes when the cluster has the snapshot. On a stalled machine the import may end first.
    replica = rig.server(202, "--replicaof", *address(cluster, SOURCE),
                         "--replica-announce-ip", address(cluster, 202)[0])
    wait_until(lambda: info(replica)["master_link_status"] == "up", "the replica follows")
    of_replica = ["import", source_address(cluster, 202), "--yes"]
    listener = Client(address(cluster, SOURCE))
    listener("SUBSCRIBE", "news")  # Each check of the servers now looks for Sentinels.
    searches = calls(source, "pubsub|numsub")
    with subprocess.Popen(admin_words(cluster, *of_replica), stderr=subprocess.PIPE, text=True) as late:
        wait_until(lambda: calls(source, "pubsub|numsub") >= searches + 2, "the import looks for Sentinels again")
        late.send_signal(signal.SIGSTOP)
        was_closed = is_closed(cluster)
        do(source, [["DEL", "count"]])
        late.send_signal(signal.SIGCONT)
        told = late.communicate()[1]
    print("the late write has met the exit status", late.returncode)
    assert not was_closed or (late.returncode in (1, 3) and "still being written" in told), told
    assert is_closed(cluster) or rig.torc("FLUSHALL") == "OK"

    do(source, [["SET", "last", 1], ["HSET", "timed", *(i for i in range(600) for _ in "fv")]])
    for i in range(300):
        source.all(["SET", f"brief{i}", i, "PX", 10 * i + 10], ["HPEXPIRE", "timed", 10 * i + 10, "FIELDS", 1, i])
    with written(source, ["GET", "brief200"], ["HLEN", "timed"]):
        rig.admin(*of_replica, expect=0)
    assert rig.torc("MGET", "count", "last") == [None, "1"] and rig.torc("FLUSHALL") == "OK"
    with written(source, ["SAVE"]):
        rig.admin(*plain, expect=0)

    assert rig.torc("FLUSHALL") == "OK"
    rig.server(203, "--appendonly", "yes", "--appenddirname", "aof")
    base = next((cluster.dir / "aof").glob("*.base.rdb"))
    assert "lacks all later writes" in rig.admin("import", base, "--yes", expect=2)
    do(source, [["ACL", "SETUSER", "default", "-info"]])
    assert "only a primary can confirm" in rig.admin(*of_replica, expect=1) and not is_closed(cluster)


def snapshots(rig):
    """Without --follow: one server, also over IPv6, and then a Redis Cluster."""
    cluster, whole = rig.cluster, rig.source()
    commands = [command for i in range(300) for command in
                (["SET", f"s{i}", i, "PXAT", LATER], ["HSET", f"h{i}", "f", i])]
    do(whole, commands)
    if whole("HPEXPIREAT", "h0", LATER, "FIELDS", 1, "f") == [1]:
        commands.append(["HPEXPIREAT", "h0", LATER, "FIELDS", 1, "f"])
    has_ipv6 = whole("CONFIG", "SET", "bind", f"{address(cluster, SOURCE)[0]} ::1") == "OK"
    where = f"redis://[::1]:{cluster.port}" if has_ipv6 else source_address(cluster)
    assert admin_json(cluster, "import", where, "--yes")["keys"] == 600
    rig.compare(whole)
    wait_until(lambda: rig.torc("FLUSHALL") == "OK", "the cluster is empty")

    bus = cluster.port - 1
    servers = [rig.server(place, "--cluster-enabled", "yes", "--cluster-config-file", f"{place}.conf", "--databases", 1,
                          "--cluster-port", bus, "--cluster-announce-ip", f"{cluster.net}.{place}")
               for place in (202, 203, 204)]
    for i, server in enumerate(servers):
        do(server, [["CLUSTER", "ADDSLOTSRANGE", 5462 * i, min(5462 * i + 5461, 16383)],
                    ["CLUSTER", "SET-CONFIG-EPOCH", i + 1],
                    ["CLUSTER", "MEET", f"{cluster.net}.202", cluster.port, bus]])
    wait_until(lambda: all("cluster_state:ok" in server("CLUSTER", "INFO") for server in servers),
               "Redis Cluster is up")
    for server in servers:
        server.all(*commands)  # It refuses the keys of the others.
    where = "redis://%s:%d" % address(cluster, 203)
    assert "3 primaries" in rig.admin("import", where, *follow_words(cluster, "--check")[2:], expect=0)
    do(servers[0], [["CLUSTER", "SETSLOT", 0, "MIGRATING", servers[2]("CLUSTER", "MYID")]])
    assert "migrating" in rig.admin("import", where, "--yes", expect=1) and not is_closed(cluster)
    do(servers[0], [["CLUSTER", "SETSLOT", 0, "STABLE"]])
    with written(servers[2], ["SET", "foo", 1]):
        assert "still being written" in rig.admin("import", where, "--yes", expect=1) and is_closed(cluster)
    do(servers[2], [["DEL", "foo"]])
    told = admin_json(cluster, "import", where, "--yes")
    assert told["keys"] == 600 and len(told["files"]) == 3, told
    rig.compare(whole)


def case_of(program, cases):
    def with_server(cluster):
        rig = Rig(cluster, program)
        for case in cases:
            print(Path(program).name, case.__name__, flush=True)
            case(rig)
            rig.clear()

    return with_server


def main():
    cases = [logins, checks, unknown_command, lost_connections, failovers, waiting_writers, full_spool, full_disk,
             written_source, snapshots]
    usual = cases if "TORC_TEST_LONG" in os.environ or IS_LONG else [logins, checks, written_source, snapshots]
    chosen = [case for case in cases if case.__name__ in sys.argv[1:]] or usual
    del sys.argv[1:]
    newer = [path for path in os.environ.get("TORC_REDIS_SERVERS", "").split(":") if path]
    programs = newer if IS_LONG else [DEBIAN]
    if not programs:
        print("SKIPPED: TORC_REDIS_SERVERS names no servers; admin/data/redis/README.md says how to get some")
    for program in programs:
        run(case_of(program, chosen))


main()
