#!/usr/bin/python3
"""Unpacks the Debian packages into a folder, and runs a cluster with their units and example settings."""

import gzip
import os
import random
import re
import shlex
import socket
import subprocess
import tempfile

import redis

import packaged
import systemctl
from packaged import run, succeeds
from tests.cluster.lib.waiting import wait_until


def check_packages(packages):
    """Dependencies follow from the programs. All files are root's, and none lies where settings or data do."""
    depends = {name: run("dpkg-deb", "--field", path, "Depends") for name, path in packages.items()}
    for name in ("torc-server", "torc-admin", "libtorc0"):
        assert re.search(r"\blibzmq5 \(>= ", depends[name]), depends
    assert "libssl3" in depends["torc-server"] and "libssl3" not in depends["libtorc0"], depends
    version = run("dpkg-deb", "--field", packages["libtorc0"], "Version").strip()
    assert f"libtorc0 (= {version})" in depends["libtorc-dev"], depends
    contents = run("dpkg-deb", "--contents", packages["torc-admin"])
    assert all(name in contents for name in ("torc-backup.service", "torc-backup.timer", "kubernetes/nodes.yaml"))
    assert all(f"torc-{name}.service" in contents and f"{name}.env" in contents for name in ("recorder", "standby"))
    for path in packages.values():
        for line in run("dpkg-deb", "--contents", path).splitlines():
            assert re.match(r"(drwxr-xr-x|-rwxr-xr-x|-rw-r--r--|lrwxrwxrwx) root/root ", line), line
            assert line.startswith("d") or not re.search(r" \./(etc|var)/", line), line


def check_help(root):
    """The manual pages and the completion have commands, options and settings."""
    for name, wanted in (
        ("torc-admin", ['.SS "node replace"', r"\fB\-\-with\fR \fIADDRESS\fR", r"\fB\-\-yes\fR" + "\n"]),
        ("torc-shard", ['.SS "format"', r"\fBelection_timeout_ms\fR"]),
        ("torc-setup", ['.SS "restart"', r"\fB\-\-routers\fR \fIN\fR"]),
        ("torc-router", [r"\fBresp.listen\fR", r"\fB\-\-check\-config\fR" + "\n"]),
    ):
        page = gzip.decompress((root / f"usr/share/man/man1/{name}.1.gz").read_bytes()).decode()
        assert all(text in page for text in wanted), page
    for line, wanted in (
        ("torc-admin reb", "rebalance"),
        ("torc-admin node re", "remove replace"),
        ("torc-admin node replace 2 --wi", "--with"),
        ("torc-admin node replace 2 --with --", ""),
        ("torc-admin -y --profile prod node re", "remove replace"),
        ("torc-admin --v", "--version"),
        ("torc-setup sta", "status start"),
        ("torc-setup --dr", "--dry-run"),
        ("torc-shard f", "format"),
        ("torc-shard format --seg", "--segment-size"),
        ("torc-router --config x --ch", "--check-config"),
    ):
        name = line.split()[0]
        script = f"""source {shlex.quote(str(root))}/usr/share/bash-completion/completions/{name}
            COMP_WORDS=({line}) COMP_CWORD={line.count(" ")}
            $(complete -p {name} | cut -d' ' -f3)
            echo "${{COMPREPLY[*]}}" """
        assert run("bash", "-c", script).strip() == wanted, line


class Machine:
    """The unpacked packages. Each process has an address 127.X.Y.N, and all use one port."""

    def __init__(self, root, sockets):
        self.root, self.etc, self.socket = root, root / "etc/torc", f"{sockets}/notify"
        self.net = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
        self.reserved = socket.create_server((f"{self.net}.254", 0))
        self.port = self.reserved.getsockname()[1]
        self.running = {}

    def at(self, node):
        return f"tcp://{self.net}.{node}:{self.port}"

    def admin(self, *words):
        keys = {"TORC_CLUSTER_FILE": str(self.etc / "cluster.yaml"), "TORC_KEY_FILE": str(self.etc / "cluster.key")}
        return run(self.root / "usr/bin/torc-admin", *words, env=keys)

    def configure(self, kind, number, changes):
        """Copies the example, with the paths of the unpacked tree and other values for some of its lines."""
        text = (self.root / f"usr/share/torc/{kind}.yaml").read_text()
        text = re.sub(r"^#(?=\S)", "", text, flags=re.M)  # The lines that it only suggests must be right too.
        for name, value in {**changes, "http.listen": f"{self.net}.253:*"}.items():
            text, count = re.subn(rf"^{name}: .*", f"{name}: {value}", text, flags=re.M)
            assert count == 1, name
        (self.etc / f"{kind}-{number}.yaml").write_text(text.replace(": /", f": {self.root}/"))

    def check_config(self, program, name):
        run(self.root / "usr/bin" / program, "--config", self.etc / name, "--check-config")

    def unit(self, name):
        return systemctl.read_unit(self.root / "lib/systemd/system", name)

    def start(self, name):
        with open(self.root / f"{name}.log", "ab") as log:
            self.running[name] = systemctl.start(self.unit(name), self.socket, log, self.root)
        return self.running[name].poll()

    def stop(self, name):
        self.running[name].terminate()
        assert self.running[name].wait(60) == 0, name

    def wait_logged(self, name, text):
        wait_until(lambda: text in (self.root / f"{name}.log").read_text(), f"{name} logs {text}")


