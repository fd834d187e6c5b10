#!/usr/bin/python3
"""Makes an operator's mistakes with torc-setup. Each machine is a directory and a loopback address."""

import json
import os
import pty
import resource
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.cluster.lib.waiting import wait_until

ADMIN, SETUP = (str(Path.cwd() / "admin" / name) for name in ("torc-admin", "torc-setup"))
os.environ["TORC_BIN_DIR"] = str(Path(os.environ["TEST_TMPDIR"]))
for program in ("shard/driver/torc-shard", "router/driver/torc-router"):
    (Path(os.environ["TORC_BIN_DIR"]) / Path(program).name).symlink_to(Path.cwd() / program)
# Other tests listen on other addresses, so the ports can be fixed.
HOSTS = {name: f"127.{64 + os.getpid() // 256 % 128}.{os.getpid() % 256}.{i}" for i, name in enumerate("abc", 1)}
PORT, RESP_PORT = 12401, 12379


def run(*words, expect=0, answer=None, **options):
    """Returns what the command prints. With an answer, it runs at a terminal at which somebody types that."""
    ours, theirs = pty.openpty()
    os.write(ours, f"{answer}\n".encode() if answer else b"")
    done = subprocess.run([*map(str, words)], stdin=theirs if answer else subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=theirs if answer else subprocess.STDOUT, text=True, timeout=200, **options)
    os.close(theirs)
    said = done.stdout
    try:
        while chunk := os.read(ours, 4096):
            said += chunk.decode()
    except OSError:
        os.close(ours)
    print("$", *words[1:], f"\n{said}", flush=True)
    assert expect in (None, done.returncode), f"exit status {done.returncode}"
    return said


def admin(*words, **options):
    return run(ADMIN, *words, "--profile", "prod", **options)


def setup(name, *words, **options):
    return run(SETUP, *words, "--dir", name, **options)


def invite(name, *words, **options):
    return setup(name, "prod/invite", *words, **options)


def set_up(names):
    run(ADMIN, "cluster", "new", "prod", "--port", PORT, "--hosts", ",".join(HOSTS[name] for name in names))
    for name in names:
        invite(name, "--host", HOSTS[name], "--resp-port", RESP_PORT, "--memory", "512MiB")


def pids(name):
    setup(name, "status")
    return [path.read_text() for path in sorted(Path(name).glob("*.pid"))]


def files(name):
    return {path: path.read_bytes() for path in [*Path(name).iterdir(), Path(name, ".setup/options")]
            if path.is_file() and path.suffix not in (".log", ".nodes", ".pid")}


def append(path, text):
    with open(path, "a") as file:
        file.write(text)


def check_options_after_an_edit():
    node = Path("a/node-1.yaml")
    append(node, "# mine\nlog.level: warn\n")
    assert "restart" in invite("a", "--memory", "768MiB", "--zone", "z1", "--metrics", "on")
    for line in ("memory: 384MiB", "zone: 'z1'", "metrics: true", "# mine", "log.level: warn"):
        assert line in node.read_text().splitlines(), line
    invite("a", "--metrics", "cluster")
    assert "metrics" not in node.read_text() + Path("a/router-1.yaml").read_text() and "# mine" in node.read_text()
    assert all(process["awaits_restart"] for process in json.loads(setup("a", "status", "--json"))["processes"])


def check_refusals_change_nothing():
    def fill_disk():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (400, 400))  # The key fits, and its certificate does not.

    before = files("a")
    admin("cluster", "cert")
    assert "tls.crt" in invite("a", preexec_fn=fill_disk, expect=1)
    assert "an IP address of this machine" in invite("a", "--listen", "192.0.2.1", expect=2)
    more_nodes = "--nodes", 3, "--memory", "1GiB", "--data", "a/node-1"
    assert "--data covers only 1 of 3" in invite("a", *more_nodes, answer="no", expect=1)
    assert "warning: --data" in invite("a", *more_nodes, "--dry-run")
    assert "warning" not in invite("a", *more_nodes, "--data", "disk/2", "--data", "disk/3", "--dry-run")
    assert files("a") == before
    invite("a")


def check_restart_tries_first():
    before = pids("a")
    for path, text, reason in (("a/node-1.yaml", "replace_aftr: 30m\n", "replace_aftr"),
                               ("a/router-1.yaml", "resp.moved: auto\n", "Move plain clients"),
                               ("a/router.key", "nonsense\n", "key_file")):
        good = Path(path).read_text()
        append(path, text)
        assert reason in setup("a", "restart", expect=2) and reason in invite("a", expect=1)
        Path(path).write_text(good)
    assert pids("a") == before


def check_rotation_in_the_wrong_order():
    old, new = (run(ADMIN, "cluster", "keygen", f"prod/{name}.key").strip() for name in ("cluster", "next"))
    listing = Path("prod/cluster.yaml")
    only_old = listing.read_text()

    def publish(text, *words, **options):
        listing.write_text(text)
        return admin("cluster", "invite", *words, **options)

    os.rename("prod/next.key", "prod/cluster.key")
    assert "no longer lists" in publish(only_old.replace(old, new), answer="no", expect=1)
    assert "torc-setup --yes <" in publish(only_old.replace(old, new), "--yes")
    assert "would be cut off" in invite("a", expect=2)
    assert "brings back a cluster key" in publish(f"{only_old}  - {new}\n", "--yes")
    invite("a")
    publish(only_old.replace(old, new))
    assert "still runs with its former cluster key" in invite("a", expect=2)
    assert "warning" not in setup("a", "restart")  # There is no cluster yet.
    assert "restart" not in invite("a")


