"""./dev bench --fill: clients write new keys as fast as three nodes on slow volumes take them, beside a light reader.

The writers outrun the compactions after a minute or two. From then on the nodes must slow the writers down.
"""

import argparse
import json
import os
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Optional

import outputs
from filled import KEY_SIZE, Found, bar_table, judged, results, say, start, verdicts
from overload import LIGHT_CLIENTS, LIGHT_RATES, READ_KEYS, READER_P99_MS_AIM
from processes import Failure, run
from servers import ADMIN, BIN, FILL, LOAD, Torc

VOLUME, VOLUME_MB_S = f"{BIN}/tests/cluster/lib/preload/libvolume.so", 125
VALUE_SIZE, CLIENTS, PIPELINE = 1000, 64, 64
PROGRESS_SECONDS, LAST_SECONDS = 10, 60
GAP_SECONDS_MUST = 2
WRITE_BACK_SECONDS = 0.2
DISK_TIMES_DATA = 1.5  # The logs and the compactions need room too.


def megabytes(seconds: list[Found]) -> float:
    return float(sum(one["operations"] for one in seconds) * (KEY_SIZE + VALUE_SIZE) / 1e6)


def duration(seconds: list[Found]) -> float:
    return float(sum(one["seconds"] for one in seconds))


def idle_count(seconds: list[Found]) -> int:
    """The last report may cover only a moment, which is no second without a write."""
    return sum(int(one["seconds"]) for one in seconds if one["operations"] == 0)


def longest_gap(seconds: list[Found]) -> float:
    return float(max(one["gap_max_us"] for one in seconds) / 1e6)


def bars(seconds: list[Found], reader: Found, level0: Optional[int]) -> tuple[list[Found], list[Found]]:
    """Returns the musts, and the other figures."""
    last = seconds[-LAST_SECONDS:]
    return judged([
        ("failed requests", "<=", 0, sum(one["errors"] for one in [*seconds, reader])),
        ("the longest time without an acknowledged write, s", "<=", GAP_SECONDS_MUST, longest_gap(seconds)),
    ]), judged([
        ("seconds without an acknowledged write, in all", "<=", 0, idle_count(seconds)),
        ("seconds in all", None, None, duration(seconds)),
        ("GB of keys and values on each node", None, None, megabytes(seconds) / 1000),
        ("MB per second", None, None, megabytes(seconds) / duration(seconds)),
        ("MB per second in the last minute", None, None, megabytes(last) / duration(last)),
        (f"the slowest pipeline of {PIPELINE} SETs, ms", None, None, max(one["max_us"] for one in seconds) / 1000),
        ("the light reader's p50, ms", None, None, reader["p50_us"] / 1000),
        ("the light reader's p99, ms", "<=", READER_P99_MS_AIM, reader["p99_us"] / 1000),
        ("the light reader's slowest GET, ms", None, None, reader["max_us"] / 1000),
        ("the most files in level 0 of a node", None, None, level0),
    ])


