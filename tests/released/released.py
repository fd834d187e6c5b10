#!/usr/bin/python3
"""Unpacks the stored data of a released version, and checks that the present version serves it.

released.py port ARCHIVE -         prints the RESP port of the archived cluster
released.py removed ARCHIVE -      prints the shards whose removal had begun, one a line
released.py keys ARCHIVE -         prints the access keys, as lines of `torc-admin access list`
released.py unpack ARCHIVE DIR     unpacks the cluster's data to DIR, the folder of a development cluster
released.py check ARCHIVE -        compares the replies of the router on that port with the manifest
released.py history ARCHIVE DIR    reads, continues and stops the history of the cluster that runs in DIR

These start the old cluster in DIR without `torc-admin dev`, see it refuse clients, raise it, and kill it:

released.py upgrade ARCHIVE DIR
released.py upgrade-after-crash ARCHIVE DIR        all nodes are killed between the marks and the raise
released.py upgrade-with-late-node ARCHIVE DIR     one node is down during the upgrade, and returns afterwards
released.py upgrade-at-new-addresses ARCHIVE DIR   no node is at the address that the map has

README.md beside this file describes the manifest.
"""

import base64
import contextlib
import hashlib
import json
import os
import socket
import subprocess
import sys
import tarfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

BATCH = 500  # Commands that are sent before their replies are read.
ZEROS = bytes(1 << 16)
ADMIN = "admin/torc-admin"
HTTP_OFFSET = 20  # From the port of a node to that of its /readyz.
MOVED_OFFSET = 10  # From the port of a node to its new one.


class SparseTarFile(tarfile.TarFile):
    """Leaves holes for zeros. The logs of an archive are hundreds of MB of them, which would keep the disk busy."""

    def makefile(self, tarinfo, targetpath):
        with self.extractfile(tarinfo) as source, open(targetpath, "wb") as target:
            while block := source.read(len(ZEROS)):
                if block == ZEROS:
                    target.seek(len(block), os.SEEK_CUR)
                else:
                    target.write(block)
            target.truncate()


def manifest(archive):
    """Stops at the manifest. A search by name would decompress the whole archive."""
    with tarfile.open(archive) as tar:
        return json.load(tar.extractfile(next(member for member in tar if member.name == "manifest.json")))


