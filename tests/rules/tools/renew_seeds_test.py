#!/usr/bin/python3
"""Tests how tools/renew_seeds.py reads verdicts and rewrites the table of planted bugs."""

import importlib
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../tools"))
renew_seeds = importlib.import_module("renew_seeds")

TABLE = '{"A_B", "one " MORE,\n 12}, {"A", SAME, 700}, {"B", NULL, 0},'


class Renewal(unittest.TestCase):
    def test_only_the_named_row_changes(self):
        self.assertEqual(renew_seeds.renewed(TABLE, "A_B", 14), TABLE.replace("12", "14"))
        self.assertEqual(renew_seeds.renewed(TABLE, "A", 701), TABLE.replace("700", "701"))

    def test_verdicts(self):
        caught = renew_seeds.VERDICT.match("A_B   caught   by durable    seed   17,   6 runs,   0.5 s: text")
        self.assertEqual(caught.group("name", "seed"), ("A_B", "17"))
        self.assertIsNone(renew_seeds.VERDICT.match("A_B   SURVIVES 40 runs, 5.0 s"))


if __name__ == "__main__":
    unittest.main()
