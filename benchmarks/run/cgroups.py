"""Limits processes to a share of a CPU, in cgroups that the run creates and removes. Works with cgroup v1 and v2.

The run writes only into cgroups that it has created. So it never enables a controller in an existing cgroup, and never
moves a process back into one: the processes exit where they are.
"""

import contextlib
import os
import signal
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple, Optional

from processes import Failure

# A process gets so much CPU time in each period, and then stands still. Short periods make a node behave like a slow
# machine, and not like a fast one that hangs now and then. Below PERCENT_MIN, its pauses would cause elections.
QUOTA_US, PERCENT_MIN, PERCENT_MAX = 2000, 2, 100
# All cgroups of a run compete for the CPUs as one process would. This weight, in default weights, lets a dozen nodes
# get their quotas beside a busy router and load generator.
WEIGHT = 16
V1_SHARES_DEFAULT, V2_WEIGHT_DEFAULT = 1024, 100
REMOVAL_SECONDS_MAX = 10


class Unavailable(Failure):
    """This system does not let the run create a cgroup with a CPU quota."""


class Place(NamedTuple):
    """An existing cgroup whose children have the CPU controller."""

    folder: Path
    version: int


def words_in(path: Path) -> list[str]:
    try:
        return path.read_text(encoding="utf-8").split()
    except OSError:
        return []


def own_cgroup(proc: Path, version: int) -> Optional[tuple[Path, Path]]:
    """Returns the mount point and the folder of this process's cgroup, in the hierarchy with the CPU controller."""
    memberships = [line.split(":", 2) for line in (proc / "cgroup").read_text(encoding="utf-8").splitlines()]
    wanted = "cpu" if version == 1 else ""
    paths = [Path(path) for _, controllers, path in memberships if wanted in controllers.split(",")]
    # A line is "ID PARENT DEVICE TOP MOUNT_POINT ... - TYPE SOURCE OPTIONS". In a container, TOP is its own cgroup.
    for line in (proc / "mountinfo").read_text(encoding="utf-8").splitlines():
        mount, _, file_system = (part.split() for part in line.partition(" - "))
        is_v1 = file_system[0] == "cgroup" and "cpu" in file_system[-1].split(",")
        fits = is_v1 if version == 1 else file_system[0] == "cgroup2"
        if fits and paths and paths[0].is_relative_to(mount[3]) and ".." not in paths[0].parts:
            return Path(mount[4]), mount[4] / paths[0].relative_to(mount[3])
    return None


def find_place(proc: Path = Path("/proc/self")) -> Place:
    """In v1 that is this process's cgroup. In v2 a cgroup with processes passes no controller on, unless it is the
    root. So the search goes up to the nearest cgroup that does, but not past a limit that the servers would escape."""
    try:
        v1, v2 = own_cgroup(proc, 1), own_cgroup(proc, 2)
    except OSError as error:
        raise Unavailable(f"{error.filename}: {error.strerror}") from None
    if v1 is not None:
        return Place(v1[1], 1)
    if v2 is None:
        raise Unavailable("no cgroup file system with the CPU controller is mounted")
    top, folder = v2
    while "cpu" not in words_in(folder / "cgroup.subtree_control"):
        if folder == top:
            raise Unavailable(f"neither {v2[1]} nor a cgroup above it has `cpu` in its cgroup.subtree_control")
        for name in "cpu.max", "memory.max", "memory.high":
            if words_in(folder / name)[:1] not in ([], ["max"]):
                raise Unavailable(f"{folder} has no `cpu` in its cgroup.subtree_control, and outside of it the servers"
                                  f" would escape its {name}")
        folder = folder.parent
    return Place(folder, 2)


def write(path: Path, value: object) -> None:
    try:
        path.write_text(f"{value}\n", encoding="ascii")
    except OSError as error:
        raise Unavailable(f"{value} cannot be written to {path}: {error.strerror}") from None


def remove(folder: Path) -> None:
    """Kills what is left in a cgroup of the run, such as a server that did not stop, and removes the cgroup."""
    deadline = time.monotonic() + REMOVAL_SECONDS_MAX
    while True:
        try:
            folder.rmdir()
            return
        except FileNotFoundError:
            return
        except OSError as error:
            if time.monotonic() > deadline:
                raise Failure(f"the cgroup {folder} cannot be removed: {error.strerror}") from None
        # A process of another PID namespace is listed as 0, which kill() would take for the caller's process group.
        for pid in filter(None, map(int, words_in(folder / "cgroup.procs"))):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        time.sleep(0.05)


class Quotas:
    """The cgroups of a run: a parent, and in it a child for each node. Use `quotas` to get one."""

    def __init__(self, place: Place, percent: float) -> None:
        self.version, self.percent = place.version, percent
        self.parent = place.folder / f"torc-bench-{os.getpid()}"
        self.created: list[Path] = []

    def create(self, folder: Path) -> None:
        with signals_held():  # Ctrl-C must not come between the two steps.
            try:
                folder.mkdir()
            except OSError as error:
                raise Unavailable(f"{folder} cannot be created: {error.strerror}") from None
            self.created.append(folder)

    def create_parent(self) -> None:
        self.create(self.parent)
        if self.version == 1:
            write(self.parent / "cpu.shares", WEIGHT * V1_SHARES_DEFAULT)
        else:
            write(self.parent / "cpu.weight", WEIGHT * V2_WEIGHT_DEFAULT)
            write(self.parent / "cgroup.subtree_control", "+cpu")

    def set_quota(self, folder: Path, percent: float) -> None:
        if self.version == 1:
            write(folder / "cpu.cfs_period_us", round(QUOTA_US * 100 / percent))
            write(folder / "cpu.cfs_quota_us", QUOTA_US)
        else:
            write(folder / "cpu.max", f"{QUOTA_US} {round(QUOTA_US * 100 / percent)}")

    def limit(self, pids: Iterable[int]) -> None:
        """Moves the processes, with all their threads, into a new cgroup. They share its quota."""
        folder = self.parent / f"node{len(self.created)}"
        self.create(folder)
        self.set_quota(folder, self.percent)
        for pid in pids:
            write(folder / "cgroup.procs", pid)

    def change(self, percent: float) -> None:
        self.percent = percent
        for folder in self.created[1:]:
            self.set_quota(folder, percent)

    def lift(self) -> None:
        """Ends all quotas, so that the servers can stop at full speed."""
        name, unlimited = ("cpu.cfs_quota_us", "-1") if self.version == 1 else ("cpu.max", "max")
        for folder in self.created[1:]:
            with contextlib.suppress(Unavailable):
                write(folder / name, unlimited)

    def remove_all(self) -> None:
        with signals_held(), contextlib.ExitStack() as stack:
            for folder in self.created:
                stack.callback(remove, folder)
            self.lift()  # A process needs CPU time to exit.
            self.created = []


@contextlib.contextmanager
def signals_held() -> Iterator[None]:
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


@contextlib.contextmanager
def quotas(place: Place, percent: float) -> Iterator[Quotas]:
    """`percent` is each quota, in percent of one CPU. However the block ends, no cgroup of it remains."""
    made = Quotas(place, percent)
    try:
        made.create_parent()
        yield made
    finally:
        made.remove_all()