class Client:
    def __init__(self, port):
        self.file = socket.create_connection(("127.0.0.1", port), 30).makefile("rwb")

    def read(self):
        line = self.file.readline()
        kind, rest = line[:1], line[1:-2]
        if kind == b"$":
            return None if rest == b"-1" else self.file.read(int(rest) + 2)[:-2]
        if kind == b":":
            return int(rest)
        if kind == b"*":
            return [self.read() for _ in range(int(rest))]
        if kind == b"+":
            return rest
        if line.startswith((b"-NOPERM", b"-WRONGPASS", b"-OOM")):
            return line.split()[0]
        raise AssertionError(f"reply {line!r}")

    def send(self, commands):
        for words in commands:
            self.file.write(b"*%d\r\n" % len(words))
            self.file.writelines(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
        self.file.flush()

    def run(self, commands):
        """Sends commands, which are lists of words. Returns the replies in the same order."""
        replies = []
        for at in range(0, len(commands), BATCH):
            batch = commands[at : at + BATCH]
            self.send(batch)
            replies += [self.read() for _ in batch]
        return replies

    def ask(self, name, keys):
        """Sends `name KEY` for each key."""
        return self.run([[name, key] for key in keys])


def digest(reply: object) -> str:
    return hashlib.sha256(repr(reply).encode()).hexdigest()


def exists_when_unlocked(client: Client, key: bytes) -> bool:
    """A leader may wait for longer than a request's timeout before it aborts a stage."""
    for _ in range(10):
        client.send([[b"EXISTS", key]])
        if not (line := client.file.readline()).startswith(b"-TIMEOUT"):
            break
    assert line.startswith(b":"), line
    return line != b":0\r\n"


def check(archive):
    wanted = manifest(archive)
    client = Client(wanted["port"])
    flaws = []

    def expect(what, key, found, expected):
        if found != expected:
            flaws.append(f"{what} {key!r}: {found!r}, expected {expected!r}")

    for name in wanted.get("staged", []):
        expect("the key of an open stage", name, exists_when_unlocked(client, name.encode()), False)

    keys = [base64.b64decode(row[0]) for row in wanted["rows"]]
    for row, key, value in zip(wanted["rows"], keys, client.ask(b"GET", keys)):
        expect("the value of", key, None if value is None else hashlib.sha256(value).hexdigest(), row[1])
    for row, key, expiry in zip(wanted["rows"], keys, client.ask(b"PEXPIRETIME", keys)):
        expect("the expiry of", key, expiry, row[2] or -1)

    keys = [key.encode() for key in wanted["counters"]]
    for key, value in zip(keys, client.ask(b"GET", keys)):
        expect("the counter", key, int(value or 0), wanted["counters"][key.decode()])

    keys = [(first[:-1] + letter).encode() for first in wanted["together"] for letter in "abcd"]
    existing = iter(client.ask(b"EXISTS", keys))
    for first, acknowledged in wanted["together"].items():
        four = [next(existing) for _ in "abcd"]
        if acknowledged or any(four):
            expect("the keys of one MSETNX", first, four, [1, 1, 1, 1])

    keys = [b"gone:%d" % i for i in range(500)]
    for key, found in zip(keys, client.ask(b"EXISTS", keys)):
        expect("the deleted key", key, found, 0)

    for command, found in wanted.get("collections", {}).items():
        expect("the reply to", command, digest(client.run([command.encode().split()])[0]), found)

    for command, found in wanted.get("code", {}).items():
        expect("the reply to", command, repr(client.run([command.encode().split()])[0]), found)

    for database, value in wanted.get("databases", {}).items():
        found = client.run([[b"SELECT", database.encode()], [b"GET", b"which"], [b"DBSIZE"]])
        expect("the database", database, found, [b"OK", value.encode(), 1])

    for database in wanted.get("flushed", []):
        found = client.run([[b"SELECT", database.encode()], [b"GET", b"gone:0"], [b"DBSIZE"]])
        expect("the flushed database", database, found, [b"OK", None, 0])

    for name, password in wanted.get("users", {}).items():
        logins = [[b"AUTH", name.encode(), text.encode()] for text in ("wrong", password)]
        found = Client(wanted["port"]).run([*logins, [b"EXISTS", b"key:0"], [b"EXISTS", b"other"]])
        expect("the user", name, found, [b"-WRONGPASS", b"OK", 1, b"-NOPERM"])

    for name, tenant in wanted.get("tenants", {}).items():
        listed = next(line for line in client.run([[b"ACL", b"LIST"]])[0] if line.split()[1] == name.encode())
        expect("the lost rules of", name, set(tenant["rules"]) - set(listed.decode().split()), set())
        login = [b"AUTH", name.encode(), tenant["password"].encode()]
        found = Client(wanted["port"]).run([login, [b"SELECT", b"3"], [b"GET", b"which"], [b"SELECT", b"9"]])
        expect("the tenant", name, found, [b"OK", b"OK", b"3", b"-NOPERM"])

    for database, quota in wanted.get("quotas", {}).items():
        found = client.run([[b"SELECT", database.encode()], [b"SET", b"which", b"other", b"NX"]])
        expect("a write under the quota of database", database, found, [b"OK", b"-OOM" if quota["full"] else None])

    for flaw in flaws[:20]:
        print(flaw)
    if flaws:
        sys.exit(f"{len(flaws)} differences")
    counts = {name: len(wanted[name]) for name in ("rows", "counters", "together")}
    print("{rows} keys, {counters} counters and {together} transactions are complete".format(**counts))


@contextlib.contextmanager
def record(directory: str, admin: str = ADMIN) -> Iterator[None]:
    """Records the cluster's history. Before and after the block it waits for a new complete point."""
    def wait_for_point() -> None:
        start = time.time()
        while time.time() < start + 120 and recorder.poll() is None:
            listed = subprocess.run([admin, "history", "list", archive, "--json"], capture_output=True).stdout
            if (json.loads(listed).get("newest") or {"time_ms": 0})["time_ms"] > 1000 * start:
                return
            time.sleep(0.2)
        sys.exit("the recorder has made no complete point")

    archive = f"{directory}/archive"
    recorder = subprocess.Popen([admin, "history", "record", archive, "--keep", "forever", "--dir", directory])
    try:
        wait_for_point()
        yield
        wait_for_point()
    finally:
        recorder.kill()
        recorder.wait()


def read_history(directory: str) -> None:
    """The archive's own history must be readable."""
    archive = f"{directory}/archive"
    subprocess.run([ADMIN, "history", "extract", archive, "--at", "latest", f"{directory}/extract"], check=True)
    subprocess.run([ADMIN, "history", "check", archive], check=True)


def check_saved_quotas(directory: str) -> None:
    """The point that read_history has extracted must have the quotas."""
    wanted = json.loads(Path(directory, "manifest.json").read_text()).get("quotas", {})
    settings = json.loads(Path(directory, "extract/backup.json").read_text()).get("settings", {})
    found = {name: value for name, value in settings.items() if name.startswith("quota_")}
    assert found == {f"quota_{database}": quota["bytes"] for database, quota in wanted.items()}, settings


def continue_history(directory: str) -> None:
    """A recorder must continue the archive's history from the stored journals."""
    archive = f"{directory}/archive"
    with record(directory):
        pass
    subprocess.run([ADMIN, "history", "check", archive], check=True)
    subprocess.run([ADMIN, "history", "stop", "--yes", "--dir", directory], check=True)


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.05)


