"""Measures who uses the processors and the disk, from /proc. With perf, also splits the time by part of torc."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
from typing import Any, Optional

from processes import TICKS_A_SECOND, stat_fields

SAMPLES_A_SECOND = 199
SHARE_TOLD = 0.01  # Smaller shares of the processors or samples are not printed.
# A sample counts for the first part that has a function on its stack. Without one, its thread decides (THREADS).
PARTS = (
    ("log: write and sync", r"store_log_append|store_log_prepare|file_device"),
    ("source: read rows, make chunks", r"mover_source_|move_mover_written"),
    ("compare what was copied", r"mover_counts_|mover_compare_"),
    ("destination: take chunks", r"mover_sink_|move_mover_receive"),
    ("delete what has left", r"delete_run"),
    ("apply what has come", r"shard_move_run"),
    ("write the state into RocksDB's memory", r"store_kv_write"),
    ("apply clients' writes", r"shard_machine_apply"),
    ("take and publish cluster maps", r"node_take_map|node_publish"),
    ("consensus", r"consensus_step|shard_group_turn"),
)
THREADS = (
    ("RocksDB's compactions", r"^rocksdb:(low|bottom)"),
    ("RocksDB's flushes", r"^rocksdb:high"),
    ("ZeroMQ's threads", r"^ZMQ"),
    ("router", r"^torc-router"),
    ("nodes' loops, the rest", r"^torc-shard"),
)

Found = dict[str, Any]


def disk_of(folder: str) -> Optional[dict[str, int]]:
    """Returns the counters of the block device under a folder, or None if there is none."""
    device = os.stat(folder).st_dev
    wanted = [str(os.major(device)), str(os.minor(device))]
    with open("/proc/diskstats", encoding="ascii") as stream:
        for line in stream:
            fields = line.split()
            if fields[:2] == wanted:
                return {
                    "read": int(fields[5]) * 512, "written": int(fields[9]) * 512, "busy_ms": int(fields[12]),
                    "writes": int(fields[7]), "writes_ms": int(fields[10]),
                }
    return None


def writes_text(folder: str, before: Optional[dict[str, int]]) -> str:
    """Tells how the disk has served writes since `before`. A virtual disk may all but stop for seconds."""
    now = disk_of(folder)
    if now is None or before is None:
        return "the disk has no counters"
    writes = now["writes"] - before["writes"]
    mean_ms = (now["writes_ms"] - before["writes_ms"]) / max(writes, 1)
    return f"meanwhile the disk finished {writes:,} writes, which took {mean_ms:.1f} ms on average"


def machine_cpu() -> tuple[float, float]:
    """Returns the busy time and the total time of all processors together, in seconds."""
    with open("/proc/stat", encoding="ascii") as stream:
        ticks = [int(number) for number in stream.readline().split()[1:9]]
    idle = ticks[3] + ticks[4]
    return (sum(ticks) - idle) / TICKS_A_SECOND, sum(ticks) / TICKS_A_SECOND


def cpu_of_all() -> dict[int, tuple[str, float]]:
    """Returns the name and the processor time of every process on the machine."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            fields = stat_fields(int(pid))
            with open(f"/proc/{pid}/comm", encoding="utf-8", errors="replace") as stream:
                found[int(pid)] = (stream.read().strip(), (int(fields[11]) + int(fields[12])) / TICKS_A_SECOND)
        except OSError:
            pass  # The process has ended.
    return found


def part_of(thread: str, stack: str) -> str:
    for name, pattern in PARTS:
        if re.search(pattern, stack):
            return name
    for name, pattern in THREADS:
        if re.search(pattern, thread):
            return name
    return thread


def parts(script: str) -> dict[str, float]:
    """Returns the share of each part in the output of `perf script`, the largest first."""
    counts: dict[str, int] = {}
    for sample in script.split("\n\n"):
        thread, _, stack = sample.strip().partition("\n")
        if thread:
            part = part_of(thread, stack)
            counts[part] = counts.get(part, 0) + 1
    total = sum(counts.values())
    return {part: count / total for part, count in sorted(counts.items(), key=lambda item: -item[1])}


class Watch:
    """Measures from its creation until stop(), which returns the use of the cluster and of other processes."""

    def __init__(self, pids: list[int], folder: str) -> None:
        self.pids, self.folder = pids, folder
        self.cpu, self.disk, self.before = machine_cpu(), disk_of(folder), cpu_of_all()
        self.perf: Optional[subprocess.Popen[bytes]] = None
        if shutil.which("perf"):
            self.samples = tempfile.mktemp(prefix="perf.", dir=folder)
            # One timer for each processor. Hardware counters, or a timer for each thread, would have to be set at each
            # switch between threads, which is slow in a virtual machine.
            command = ["perf", "record", "-q", "-a", "-g", "-e", "cpu-clock", "-F", str(SAMPLES_A_SECOND)]
            command += ["-o", self.samples]
            self.perf = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def sampled(self) -> Optional[dict[str, float]]:
        """Returns the shares of the parts, or None if perf is missing or not permitted."""
        if self.perf is None:
            return None
        self.perf.send_signal(signal.SIGINT)
        self.perf.wait()
        command = ["perf", "script", "-i", self.samples, "-F", "comm,ip,sym", "--pid", ",".join(map(str, self.pids))]
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
        if os.path.exists(self.samples):
            os.unlink(self.samples)
        return parts(done.stdout) if done.returncode == 0 and done.stdout.strip() else None

    def by_process(self, whole: float) -> tuple[float, dict[str, float]]:
        """Returns the cluster's share of the processors, and the shares of other programs."""
        own = 0.0
        others: dict[str, float] = {}
        for pid, (name, now) in cpu_of_all().items():
            share = (now - self.before.get(pid, ("", 0.0))[1]) / whole
            if pid in self.pids:
                own += share
            elif share >= SHARE_TOLD:
                others[name] = others.get(name, 0.0) + share
        return own, others

    def stop(self, seconds: float) -> Found:
        used, passed = machine_cpu()
        whole = passed - self.cpu[1]
        own, others = self.by_process(whole)
        found: Found = {"cpu": (used - self.cpu[0]) / whole, "cpu_cluster": own, "cpu_others": others}
        disk = disk_of(self.folder)
        if disk is not None and self.disk is not None:
            found["written_mib_s"] = (disk["written"] - self.disk["written"]) / seconds / (1 << 20)
            found["read_mib_s"] = (disk["read"] - self.disk["read"]) / seconds / (1 << 20)
            found["disk_busy"] = (disk["busy_ms"] - self.disk["busy_ms"]) / seconds / 1000
        found["parts"] = self.sampled()
        return found


def text(found: Found) -> str:
    lines = [f"  processors {found['cpu']:.0%} busy, {found['cpu_cluster']:.0%} with the cluster"]
    lines[0] += "".join(f", {share:.0%} with {name}" for name, share in found["cpu_others"].items())
    if "disk_busy" in found:
        lines.append(
            f"  disk {found['disk_busy']:.0%} busy, {found['written_mib_s']:.0f} MiB/s written,"
            f" {found['read_mib_s']:.0f} read"
        )
    for part, share in (found["parts"] or {}).items():
        if share >= SHARE_TOLD:
            lines.append(f"  {share:4.0%}  {part}")
    return "\n".join(lines)