def start_nodes(machine):
    cluster, nodes = os.urandom(16).hex(), []
    seeds = ",".join(map(machine.at, (1, 2, 3)))
    machine.admin("cluster", "keys", machine.etc, "--cluster", cluster, "--seeds", seeds)
    for node in (1, 2, 3):
        name, directory = f"torc-node@{node}", f"/var/lib/torc/node-{node}"
        unit = machine.unit(name)
        assert unit["RequiresMountsFor"] == unit["ReadWritePaths"].lstrip("-") == directory
        machine.configure("node", node, {"node": node, "dir": directory, "listen": machine.at(node)})
        # A start makes no data directory, and systemd is not to try again.
        assert str(machine.start(name)) in unit["RestartPreventExitStatus"].split()
        assert not os.path.exists(f"{machine.root}{directory}")
        # torc-admin finds torc-shard beside itself.
        printed = machine.admin("format", "--dir", f"{machine.root}{directory}", "--cluster", cluster, "--node", node,
                                "--segment-size", 20 << 20)
        nodes.append(f"{node}={machine.at(node)}={printed.strip().removeprefix('storage=')}")
        machine.check_config("torc-shard", f"node-{node}.yaml")
        # The report comes before the node has a cluster, and not before it listens.
        assert machine.start(name) is None
        socket.create_connection((f"{machine.net}.{node}", machine.port)).close()
    machine.admin("init", "--cluster", cluster, "--nodes", ",".join(nodes))


def start_router(machine):
    """Returns a client."""
    host, etc = f"{machine.net}.200", machine.etc
    machine.admin("access", "add", "router", "--role", "router", "--file", etc / "router.key")
    (etc / "password").write_text("a password\n")
    (etc / "password").chmod(0o600)
    machine.admin("user", "set", "default", "--yes", "--password-file", etc / "password")
    run("openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj", "/CN=torc", "-keyout", etc / "tls.key",
        "-out", etc / "tls.crt", "-addext", f"subjectAltName=IP:{host}")
    (machine.root / "var/log" / machine.unit("torc-router@1")["LogsDirectory"]).mkdir(parents=True)
    machine.configure("router", 1, {})
    machine.check_config("torc-router", "router-1.yaml")  # With the example's own address, on which nothing listens.
    machine.configure("router", 1, {"resp.tls_listen": f"{host}:{machine.port}"})
    assert machine.start("torc-router@1") is None
    socket.create_connection((host, machine.port)).close()
    return redis.Redis(host, machine.port, password="a password", ssl=True, ssl_ca_certs=str(etc / "tls.crt"),
                       socket_timeout=60)


def write_from_c(machine):
    (lib,) = (machine.root / "usr/lib").glob("*-linux-*")
    search = {"PKG_CONFIG_LIBDIR": str(lib / "pkgconfig"), "PKG_CONFIG_SYSROOT_DIR": str(machine.root),
              "PKG_CONFIG_ALLOW_SYSTEM_CFLAGS": "1", "PKG_CONFIG_ALLOW_SYSTEM_LIBS": "1"}
    flags = shlex.split(run("pkg-config", "--cflags", "--libs", "torc", env=search))
    program = machine.root / "program"
    run("cc", "-Wall", "-Werror", packaged.PROGRAM, "-o", program, *flags)
    words = [program, machine.etc / "cluster.yaml", machine.etc / "router.key"]
    wait_until(lambda: succeeds(lambda: run(*words, env={"LD_LIBRARY_PATH": str(lib)})), "the program writes")


def check_unusual_starts(machine):
    """A damaged node reports its start, since it stays up. A socket that is not there ends nothing."""
    machine.stop("torc-node@3")
    (machine.root / "var/lib/torc/node-3/damaged").write_text("a test says so\n")
    assert machine.start("torc-node@3") is None
    machine.wait_logged("torc-node@3", "state=refused")
    machine.stop("torc-router@1")
    words = [machine.root / "usr/bin/torc-router", "--config", machine.etc / "router-1.yaml"]
    with open(machine.root / "alone.log", "wb") as log:
        machine.running["alone"] = subprocess.Popen(words, env={"NOTIFY_SOCKET": machine.socket}, stderr=log)
    machine.wait_logged("alone", "event=notify_failed")
    machine.stop("alone")


def cluster_from_packages(folder):
    packaged.need("dpkg-deb")
    packages = packaged.make(folder / "new folder")
    root = packaged.unpack(packages, folder / "root")
    check_packages(packages)
    check_help(root)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as sockets:  # TEST_TMPDIR is too long for a socket's address.
        machine = Machine(root, sockets)
        try:
            start_nodes(machine)
            client = start_router(machine)
            wait_until(lambda: succeeds(client.set, "greeting", "hello"), "the router serves")
            wait_until((root / "var/lib/torc-router/nodes-1").exists, "the router remembers its nodes")
            write_from_c(machine)
            assert client.mget("greeting", "from") == [b"hello", b"C"]
            check_unusual_starts(machine)
        except BaseException:
            for log in sorted(root.glob("*.log")):
                print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
            raise
        finally:
            for process in machine.running.values():
                process.kill()
                process.wait()


packaged.run_cases(cluster_from_packages)
