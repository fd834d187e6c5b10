#!/usr/bin/python3
"""Tests ./dev bench --ycsb without servers: its choice of cases, its tables, and its count of compactions."""

import contextlib
import io
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import bench  # noqa: E402
import cgroups  # noqa: E402
import compactions  # noqa: E402
import ycsb  # noqa: E402
from processes import Failure  # noqa: E402
from ycsb_stores import Loaded  # noqa: E402

NUMBERS = bytes([9, 0, 3, 0x86, 6, 4, 103])  # Their values look like the tags of files.
FLUSH = NUMBERS + bytes([103, 0, 7]) + b"\x06keys"
MOVE = NUMBERS + bytes([6, 0, 0x87, 1, 6, 0, 8, 103, 1, 8]) + b"keys"
DROP = NUMBERS + bytes([6, 1, 7])
COMPACTION = NUMBERS + bytes([6, 0, 0x87, 1, 6, 0, 8, 103, 1, 0x87, 2]) + b"keys"


def fragment(record, kind=compactions.WHOLE):
    return compactions.HEAD.pack(0, len(record), kind) + record


class CompactionsTest(unittest.TestCase):
    def count(self, manifest):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "CURRENT").write_text("MANIFEST-000005\n")
            Path(folder, "MANIFEST-000005").write_bytes(manifest)
            return compactions.count(folder)

    def test_only_a_rewrite_of_files_counts(self):
        self.assertEqual([self.count(fragment(one)) for one in (FLUSH, MOVE, DROP, COMPACTION)], [0, 0, 0, 1])

    def test_a_record_may_continue_in_the_next_block_or_be_unfinished(self):
        first = fragment(COMPACTION[:10], kind=2)
        filler = fragment(FLUSH.ljust(compactions.BLOCK_SIZE - compactions.HEAD.size - len(first)))
        last = fragment(COMPACTION[10:], compactions.LAST)
        self.assertEqual(self.count(filler + first + last + fragment(COMPACTION)[:-1]), 1)


class RunTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.options = bench.read_options(["--ycsb", "--only", "f,etcd,torc", "--json", f"{self.folder}/x.json"])

    def test_only_chooses_stores_and_workloads(self):
        self.assertEqual(ycsb.chosen("f,a"), (["torc", "etcd", "kvrocks", "redis"], ["a", "f"]))
        self.assertEqual(ycsb.chosen("etcd"), (["etcd"], ["a", "b", "f"]))
        self.assertEqual(ycsb.chosen("torc-4k,a"), (["torc-4k"], ["a"]))
        self.assertRaisesRegex(ValueError, "there are torc", ycsb.chosen, "c")

    def test_nothing_is_measured_without_a_limit_of_the_page_cache(self):
        with mock.patch.object(cgroups, "find_place", side_effect=cgroups.Unavailable("it is read-only")):
            ycsb.run_ycsb(self.options, self.folder, {})
        self.assertRegex(self.output.getvalue(), "^SKIPPED: .*it is read-only")
        self.assertEqual(os.listdir(self.folder), [])

    def test_a_failed_store_fails_the_run_and_the_next_is_measured_without_its_warm_up(self):
        said = {"operations": 100, "errors": 0, "ops_s": 50, "p50_us": 1000, "p99_us": 2000, "p999_us": 3000}
        etcd = Loaded("etcd", 3, [], [], 256, 3000 << 20, mock.Mock(side_effect=[10, 12, 12, 17]))
        self.enterContext(mock.patch.dict(ycsb.STORES, torc=mock.Mock(side_effect=Failure("why")), etcd=lambda _: etcd))
        self.enterContext(mock.patch.object(cgroups, "find_place"))
        memory = self.enterContext(mock.patch.object(cgroups, "memory_limits"))().__enter__()
        memory.kills.return_value = 0
        with mock.patch.object(ycsb, "run", return_value=json.dumps(said)):
            self.assertFalse(ycsb.run_ycsb(self.options, self.folder, {}))
        memory.limit.assert_called_once_with(256 << 20)
        for line in "torc has FAILED: why", "| etcd | 3 | 1,000 | 256 |", "| F, etcd | 50 | 1, 2, 3 | 0 | 0.0, 0.0 | 5":
            self.assertIn(line, self.output.getvalue())

    def test_a_store_that_the_kernel_has_killed_is_reported_as_such(self):
        failing = mock.Mock(side_effect=Failure("why"))
        self.enterContext(mock.patch.dict(ycsb.STORES, torc=failing, etcd=failing))
        self.enterContext(mock.patch.object(cgroups, "find_place"))
        self.enterContext(mock.patch.object(cgroups, "memory_limits"))().__enter__().kills.side_effect = [0, 1]
        self.assertFalse(ycsb.run_ycsb(self.options, self.folder, {}))
        self.assertIn("etcd has FAILED: the kernel has killed a process at its limit", self.output.getvalue())


if __name__ == "__main__":
    unittest.main()
