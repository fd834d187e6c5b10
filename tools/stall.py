#!/usr/bin/python3
"""stall.py COMMAND... -- runs a test, and now and then pauses one of its nodes for longer than an election takes.

A shared disk or a busy host stalls a node only rarely, so a test that cannot bear a stall fails by chance, weeks after
it was written. Under this script such a test fails within a few runs. `./dev test --stalls` uses it.
"""

import ctypes
import os
import random
import subprocess
import sys
import time
from pathlib import Path

STALL_S = 1.2
GAP_S = (1.0, 14.0)
PTRACE_SEIZE, PTRACE_INTERRUPT = 0x4206, 0x4207
PR_SET_CHILD_SUBREAPER = 36
LIBC = ctypes.CDLL(None, use_errno=True)


def nodes_below(pid: int) -> list[int]:
    try:
        if Path(f"/proc/{pid}/comm").read_text() == "torc-shard\n":
            return [pid]
        lists = [path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/children")]
    except OSError:  # The process has just exited.
        return []
    return [node for child in " ".join(lists).split() for node in nodes_below(int(child))]


def stall(pid: int) -> None:
    """Stops the node's main thread as a debugger does, because a SIGCONT would also end a pause that the test wants."""
    if os.fork() != 0:
        return
    if LIBC.ptrace(PTRACE_SEIZE, pid, None, None) == 0 and LIBC.ptrace(PTRACE_INTERRUPT, pid, None, None) == 0:
        outcome = f"stalls for {STALL_S} s"
    else:
        outcome = f"cannot be stalled: {os.strerror(ctypes.get_errno())}"
    print(f"stall.py: at {time.strftime('%T', time.gmtime())}, process {pid} {outcome}", file=sys.stderr, flush=True)
    time.sleep(STALL_S)
    os._exit(0)  # The thread continues when its tracer exits.


def main() -> int:
    LIBC.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # So the nodes of a detached cluster stay below this process.
    test = subprocess.Popen(sys.argv[1:])
    due = time.monotonic() + random.uniform(*GAP_S)
    while True:
        pid, status = os.waitpid(-1, os.WNOHANG)
        if pid == test.pid:
            return os.waitstatus_to_exitcode(status)
        if pid == 0:
            time.sleep(0.1)
        if time.monotonic() >= due and (nodes := nodes_below(os.getpid())):
            stall(random.choice(nodes))
            due = time.monotonic() + STALL_S + random.uniform(*GAP_S)


if __name__ == "__main__":
    sys.exit(main())
