"""Plays the kubelet: runs a pod of one container as its spec says, without a container runtime.

A pod gets a network namespace with a new address, and a read-only overlay of this machine's files with torc's programs.
Nothing restarts a container, so a process that ends by itself fails the test.
"""

import base64
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
import urllib.request
from pathlib import Path

from tests.cluster.lib.waiting import wait_until

STATE = Path("/run/kube")  # The test has its own /run.
NET = "10.244.0"
SETTLE_S = 6
WAIT_S = 180
PROGRAMS = "shard/driver/torc-shard", "router/driver/torc-router", "admin/torc-admin"


def load(kind, name):
    path = STATE / "objects" / f"{kind}.{name}"
    return json.loads(path.read_text()) if path.exists() else None


def load_all(kind):
    return [json.loads(path.read_text()) for path in sorted((STATE / "objects").glob(f"{kind}.*"))]


def store(item):
    (STATE / "objects" / f"{item['kind']}.{item['metadata']['name']}").write_text(json.dumps(item))


def files_of(source):
    """Returns the files of one source of a projected volume."""
    ((key, reference),) = source.items()
    item = load({"configMap": "ConfigMap", "secret": "Secret"}[key], reference["name"])
    assert item or reference.get("optional"), f"{reference} is missing, so the pod would not start"
    if item is None:
        return {}
    texts, coded = ({}, item["data"]) if key == "secret" else (item.get("data", {}), item.get("binaryData", {}))
    return {**{name: texts[name].encode() for name in texts}, **{name: base64.b64decode(coded[name]) for name in coded}}


def give_to_group(path, group, mode):
    os.chown(path, 0, group)
    path.chmod(mode)


