#!/usr/bin/python3
"""Measures the memory of `import` and `export` with much data, and the speed of `import` beside `restore`."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

from tests.cluster.lib.processes import Cluster, run
from tests.cluster.lib.redis_servers import Server, admin_words, create, large_fill, lua

SCALE = float(os.environ.get("TORC_SCALE", 1))
MEMORY_MAX_MIB = 128


def measured(cluster, *words):
    """Returns the seconds, and the peak of the memory in MiB. The peak of wait4 would include this process."""
    began, peak = time.monotonic(), 0
    process = cluster.running["tool"] = subprocess.Popen(admin_words(cluster, *words), stdout=subprocess.DEVNULL)
    while process.poll() is None:
        for kib in re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()):
            peak = int(kib) // 1024
        time.sleep(0.02)
    assert cluster.running.pop("tool").returncode == 0
    return time.monotonic() - began, peak


def compare(cluster, name, fill):
    source, backup = Server(cluster, 201), cluster.dir / "backup"
    fill(source)
    file, digest = source.save().rename(cluster.dir / "source.rdb"), source("DEBUG", "DIGEST")
    source.stop()
    create(cluster, count=3)
    imported = measured(cluster, "import", file, "--yes")
    cluster.admin("backup", backup, expect=0)
    cluster.stop(*cluster.running)
    exported = measured(cluster, "export", backup, cluster.dir / "210.rdb")
    back = Server(cluster, 210)
    assert back("DEBUG", "DIGEST") == digest
    back.stop()
    restored = []

    def restore(second: Cluster):
        create(second, count=3)
        restored.extend(measured(second, "restore", backup, "--yes"))

    arguments, sys.argv[1:] = sys.argv[1:], []
    run(restore)
    sys.argv[1:] = arguments
    print(f"{name}, a file of {file.stat().st_size >> 20} MiB:", "import %.1f s, %d MiB;" % imported,
          "restore %.1f s, %d MiB;" % tuple(restored), "export %.1f s, %d MiB;" % exported,
          f"import has {restored[0] / imported[0]:.2f} of the speed of restore", flush=True)
    assert 0 < imported[1] <= MEMORY_MAX_MIB and 0 < exported[1] <= MEMORY_MAX_MIB


def strings(cluster):
    count = int(1000000 * SCALE)
    value = " .. ".join(f"redis.sha1hex(i + {k / 8})" for k in range(6))
    compare(cluster, f"{count} strings of 240 bytes",
            lambda redis: lua(redis, count, f"call('SET', 'key:' .. i, {value})"))


def hashes(cluster):
    count = int(300000 * SCALE)
    fields = ", ".join(f"'field{k}', redis.sha1hex(i + {k / 16})" for k in range(10))
    compare(cluster, f"{count} hashes of 10 fields",
            lambda redis: lua(redis, count, f"call('HSET', 'key:' .. i, {fields})"))


def collections(cluster):
    count = int(1000000 * SCALE)
    compare(cluster, f"five collections of {count} elements", lambda redis: large_fill(redis, count))


run(strings, hashes, collections)
