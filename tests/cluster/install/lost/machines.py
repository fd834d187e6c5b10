"""A secure cluster of torc-setup. Each machine is a loopback address and a directory, and `ssh` is a script."""

import json
import os
import pty
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis

from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.worker import Worker

BUILT = Path(os.environ.get("TORC_BIN_DIR", ".")).resolve()
PROGRAMS = ["admin/torc-admin", "admin/torc-setup", "shard/driver/torc-shard", "router/driver/torc-router"]

SSH = """#!/bin/bash
host=$1
shift 2
[[ $1 == torc-setup ]] || exec "${{@/\\/etc\\/torc/$host}}"
[[ $# == 1 ]] && exec "$@" --dir "$host" --host "$host" --resp-port {port} --memory 1GiB
exec "$@" --dir "$host"
"""


class Site:
    """Commands name the machines a to d, as the manual does."""

    def __init__(self):
        self.dir = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        net = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
        self.hosts = {name: f"{net}.{number}" for number, name in enumerate("abcd", 1)}
        self.port = free_ports(11)
        (self.dir / "bin").mkdir()
        for program in PROGRAMS:
            (self.dir / "bin" / Path(program).name).symlink_to(BUILT / program)
        (self.dir / "bin/ssh").write_text(SSH.format(port=self.port + 10))
        (self.dir / "bin/ssh").chmod(0o755)
        self.env = {"PATH": f"{self.dir}/bin:/usr/bin:/bin", "TORC_BIN_DIR": str(self.dir / "bin")}

    def create(self):
        self.type(f"torc-admin cluster new prod --hosts a,b,c --port {self.port}\n"
                  "for host in a b c; do ssh $host sudo torc-setup <prod/invite; done\n"
                  "torc-admin init --shards 1 --profile prod")
        for host in "abc":
            wait_until(lambda: self.admits(host, **self.secrets()), f"{host} serves")

    def shell(self, commands):
        named = re.sub(r'(?<=[ ,"])[abcd](?=[ ,;"\n]|$)', lambda name: self.hosts[name[0]], commands)
        return ["timeout", "--foreground", "200", "bash", "-eo", "pipefail", "-c", named]

    def run(self, commands, expect=0):
        """Runs commands without a terminal. Returns what they print."""
        done = subprocess.run(self.shell(commands), cwd=self.dir, env=self.env, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert expect in (None, done.returncode), f"{commands} exited with {done.returncode}:\n{done.stdout}"
        return done.stdout

    def type(self, commands, answer="yes", expect=0):
        """Runs commands at a terminal, at which somebody gives this answer to each question."""
        ours, theirs = pty.openpty()
        shell = subprocess.Popen(self.shell(commands), cwd=self.dir, env=self.env, stdin=theirs, stdout=theirs,
                                 stderr=theirs)
        os.close(theirs)
        said = b""
        try:
            while chunk := os.read(ours, 4096):
                said += chunk
                if said.endswith(b"[yes/no] "):
                    os.write(ours, f"{answer}\n".encode())
        except OSError:  # No process has the terminal any more.
            os.close(ours)
        text = said.decode().replace("\r", "")
        print(f"$ {commands.strip()}\n{text}", flush=True)
        assert shell.wait() == expect, f"it exited with {shell.returncode}"
        return text

    def admin(self, words):
        return json.loads(self.run(f"torc-admin {words} --json --profile prod 2>/dev/null", expect=None))

    def secrets(self, profile="prod"):
        """Returns the secrets that a client of the user default gets from the profile."""
        return {"password": (self.dir / profile / "password").read_text(),
                "ssl_ca_data": (self.dir / profile / "ca.crt").read_text()}

    def client(self, host, **secrets):
        return redis.Redis(self.hosts[host], self.port + 10, ssl=True, ssl_check_hostname=True, socket_timeout=30,
                           **secrets)

    def admits(self, host, **secrets):
        try:
            with self.client(host, **secrets) as client:
                return client.set("greeting", "hello")
        except redis.RedisError:
            return False

    def kill(self, host):
        """Kills the processes that torc-setup has started in the machine's directory."""
        for pid_file in (self.dir / self.hosts[host]).rglob("*.pid"):
            try:
                pid = int(pid_file.read_text())
                if str(self.dir.resolve()).encode() in Path(f"/proc/{pid}/cmdline").read_bytes():
                    os.kill(pid, signal.SIGKILL)
            except (ValueError, OSError):
                pass
        wait_until(lambda: not self.listens(host), f"{host} is down")

    def listens(self, host):
        with socket.socket() as probe:
            return probe.connect_ex((self.hosts[host], self.port)) == 0


class Load(Worker):
    """Writes one key after the other, each on a new connection. Like a load balancer, it tries the next machine if
    a router is down. A write fails if no machine takes it."""

    def __init__(self, site, hosts):
        super().__init__()
        self.site, self.hosts, self.secrets = site, hosts, site.secrets()
        self.count, self.failures = 0, []
        self.start()

    def write(self, host):
        try:
            with self.site.client(host, **self.secrets) as client:
                return client.set(f"key:{self.count}", self.count)
        except redis.RedisError as error:
            self.error = error
            return False

    def run(self):
        while not self.stops:
            if any(self.write(host) for host in self.hosts * 2):
                self.count += 1
            else:
                self.failures.append(f"{time.strftime('%T')} {self.error!r}")
            time.sleep(0.2)

    def give(self, **secrets):
        self.secrets, before = secrets, self.count
        wait_until(lambda: self.count > before + 1, "the client works with its new secrets")

    def check(self):
        self.stop()
        assert not self.failures, self.failures
        values = self.site.client(self.hosts[0], **self.secrets).mget([f"key:{n}" for n in range(self.count)])
        assert values == [b"%d" % n for n in range(self.count)]
        print(f"{self.count} writes, and none has failed")


def run(*cases, create=Site.create):
    """Runs the cases that the command line names, or all, on one cluster."""
    site = Site()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        create(site)
        for case in cases:
            if case.__name__ in sys.argv[1:] or len(sys.argv) == 1:
                began = time.monotonic()
                case(site)
                print(f"{case.__name__}: passed in {time.monotonic() - began:.0f} s")
    except BaseException:
        for log in sorted(site.dir.glob("127.*/*.log")):
            print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-10:], sep="\n")
        raise
    finally:
        for host in site.hosts:
            site.kill(host)
        shutil.rmtree(site.dir)
