#!/usr/bin/python3
"""Tests ./dev bench --latency without servers: its choice of cases, the order of its turns, and its tables."""

import contextlib
import io
import json
import os
import sys
import tempfile
import unittest
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import bench  # noqa: E402
import latency  # noqa: E402
import latency_stores  # noqa: E402
from latency_plan import Case, chosen  # noqa: E402


class PlanTest(unittest.TestCase):
    def test_by_default_five_loads_have_four_levels_and_the_far_zones_also_a_steady_set(self):
        self.assertEqual({name: len(cases) for name, cases in chosen(None).cases.items()},
                         {"loopback": 20, "0.5ms": 20, "10ms": 21})

    def test_only_chooses_a_part(self):
        plan = chosen("etcd,500/s,set,10ms,1")
        self.assertEqual((plan.stores, plan.cases), (["etcd"], {"10ms": [Case("set", "1"), Case("set", "500/s")]}))
        self.assertEqual(chosen("etcd", is_against=True).stores, ["torc", "there", "etcd"])

    def test_64_clients_run_all_loads(self):
        plan = chosen("loopback,64,12-nodes")
        self.assertEqual((plan.stores, plan.nodes, len(plan.cases["loopback"])), (["torc"], 12, 8))

    def test_wrong_words_are_refused(self):
        self.assertRaisesRegex(ValueError, "there are torc", chosen, "5ms")
        self.assertRaisesRegex(ValueError, "only torc", chosen, "etcd,12-nodes")


class RunTest(unittest.TestCase):
    """Each client is named after its store. `times` has the p50 of a store, or of a store at a fixed rate."""

    def run_bench(self, times, *options, errors=0):
        def start(name, loads):
            return lambda _: latency_stores.Store([name], {}, loads, [], 4)

        def client(command, *_):
            self.order.append(command[0])
            us = times[command[0] + (" at a rate" if "--rate" in command else "")]
            return json.dumps({"operations": 10, "errors": errors, "ops_s": 2e7 / us, "p50_us": us, "p99_us": 2 * us})

        self.order = []
        folder = self.enterContext(tempfile.TemporaryDirectory())
        starts = {name: start(name, latency_stores.RESP_LOADS) for name in ("torc", "there")}
        self.enterContext(mock.patch.dict(latency.STARTS, starts, etcd=start("etcd", latency_stores.ETCD_LOADS)))
        self.enterContext(mock.patch.multiple(latency, run=client, sync_us=lambda _: 300,
                                              exact_cpu_seconds=mock.Mock(side_effect=range(1000))))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.succeeded = latency.run_latency(
                bench.read_options(["--latency", *options, "--json", f"{folder}/x.json"]), folder, {})
        return output.getvalue()

    def test_a_row_has_the_least_time_and_none_for_a_store_without_that_load(self):
        printed = self.run_bench({"torc": 4000, "etcd": 1}, "--only", "torc,etcd,0.5ms,script,1")
        self.assertIn("| rate limiter, 1 client | 3,300 | 4,000 / 8,000 / 100,000 | none |", printed)
        self.assertTrue(self.succeeded)

    def test_steady_sets_are_compared_with_a_lone_one_and_a_store_that_lags_is_marked(self):
        printed = self.run_bench({"torc": 50000, "torc at a rate": 62500}, "--only", "torc,10ms,set")
        self.assertRegex(printed, r"must MISSED: .* of a lone SET: 1.25 \(at most 1.1\)")
        self.assertRegex(printed, r"SET, 500 per second .* \(at 320 per second\)")

    def test_two_checkouts_alternate_and_are_held_to_the_aims(self):
        printed = self.run_bench({"torc": 300, "there": 500}, "--against", "x", "--only", "loopback,get,mget,1,64")
        self.assertEqual(self.order[2:6], ["torc", "there", "there", "torc"])
        for line in ("aim met: GET, 1 client, on loopback: p50 here / there: 0.6 ", "aim MISSED: MGET of 10, 1 client",
                     "must met: GET, 64 clients, on loopback: rate here / there: 1.67 "):
            self.assertIn(line, printed)

    def test_a_failed_request_fails_the_run(self):
        self.assertIn("**3 errors**", self.run_bench({"torc": 300}, "--only", "torc,loopback,get,1", errors=1))
        self.assertFalse(self.succeeded)


if __name__ == "__main__":
    unittest.main()