class OldCluster:
    """The processes of an unpacked archive. Its nodes are named 1 to 3, as their folders are."""

    NODES = (1, 2, 3)

    def __init__(self, directory: str) -> None:
        self.folder = Path(directory)
        self.file = json.loads((self.folder / "cluster.json").read_text())
        self.ports = {node: self.file["port"] + node for node in self.NODES}
        self.processes: dict[str, subprocess.Popen] = {}

    def id_of(self, node: int) -> str:
        return str(self.file["nodes"][node - 1]["node"])

    def address(self, node: int) -> str:
        return f"tcp://127.0.0.1:{self.ports[node]}"

    def launch(self, name: str, program: str, settings: dict[str, object]) -> None:
        file = self.folder / f"{name}.yaml"
        file.write_text(json.dumps({"cluster": self.file["cluster"], "memory": "512MiB", **settings}))
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen([program, "--config", file], stdout=log, stderr=log)

    def start(self, *nodes: int, **settings: object) -> None:
        for node in nodes:
            own = {"node": self.id_of(node), "dir": str(self.folder / f"s{node}"), "listen": self.address(node)}
            own["http"] = {"listen": f"127.0.0.1:{self.file['port'] + node + HTTP_OFFSET}"}
            self.launch(f"s{node}", "shard/driver/torc-shard", own | settings)

    def start_router(self) -> None:
        own = {"seeds": [self.address(node) for node in self.NODES]}
        self.launch("r1", "router/driver/torc-router", own | {"resp": {"listen": f"127.0.0.1:{self.file['port']}"}})

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
        while self.processes:
            self.processes.popitem()[1].wait()

    def admin(self, *words: str) -> subprocess.CompletedProcess:
        nodes = ",".join(self.address(node) for node in self.NODES)
        return subprocess.run([ADMIN, *words, "--nodes", nodes], capture_output=True, text=True)

    def order(self, *words: str) -> None:
        result = self.admin(*words)
        assert result.returncode == 0, f"{words}: {result.stdout}{result.stderr}"

    def readiness(self, node: int) -> str:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.file['port'] + node + HTTP_OFFSET}/readyz"):
                return "ready"
        except urllib.error.HTTPError as error:
            return error.read().decode()
        except OSError:
            return "down"

    def reply_to_get(self) -> bytes:
        try:
            client = Client(self.file["port"])
        except ConnectionError:
            return b""
        client.send([[b"GET", b"key:0"]])
        return client.file.readline()

    def wait_until_waiting(self, *nodes: int) -> None:
        for node in nodes:
            wait_for(f"node {node} names the command", lambda: "`torc-admin upgrade`" in self.readiness(node))
            wait_for("its log does", lambda: "event=upgrade_needed" in (self.folder / f"s{node}.log").read_text())

    def wait_until_ready(self, *nodes: int) -> None:
        for node in nodes:
            wait_for(f"node {node} is ready", lambda: self.readiness(node) == "ready")

    def see_refusal(self, *nodes: int) -> None:
        self.wait_until_waiting(*nodes)
        self.start_router()
        wait_for("clients get an error that names the command", lambda: b"torc-admin upgrade" in self.reply_to_get())

    def see_service(self) -> None:
        """The router that has refused must serve without a restart."""
        wait_for("clients are served", lambda: self.reply_to_get().startswith((b"$", b"-NOAUTH")))


