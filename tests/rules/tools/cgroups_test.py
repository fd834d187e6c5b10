#!/usr/bin/python3
"""Tests the CPU quotas of ./dev bench --capacity: on folders that imitate cgroup v1 and v2, and on the real kernel."""

import errno
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import cgroups  # noqa: E402
import limited  # noqa: E402
from processes import Failure  # noqa: E402

NAME = f"torc-bench-{os.getpid()}"
NO_PID = 1 << 23  # Above the highest that Linux gives out.


def kernel_rmdir(folder):
    """The files of a cgroup go with it, but a child keeps it."""
    if any(one.is_dir() for one in folder.iterdir()):
        raise OSError(errno.EBUSY, "Device or resource busy")
    shutil.rmtree(folder)


class ImitatedTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(Path, "rmdir", kernel_rmdir))

    def put(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def files(self, below=""):
        top = self.root / below
        return {str(one.relative_to(top)): one.read_text().strip() for one in top.rglob("*") if one.is_file()}

    def place(self):
        return cgroups.find_place(self.root / "proc")

    def v1(self, own="/job", top="/"):
        self.put({"proc/cgroup": f"3:cpuset:/other\n2:cpu,cpuacct:{own}\n0::/\n", "cpu/job/tasks": "1",
                  "proc/mountinfo": f"1 0 0:1 / {self.root}/unified rw - cgroup2 cgroup2 rw\n"
                                    f"2 0 0:2 / {self.root}/cpuset rw shared:1 - cgroup cgroup rw,cpuset\n"
                                    f"3 0 0:3 {top} {self.root}/cpu rw shared:2 - cgroup cgroup rw,cpu,cpuacct\n"})

    def v2(self, files):
        self.put({"proc/cgroup": "0::/user/session\n", "fs/user/session/cgroup.subtree_control": "", **files,
                  "proc/mountinfo": f"1 0 0:1 / {self.root}/fs rw - cgroup2 cgroup2 rw,nsdelegate\n"})

    def test_v1_uses_the_own_cgroup_of_the_cpu_controller(self):
        self.v1()
        self.assertEqual(self.place(), (self.root / "cpu/job", 1))

    def test_a_container_sees_its_own_cgroup_at_the_mount_point(self):
        self.v1(own="/docker/abc/job", top="/docker/abc")
        self.assertEqual(self.place(), (self.root / "cpu/job", 1))

    def test_v2_uses_the_nearest_cgroup_that_passes_the_controller_on(self):
        self.v2({"fs/cgroup.subtree_control": "cpu memory", "fs/user/cgroup.subtree_control": "cpuset memory",
                 "fs/user/cpu.max": "max 100000"})
        self.assertEqual(self.place(), (self.root / "fs", 2))
        self.put({"fs/user/cgroup.subtree_control": "cpu"})
        self.assertEqual(self.place(), (self.root / "fs/user", 2))

    def test_v2_does_not_let_the_servers_escape_a_limit(self):
        self.v2({"fs/cgroup.subtree_control": "cpu", "fs/user/session/memory.max": "1073741824"})
        with self.assertRaisesRegex(cgroups.Unavailable, "would escape its memory.max"):
            self.place()

    def test_a_system_without_the_controller_says_so(self):
        with self.assertRaisesRegex(cgroups.Unavailable, "proc/cgroup: No such file"):
            self.place()
        self.put({"proc/cgroup": "0::/\n", "proc/mountinfo": "1 0 8:1 / / rw - ext4 /dev/sda rw\n"})
        with self.assertRaisesRegex(cgroups.Unavailable, "no cgroup file system"):
            self.place()
        self.v2({"fs/cgroup.subtree_control": "memory"})
        self.put({"cgroup.subtree_control": "cpu"})  # Above the mount point.
        with self.assertRaisesRegex(cgroups.Unavailable, "nor a cgroup above it"):
            self.place()

    def check_quotas(self, below, limited_files, quota_file, unlimited):
        before = self.files()
        with cgroups.quotas(self.place(), 8) as quotas:
            quotas.limit([NO_PID])
            self.assertEqual(self.files(f"{below}/{NAME}"), {"node1/cgroup.procs": str(NO_PID), **limited_files})
            quotas.change(2)
            self.assertIn("100000", " ".join(self.files(f"{below}/{NAME}/node1").values()).split())
            quotas.lift()
            self.assertEqual(self.files(f"{below}/{NAME}")[quota_file], unlimited)
        self.assertEqual(self.files(), before)
        self.assertFalse((self.root / below / NAME).exists())

    def test_v1_gets_a_quota_and_no_other_cgroup_changes(self):
        self.v1()
        files = {"cpu.shares": "16384", "node1/cpu.cfs_period_us": "25000", "node1/cpu.cfs_quota_us": "2000"}
        self.check_quotas("cpu/job", files, "node1/cpu.cfs_quota_us", "-1")

    def test_v2_gets_a_quota_and_no_other_cgroup_changes(self):
        self.v2({"fs/user/cgroup.subtree_control": "cpu"})
        files = {"cpu.weight": "1600", "cgroup.subtree_control": "+cpu", "node1/cpu.max": "2000 25000"}
        self.check_quotas("fs/user", files, "node1/cpu.max", "max")

    def check_write_limit(self, below, name, limited_text, unlimited_text):
        before = self.files()
        with cgroups.write_limits(cgroups.find_place(self.root / "proc", "io"), "8:0") as disks:
            disks.limit(NO_PID, 1000)
            self.assertEqual(self.files(f"{below}/{NAME}/node1"), {"cgroup.procs": str(NO_PID), name: limited_text})
            disks.lift()
            self.assertEqual(self.files(f"{below}/{NAME}/node1")[name], unlimited_text)
        self.assertEqual(self.files(), before)

    def test_v1_limits_writes_in_the_hierarchy_of_blkio(self):
        self.put({"proc/cgroup": "2:cpu:/other\n1:blkio:/job\n", "blkio/job/tasks": "1",
                  "proc/mountinfo": f"1 0 0:1 / {self.root}/blkio rw - cgroup cgroup rw,blkio\n"})
        self.check_write_limit("blkio/job", "blkio.throttle.write_bps_device", "8:0 1000", "8:0 0")

    def test_v2_limits_writes_where_io_is_passed_on(self):
        self.v2({"fs/cgroup.subtree_control": "cpu io", "fs/user/cgroup.subtree_control": "cpu"})
        self.check_write_limit("fs", "io.max", "8:0 wbps=1000", "8:0 wbps=max")

    def check_memory_limit(self, below, files, events):
        before = self.files()
        with cgroups.memory_limits(cgroups.find_place(self.root / "proc", "memory")) as memory:
            memory.join(0, NO_PID + 1)
            memory.join(0, NO_PID)
            memory.limit(4096)
            self.assertEqual(self.files(f"{below}/{NAME}"), {"node0/cgroup.procs": str(NO_PID), **files})
            self.assertEqual(memory.kills(), 0)
            self.put({f"{below}/{NAME}/node0/{name}": text for name, text in events.items()})
            self.assertEqual(memory.kills(), 2)
        self.assertEqual(self.files(), before)

    def test_v1_limits_memory_without_swap(self):
        self.put({"proc/cgroup": "1:memory:/job\n", "memory/job/tasks": "1",
                  "proc/mountinfo": f"1 0 0:1 / {self.root}/memory rw - cgroup cgroup rw,memory\n"})
        self.check_memory_limit("memory/job", {"node0/memory.limit_in_bytes": "4096", "node0/memory.swappiness": "0"},
                                {"memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n"})

    def test_v2_limits_memory_without_swap(self):
        self.v2({"fs/cgroup.subtree_control": "memory"})
        self.check_memory_limit("fs", {"cgroup.subtree_control": "+memory", "node0/memory.max": "4096",
                                       "node0/memory.swap.max": "0"}, {"memory.events": "oom 3\noom_kill 2\n"})

    def test_a_failure_and_ctrl_c_leave_no_cgroup(self):
        self.v1()
        for error in Failure, KeyboardInterrupt:
            with self.assertRaises(error), cgroups.quotas(self.place(), 8) as quotas:
                quotas.limit([NO_PID])
                quotas.limit([NO_PID])
                raise error
            self.assertEqual(os.listdir(self.root / "cpu/job"), ["tasks"])

    def test_ctrl_c_during_the_removal_waits_for_its_end(self):
        def interrupted_rmdir(folder):
            signal.raise_signal(signal.SIGINT)
            kernel_rmdir(folder)

        self.v1()
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        with mock.patch.object(Path, "rmdir", interrupted_rmdir), self.assertRaises(KeyboardInterrupt):
            with cgroups.quotas(self.place(), 8) as quotas:
                quotas.limit([NO_PID])
        self.assertEqual(os.listdir(self.root / "cpu/job"), ["tasks"])

    def test_a_cgroup_of_the_same_name_is_left_alone(self):
        self.v1()
        self.put({f"cpu/job/{NAME}/tasks": "2"})
        before = self.files()
        with self.assertRaisesRegex(cgroups.Unavailable, "cannot be created"), cgroups.quotas(self.place(), 8):
            pass
        self.assertEqual(self.files(), before)


class KernelTest(unittest.TestCase):
    def test_a_busy_process_keeps_to_its_quota_and_goes_with_its_cgroup(self):
        busy = self.enterContext(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
        self.addCleanup(busy.kill)
        try:
            with cgroups.quotas(cgroups.find_place(), 8) as quotas:
                quotas.limit([busy.pid])
                began, used = time.monotonic(), limited.exact_cpu_seconds([busy.pid])
                while limited.exact_cpu_seconds([busy.pid]) - used < 0.06:
                    self.assertLess(time.monotonic() - began, 60)
                    time.sleep(0.01)
                seconds = time.monotonic() - began
        except cgroups.Unavailable as why:
            self.skipTest(str(why))
        self.assertGreater(seconds, 0.3)  # 0.75 s by the quota; the kernel may lend a tick or two.
        self.assertFalse(quotas.parent.exists())
        self.assertEqual(busy.wait(60), -signal.SIGKILL)


if __name__ == "__main__":
    unittest.main()
