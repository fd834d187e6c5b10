#!/usr/bin/python3
"""Tests how ./dev bench --cores judges what it has measured."""

import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import cores  # noqa: E402


def turn(op, size, rate, node_share, router_share):
    return {"op": op, "nodes": size, "ops_s": rate, "operations": rate, "errors": 0, "wall_s": 1, "quota_percent": 100,
            "nodes_cpu_s": [node_share] * size + [router_share] * size, "router_cpu_s": 0, "router_wait_s": 0,
            "load_cpu_s": 0.1, "machine_busy": 0.5}


class CoresTest(unittest.TestCase):
    def test_a_ratio_counts_only_if_a_quota_limits_the_small_cluster(self):
        rows = cores.rows_of([turn("get", 3, 100, 0.2, 0.5), turn("get", 12, 900, 0.2, 1),
                              turn("set", 12, 320, 1, 1), turn("set", 3, 100, 1, 0.4)])
        self.assertEqual([row["limit"] for row in rows if row["is_saturated"]],
                         ["the nodes", "the nodes and the routers", "the routers"])
        self.assertEqual([(bar["value"], bar["met"]) for bar in cores.bars(rows)], [(3.2, True), (None, None)])
        self.assertEqual(cores.rate_table(rows).count("**"), 2)


if __name__ == "__main__":
    unittest.main()