class Fill:
    def __init__(self, options: argparse.Namespace, torc: Torc) -> None:
        self.options, self.torc = options, torc
        self.load = [LOAD, "--backend", "resp", "--ports", str(torc.port), "--value", str(VALUE_SIZE)]
        self.timed = ["--overload", "--seconds", str(options.seconds)]
        self.seconds: list[Found] = []
        self.level0: list[int] = []  # The most files on any node, at each look.
        self.longest_sync = 0.0  # The seconds that the real disk has needed.
        self.is_over = threading.Event()

    def watch_level0(self) -> None:
        while not self.is_over.wait(1):
            # `status` also prints its report if its exit status says that the cluster has a problem.
            status = subprocess.run([ADMIN, "status", "--json", "--dir", self.torc.folder], capture_output=True,
                                    check=False)
            counts = [node.get("level0_files") for node in json.loads(status.stdout or "{}").get("nodes", [])]
            if known := [count for count in counts if count is not None]:
                self.level0.append(max(known))

    def write_back(self) -> None:
        """The imitated volumes never sync the real files. So the kernel would write a gigabyte at once, and the real
        disk would answer no read for seconds. A node reads whenever it touches a page that has left the page cache,
        even to write a part of that page. So all three logs would stop together, which no volume has caused."""
        while not self.is_over.wait(WRITE_BACK_SECONDS):
            began = time.monotonic()
            run(["sync", "--file-system", self.torc.folder])
            self.longest_sync = max(self.longest_sync, time.monotonic() - began)

    def show_progress(self) -> None:
        last, failed = self.seconds[-PROGRESS_SECONDS:], sum(one["errors"] for one in self.seconds)
        say(f"{duration(self.seconds):4.0f} s: {megabytes(self.seconds) / 1000:.2f} GB,"
            f" now {megabytes(last) / duration(last):5.1f} MB/s; {failed:,} SETs failed;"
            f" {idle_count(self.seconds)} s without a write, at most {longest_gap(self.seconds):.1f} s in a row"
            + (f"; level 0 has {self.level0[-1]} files, at most {max(self.level0)} so far" if self.level0 else ""))

    def write(self) -> None:
        keys = (self.options.size << 20) // (KEY_SIZE + VALUE_SIZE)
        writers = start(self.load + self.timed + ["--op", "fill", "--noise", "--keys", str(keys), "--report", "1",
                                                  "--clients", str(CLIENTS), "--pipeline", str(PIPELINE)])
        assert writers.stdout is not None
        for line in writers.stdout:
            self.seconds.append(json.loads(line))
            if len(self.seconds) % PROGRESS_SECONDS == 0:
                self.show_progress()
        if writers.wait() != 0:
            raise Failure("the writers have failed; the reason is above")

    def run(self) -> Found:
        """Returns the reader's figures. Its keys are in another database, where the writers do not replace them."""
        light = self.load + ["--first", "SELECT 1", "--keys", str(READ_KEYS)]
        run(light + FILL)
        pace = ["--clients", str(LIGHT_CLIENTS), "--rate", str(LIGHT_RATES["get"])]
        reader = start(light + self.timed + pace + ["--op", "get"])
        with ThreadPoolExecutor() as threads:
            helpers = [threads.submit(self.watch_level0), threads.submit(self.write_back)]
            try:
                self.write()
            finally:
                self.is_over.set()
                reader.terminate()
            for helper in helpers:
                helper.result()
        return results([reader])[0]


def run_fill(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if no request failed, and the report was written. A long gap does not fail the run."""
    torc = Torc(f"{folder}/torc", options.port)
    torc.env = {"LD_PRELOAD": os.path.abspath(VOLUME), "TORC_TEST_VOLUME_MB_S": str(VOLUME_MB_S)}
    needed = torc.nodes * min(DISK_TIMES_DATA * (options.size << 20), options.seconds * VOLUME_MB_S * 1e6)
    if shutil.disk_usage(folder).free < needed:
        raise Failure(f"the nodes need {needed / 1e9:.0f} GB in {options.dir}: choose another --dir or a lower --size")
    say(f"three nodes on volumes of {VOLUME_MB_S} MB/s get new keys for {options.seconds} s, or {options.size:,} MiB")
    fill = Fill(options, torc)
    try:
        torc.start()
        torc.balance_leaders()
        pids = torc.pids()
        reader = fill.run()
        if torc.pids() != pids:
            raise Failure("a server has restarted during the run; --keep keeps its log")
    finally:
        torc.stop()
    musts, others = bars(fill.seconds, reader, max(fill.level0, default=None))
    others += judged([("the longest sync of the real disk, s", None, None, fill.longest_sync)])
    say("\n".join(["", bar_table(musts + others), "", verdicts("must", musts), verdicts("aim", others)]))
    settings = {"size": options.size, "seconds": options.seconds, "volume_mb_s": VOLUME_MB_S}
    report = {"machine": machine, "settings": settings, "bars": musts + others, "reader": reader,
              "seconds": fill.seconds, "level0_files": fill.level0}
    return outputs.write({options.json: json.dumps(report, indent=1)}) and bool(musts[0]["met"])
