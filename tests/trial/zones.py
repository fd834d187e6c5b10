"""The loss of a whole zone while replicas are being replaced.

Each successor is in the zone of its predecessor. So the old voters and the new voters of a shard each have two
replicas outside the lost zone, and the shard must serve throughout.
"""

import random
import re
import time
from collections.abc import Callable, Iterator

from processes import Failure

from tests.trial import faults, work
from tests.trial.record import ZoneLoss
from tests.trial.schedule import FAULT_SECONDS, ZONES, Step
from tests.trial.sites import Machine, Site, World

# A copy then takes some seconds, and shards of different sizes end theirs at different times.
SLOW_COPIES = "rebuild_rate_max=512KiB"
EARLY_REPAIRS = "replace_after=10s"
WAIT_SECONDS, LOOK_SECONDS = 120, 0.005
MEMBERS_CHANGED = re.compile(r'event=members_changed .*group=(\d+) on_nodes="([^"]*)"')


class Members:
    """Follows the log of a node that has a replica of every shard. A command would take too long to hit a moment."""

    def __init__(self, machine: Machine) -> None:
        self.path = machine.world.folder / f"{machine.node}.log"
        self.offset = self.path.stat().st_size
        self.shards: dict[int, list[str]] = {}  # Such as ["1 (leaves)", "2", "3", "4 (joins)"].

    def read(self) -> None:
        with self.path.open("rb") as log:
            log.seek(self.offset)
            lines = log.read().rpartition(b"\n")[0]
        self.offset += len(lines)
        for shard, nodes in MEMBERS_CHANGED.findall(lines.decode(errors="replace")):
            self.shards[int(shard)] = nodes.split(", ")

    def await_state(self, holds: Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + WAIT_SECONDS
        while not holds():
            if time.monotonic() > deadline:
                raise Failure(f"{what}: not within {WAIT_SECONDS} s; the shards are on the nodes {self.shards}")
            time.sleep(LOOK_SECONDS)
            self.read()

    def changing(self) -> list[int]:
        return sorted(shard for shard, nodes in self.shards.items() if not all(one.isdigit() for one in nodes))

    def has_voter(self, node: int) -> bool:
        """Leaves out shard 0, whose copy takes no time."""
        return any(shard > 0 and str(node) in nodes for shard, nodes in self.shards.items())


def add_successors(site: Site, zones: list[int]) -> list[Machine]:
    """Lets a spare machine join each of the zones, without replicas."""
    successors = site.spares[:len(zones)]
    site.admin("cluster", "cert", "--hosts", ",".join(one.address for one in successors))
    for machine, zone in zip(successors, zones):
        machine.install(zone)
        site.machines.append(machine)
        site.admin("node", "add", machine.address, "--empty", "--yes")
    return successors


def retire_predecessors(site: Site, predecessors: list[Machine], successors: list[Machine]) -> None:
    """The clients of a zone change to its successor, and the predecessor becomes a spare machine."""
    for old, new in zip(predecessors, successors):
        site.spares[site.spares.index(new)] = old
        work.retire(site, old)


def lose_zone(step: Step, members: Members, successor: Machine, node: int) -> None:
    """Kills the zone as soon as its successor votes in one shard, while other replicas are still being copied. Returns
    when the zone may come back."""
    world = successor.world
    members.await_state(lambda: members.has_voter(node), f"node {node} votes")
    began, changing = time.time(), members.changing()
    running = world.supervisor.running()
    world.supervisor.kill(*(name for one in successor.site.machines_in(step.zone) for name in one.processes
                            if name in running))
    time.sleep(random.Random(step.seed).randint(*FAULT_SECONDS))
    world.record.add(ZoneLoss(began, time.time(), step.zone, changing))


def swap(world: World, step: Step) -> Iterator[None]:
    """Each shard replaces two replicas, so that one successor is ready before the other."""
    site, zones = world.primary, [step.zone, step.other]
    predecessors = [site.machine(zone) for zone in zones]
    faults.make_leader(predecessors[0])
    successors = add_successors(site, zones)
    node = faults.node_in(site.status(), successors[0])["node"]
    site.admin("config", "set", SLOW_COPIES, "--yes")
    members = Members(site.machine(next(zone for zone in ZONES if zone not in zones)))
    site.admin("shrink", *(one.address for one in predecessors), "--detach", "--yes")
    yield
    lose_zone(step, members, successors[0], node)
    for machine in site.machines_in(step.zone):
        machine.setup("start")
    site.admin("config", "unset", "rebuild_rate_max", "--yes")
    site.admin("shrink", "--watch", *work.PATIENCE)
    retire_predecessors(site, predecessors, successors)


def repair(world: World, step: Step) -> Iterator[None]:
    """A node stays dead until the cluster has rebuilt its replicas by itself. No other zone may fail beside it."""
    site, dead = world.primary, world.primary.machine(step.zone)
    faults.make_leader(dead)
    successor, = add_successors(site, [step.zone])
    node = faults.node_in(site.status(), successor)["node"]
    site.admin("config", "set", SLOW_COPIES, EARLY_REPAIRS, "--yes")
    members = Members(site.machine(step.other))
    shard_count = len(site.status()["groups"])
    world.supervisor.kill(dead.node)
    yield
    lose_zone(step, members, successor, node)
    successor.setup("start")
    members.await_state(lambda: len(members.shards) == shard_count and not members.changing(), "the repair ends")
    dead.setup("start")
    site.admin("config", "unset", "rebuild_rate_max", "replace_after", "--yes")
    site.admin("shrink", dead.address, "--yes", *work.PATIENCE)
    retire_predecessors(site, [dead], [successor])


ALL = {one.__name__: one for one in (swap, repair)}
