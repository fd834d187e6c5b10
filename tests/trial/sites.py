"""Two sites, each set up as docs/run/first-cluster.md says. One serves the clients, and the other is its standby."""

import json
import math
import secrets
import shutil
import struct
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Optional

from fault_hosts import Hosts, address
from processes import run, wait_until

from tests.trial import programs
from tests.trial.record import Outage, Status, Writer
from tests.trial.schedule import ZONES
from tests.trial.supervisor import Supervisor

DISK_SIZE, DISK_MB_S, MEMORY = "1536m", 125, "1GiB"
USER = "shop"
SPARE_COUNT = 2
STATUS_SECONDS_MAX = 30


class Machine:
    """A network namespace with a node, a router, a disk and a clock."""

    def __init__(self, site: "Site", host: int) -> None:
        self.site, self.world, self.host = site, site.world, host
        self.address = address(host, self.world.hosts.ipv6)
        self.before_port = f"[{self.address}]" if self.world.hosts.ipv6 else self.address
        self.folder = site.folder / f"host{host}"
        self.disk, self.clock = self.folder / "disk", self.folder / "clock"
        self.node, self.router = (f"{site.name}/host{host}/{name}" for name in ("node-1", "router-1"))
        self.processes = self.node, self.router
        self.zone = 0  # Until the machine is installed.
        if host not in self.world.hosts.holders:
            self.world.hosts.add(host)
        self.disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=700", "disk", str(self.disk)])
        self.clock.write_bytes(bytes(16))

    def setup(self, *words: object) -> None:
        """Runs torc-setup. The servers inherit its libraries."""
        libraries = ":".join(f"{self.world.scratch}/{name}.so" for name in programs.LIBRARIES)
        self.world.supervisor.run(self.world.hosts.on(self.host, [
            "env", f"LD_PRELOAD={libraries}", f"TORC_TEST_CLOCK={self.clock}", f"TORC_TEST_DIR={self.disk}",
            f"TORC_TEST_VOLUME_MB_S={DISK_MB_S}", f"{self.site.bin}/torc-setup", *map(str, words),
            "--dir", str(self.folder)]))
        for name in self.processes:
            if pid := (self.world.folder / f"{name}.pid").read_text():
                self.world.supervisor.adopt(name, int(pid))

    def install(self, zone: int) -> None:
        self.zone = zone
        self.setup(self.site.profile / "invite", "--host", self.address, "--zone", f"zone{zone}", "--memory", MEMORY,
                   "--data", self.disk / "node", "--metrics", "on")

    def end_processes(self, *command: str) -> None:
        """The command is a `stop` or `restart` of torc-setup."""
        for name in self.processes:
            self.world.supervisor.expect_exit(name)
        self.setup(*command)

    def erase(self) -> None:
        """Deletes the data, the settings and the keys. The logs stay."""
        shutil.rmtree(self.disk / "node")
        shutil.rmtree(self.folder / ".setup")
        for path in self.folder.iterdir():
            if path not in (self.disk, self.clock) and path.suffix != ".log":
                path.unlink()

    def set_clock(self, error_seconds: int) -> None:
        with self.clock.open("r+b") as file:  # The servers have mapped the file, so it must not shrink.
            file.write(struct.pack("q", error_seconds))


