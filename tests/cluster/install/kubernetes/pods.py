#!/usr/bin/python3 -B
"""Types the commands of docs/run/kubernetes.md while a client writes. kubectl.py and kubelet.py play Kubernetes.

The test has its own mounts, processes and network. It needs root, since the pods run as other users.
"""

import os
import signal
import ssl
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import redis

import kubelet
from kubectl import pods_of, publish_names
from kubelet import STATE, WAIT_S
from tests.cluster.lib.manual import blocks_under
from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.waiting import wait_until

TREE = Path.cwd()
COPY, PROFILE, START, INIT, RESTART, WIPE, REPLACE, GROW, ADD, ZONE, RENEW = blocks_under(
    "docs/run/kubernetes.md", "Kubernetes")
SERVICE = "torc.torc.svc", 7379


def type_in(script, expect=0):
    """Returns its standard output."""
    done = subprocess.run(["bash", "-exo", "pipefail", "-c", INIT.splitlines()[0] + "\n" + script],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    print(done.stdout, flush=True)
    assert done.returncode == expect, script
    return done.stdout


class Writer:
    """Writes one key after the other through the Service, and notes the acknowledged ones."""

    def __init__(self):
        self.acknowledged, self.errors, self.over = [], [], threading.Event()
        self.client = redis.Redis(*SERVICE, password=Path("prod/password").read_text(), ssl=True, socket_timeout=30,
                                  ssl_ca_certs="prod/ca.crt", ssl_check_hostname=True)
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self):
        number = 0
        while not self.over.wait(0.05):
            number += 1
            try:
                self.client.set(f"key{number}", number)
                self.acknowledged.append(number)
            except redis.RedisError as error:
                self.errors.append(error)

    def wait_for_writes(self):
        wanted = len(self.acknowledged) + 20
        wait_until(lambda: len(self.acknowledged) >= wanted, "the cluster takes writes", WAIT_S)

    def check(self):
        self.over.set()
        self.thread.join()
        print(len(self.acknowledged), "writes were acknowledged")
        values = self.client.mget([f"key{number}" for number in self.acknowledged])
        assert [int(value or 0) for value in values] == self.acknowledged


def all_become_ready():
    for pod in pods_of():
        wait_until(pod.is_ready, f"{pod.name} is ready", WAIT_S)
    publish_names()
    wait_until(lambda: subprocess.run("kubectl exec deployment/torc-admin -- torc-admin status --check".split(),
                                      stdout=subprocess.DEVNULL).returncode == 0, "the cluster is healthy", WAIT_S)


def waits_for_its_number(pod):
    wait_until(lambda: pod.get("/healthz"), f"{pod.name} answers", WAIT_S)
    assert not pod.is_ready()


def hooks_of_nodes():
    """Returns the exit statuses of the nodes' preStop hooks since the last call, and the pauses between their ends."""
    lines = [line.split() for line in (STATE / "hooks").read_text().splitlines() if line.startswith("torc-node")]
    (STATE / "hooks").write_text("")
    return [int(line[1]) for line in lines], [float(b[2]) - float(a[2]) for a, b in zip(lines, lines[1:])]


def first_cluster():
    type_in(COPY.replace("/usr/share/torc", f"--dereference {TREE}/packaging") + PROFILE + START)
    for pod in pods_of("torc-node") + pods_of("torc-router"):
        waits_for_its_number(pod)
    # A pod that waits for `init` has nothing to wait for when it is deleted.
    type_in("timeout 120 kubectl delete pod torc-node-2")
    assert hooks_of_nodes() == ([1], [])
    waits_for_its_number(pods_of("torc-node")[2])
    # The name server may learn of the pods only after `init` has begun.
    (STATE / "hosts").write_text("")
    threading.Timer(3, publish_names).start()
    type_in(INIT)
    all_become_ready()

    machine = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")
    for pod, limit in (pods_of("torc-node")[0], 4 << 30), (pods_of("torc-router")[0], 2 << 30):
        assert machine < limit or f"torc_memory_budget_bytes {limit // 2}\n" in pod.get("/metrics")
        assert Path(f"/proc/{pod.pid()}").stat().st_uid == pod.spec["securityContext"]["runAsUser"] != 0
    listed = type_in("admin node list").splitlines()
    for pod in pods_of("torc-node"):
        assert any(f"tcp://{pod.name}.torc-nodes.torc.svc:7401" in line and pod.spec["nodeName"] in line
                   for line in listed), pod.name
    assert "NOAUTH" in type_in("redis-cli --tls --cacert prod/ca.crt -h %s -p %d GET key1" % SERVICE)
    for pod in pods_of("torc-router"):
        assert pod.run(["sh", "-c", "! find /secrets /keys /etc/torc -name cluster.key | grep ."]) == 0


