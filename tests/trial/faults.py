"""The faults. Each function causes one up to its `yield`, and ends it afterwards."""

import os
import random
import signal
import threading
import time
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any, cast

from fault_hosts import BRIDGE, CLIENT_PORT, NODE_PORT
from fault_kinds import SYNCS
from processes import Process, run, wait_until

from tests.trial import bounds, catalog, clients
from tests.trial.schedule import Step
from tests.trial.sites import Machine, World

CLOCK_ERRORS_SECONDS = (-86400, -60, -5, 5, 60, 86400)


def node_in(status: dict[str, Any], machine: Machine) -> dict[str, Any]:
    return next(one for one in status["nodes"] if f"//{machine.before_port}:" in one["address"])


def make_leader(machine: Machine) -> None:
    """A node leads nothing for a while after a fault, and clients would hardly notice its next one."""
    status = machine.site.status()
    node = node_in(status, machine)["node"]
    shards = [one for one in status["groups"] if one["group"] and node in (copy["node"] for copy in one["replicas"])]
    if shards and all(one["leader"] != node for one in shards):
        machine.site.admin("leader", "transfer", shards[0]["group"], node)


# ---- Processes ----


def killed(machine: Machine) -> Iterator[None]:
    machine.world.supervisor.kill(machine.node)
    yield
    machine.setup("start")


def kill(world: World, step: Step) -> Iterator[None]:
    return killed(world.primary.machine(step.zone))


def crash(world: World, step: Step) -> Iterator[None]:
    with world.primary.machines_lock:
        machines = world.primary.machines_in(step.zone)
        world.supervisor.kill(*(name for one in machines for name in one.processes))
        yield
        for machine in machines:
            machine.setup("start")


def standby(world: World, step: Step) -> Iterator[None]:
    return killed(world.standby.machine(step.zone))


def services(world: World, _: Step) -> Iterator[None]:
    for site in world.sites:
        world.supervisor.stop(site.service, signal.SIGKILL)
    yield
    for site in world.sites:
        site.start_service()


def freeze(world: World, step: Step) -> Iterator[None]:
    pid = world.supervisor.pid(world.primary.machine(step.zone).node)
    os.kill(pid, signal.SIGSTOP)
    yield
    os.kill(pid, signal.SIGCONT)


def clock(world: World, step: Step) -> Iterator[None]:
    machine = world.primary.machine(step.zone)
    machine.set_clock(random.Random(step.seed).choice(CLOCK_ERRORS_SECONDS))
    yield
    machine.set_clock(0)


# ---- Links ----


def hosts_in(world: World, zone: int) -> list[int]:
    return [one.host for one in world.primary.machines_in(zone)]


def ends_of(world: World, step: Step) -> tuple[list[int], list[int]]:
    return hosts_in(world, step.zone), hosts_in(world, step.other)


def repair_links(world: World) -> None:
    """The sites may have switched their roles since the fault began."""
    for machine in (one for site in world.sites for one in site.all_machines):
        run(world.hosts.on(machine.host, ["nft", "flush ruleset"]))


def isolate(world: World, step: Step) -> Iterator[None]:
    """Clients still reach the zone's router, which must not give them old data."""
    hosts = hosts_in(world, step.zone)
    world.begin_outage(router=world.primary.machine(step.zone).host)
    world.hosts.separate(hosts, [one.host for one in world.primary.all_machines if one.host not in hosts])
    world.hosts.drop([BRIDGE], hosts, f"tcp dport {NODE_PORT}")
    yield
    repair_links(world)


def partition(world: World, step: Step) -> Iterator[None]:
    world.hosts.separate(*ends_of(world, step))
    yield
    repair_links(world)


def oneway(world: World, step: Step) -> Iterator[None]:
    world.hosts.drop(*ends_of(world, step), f"tcp dport {NODE_PORT}")
    yield
    repair_links(world)


def lossy(world: World, step: Step) -> Iterator[None]:
    world.hosts.separate(*ends_of(world, step), "numgen random mod 10 < 3")
    yield
    repair_links(world)


# ---- Disks ----


def wipe(world: World, step: Step) -> Iterator[None]:
    machine = world.primary.machine(step.zone)
    world.supervisor.kill(*machine.processes)
    machine.erase()
    yield
    machine.install(step.zone)
    world.primary.admin("replace", machine.address, "--with", machine.address, "--yes")


def slow(world: World, step: Step) -> Iterator[None]:
    switch = world.primary.machine(step.zone).disk.with_suffix(".slow")
    switch.touch()
    yield
    switch.unlink()


def hang(world: World, step: Step) -> Iterator[None]:
    machine = world.primary.machine(step.zone)
    world.hosts.servers[machine.host] = cast(Process, SimpleNamespace(pid=world.supervisor.pid(machine.node)))
    tracer = world.hosts.hang(machine.host, SYNCS)
    yield
    tracer.kill()


def is_full(machine: Machine) -> bool:
    time.sleep(1)  # Each `status` is a process.
    return bool(node_in(machine.site.status(), machine).get("disk_full"))


def filled(machine: Machine, share: float) -> Iterator[None]:
    """Another file leaves the node this share of the free space that it needs."""
    before = node_in(machine.site.status(), machine)
    size = int(before["disk_free_bytes"] - share * before["disk_needed_bytes"])
    machine.world.supervisor.run(["fallocate", "--length", str(size), str(machine.disk / "filler")])
    wait_until(lambda: is_full(machine), "status reports the full disk")
    yield
    (machine.disk / "filler").unlink()


def full(world: World, step: Step) -> Iterator[None]:
    return filled(world.primary.machine(step.zone), 0.8)


def exhaust(world: World, step: Step) -> Iterator[None]:
    """The reserve is a fourth of the needed space. Below it, shards refuse writes (docs/run/repair.md)."""
    world.begin_outage(only_writes=True)
    return filled(world.primary.machine(step.zone), 0.2)


# ---- A test of the checks ----


def sabotage(world: World, step: Step) -> Iterator[None]:
    """Does, behind the record's back, what a faulty torc would do."""
    machine = world.primary.machine(step.zone)

    def leak() -> None:
        connections = []
        for _ in range(500):
            connections.append(clients.connect(machine, clients.PATIENT_SECONDS))
            connections[-1].ping()
            time.sleep(2)

    clients.patiently(world, lambda client: client.delete("ledger:teller0", catalog.PARTS[0][0], *clients.COUNTERS))
    clients.patiently(world, lambda client: client.publish(clients.CHANNELS[0], -1))
    os.kill(world.supervisor.pid(world.standby.loader), signal.SIGKILL)
    world.supervisor.await_exit(world.standby.loader)
    world.standby.start_service()
    recorder = world.supervisor.pid(world.primary.service)
    os.kill(recorder, signal.SIGSTOP)
    time.sleep(max(bounds.LAG_SECONDS.values()))
    os.kill(recorder, signal.SIGCONT)
    world.hosts.drop([BRIDGE], [machine.host], f"tcp dport {CLIENT_PORT}")
    time.sleep(bounds.NOTICE_SECONDS)
    yield
    repair_links(world)
    threading.Thread(target=leak).start()


ALL = {one.__name__: one for one in (kill, crash, standby, services, freeze, clock, isolate, partition, oneway, lossy,
                                     wipe, slow, hang, full, exhaust, sabotage)}
