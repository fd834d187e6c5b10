"""Limits the CPU time, writes or memory of processes, in cgroups that the run creates and removes: cgroup v1 or v2.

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
V1_NAMES = {"cpu": "cpu", "io": "blkio", "memory": "memory"}


class Unavailable(Failure):
    """This system does not let the run create a cgroup with the wanted limit."""


class Place(NamedTuple):
    """An existing cgroup whose children have the wanted controller."""

    folder: Path
    version: int


def words_in(path: Path) -> list[str]:
    try:
        return path.read_text(encoding="utf-8").split()
    except OSError:
        return []


def own_cgroup(proc: Path, version: int, controller: str) -> Optional[tuple[Path, Path]]:
    """Returns the mount point and the folder of this process's cgroup, in the hierarchy with the controller."""
    memberships = [line.split(":", 2) for line in (proc / "cgroup").read_text(encoding="utf-8").splitlines()]
    wanted = V1_NAMES[controller] if version == 1 else ""
    paths = [Path(path) for _, controllers, path in memberships if wanted in controllers.split(",")]
    # A line is "ID PARENT DEVICE TOP MOUNT_POINT ... - TYPE SOURCE OPTIONS". In a container, TOP is its own cgroup.
    for line in (proc / "mountinfo").read_text(encoding="utf-8").splitlines():
        mount, _, file_system = (part.split() for part in line.partition(" - "))
        is_v1 = file_system[0] == "cgroup" and wanted in file_system[-1].split(",")
        fits = is_v1 if version == 1 else file_system[0] == "cgroup2"
        if fits and paths and paths[0].is_relative_to(mount[3]) and ".." not in paths[0].parts:
            return Path(mount[4]), mount[4] / paths[0].relative_to(mount[3])
    return None


def find_place(proc: Path = Path("/proc/self"), controller: str = "cpu") -> Place:
    """In v1 that is this process's cgroup. In v2 a cgroup with processes passes no controller on, unless it is the
    root. So the search goes up to the nearest cgroup that does, but not past a limit that the servers would escape."""
    try:
        v1, v2 = own_cgroup(proc, 1, controller), own_cgroup(proc, 2, controller)
    except OSError as error:
        raise Unavailable(f"{error.filename}: {error.strerror}") from None
    if v1 is not None:
        return Place(v1[1], 1)
    if v2 is None:
        raise Unavailable(f"no cgroup file system with the controller `{controller}` is mounted")
    top, folder = v2
    while controller not in words_in(folder / "cgroup.subtree_control"):
        if folder == top:
            raise Unavailable(f"neither {v2[1]} nor a cgroup above it has `{controller}` in its cgroup.subtree_control")
        for name in "cpu.max", "memory.max", "memory.high", "io.max":
            if words_in(folder / name)[:1] not in ([], ["max"]):
                raise Unavailable(f"{folder} has no `{controller}` in its cgroup.subtree_control, and outside of it"
                                  f" the servers would escape its {name}")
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


class Tree:
    """The cgroups of a run: a parent, and in it a child for each node."""

    def __init__(self, place: Place) -> None:
        self.version = place.version
        self.parent = place.folder / f"torc-bench-{os.getpid()}"
        self.created: list[Path] = []

    def create(self, folder: Path) -> None:
        with signals_held():  # Ctrl-C must not come between the two steps.
            try:
                folder.mkdir()
            except OSError as error:
                raise Unavailable(f"{folder} cannot be created: {error.strerror}") from None
            self.created.append(folder)

    def lift(self) -> None:
        """Ends all limits, so that the servers can stop at full speed."""
        raise NotImplementedError

    def remove_all(self) -> None:
        with signals_held(), contextlib.ExitStack() as stack:
            for folder in self.created:
                stack.callback(remove, folder)
            self.lift()  # A process needs CPU time to exit.
            self.created = []


class Quotas(Tree):
    """Limits CPU time. Use `quotas` to get one."""

    def __init__(self, place: Place, percent: float) -> None:
        super().__init__(place)
        self.percent = percent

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
        name, unlimited = ("cpu.cfs_quota_us", "-1") if self.version == 1 else ("cpu.max", "max")
        for folder in self.created[1:]:
            with contextlib.suppress(Unavailable):
                write(folder / name, unlimited)


class WriteLimits(Tree):
    """Limits the writes to one disk. Use `write_limits` to get one.

    In v1 the limit holds only for direct writes, and for those that the process syncs itself."""

    def __init__(self, place: Place, disk: str) -> None:
        super().__init__(place)
        self.disk = disk

    def set_rate(self, folder: Path, bytes_s: Optional[int]) -> None:
        if self.version == 1:
            write(folder / "blkio.throttle.write_bps_device", f"{self.disk} {bytes_s or 0}")
        else:
            write(folder / "io.max", f"{self.disk} wbps={bytes_s or 'max'}")

    def limit(self, pid: int, bytes_s: int) -> None:
        folder = self.parent / f"node{len(self.created)}"
        self.create(folder)
        self.set_rate(folder, bytes_s)
        write(folder / "cgroup.procs", pid)

    def lift(self) -> None:
        for folder in self.created[1:]:
            with contextlib.suppress(Unavailable):
                self.set_rate(folder, None)


class MemoryLimits(Tree):
    """Limits memory, including the page cache. Use `memory_limits` to get one.

    A page counts for the cgroup whose process has first used it. So a server must join before it gets its data."""

    def join(self, number: int, pid: int) -> None:
        """A restarted server joins under the same number, where its cached files still count."""
        folder = self.parent / f"node{number}"
        if folder not in self.created:
            self.create(folder)
        write(folder / "cgroup.procs", pid)

    def limit(self, size: int) -> None:
        """Sets the limit of each cgroup. The kernel must keep it by dropping cached files, and not by swapping."""
        swap, limit = ("swappiness", "limit_in_bytes") if self.version == 1 else ("swap.max", "max")
        for folder in self.created[1:]:
            with contextlib.suppress(Unavailable):  # A kernel without swap has no such file.
                write(folder / f"memory.{swap}", 0)
            write(folder / f"memory.{limit}", size)

    def kills(self) -> int:
        """Returns how many processes the kernel has killed for lack of memory."""
        name = "memory.oom_control" if self.version == 1 else "memory.events"
        files = [words_in(folder / name) for folder in self.created[1:]]
        return sum(int(words[words.index("oom_kill") + 1]) for words in files if "oom_kill" in words)

    def lift(self) -> None:
        """A limit of memory does not delay a stop."""


def disk_under(folder: str) -> str:
    """Returns MAJOR:MINOR of the whole disk, since the kernel takes no limit for a partition."""
    number = os.stat(folder).st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    words = words_in((device.parent if (device / "partition").exists() else device) / "dev")
    if not words:
        raise Unavailable(f"{folder} is on no block device")
    return words[0]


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


@contextlib.contextmanager
def write_limits(place: Place, disk: str) -> Iterator[WriteLimits]:
    """However the block ends, no cgroup of it remains."""
    made = WriteLimits(place, disk)
    try:
        made.create(made.parent)
        if place.version == 2:
            write(made.parent / "cgroup.subtree_control", "+io")
        yield made
    finally:
        made.remove_all()


@contextlib.contextmanager
def memory_limits(place: Place) -> Iterator[MemoryLimits]:
    """However the block ends, no cgroup of it remains."""
    made = MemoryLimits(place)
    try:
        made.create(made.parent)
        if place.version == 2:
            write(made.parent / "cgroup.subtree_control", "+memory")
        yield made
    finally:
        made.remove_all()
