#!/usr/bin/python3
"""Tests the figures and the picture of ./dev bench --capacity."""

import contextlib
import io
import os
import sys
import unittest
from unittest import mock
from xml.etree import ElementTree

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import capacity  # noqa: E402
import cgroups  # noqa: E402
import limited  # noqa: E402
from scaling_plot import Point, Second, picture  # noqa: E402


def turn(nodes, ops_s, busiest=1.0, **more):
    """Returns a turn of 10 s, in which the other nodes have used half of a quota of 10 %."""
    return {"store": "torc", "case": "SET", "op": "set", "nodes": nodes, "quota_percent": 10,
            "ops_s": ops_s, "operations": 10 * ops_s, "errors": 0, "router_wait_s": 0,
            "wall_s": 10, "nodes_cpu_s": [busiest] + [0.5] * (nodes - 1), "router_cpu_s": 2, "load_cpu_s": 1,
            "machine_busy": 0.5, "counts": {"replies": 100, "entries": 50, "syncs": 200, "leader_changes": 0}, **more}


class FiguresTest(unittest.TestCase):
    def test_the_ratio_is_the_median_of_the_rounds(self):
        turns = [turn(nodes, rate) for pair in ((100, 400), (200, 500), (300, 1110))
                 for nodes, rate in zip((3, 12), pair)]
        rows = capacity.rows_of(turns)
        self.assertIn("| torc, SET | 12 | 500 (400-1,110) | 3.70 | 100 %, 54 % | 20 %, 10 % | 50 % | the nodes |",
                      capacity.rate_table(rows))
        self.assertIn("| SET | 3 | 1000.0 | 20.0 | 40.0 | 10.0 | 0 |", capacity.count_table(rows))
        self.assertEqual([(one["value"], one["met"]) for one in capacity.bars(rows)], [(3.7, True)])
        self.assertIn("in every row", capacity.verdict(rows))

    def test_a_row_says_what_else_was_the_limit(self):
        for more, limit in (({"router_cpu_s": 9.5}, "the router"), ({"load_cpu_s": 9.5}, "the load generator"),
                            ({"router_cpu_s": 6, "router_wait_s": 3.9}, "the router"),
                            ({"machine_busy": 0.95}, "the machine's CPUs"), ({}, "waiting, not CPU")):
            rows = capacity.rows_of([turn(3, 100), turn(12, 200, busiest=0.85, **more)])
            self.assertIn(f"| **{limit}** |", capacity.rate_table(rows))
            self.assertRegex(capacity.verdict(rows), f"NOT the limit.*\n  torc, SET, 12 nodes: {limit}$")

    def test_a_small_cluster_that_was_not_saturated_meets_no_aim(self):
        rows = capacity.rows_of([turn(3, 100, busiest=0.6), turn(12, 600)])
        self.assertEqual([one["met"] for one in capacity.bars(rows)], [None])

    def test_a_stall_counts_fully_in_the_rate_of_its_phase(self):
        samples = [turn(3, rate, phase=phase) for phase, rate in (("a", 90), ("b", 90), ("b", 0), ("b", 90))]
        self.assertEqual([(one["phase"], one["ops_s"]) for one in capacity.phases_of(samples)],
                         [("a", 90), ("b", 60)])

    def test_only_chooses_parts_operations_and_sizes(self):
        self.assertEqual(capacity.chosen(None),
                         (list(capacity.PARTS), ["set", "keys", "get", "plain", "multi"], [3, 6, 12]))
        self.assertEqual(capacity.chosen("12,get,3"), (["torc", "redis", "etcd"], ["get"], [3, 12]))
        self.assertEqual(capacity.chosen("multi")[0], ["torc"])
        self.assertEqual(capacity.chosen("rebalance")[0], ["rebalance"])
        for text in "64", "torc,", "redis,multi":
            self.assertRaises(ValueError, capacity.chosen, text)

    def test_every_store_has_one_case_of_gets_with_the_same_quota(self):
        for store in capacity.STORES.values():
            self.assertEqual(capacity.cases_of(store, ["set", "get"], [limited.USUAL], 8),
                             [[("GET", "get", 3, limited.USUAL)], [("SET", "set", 8, limited.USUAL)]])

    def test_only_chooses_the_forms_of_pipelined_sets(self):
        self.assertEqual(capacity.chosen("zipf,12"), (["torc"], ["set", "keys"], [12]))
        self.assertEqual(capacity.chosen_forms("zipf,12"), [(1, "zipf"), (3, "zipf")])
        self.assertEqual(capacity.chosen_forms("3-routers,even"), [(3, "uniform")])
        self.assertEqual(len(capacity.cases_of(limited.LimitedTorc, ["set"], capacity.chosen_forms(None), 8)), 4)
        self.assertEqual(len(capacity.cases_of(limited.LimitedRedis, ["set"], capacity.chosen_forms(None), 8)), 1)

    def test_the_strict_order_is_compared_with_keys_in_the_same_form(self):
        form = limited.Form(3, "zipf")
        rows = capacity.rows_of([turn(3, 100, form=form), turn(12, 200, form=form, errors=7),
                                 *(turn(nodes, rate, form=form, op="keys", case="keys")
                                   for nodes, rate in ((3, 125), (12, 500)))])
        self.assertIn("| 3 routers, Zipf keys | 12 | 200 / 500 | 2.00 / 4.00 | 3250.0 / 1300.0 | 1000.0 / 400.0 | 2.50"
                      " | 7 / 0 |", capacity.order_table(rows))
        self.assertEqual([(one["value"], one["met"]) for one in capacity.musts(rows)],
                         [(1.25, True), (2.5, False), (0.5, False)])

    def test_the_rates_are_skipped_with_the_reason_where_no_cgroup_can_be_made(self):
        with mock.patch.object(cgroups, "find_place", side_effect=cgroups.Unavailable("it is read-only")):
            with contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertEqual(capacity.measure_limited(mock.Mock(only=None), "none"), ([], []))
        self.assertRegex(output.getvalue(), "^SKIPPED: .*it is read-only")

    def test_no_node_of_redis_has_two_copies_of_a_key(self):
        lines = [f"m{i} 127.0.0.1:{10 + i}@99 {'myself,' * (i == 2)}master - 0 0 1 connected" for i in (2, 0, 1, 3)]
        lines += [f"r{i}{j} 127.0.0.1:{10 * j + i}@99 slave m{i} 0 0 1 connected" for i in range(4) for j in (2, 3)]
        self.assertEqual([sorted(ports) for ports in limited.redis_nodes("\n".join(lines) + "\n\n")],
                         [[10, 23, 32], [11, 20, 33], [12, 21, 30], [13, 22, 31]])