def check_start_on_an_empty_disk():
    setup("a", "stop", "--yes")
    data = next(path for path in Path("a").rglob("node-1") if path.is_dir())
    data.rename("unmounted")
    data.mkdir()
    said = setup("a", "start", expect=1)
    assert "<INVITE" in said and "torc-shard format" not in said
    Path("unmounted").replace(data)
    setup("a", "start")


def check_unresolved_host():
    assert "does not resolve" not in admin("cluster", "cert", "--hosts", HOSTS["b"])
    assert "does not resolve" in admin("cluster", "cert", "--hosts", "x" * 64)  # Too long to ask a name server.


def check_a_machine_without_nodes():
    setup("b", "prod/invite-router", "--host", HOSTS["b"], "--resp-port", RESP_PORT, "--memory", "512MiB")
    wait_until(lambda: f"{HOSTS['b']}:{RESP_PORT}" in router_addresses(), "the new router is listed", 120)
    setup("a", "stop", "router-1", "--yes")
    assert "Redis clients would have none" in setup("b", "stop", expect=1)


def one_machine():
    set_up("a")
    check_refusals_change_nothing()
    check_options_after_an_edit()
    check_restart_tries_first()
    check_rotation_in_the_wrong_order()
    admin("init", "--yes")
    before = pids("a")
    for words in ["restart", "--wait"], ["restart"], ["stop"]:
        assert "with --yes" in setup("a", *words, expect=1) and pids("a") == before
    assert "warning" in setup("a", "restart", "--yes") and not set(pids("a")) & set(before)
    check_start_on_an_empty_disk()
    check_unresolved_host()
    check_a_machine_without_nodes()


def router_addresses():
    done = subprocess.run([ADMIN, "status", "--json", "--profile", "prod"], stdout=subprocess.PIPE)
    return sorted(router["address"] for router in json.loads(done.stdout).get("routers", []))


def three_machines():
    set_up("abc")
    admin("init", "--yes")
    wanted = [f"{host}:{RESP_PORT}" for host in HOSTS.values()]
    wait_until(lambda: router_addresses() == wanted, "all routers are listed", 120, pause_s=0.5)
    assert "warning" not in setup("c", "stop", "--wait")
    before = pids("a")
    said = setup("a", "restart", answer="no", expect=1)
    assert "Restart them anyway?" in said and "Cluster: " in said
    assert "with --yes" in setup("a", "stop", expect=1)
    assert "nothing was stopped" in setup("a", "stop", "--wait", "--timeout", 1, expect=1) and pids("a") == before
    setup("c", "start")
    assert "warning" not in setup("a", "restart", "--wait") and not set(pids("a")) & set(before)


def added_node():
    set_up("a")
    admin("init", "--yes")
    added = f"tcp://{HOSTS['a']}:{PORT + 1}"
    assert f"torc-admin grow {added}" in invite("a", "--nodes", 2, "--memory", "768MiB")
    wait_until(lambda: added in admin("grow", HOSTS["a"], "--dry-run", expect=None), "the first node tells of it")


def is_spread(node_count):
    status = json.loads(subprocess.run([ADMIN, "status", "--json", "--profile", "prod"], stdout=subprocess.PIPE).stdout)
    hosts = {node["node"]: node["host"] for node in status["nodes"]}
    shards = [[replica["node"] for replica in group["replicas"]] for group in status["groups"][1:]]
    return len(shards) == len({node for nodes in shards for node in nodes}) == node_count and \
        all(len({hosts[node] for node in nodes}) == len(nodes) == 3 for nodes in shards)


def large_machines():
    """Two nodes need a disk of 32 GiB."""
    def size(name):
        return invite(name, "--host", HOSTS[name], "--resp-port", RESP_PORT, "--memory", "2GiB", "--cpus", 32,
                      "--data", f"disk-{name}")

    run(ADMIN, "cluster", "new", "prod", "--port", PORT, "--hosts", ",".join(HOSTS.values()), "--size", "auto")
    for name in "abc":
        said = size(name)
        assert "plan: 2 nodes and 2 routers" in said and f"ports {PORT}-{PORT + 1}" in said
    assert "6 shards of 3 replicas" in admin("init", "--yes")
    wait_until(lambda: is_spread(6), "all nodes have replicas, on different hosts")
    before = files("a"), pids("a")
    assert "formatted" not in size("a") + invite("a") and (files("a"), pids("a")) == before

    # The commands that `status` names for a saturated loop.
    assert "disk-a/torc-node-3" in invite("a", "--nodes", 3)
    grow = "grow", f"tcp://{HOSTS['a']}:{PORT}"
    wait_until(lambda: f"{HOSTS['a']}:{PORT + 2}" in admin(*grow, "--dry-run", expect=None), "node-1 tells of node-3")
    admin(*grow, "--yes")
    wait_until(lambda: is_spread(7), "the added node has replicas")

    HOSTS["d"] = HOSTS["a"][:-1] + "4"
    admin("cluster", "cert", "--hosts", HOSTS["d"])
    size("d")
    admin("grow", HOSTS["d"], "--yes")
    wait_until(lambda: is_spread(9), "both nodes of the added machine have replicas")


with tempfile.TemporaryDirectory(dir=os.environ["TEST_TMPDIR"]) as folder:
    os.chdir(folder)
    try:
        {case.__name__: case for case in (one_machine, three_machines, added_node, large_machines)}[sys.argv[1]]()
    finally:
        for machine in filter(os.path.exists, HOSTS):
            for key in "cluster.key", "router.key":  # Without them, the stop asks no node.
                Path(machine, key).unlink(missing_ok=True)
            setup(machine, "stop", "--yes", expect=None)
