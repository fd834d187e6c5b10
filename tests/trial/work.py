"""An operator's work, with the commands of docs/run/. At a function's `yield`, the round's other step begins."""

import functools
import json
import random
import re
import threading
import time
from collections.abc import Generator, Iterator
from concurrent.futures import ThreadPoolExecutor

from processes import Failure, wait_until

from tests.cluster.lib import workload
from tests.trial import bounds, catalog, faults, programs
from tests.trial.clients import patiently, serves
from tests.trial.record import Cutover, Keys
from tests.trial.schedule import FAULT_SECONDS, Step
from tests.trial.sites import Machine, Site, World

RESTORE_DATABASE, RESTORE_AGE_SECONDS_MAX = 9, 180
BANK_PATTERNS = ("account:*", "ledger:*", "job:*", "queue", "finished")
# A fault beside an order may block the order until the site has recovered.
PATIENCE_SECONDS = FAULT_SECONDS[1] + bounds.RECOVERY_SECONDS
PATIENCE = ("--timeout", PATIENCE_SECONDS)
REPEAT_SECONDS = 2
# After its warning, each command takes longer than this. So a fault that begins within this time hits the command.
LEVEL_DELAY_SECONDS, SWITCH_DELAY_SECONDS = 0.02, 0.6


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


def restart_machines(machines: list[Machine]) -> None:
    for machine in machines:
        machine.site.admin("ok-to-stop", machine.address, "--wait", "--reserve")
        machine.end_processes("restart", "--yes")  # A fault may have begun since the check.


def restart(world: World, _: Step) -> Iterator[None]:
    yield
    restart_machines(world.primary.machines)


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


# ---- Upgrades and switches ----


def cut_over(world: World, step: Step, command: list[str], delay_seconds: float) -> Generator[None, None, Cutover]:
    """Yields while the command runs, at a random moment soon after its warning. torc-admin prints that warning after
    its checks, just before its first change. Repeats a command that fails, as the manual says."""
    failures: list[str] = []
    has_warned = threading.Event()

    def repeat() -> float:
        deadline = time.time() + PATIENCE_SECONDS
        while True:
            try:
                world.supervisor.run(command, has_warned.set)
                return time.time()
            except Failure as error:
                if time.time() > deadline:
                    raise
                failures.append(str(error))
                time.sleep(REPEAT_SECONDS)

    with ThreadPoolExecutor(1) as pool:
        ended = pool.submit(repeat)
        ended.add_done_callback(lambda _: has_warned.set())
        has_warned.wait()
        began = time.time()
        time.sleep(random.Random(step.seed).uniform(0, delay_seconds))
        yield
        return Cutover(began, ended.result(), step.kind, failures, [])


def restart_service(site: Site) -> None:
    site.world.supervisor.stop(site.service)
    site.start_service()


def upgrade(world: World, step: Step) -> Iterator[None]:
    """Leaves the primary site with one or two upgraded machines, so that the next faults hit two versions."""
    def change_versions(site: Site, *versions: str) -> None:
        for version in versions:  # The way back is open until the level is raised.
            programs.install(world.scratch / version, site.bin)
            restart_machines(site.machines)
            restart_service(site)

    change_versions(world.standby, "new", "old", "new")
    world.standby.admin("upgrade", "--yes")
    yield
    site, dice = world.primary, random.Random(step.seed)
    change_versions(site, "new", "old")
    programs.install(world.scratch / "new", site.bin)
    upgraded = dice.sample(site.machines, dice.randint(1, len(site.machines) - 1))
    restart_machines(upgraded)
    site.outdated = [one for one in site.machines if one not in upgraded]


def finish(world: World, step: Step) -> Iterator[None]:
    site = world.primary
    restart_machines(site.outdated)
    restart_service(site)
    began = time.time()  # The fault must not begin while the last machine is still catching up.
    wait_until(lambda: site.last_healthy > began, "the site is healthy")
    faults.make_leader(site.machine(step.zone))
    command = site.command("upgrade", "--yes", "--profile", site.profile)
    world.record.add((yield from cut_over(world, step, command, LEVEL_DELAY_SECONDS)))


def switch(world: World, step: Step) -> Iterator[None]:
    services = [site.service for site in world.sites]
    for name in services:
        world.supervisor.expect_exit(name)
    archive = world.archive.with_name(str(int(world.archive.name) + 1))
    command = world.primary.command("standby", "switch", "--from", world.primary.profile, "--to", world.standby.profile,
                                    "--new-archive", archive, "--yes")
    done = yield from cut_over(world, step, command, SWITCH_DELAY_SECONDS)
    world.primary, world.standby, world.archive = world.standby, world.primary, archive
    world.record.add(done._replace(open_routers=[one.host for one in world.standby.machines if serves(one)]))
    for name in services:
        world.supervisor.await_exit(name)
    world.start_services()


ALL = {one.__name__: one for one in (grow, shrink, cancel, restart, rotate, bulk, undelete, restore, upgrade, finish,
                                     switch)}