def all_pods_restart():
    """A pod without a zone's label leaves its node the zone that the operator gave."""
    type_in(ZONE + RESTART)
    assert "eu-central-1a" in type_in("admin node list")
    statuses, pauses = hooks_of_nodes()
    assert statuses == [0, 0, 0] and min(pauses) > kubelet.SETTLE_S, (statuses, pauses)


def two_pods_are_deleted_at_once():
    """The second one serves until the first one is back."""
    type_in("kubectl delete pod torc-node-0 torc-node-1")
    statuses, pauses = hooks_of_nodes()
    assert statuses == [0, 0] and pauses[0] > kubelet.SETTLE_S, (statuses, pauses)


def all_nodes_die():
    """They come back at new addresses, and the routers that run find them."""
    for pod in pods_of("torc-node"):
        os.kill(pod.pid(), signal.SIGKILL)
        wait_until(pod.status, f"{pod.name} is dead", WAIT_S)
    type_in("kubectl delete pod torc-node-0 torc-node-1 torc-node-2")


def a_volume_is_lost():
    type_in(WIPE)
    waits_for_its_number(pods_of("torc-node")[1])
    # A new admin pod still knows the first map, so a mistaken `init` does nothing.
    type_in(f"kubectl delete pod {pods_of('torc-admin')[0].name}; kubectl rollout status deployment/torc-admin")
    assert "exists already" in type_in("admin init --yes")
    waits_for_its_number(pods_of("torc-node")[1])
    type_in(REPLACE)


def a_node_is_added():
    type_in(GROW)
    waits_for_its_number(pods_of("torc-node")[3])
    type_in(ADD)


def the_certificate_is_renewed():
    old = Path("prod/tls.crt").read_text()
    type_in(RENEW)
    new = Path("prod/tls.crt").read_text()
    assert new != old
    for pod in pods_of("torc-router"):
        wait_until(lambda: ssl.get_server_certificate((pod.ip, SERVICE[1])) in new,
                   "the new certificate is in force", WAIT_S)


def life_of_a_cluster():
    first_cluster()
    writer = Writer()
    for step in (all_pods_restart, two_pods_are_deleted_at_once, all_nodes_die, a_volume_is_lost, a_node_is_added,
                 the_certificate_is_renewed):
        writer.wait_for_writes()
        began = time.monotonic()
        step()
        all_become_ready()
        print(f"{step.__name__}: passed in {time.monotonic() - began:.0f} s; errors: {writer.errors}", flush=True)
    writer.wait_for_writes()
    writer.check()
    type_in("admin verify")


def set_up(folder):
    subprocess.run(["bash", "-ec", f"""
        mount -t tmpfs -o mode=755 tmpfs /run
        mkdir -p {STATE}/objects {STATE}/bin
        ln -s "$0" {STATE}/disk
        ln -s "$PWD" {STATE}/tree
        ln -s "$PWD/admin/torc-admin" {STATE}/bin
        ln -s "$PWD/tests/cluster/install/kubernetes/kubectl.py" {STATE}/bin/kubectl
        touch {STATE}/hosts
        mount --bind {STATE}/hosts /etc/hosts
        ip link add name pods up type bridge
        ip address add {kubelet.NET}.1/24 dev pods""", folder], check=True)
    os.environ["PATH"] = f"{STATE}/bin:{os.environ['PATH']}"
    os.environ["PYTHONPATH"] = str(TREE)  # kubectl.py starts in the new working directory.
    os.chdir(folder)


def main():
    os.umask(0o022)
    trial = ("ip link add name pods type bridge && mount -t tmpfs tmpfs /run && mkdir /run/a /run/b && "
             "mount -t cgroup2 cgroup2 /run/b && mount -t overlay overlay -o lowerdir=/run/a:/ /run/b")
    enter_namespaces("--mount --net --pid --fork --kill-child --mount-proc", trial,
                     "root, and a kernel with bridges, cgroup2 and overlays")
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        set_up(folder)
        try:
            life_of_a_cluster()
        except BaseException:
            for log in sorted(Path(folder).glob("*.log")):
                print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
            raise
        finally:
            for pod in pods_of():
                if pod.status() is None:
                    os.kill(pod.pid(), signal.SIGKILL)
                    wait_until(pod.status, f"{pod.name} is dead", WAIT_S)


main()