def upgrade(cluster: OldCluster) -> None:
    cluster.start(*cluster.NODES)
    cluster.see_refusal(*cluster.NODES)
    cluster.order("upgrade", "--yes")
    cluster.see_service()


def upgrade_after_crash(cluster: OldCluster) -> None:
    cluster.start(*cluster.NODES, election_timeout_ms=60_000)  # So shard 0 gets no leader that could take the raise.
    cluster.wait_until_waiting(*cluster.NODES)
    assert cluster.admin("upgrade", "--yes", "--timeout", "2s").returncode == 1
    levels = json.loads(cluster.admin("upgrade", "--json").stdout)
    assert all(node["level"] > levels["level"] for node in levels["nodes"] if node["answers"]), levels
    cluster.close()
    upgrade(cluster)


def upgrade_with_late_node(cluster: OldCluster) -> None:
    cluster.start(1, 2)
    cluster.see_refusal(1, 2)
    assert cluster.admin("upgrade", "--yes").returncode == 1
    cluster.order("upgrade", "--yes", "--without", cluster.id_of(3))
    cluster.start(3)
    cluster.wait_until_ready(3)
    cluster.see_service()


def upgrade_at_new_addresses(cluster: OldCluster) -> None:
    """Ends with the nodes at their first addresses again, where `torc-admin dev` starts them."""

    def move_all(offset: int) -> None:
        cluster.close()
        cluster.ports = {node: port + offset for node, port in cluster.ports.items()}
        cluster.start(*cluster.NODES)
        for node in cluster.NODES:
            wait_for(f"node {node} runs", lambda: cluster.readiness(node) != "down")
        for node in cluster.NODES:
            cluster.order("node", "address", cluster.id_of(node), cluster.address(node), "--detach")

    move_all(MOVED_OFFSET)
    cluster.see_refusal(*cluster.NODES)
    cluster.order("upgrade", "--yes")
    cluster.see_service()
    move_all(-MOVED_OFFSET)
    cluster.wait_until_ready(*cluster.NODES)


UPGRADES = {
    "upgrade": upgrade,
    "upgrade-after-crash": upgrade_after_crash,
    "upgrade-with-late-node": upgrade_with_late_node,
    "upgrade-at-new-addresses": upgrade_at_new_addresses,
}


def main():
    command, archive, directory = sys.argv[1:]
    if command == "port":
        print(manifest(archive)["port"])
    elif command == "removed":
        for shard in manifest(archive).get("removed", []):
            print(shard)
    elif command == "keys":
        for role, public in sorted(manifest(archive)["access_keys"]):
            print(f"{role:6}  {role:6}  {public}")
    elif command in UPGRADES:
        with contextlib.closing(OldCluster(directory)) as cluster:
            UPGRADES[command](cluster)
    elif command == "history":
        read_history(directory)
        check_saved_quotas(directory)
        continue_history(directory)
    elif command == "unpack":
        with (tarfile.TarFile if "TORC_TEST_LONG" in os.environ else SparseTarFile).open(archive) as tar:
            tar.extractall(directory)
    else:
        check(archive)


if __name__ == "__main__":
    main()
