#!/usr/bin/python3
"""Tests benchmarks/run: it checks the output files before it builds anything, and loses no results."""

import contextlib
import io
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")
sys.path.insert(0, os.path.join(ROOT, "benchmarks/run"))

import fault_trial  # noqa: E402
import faults  # noqa: E402
import move  # noqa: E402
import outputs  # noqa: E402
import protocols  # noqa: E402
import spent  # noqa: E402
from processes import Refusal  # noqa: E402


class FaultsTest(unittest.TestCase):
    def text(self, *spans):
        return faults.pauses_text({"pauses": {"reads": fault_trial.pauses(spans, 100, 120)}}, 20)

    def test_a_pause_counts_only_during_the_fault(self):
        self.assertEqual(self.text((90, 99), (99, 102), (102, 102.1), (119.9, float("inf"))), "2.0")

    def test_an_operation_that_never_ends_is_shown(self):
        self.assertEqual(self.text((100, 101), (101, float("inf"))), ">19.0 †")

    def test_short_pauses_that_continue_are_shown(self):
        self.assertEqual(self.text(*((at, at + 1) for at in range(100, 120, 2))), "1.0 †")

    def test_etcd_gets_only_the_faults_that_it_can_have(self):
        self.assertEqual(faults.chosen("raft,etcd,link,router"), {"link": ["raft", "etcd"], "router": ["raft"]})
        self.assertRaisesRegex(ValueError, "etcd cannot have", faults.chosen, "etcd,router")
        self.assertRaisesRegex(ValueError, "there are paxos", faults.chosen, "links")


class BenchTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def at(self, name):
        return os.path.join(self.folder, name)

    def bench(self, *arguments):
        # The PATH has no programs. So if bench.py tried to build or start one, another message would appear.
        return subprocess.run(
            [os.path.join(ROOT, "benchmarks/run/bench.py"), *arguments],
            capture_output=True, text=True, check=False, timeout=60, env={"PATH": self.folder},
        )

    def test_a_path_that_cannot_be_written_is_refused_before_the_run(self):
        for options, words in (
            (["--json", self.at("none/x.json")], f"there is no folder {self.at('none')}"),
            (["--json", self.folder], "is a folder"),
            (["--json", "/proc/x.json"], "/proc"),
            (["--cold", "--json", self.at("none/x.json")], "x.json cannot be written"),
            (["--dir", "/proc/none"], "--dir /proc/none"),
        ):
            done = self.bench("--dir", self.folder, *options)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(words, done.stderr)
            self.assertEqual(done.stdout, "")

    def test_words_that_leave_no_case_are_refused_before_the_run(self):
        done = self.bench("--dir", self.folder, "--quick", "--only", "256")
        self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
        self.assertIn("--only", done.stderr)

    def test_options_that_do_not_go_together_are_refused(self):
        for options, words in (
            (["--move", "--only", "set"], "--move runs alone"),
            (["--move", "--micro"], "--move runs alone"),
            (["--protocols", "--transactions"], "--protocols runs alone"),
            (["--size", "100"], "--size goes with --move"),
            (["--cold", "--move"], "--cold runs alone"),
        ):
            done = self.bench("--dir", self.folder, *options)
            self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
            self.assertIn(words, done.stderr)

    def test_a_mistyped_option_is_told_the_one_that_was_meant(self):
        for typed, words in (("--jsn", "did you mean --json?"), ("--zzz", "--zzz"), ("--rounds=0", "--rounds")):
            done = self.bench(typed)
            self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
            self.assertIn(words, done.stderr)

    def test_the_table_of_protocols_has_medians_and_ranges(self):
        loads = [{"p50_us": 1000 * x, "ops_s": 1000 / x} for x in (4, 1, 2)]
        table = protocols.table({"Raft": {"loads": {"1": loads, "64": loads[:1]}, "failover_seconds": [0.5, 0.3, 9]}})
        self.assertIn("| p50, 1 client, ms | 2.00 (1.00 to 4.00) |", table)
        self.assertIn("| operations a second, 64 clients | 250 (250 to 250) |", table)
        self.assertIn("| 0.50 (0.30 to 9.00) |", table)

    def test_a_checked_path_stays_as_it_was(self):
        with open(self.at("x.json"), "w", encoding="utf-8") as stream:
            stream.write("before")
        outputs.check([self.at("x.json"), self.at("x.md")], "--json")
        self.assertEqual(os.listdir(self.folder), ["x.json"])
        with self.assertRaises(Refusal):
            outputs.check([self.at("none/x")], "--json")

    def test_results_that_cannot_be_written_are_printed(self):
        output, errors = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(errors):
            written = outputs.write({self.at("x.json"): "first", self.at("none/x.md"): "figures"})
        self.assertFalse(written)
        self.assertIn("figures\n", output.getvalue())
        self.assertNotIn("first", output.getvalue())
        self.assertIn(self.at("none/x.md"), errors.getvalue())
        self.assertEqual(os.listdir(self.folder), ["x.json"])

    def test_a_move_is_compared_with_its_targets(self):
        def clients(ops_s, p99_us):
            return {op: {"ops_s": ops_s, "p50_us": 4000, "p99_us": p99_us} for op in ("set", "get")}

        def moved(mib, ms):
            return {"plan": {"ms": 2000}, "measured": {"ms": ms, "bytes": mib << 20, "unavailable": {"median_ms": 7}}}

        found = {
            "rest": [clients(1000, 10000), clients(800, 20000)],
            "gentle": dict(clients(950, 10000), mib_s=0.4),
            "busy": dict(moved(40, 4000), clients=clients(650, 30000)),
            "auto": [moved(60, 1000), moved(60, 2000)],
            "off": [moved(50, 1000), moved(50, 1000)],
            "store_mib_s": 100,
            "writers": dict(moved(90, 10000), rest_ops_s=[900, 1000], ops_s=620),
        }
        bars = move.bars(found)
        self.assertEqual([bar["met"] for bar in bars], [True] * 6 + [None] * 8)
        for bar, value in zip(bars, [10, 0.65, 0.8, 0.5, 9, 0.62, 40, 3, 3, 7, 0.4, 0.95, 2, 0.625]):
            self.assertAlmostEqual(bar["value"], value)

        found["busy"] = dict(moved(30, 4000), clients=clients(590, 30000))
        found["off"] = [moved(60, 1000)]
        del found["store_mib_s"]
        bars = move.bars(found)
        self.assertEqual([bar["met"] for bar in bars[:4]], [False, False, False, None])
        self.assertIn("| beside clients: MiB moved in a second | 7.5 |\n", move.bar_table(bars))

    def test_runs_of_a_turn_count_by_their_length(self):
        def clients(figure):
            return {op: {"ops_s": figure, "p50_us": figure, "p99_us": figure} for op in ("set", "get")}

        self.assertEqual(move.joined([(3, clients(100)), (1, clients(500))]), dict(clients(200), seconds=4))

    def test_samples_count_for_the_part_on_their_stack(self):
        samples = (
            "torc-shard\n\t1 memcpy\n\t2 mover_source_turn\n\t3 shard_node_turn",
            "torc-shard\n\t1 memcpy\n\t2 mover_source_turn\n\t3 shard_node_turn",
            "rocksdb:low\n\t1 memcpy",
            "another thing\n\t1 memcpy",
        )
        self.assertEqual(
            spent.parts("\n\n".join(samples) + "\n"),
            {"source: read rows, make chunks": 0.5, "RocksDB's compactions": 0.25, "another thing": 0.25},
        )


if __name__ == "__main__":
    unittest.main()
