#!/usr/bin/python3 -B
"""Runs the command and the health check of packaging/compose.yaml, with a folder in the place of the volume.

No container engine takes part. Each start has namespaces of its own for processes, as a container has, and the test has
its own network. If docker-compose is installed, it checks the file too.
"""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import redis
import yaml

from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until

FILE = Path("packaging/compose.yaml").absolute()
SERVICE = yaml.safe_load(FILE.read_text())["services"]["torc"]
# A published port arrives on an address of the container that is not loopback.
ADDRESS = "192.0.2.2"


def is_healthy():
    return subprocess.run(SERVICE["healthcheck"]["test"][1:], capture_output=True).returncode == 0


def start(volume):
    assert not is_healthy()
    container = subprocess.Popen(["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", *SERVICE["command"]],
                                 cwd=volume, env={"PATH": f"{ADMIN.parent}:{os.environ['PATH']}"})
    wait_until(lambda: is_healthy() or container.poll() is not None, "the container is healthy", 120)
    assert container.poll() is None
    return container


def stop(container, number):
    os.kill(int(subprocess.check_output(["pgrep", "--parent", str(container.pid)])), number)
    return container.wait(60)


def main():
    enter_namespaces("--net --pid --fork --kill-child --mount-proc", "true", "root")
    subprocess.run(f"ip link set lo up && ip address add {ADDRESS}/32 dev lo", shell=True, check=True)
    if shutil.which("docker-compose"):
        subprocess.run(["docker-compose", "-f", FILE, "config", "--quiet"], check=True)
    assert SERVICE["volumes"] == [f"data:{SERVICE['working_dir']}"]
    ((host, _, port),) = [published.split(":") for published in SERVICE["ports"]]
    assert host == "127.0.0.1", "the cluster has no password"

    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as volume:
        for count, number in enumerate((signal.SIGTERM, signal.SIGKILL, signal.SIGTERM), start=1):
            container = start(volume)
            assert redis.Redis(ADDRESS, int(port), socket_timeout=60).incr("starts") == count
            wait_until(lambda: subprocess.run([ADMIN, "status", "--check"], cwd=volume).returncode == 0,
                       "the cluster is healthy", pause_s=1)
            status = stop(container, number)
            assert number == signal.SIGKILL or status == 0


main()