POINTS = [Point(store, "SET", nodes, rate * times, times, nodes < 12 or store == "torc")
          for store, rate, growth in (("torc", 5000, (1, 2, 4)), ("<etcd>", 200, (1, 0.8, 0.5)))
          for nodes, times in zip((3, 6, 12), growth)]
SECONDS = [Second(phase, i + 1, rate) for i, (phase, rate) in enumerate([("a", 100), ("b", 0), ("b", 50), ("c", 200)])]


class PictureTest(unittest.TestCase):
    def drawn(self, points, seconds):
        self.svg = ElementTree.fromstring(picture("title", points, seconds))

    def elements(self, kind):
        return [one for one in self.svg if one.get("class") == kind]

    def lines(self, kind):
        return [[tuple(map(float, pair.split(","))) for pair in one.get("points").split()]
                for one in self.elements(kind)]

    def test_a_rate_in_proportion_to_the_nodes_lies_on_the_dashed_line(self):
        self.drawn(POINTS, [])
        (torc,), (etcd,) = self.lines("rate store0"), self.lines("rate store1")
        _, _, ideal = self.lines("ideal")
        self.assertEqual([torc[0], torc[2]], ideal)
        self.assertAlmostEqual(torc[1][1], (torc[0][1] + torc[2][1]) / 2, delta=0.1)
        self.assertLess(torc[0][1], etcd[0][1])
        self.assertLess(etcd[0][1], etcd[2][1])
        self.assertEqual([self.elements(f"times store{i}")[0].text for i in (0, 1)], ["×4.0", "×0.5"])

    def test_a_rate_that_the_nodes_did_not_limit_has_an_open_dot(self):
        self.drawn(POINTS, [])
        self.assertEqual([one[0].text for one in self.elements("dot store1 open")],
                         ["<etcd>, 12 nodes: 100 per second"])
        self.drawn(POINTS[:3], [])
        self.assertNotIn("not the limit", "".join(self.svg.itertext()))

    def test_the_rate_of_a_rebalance_is_drawn_from_zero(self):
        self.drawn([], SECONDS)
        (rates,), zero = self.lines("rate store0"), self.lines("grid")[0][0][1]
        for (_, y), second in zip(rates, SECONDS, strict=True):
            self.assertAlmostEqual((zero - y) / (zero - rates[0][1]), second.rate / 100, delta=0.01)
        self.assertEqual(len(self.elements("band")), 1)
        self.assertAlmostEqual(self.lines("mean")[1][0][1], (rates[1][1] + rates[2][1]) / 2, delta=0.1)

    def test_labels_of_equal_rates_do_not_cover_each_other(self):
        self.drawn(POINTS[:3] + [one._replace(store="twin") for one in POINTS[:3]], [])
        first, second = (float(self.elements(f"times store{i}")[0].get("y")) for i in (0, 1))
        self.assertGreaterEqual(second - first, 12)

    def test_everything_stays_on_the_page_whichever_parts_have_run(self):
        alone = Point("torc", "GET", 6, 1000, None, True)
        for points, seconds in (POINTS + [alone], SECONDS), ([alone], []), ([], [Second("a", 1, 0)]):
            self.drawn(points, seconds)
            places = [(float(one.get("x")), float(one.get("y"))) for one in self.svg if one.get("x")]
            places += [at for kind in ("rate store0", "rate store1", "ideal") for one in self.lines(kind) for at in one]
            for x, y in places:
                self.assertTrue(0 < x < float(self.svg.get("width")) and 0 < y < float(self.svg.get("height")), (x, y))


if __name__ == "__main__":
    unittest.main()
