"""An operator's work, with the commands of docs/run/. At a function's `yield`, the round's other step begins."""

import functools
import json
import random
import re
import time
from collections.abc import Iterator

from processes import Failure, wait_until

from tests.cluster.lib import workload
from tests.trial import bounds, catalog, programs
from tests.trial.clients import patiently
from tests.trial.record import Keys
from tests.trial.schedule import FAULT_SECONDS, Step
from tests.trial.sites import Machine, Site, World

RESTORE_DATABASE, RESTORE_AGE_SECONDS_MAX = 9, 180
BANK_PATTERNS = ("account:*", "ledger:*", "job:*", "queue", "finished")
# A fault beside an order may block the order until the site has recovered.
PATIENCE = ("--timeout", FAULT_SECONDS[1] + bounds.RECOVERY_SECONDS)


# ---- Machines ----


def order_growth(site: Site, zone: int, throttle: str) -> None:
    site.admin("cluster", "cert", "--hosts", site.spare.address)
    site.spare.install(zone)
    site.machines.append(site.spare)
    site.admin("grow", site.spare.address, "--throttle", throttle, "--detach", "--yes")


def retire(site: Site, machine: Machine) -> None:
    with site.machines_lock:
        site.machines.remove(machine)
    machine.end_processes("stop", "--yes")
    machine.erase()
    path, edited = site.profile / "cluster.yaml", site.profile / "cluster.edited"
    edited.write_text(re.sub(rf"  - tcp://{re.escape(machine.before_port)}:\d+\n", "", path.read_text()))
    edited.rename(path)
    site.admin("cluster", "invite")
    site.are_invites_old = True
    site.retired.append(machine)


def forgets_router(site: Site, machine: Machine) -> bool:
    """The command fails while a node does not answer, or while the router's silence is too short."""
    if any(router["peer"] == machine.address for router in site.status().get("routers", [])):
        try:
            site.admin("router", "forget", machine.address, "--yes")
        except Failure:
            time.sleep(1)
            return False
    return True


def forget_routers(site: Site) -> None:
    """A fault may have kept nodes from hearing that a router has stopped. docs/run/repair.md then asks for this."""
    for machine in site.retired:
        wait_until(functools.partial(forgets_router, site, machine), "the nodes forget the router that has left")


def grow(world: World, step: Step) -> Iterator[None]:
    order_growth(world.primary, step.either, "auto")
    yield
    world.primary.admin("grow", "--watch", *PATIENCE)


def shrink(world: World, _: Step) -> Iterator[None]:
    site = world.primary
    site.admin("shrink", site.spare.address, "--detach", "--yes")
    yield
    site.admin("shrink", "--watch", *PATIENCE)
    retire(site, site.spare)


def cancel(world: World, step: Step) -> Iterator[None]:
    site = world.primary
    order_growth(site, step.either, "32KiB")  # At full speed the order could be done before it is cancelled.
    yield
    time.sleep(random.Random(step.seed).uniform(3, 10))
    site.admin("grow", "--cancel", "--throttle", "auto", "--yes", *PATIENCE)
    retire(site, site.spare)


# ---- Restarts ----


def restart_machines(site: Site) -> None:
    for machine in site.machines:
        site.admin("ok-to-stop", machine.address, "--wait", "--reserve")
        machine.end_processes("restart", "--yes")  # A fault may have begun since the check.


def restart(world: World, _: Step) -> Iterator[None]:
    yield
    restart_machines(world.primary)


def upgrade(world: World, _: Step) -> Iterator[None]:
    def upgrade_site(site: Site) -> None:
        for version in "new", "old", "new":  # The way back is open until the level is raised.
            programs.install(world.scratch / version, site.bin)
            restart_machines(site)
            world.supervisor.stop(site.service)
            site.start_service()
        site.admin("upgrade", "--yes")

    upgrade_site(world.standby)
    yield
    upgrade_site(world.primary)


def rotate(world: World, _: Step) -> Iterator[None]:
    site = world.primary
    yield
    for number in 1, 2, 3:
        site.admin("cluster", "rotate", "keys", "--yes")
        site.invite_all()
        if number == 2:
            for machine in site.machines:
                machine.end_processes("restart", "--wait")
    site.admin("cluster", "rotate", "keys", "--yes")


# ---- Data ----


def bulk(world: World, step: Step) -> Iterator[None]:
    catalog.read(world)  # The load would hide a loss.
    yield
    catalog.load(world, step.seed)


def undelete(world: World, step: Step) -> Iterator[None]:
    world.primary.await_point("history", time.time())
    before = time.time()
    catalog.delete_half(world, step.seed)
    world.primary.await_point("history", time.time())
    yield
    world.primary.admin("restore", world.archive, "--at", time_text(before), "--missing", "--match", catalog.PATTERN,
                        "--yes")
    catalog.read(world, "restored")


def restore(world: World, step: Step) -> Iterator[None]:
    """The point is likely to lie within an earlier fault."""
    now = time.time()
    at = random.Random(step.seed).uniform(max(world.restorable_since, now - RESTORE_AGE_SECONDS_MAX), now)
    world.primary.await_point("history", at)
    yield
    matches = [word for pattern in BANK_PATTERNS for word in ("--match", pattern)]
    result = json.loads(world.primary.admin("restore", world.archive, "--at", time_text(at), "--missing", *matches,
                                            "--database", 0, "--into", RESTORE_DATABASE, "--yes", "--json"))
    keys = patiently(world, workload.read_keys, RESTORE_DATABASE)
    world.record.add(Keys(time.time(), keys, result["time_ms"] / 1000))
    patiently(world, lambda client: client.flushdb(), RESTORE_DATABASE)


def time_text(seconds: float) -> str:
    return time.strftime("%FT%T", time.gmtime(seconds)) + f".{int(seconds % 1 * 1000):03}Z"


def switch(world: World, _: Step) -> Iterator[None]:
    yield
    services = [site.service for site in world.sites]
    for name in services:
        world.supervisor.expect_exit(name)
    archive = world.archive.with_name(str(int(world.archive.name) + 1))
    world.supervisor.run(world.primary.command("standby", "switch", "--from", world.primary.profile, "--to",
                                               world.standby.profile, "--new-archive", archive, "--yes"))
    world.primary, world.standby, world.archive = world.standby, world.primary, archive
    for name in services:
        world.supervisor.await_exit(name)
    world.start_services()


ALL = {one.__name__: one for one in (grow, shrink, cancel, restart, upgrade, rotate, bulk, undelete, restore, switch)}
