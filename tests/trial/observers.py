"""Threads that record `status`, exits, the use of resources, and the stalls of the machine."""

import contextlib
import functools
import http.client
import os
import shutil
import threading
import time
from collections.abc import Callable

from processes import descriptor_count, resident_bytes

from tests.trial.record import Stall, Usage
from tests.trial.sites import Machine, Site, World

MIB = 1 << 20
NODE_METRICS_PORT, ROUTER_METRICS_PORT = 9401, 9379
STATUS_SECONDS, USAGE_SECONDS, REAP_SECONDS = 2, 5, 0.25
TICK_SECONDS, STALL_SECONDS_MIN = 0.05, 0.1
METRICS = {
    "torc_memory_budget_bytes": ("budget, MiB", MIB),
    "torc_journal_bytes": ("journal, MiB", MIB),
    "torc_compaction_pending_bytes": ("pending compactions, MiB", MIB),
    "torc_expiry_lag_seconds": ("lag of expiry, s", 1),
    "torc_garbage_lag_seconds": ("lag of garbage collection, s", 1),
    "torc_transaction_oldest_seconds": ("oldest transaction, s", 1),
}
# Under a light load these parts take many minutes to reach their limits. The setting `memory` bounds them.
CACHES = [f'torc_memory_bytes{{part="{part}"}}' for part in ("blocks", "rows", "unflushed", "cache")]


def metrics_of(machine: Machine, port: int) -> dict[str, float]:
    with contextlib.closing(http.client.HTTPConnection(machine.address, port, timeout=1)) as connection:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    return {name: float(value) for name, value in (one.rsplit(" ", 1) for one in lines if one.startswith("torc_"))}


def usage_of(world: World, name: str, pid: int) -> dict[str, float]:
    values, metrics = {"memory, MiB": resident_bytes(pid) / MIB, "descriptors": descriptor_count(pid)}, {}
    for machine in (one for site in world.sites for one in site.all_machines):
        if name == machine.node:
            values["disk, MiB"] = shutil.disk_usage(machine.disk).used / MIB
        if name in (machine.node, machine.router):
            metrics = metrics_of(machine, NODE_METRICS_PORT if name == machine.node else ROUTER_METRICS_PORT)
            break
    values["memory outside of caches, MiB"] = values["memory, MiB"] - sum(metrics.get(one, 0) for one in CACHES) / MIB
    return values | {measure: metrics[one] / unit for one, (measure, unit) in METRICS.items() if one in metrics}


def record_usage(world: World) -> None:
    world.record.add(Usage(time.time(), "this machine", {"load average": os.getloadavg()[0]}))
    for name, pid in world.supervisor.running().items():
        with contextlib.suppress(OSError, http.client.HTTPException):  # A fault has hit the process.
            world.record.add(Usage(time.time(), name, usage_of(world, name, pid)))


def record_status(site: Site) -> None:
    status = site.status()
    for part in "history", "standby":
        if (lag_ms := (status.get(part) or {}).get("lag_ms")) is not None:
            site.world.record.add(Usage(time.time(), site.name, {f"lag of the {part}, s": lag_ms / 1000}))


def record_stall(world: World) -> None:
    due = time.time() + TICK_SECONDS
    time.sleep(TICK_SECONDS)
    if time.time() - due >= STALL_SECONDS_MIN:
        world.record.add(Stall(due, time.time()))


def repeat(action: Callable[[], None], pause_seconds: float) -> None:
    def loop() -> None:
        while True:
            action()
            if pause_seconds:
                time.sleep(pause_seconds)

    threading.Thread(target=loop).start()


def start(world: World) -> None:
    repeat(world.supervisor.reap, REAP_SECONDS)
    repeat(functools.partial(record_stall, world), 0)
    repeat(functools.partial(record_usage, world), USAGE_SECONDS)
    for site in world.sites:
        repeat(functools.partial(record_status, site), STATUS_SECONDS)