class Pod:
    def __init__(self, item):
        self.item, self.name, self.spec = item, item["metadata"]["name"], item["spec"]
        (self.container,) = self.spec["containers"]
        self.ip, self.dir = f"{NET}.{item['number']}", STATE / f"pod{item['number']}"
        self.group = self.spec["securityContext"]["fsGroup"]

    def field(self, path):
        label = re.fullmatch(r"metadata.labels\['(.*)'\]", path)
        if label:
            return self.item["metadata"]["labels"].get(label[1], "")
        if path == "status.podIP":
            return self.ip
        part, name = path.split(".")
        return self.item[part][name]

    def environment(self):
        return {variable["name"]: variable.get("value") or self.field(variable["valueFrom"]["fieldRef"]["fieldPath"])
                for variable in self.container["env"]}

    def as_its_user(self, words):
        user = self.spec["securityContext"]
        variables = [f"{name}={value}" for name, value in self.environment().items()]
        return ["setpriv", f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}", f"--groups={self.group}",
                "--no-new-privs", "--bounding-set=-all", "env", "-i", "PATH=/usr/bin:/bin", *variables, *words]

    def project(self):
        """Writes or renews Secrets and ConfigMaps as the kubelet does: root's files, behind two symbolic links."""
        for volume in self.spec["volumes"]:
            if "projected" not in volume:
                continue
            folder = self.dir / "volumes" / volume["name"]
            version = folder / f"..{time.time_ns()}"
            version.mkdir(parents=True)
            for source in volume["projected"]["sources"]:
                for name, content in files_of(source).items():
                    (version / name).write_bytes(content)
                    give_to_group(version / name, self.group, volume["projected"].get("defaultMode", 0o644) | 0o440)
                    if not (folder / name).is_symlink():
                        (folder / name).symlink_to(f"..data/{name}")
            (folder / "..next").symlink_to(version.name)
            (folder / "..next").rename(folder / "..data")

    def volume(self, name):
        """Returns its folder. A claim has a new ext4 file system at first."""
        if name in [volume["name"] for volume in self.spec["volumes"]]:
            folder = self.dir / "volumes" / name
            if not folder.exists():
                folder.mkdir(parents=True)
                give_to_group(folder, self.group, 0o3777)
        else:
            assert name in self.item["claims"]
            folder = STATE / "disk" / f"{name}-{self.name}"
            if not folder.exists():
                (folder / "lost+found").mkdir(parents=True)
                give_to_group(folder / "lost+found", self.group, 0o2770)
                give_to_group(folder, self.group, 0o2775)
        return folder

    def mounts(self):
        """Returns the commands that make the container's files in root/."""
        image, root = self.dir / "image", self.dir / "root"
        binds = [(STATE / "hosts", "/etc/hosts", True)]
        binds += [(STATE / "tree" / path, f"/usr/bin/{Path(path).name}", True) for path in PROGRAMS]
        binds += [(self.volume(mount["name"]), mount["mountPath"], mount.get("readOnly"))
                  for mount in self.container["volumeMounts"]]
        for folder in root, image / "sys/fs/cgroup", image / "usr/bin", image / "etc":
            folder.mkdir(parents=True)
        lines = [f"mount -t overlay overlay -o lowerdir={image}:/ {root}"]
        for source, target, read_only in binds:
            point = Path(f"{image}{target}")
            point.mkdir(parents=True) if source.is_dir() else point.touch()
            lines += [f"mount --bind {'-r' if read_only else ''} {source} {root}{target}"]
        # The process reads its memory limit where the kernel would show it. Nothing enforces the limit.
        gib = int(self.container["resources"]["limits"]["memory"].removesuffix("Gi"))
        return lines + [f"mount -t proc proc {root}/proc", f"mount --rbind /dev {root}/dev",
                        f"mount -r -t cgroup2 cgroup2 {root}/sys/fs/cgroup",
                        f"mount -t tmpfs tmpfs {root}/sys/fs/cgroup",
                        f"echo {gib << 30} >{root}/sys/fs/cgroup/memory.max"]

    def start(self):
        self.project()
        link, variables = self.dir.name, self.environment()
        words = [re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], word)
                 for word in self.container["command"] + self.container.get("args", [])]
        script = [f"hostname {self.name}", f"ip link add name eth0 type veth peer name {link} netns 1",
                  f"nsenter --target 1 --net ip link set {link} master pods up", "ip link set lo up",
                  f"ip address add {self.ip}/24 dev eth0", "ip link set eth0 up", *self.mounts(),
                  f"exec chroot {self.dir}/root sh -c 'echo $$ >&3; exec \"$@\" 3>&-' sh "
                  f"{shlex.join(self.as_its_user(words))}"]
        # The outer shell outlives kubectl, and notes the exit status.
        outer = f'unshare --mount --net --uts --cgroup bash -ec "$0" 3>{self.dir}/pid; echo $? >{self.dir}/status'
        with open(STATE / "disk" / f"{self.name}.log", "ab") as log:
            subprocess.Popen(["sh", "-c", outer, "\n".join(script)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        store(self.item)
        wait_until(lambda: self.status() is not None or self.pid(), f"{self.name} starts", WAIT_S)

    def number_in(self, name):
        text = (self.dir / name).read_text() if (self.dir / name).exists() else ""
        return int(text) if text else None

    def pid(self):
        return self.number_in("pid")

    def status(self):
        return self.number_in("status")

    def run(self, words):
        enter = ["nsenter", f"--target={self.pid()}", "--mount", "--net", "--uts", "--cgroup", "--root", "--wd"]
        return subprocess.run(enter + self.as_its_user(words), stdin=subprocess.DEVNULL).returncode

    def get(self, path, port="http"):
        """Returns None unless the answer has the status 200."""
        (number,) = [one["containerPort"] for one in self.container["ports"] if one["name"] == port]
        try:
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            return opener.open(f"http://{self.ip}:{number}{path}", timeout=30).read().decode()
        except OSError:
            return None

    def is_ready(self):
        assert self.status() is None, f"{self.name} has ended with status {self.status()}"
        probe = self.container["readinessProbe"]
        return self.run(probe["exec"]["command"]) == 0 if "exec" in probe else self.get(**probe["httpGet"]) is not None

    def forget(self):
        (STATE / "objects" / f"Pod.{self.name}").unlink()

    def stop(self):
        """A server must end with status 0 within its grace period. It gets SIGTERM even if its hook fails."""
        if self.status() is None:
            if "lifecycle" in self.container:
                # Nothing here caches names, so a short time to settle will do.
                hook = self.container["lifecycle"]["preStop"]["exec"]["command"]
                status = self.run([re.sub(r"--settle \d+", f"--settle {SETTLE_S}", word) for word in hook])
                with open(STATE / "hooks", "a") as hooks:
                    print(self.name, status, time.monotonic(), file=hooks)
            os.kill(self.pid(), signal.SIGTERM)
            grace_s = self.spec.get("terminationGracePeriodSeconds", 30)
            wait_until(lambda: self.status() is not None, f"{self.name} ends", grace_s)
            assert self.status() == (0 if "ports" in self.container else 128 + signal.SIGTERM), self.name
        for claim in self.item["claims"]:
            if (self.volume(claim) / "lost+found/deleted").exists():
                shutil.rmtree(self.volume(claim))
