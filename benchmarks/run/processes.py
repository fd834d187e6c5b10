"""Starts and ends the processes of a run, and reads how much CPU, memory and disk they use."""

import ctypes
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable
from typing import Optional

TICKS_A_SECOND = os.sysconf("SC_CLK_TCK")
PR_SET_PDEATHSIG = 1


class Failure(Exception):
    """Ends the run. Its text is the error message for the user."""


class Refusal(Failure):
    """The command line asks for something impossible. Raised before the run begins."""


def die_with_parent() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Process:
    """A server whose output goes to a log. It ends with the run, even if the run is killed."""

    def __init__(self, command: list[str], log: str, env: Optional[dict[str, str]] = None) -> None:
        self.log = log
        with open(log, "ab") as stream:
            # In its own session, the server does not get Ctrl-C. The run ends its servers in order.
            self.child = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=stream,
                env={**os.environ, **(env or {})},
                start_new_session=True,
                preexec_fn=die_with_parent,
            )

    @property
    def pid(self) -> int:
        return self.child.pid

    def alive(self) -> bool:
        return self.child.poll() is None

    def end(self) -> None:
        if not self.alive():
            return
        self.child.terminate()
        try:
            self.child.wait(10)
        except subprocess.TimeoutExpired:
            self.kill()

    def kill(self) -> None:
        """For a server that would work off a long backlog before it exits."""
        self.child.kill()
        self.child.wait()


def run(command: list[str], limit: float = 600, env: Optional[dict[str, str]] = None) -> str:
    """Runs a program that must succeed. Returns its output."""
    try:
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=limit, check=False, env={**os.environ, **(env or {})}
        )
    except subprocess.TimeoutExpired:
        raise Failure(f"{command[0]} took over {limit} s: {' '.join(command)}") from None
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)}: exit {done.returncode}\n{done.stderr[-1000:]}{done.stdout[-500:]}")
    return done.stdout


def wait_until(condition: Callable[[], bool], what: str, limit: float = 60.0) -> None:
    deadline = time.monotonic() + limit
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"{what}: not within {limit:.0f} s")
        time.sleep(0.1)


def stat_fields(pid: int) -> list[str]:
    """Returns the fields of /proc/PID/stat after the name, which may contain blanks and brackets."""
    with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stream:
        return stream.read().rpartition(") ")[2].split()


def cpu_seconds(pids: Iterable[int]) -> float:
    """Returns the processor time of all threads of the processes."""
    total = 0
    for pid in pids:
        try:
            fields = stat_fields(pid)
        except OSError:
            raise Failure(f"server process {pid} ended during the run; --keep keeps its log") from None
        total += int(fields[11]) + int(fields[12])
    return total / TICKS_A_SECOND


def machine_ticks() -> tuple[int, int]:
    """Returns the busy time and the whole time of the CPUs on which this process may run."""
    allowed = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    with open("/proc/stat", encoding="ascii") as stream:
        cpus = [[int(word) for word in words[1:9]] for words in map(str.split, stream) if words[0] in allowed]
    whole = sum(sum(ticks) for ticks in cpus)
    return whole - sum(idle + disk_wait for _, _, _, idle, disk_wait, *_ in cpus), whole


def stay_on(pids: Iterable[int], cpus: Iterable[int]) -> None:
    """Binds every thread of the processes to these CPUs."""
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            try:
                os.sched_setaffinity(int(thread), cpus)
            except ProcessLookupError:
                pass  # The thread has ended.


def resident_bytes(pid: int) -> int:
    with open(f"/proc/{pid}/statm", encoding="ascii") as stream:
        return int(stream.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def descriptor_count(pid: int) -> int:
    return len(os.listdir(f"/proc/{pid}/fd"))


def disk_bytes(folder: str) -> int:
    """Returns the disk space of all files in a folder. Ignores files that are deleted meanwhile."""
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            try:
                total += os.lstat(os.path.join(parent, name)).st_blocks * 512
            except OSError:
                pass
    return total


def check_ports(first: int, count: int) -> None:
    """Fails if a port is in use. Otherwise the run would take another program for its server, and write to it."""
    for number in range(first, first + count):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", number))
            except OSError as error:
                raise Failure(
                    f"port {number} cannot be used: {error.strerror}; end what uses it, or name the first of"
                    f" {count} free ports with --port"
                ) from None
