#!/usr/bin/python3
"""Tests how ./dev bench --overload, --fill and --tail judge what they have measured."""

import contextlib
import io
import os
import sys
import tempfile
import unittest
from unittest import mock
from xml.etree import ElementTree

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import bench  # noqa: E402
import fill  # noqa: E402
import overload  # noqa: E402
import tail  # noqa: E402


def report(operations, errors=0, seconds=1.0):
    """Returns a line of torc-load."""
    return {"operations": operations, "errors": errors, "unknown": errors // 2, "seconds": seconds,
            "ops_s": operations / seconds, "p50_us": 1000, "p99_us": 60000, "max_us": 70000, "gap_max_us": 1000}


def curve(store, share):
    calm = {**overload.summed([report(100)]), "cpus": 1, "reader": report(50), "writer": report(10)}
    return {"store": store, "limit": "disk", "calm": calm, "points": [{**calm, "multiple": 10, "share": share}]}


class OverloadTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def test_a_good_start_does_not_hide_a_collapse(self):
        found = overload.summed([report(900, 2), report(900), report(20, 8), report(0)])
        self.assertEqual((found["acknowledged_s"], found["errors"], found["unknown"]), (10, 10, 5))

    def test_a_dip_does_not_become_the_calm_rate(self):
        for rates, expected in (([800] * 10 + [100] * 10, (60, 333)), ([800, 700] * 10, (20, 750))):
            one = overload.Curve(bench.read_options(["--overload"]), self.folder, "torc", "disk", "")
            one.point = lambda *_: overload.summed([report(rates[i % 20]) for i in range(one.seconds)])
            found = one.measure([])
            self.assertEqual((found["seconds"], round(found["calm"]["acknowledged_s"])), expected)

    def test_a_cpu_that_slows_down_is_no_collapse(self):
        for rates, share in (([400, 270, 200, 100, 200, 190, 200], 0.9), ([400, 200, 400, 400, 400, 100, 400], 0.5)):
            one = overload.Curve(bench.read_options(["--overload"]), self.folder, "torc", "cpu", "")
            one.point = mock.Mock(side_effect=[{**overload.summed([report(r)]), "reader": report(1)} for r in rates])
            self.assertAlmostEqual(one.measure([10])["points"][0]["share"], share)

    def test_a_later_run_replaces_only_its_own_curves(self):
        options = bench.read_options(["--overload", "--json", f"{self.folder}/a.json"])
        overload.write_report(options, {}, [curve("etcd", 0.5), curve("torc", 0)])
        curves = overload.merged(overload.earlier_curves(options.json), [curve("torc", 0.8)])
        self.assertEqual(curves, [curve("torc", 0.8), curve("etcd", 0.5)])
        overload.write_report(options, {}, curves)
        self.assertRegex(self.printed.getvalue(), r"(?s)must MISSED.*must met[^\n]*0\.8.*aim MISSED[^\n]*0\.8")
        self.assertIn("etcd", ElementTree.parse(f"{self.folder}/a.svg").getroot().itertext())

    def test_wrong_options_are_refused_before_the_run(self):
        for words, why in ((["--overload", "--only", "redis"], "there are torc"),
                           (["--overload", "--only", "against"], "needs --against"),
                           (["--overload", "--beside", __file__], "no result of --overload"),
                           (["--overload", "--beside", f"{self.folder}/none"], "No such file"),
                           (["--fill", "--delay", "20"], "goes with --bulk")):
            with contextlib.redirect_stderr(io.StringIO()) as errors, self.assertRaises(SystemExit):
                bench.read_options(words)
            self.assertIn(why, errors.getvalue())

    def test_a_fill_counts_failed_reads_and_whole_idle_seconds(self):
        musts, others = fill.bars([report(5), report(0), report(5), report(0, seconds=0.1)], report(9, 1), None)
        self.assertEqual([(one["value"], one["met"]) for one in (musts[0], others[0])], [(1, False), (1, False)])

    def test_a_fill_judges_the_longest_gap_and_not_the_sum(self):
        for gaps_us, expected in ([1.5e6, 1.9e6], (1.9, True)), ([0.9e6, 2.1e6], (2.1, False)):
            musts, _ = fill.bars([{**report(5), "gap_max_us": us} for us in gaps_us], report(9), None)
            self.assertEqual((musts[1]["value"], musts[1]["met"]), expected)

    def test_a_light_error_in_any_run_misses_a_must(self):
        measured = curve("torc", 1)
        self.assertTrue(all(one["met"] for one in overload.bars([measured])[0]))
        measured["points"].insert(0, {**measured["calm"], "multiple": 5, "writer": report(10, 1)})
        self.assertFalse(all(one["met"] for one in overload.bars([measured])[0]))

    def test_a_pause_of_the_disk_counts_for_every_bare_write_that_it_puts_off(self):
        passed, syncs = [], iter([0.8])
        with mock.patch.multiple(tail.time, monotonic=lambda: sum(passed), sleep=passed.append):
            with mock.patch("os.fdatasync", lambda _: passed.append(next(syncs, 0))):
                found = tail.write_bare(f"{self.folder}/bare", 1)
        self.assertAlmostEqual(found["max_us"], 800000, delta=1)
        self.assertAlmostEqual(found["p50_us"], 300000, delta=1)


if __name__ == "__main__":
    unittest.main()