class Site:
    def __init__(self, world: "World", name: str, first_host: int) -> None:
        self.world, self.name = world, name
        self.folder: Path = world.folder / name
        self.profile: Path = self.folder / "profile"
        self.bin: Path = world.scratch / name
        self.all_machines = [Machine(self, first_host + i) for i in range(len(ZONES) + SPARE_COUNT)]
        # A spare machine that a step has added to the cluster is in both lists.
        self.machines, self.spares = self.all_machines[:len(ZONES)], self.all_machines[len(ZONES):]
        self.machines_lock = threading.Lock()  # No machine retires while a fault keeps it down.
        self.recorder, self.loader = f"{name}/recorder", f"{name}/loader"
        self.last_healthy = 0.0
        self.are_invites_old = False
        self.retired: list[Machine] = []  # In this round.
        self.outdated: list[Machine] = []  # An upgrade has yet to restart them.

    @property
    def spare(self) -> Machine:
        return self.spares[0]

    def machines_in(self, zone: int) -> list[Machine]:
        return [one for one in list(self.machines) if one.zone == zone]

    def machine(self, zone: int) -> Machine:
        """Returns the zone's oldest machine, which its clients use."""
        return self.machines_in(zone)[0]

    def command(self, *words: object) -> list[str]:
        return [f"{self.bin}/torc-admin", *map(str, words)]

    def admin(self, *words: object) -> str:
        return self.world.supervisor.run(self.command(*words, "--profile", self.profile))

    def create(self, source: Path, consensus: str) -> None:
        programs.install(source, self.bin)
        hosts = ",".join(one.address for one in self.machines)
        self.world.supervisor.run(self.command("cluster", "new", self.profile, "--hosts", hosts))
        for machine, zone in zip(self.machines, ZONES):
            machine.install(zone)
        self.admin("init", "--consensus", consensus, "--yes")
        for service, role in ("recorder", "backup"), ("loader", "admin"):
            self.admin("access", "add", service, "--role", role, "--file", self.folder / f"{service}.key")
        self.admin("balance", "on", "--after", "20s", "--yes")

    def invite_all(self) -> None:
        for machine in self.machines:
            machine.setup(self.profile / "invite")
        self.are_invites_old = False

    def start_service(self) -> None:
        """Starts the recorder or the loader, whichever the site's role needs."""
        if self is self.world.primary:
            words = ["history", "record", self.world.archive, "--keep", "5m"]
        else:
            words = ["standby", "follow", self.world.archive]
        words += ["--cluster-file", self.profile / "cluster.yaml"]
        words += ["--key-file", self.world.folder / f"{self.service}.key"]
        self.world.supervisor.start(self.service, self.command(*words))

    @property
    def service(self) -> str:
        return self.recorder if self is self.world.primary else self.loader

    def status(self) -> dict[str, Any]:
        """Records the verdict too."""
        began, is_primary = time.time(), self is self.world.primary
        try:
            status: dict[str, Any] = json.loads(subprocess.run(
                self.command("status", "--json", "--profile", self.profile), capture_output=True,
                timeout=STATUS_SECONDS_MAX, start_new_session=True).stdout)
        except (subprocess.TimeoutExpired, ValueError) as error:
            status = {"error": str(error)}
        health = status.get("health", "no answer")
        problems = {one["code"]: one["text"] for one in status.get("problem_details", [])}
        problems |= {"error": status["error"]} if status.get("error") else {}
        self.world.record.add(Status(began, time.time(), self.name, is_primary, health, problems))
        if health == "healthy":
            self.last_healthy = began
        return status

    def await_point(self, part: str, after: float) -> None:
        """Waits until the `history` or the `standby` has a complete point that is newer than the time."""
        def has_point() -> bool:
            time.sleep(0.5)
            return bool(((self.status().get(part) or {}).get("point_ms") or 0) > after * 1000)

        wait_until(has_point, f"the {part} of {self.name} has a new point", 120)


class World:
    """The clients, the operator and the services run on the bridge between all machines."""

    def __init__(self, folder: Path, record: Writer, ipv6: bool) -> None:
        self.folder, self.scratch, self.record = folder, folder / "scratch", record
        self.hosts, self.supervisor = Hosts(str(folder), ipv6), Supervisor(folder, record)
        self.sites = self.primary, self.standby = Site(self, "east", 1), Site(self, "west", 11)
        self.archive = folder / "archives/0"
        self.restorable_since = 0.0
        self.outages: list[Outage] = []
        self.password = secrets.token_hex(16)

    def create(self, source: Path, consensus: str) -> None:
        self.archive.parent.mkdir()
        for site in self.sites:
            site.create(source, consensus)
        (self.scratch / "password").write_text(self.password)
        self.supervisor.run(self.primary.command(
            "user", "set", USER, "--password-file", self.scratch / "password", "--profile", self.primary.profile,
            "--", "on", "~*", "&*", "+@all", "-@dangerous", "+flushdb"))

    def start_services(self) -> None:
        began = time.time()
        for site, part in (self.primary, "history"), (self.standby, "standby"):
            site.start_service()
            site.await_point(part, began)
        self.restorable_since = time.time()

    def begin_outage(self, router: Optional[int] = None, only_writes: bool = False) -> None:
        """The outage ends when the sites are healthy again."""
        self.outages.append(Outage(time.time(), math.inf, router, only_writes))

    def end_outages(self) -> None:
        while self.outages:
            self.record.add(self.outages.pop()._replace(ended=time.time()))
