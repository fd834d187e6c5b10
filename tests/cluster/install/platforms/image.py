#!/usr/bin/python3
"""Builds the container image with buildah, from packages, and types what the image says.

A minimal Debian stands in for the base image, and bubblewrap for the container runtime. The image is read-only.
"""

import json
import os
import re
import shlex
import signal
import subprocess
import unittest
from pathlib import Path

import redis
import yaml

import systems
from tests.cluster.install.packages import packaged
from tests.cluster.install.packages.packaged import run, succeeds
from tests.cluster.lib import seaweed, signing
from tests.cluster.lib.waiting import wait_until

BUNDLE = "etc/ssl/certs/ca-certificates.crt"
# Like the slim image, the base has no manual pages, and of the other documents only the licences.
SLIM = ["--dpkgopt=path-exclude=/usr/share/man/*", "--dpkgopt=path-exclude=/usr/share/doc/*",
        "--dpkgopt=path-include=/usr/share/doc/*/copyright", '--customize-hook=rm -rf "$1"/usr/share/man/*']


class Image:
    def __init__(self, folder, context):
        def buildah(*words):
            # vfs works on every file system, and mounts nothing.
            store = ["--root", folder / "store", "--runroot", folder / "run", "--storage-driver=vfs"]
            return run("buildah", *store, *words).strip()

        base = buildah("from", "scratch")
        buildah("add", base, systems.make(systems.own_release(), folder / "base", "--include=passwd", *SLIM), "/")
        buildah("config", "--env", f"PATH={systems.PATH}", base)
        buildah("commit", "--rm", base, "localhost/base")
        buildah("build", "--isolation=chroot", "--pull-never", "--build-arg=BASE=localhost/base",
                "-f", systems.TREE / "packaging/Containerfile", "-t", "torc", context)
        config = json.loads(buildah("inspect", "--type=image", "torc"))["OCIv1"]["config"]
        assert config["User"] == "737:737" and not config.get("Entrypoint"), config
        self.command, self.folder = config["Cmd"], folder
        self.root = Path(buildah("mount", buildah("from", "--pull-never", "torc")))

    def words(self, *options):
        return systems.confined(self.root, 737, ["--as-pid-1", *options])

    def volume(self, name, path):
        """An engine gives a new volume the owner and mode that its path has in the image."""
        if not (self.folder / name).exists():
            run("cp", "-a", f"{self.root}{path}", self.folder / name)
        return ["--bind", self.folder / name, path]


class Container:
    def __init__(self, image, options, command, ready):
        self.log = image.folder / "container.log"
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([*image.words(*options), *command], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)
        wait_until(lambda: ready in self.log.read_text() or self.process.poll() is not None, ready, 180)
        assert self.process.poll() is None, self.log.read_text()
        self.pid = int(run("pgrep", "--parent", self.process.pid))
        self.exec = f"nsenter --target {self.pid} --mount --pid --root --wd --setuid 737 --setgid 737"

    def stop(self, number):
        os.kill(self.pid, number)
        return self.process.wait(120)


def start_as_advised(image, advice):
    found = re.search(r"podman run -d --name torc -p 127.0.0.1:7379:7379 -v (\w+):(\S+) -w (\S+) torc \\\n(.*)", advice)
    name, path, directory, command = found.groups()
    return Container(image, [*image.volume(name, path), "--chdir", directory], shlex.split(command), "torc runs")


def check_clients(image, password):
    """A published port does not arrive on 127.0.0.1, so the router must listen on other addresses too."""
    def client(secret):
        return redis.Redis("127.0.0.2", 7379, password=secret, ssl=True, ssl_ca_certs=str(image.folder / "ca.crt"),
                           ssl_check_hostname=False, socket_timeout=60)

    wait_until(lambda: succeeds(client(password).get, "greeting") == b"hello", "the router serves")
    with unittest.TestCase().assertRaises(redis.AuthenticationError):
        client(None).get("greeting")


def check_s3(image):
    """A backup and a restore over https, with the image's CAs and the writable folders of the admin pod."""
    pod = yaml.safe_load((image.root / "usr/share/torc/kubernetes/admin.yaml").read_text())["spec"]["template"]["spec"]
    empty = [volume["name"] for volume in pod["volumes"] if "emptyDir" in volume]
    writable = []
    for path in (mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"] if mount["name"] in empty):
        Path(f"{image.root}{path}").mkdir(exist_ok=True)
        writable += ["--perms", "0777", "--tmpfs", path]
    public = (image.root / BUNDLE).read_text()
    assert public.count("BEGIN CERTIFICATE") > 100
    with seaweed.Seaweed(image.folder, tls=True) as store:
        # No public CA signs for loopback, so the store's certificate joins those of the image.
        (image.folder / "bundle").write_text(public + (store.dir / "cert.pem").read_text())
        trusted = ["--ro-bind", image.folder / "bundle", f"/{BUNDLE}"]

        def admin(options, command, *more, expect=0):
            variables = [f"{name}={value}" for name, value in signing.environment({}, store.endpoint).items()]
            words = image.words("--ro-bind", image.folder / "torc", "/var/lib/torc", *options)
            return run(*words, "env", *variables, "torc-admin", command, f"s3://{store.bucket}/monday", *more,
                       "--dir", "/var/lib/torc/.torc", expect=expect)

        assert "certificate" in admin(writable, "backup", expect=1)
        admin(writable + trusted, "backup")
        admin(writable + trusted, "restore", "--overwrite", "--yes")


def check_small_cluster(image):
    advice = run(*image.words(), *image.command, expect=2)
    container = start_as_advised(image, advice)
    typed = "\n".join(line for line in advice.splitlines() if "podman exec" in line)
    said = run("bash", "-euc", re.sub(r"podman exec (-e \w+ )?torc", container.exec, typed), cwd=image.folder)
    assert said.startswith("OK\n"), said
    password = run(*container.exec.split(), "cat", ".torc/password")
    with_tls = 'redis-cli() { command redis-cli --tls --cacert .torc/ca.crt "$@"; }\n'
    run(*container.exec.split(), "bash", "-euxc", with_tls + systems.readme_example()[1],
        env={"REDISCLI_AUTH": password})
    check_clients(image, password)
    container.stop(signal.SIGKILL)
    container = start_as_advised(image, advice)
    check_clients(image, password)
    check_s3(image)
    check_clients(image, password)
    assert container.stop(signal.SIGTERM) == 0


def check_node(image):
    """With settings in /etc/torc, the image without arguments runs a node."""
    mounts = image.volume("settings", "/etc/torc") + image.volume("data", "/var/lib/torc")
    cluster, directory = "a" * 32, "/var/lib/torc/node-1"
    settings = f"cluster: {cluster}\ndir: {directory}\nlisten: tcp://127.0.0.1:7401\n"
    (image.folder / "settings/node-1.yaml").write_text(settings)
    run(*image.words(*mounts), "torc-admin", "format", "--dir", directory, "--node", 1, "--cluster", cluster)
    assert Container(image, mounts, image.command, "event=started").stop(signal.SIGTERM) == 0


def from_packages(folder):
    packaged.make(folder / "packages")
    image = Image(folder, folder / "packages")
    with systems.private_network():
        check_node(image)
        check_small_cluster(image)


systems.begin("buildah", "bwrap", "pgrep")
packaged.run_cases(from_packages)
