#!/usr/bin/python3
"""Tests how tools/renew_seeds.py reads verdicts and rewrites the table of planted bugs."""

import importlib
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tools"))
renew_seeds = importlib.import_module("renew_seeds")

TABLE = '{"A_B", "one " MORE,\n 12}, {"A", SAME, RARE(700)}, {"B", NULL, 0},'


class Renewal(unittest.TestCase):
    def test_only_the_named_row_changes(self):
        self.assertEqual(renew_seeds.renewed(TABLE, "A_B", 14, 3), TABLE.replace("12", "14"))

    def test_a_bug_that_needs_many_runs_becomes_rare_and_stays_so(self):
        self.assertEqual(renew_seeds.renewed(TABLE, "A_B", 99, 31), TABLE.replace("12", "RARE(99)"))
        self.assertEqual(renew_seeds.renewed(TABLE, "A", 701, 2), TABLE.replace("700", "701"))

    def test_a_bug_that_was_not_found_keeps_its_seed(self):
        self.assertEqual(renew_seeds.renewed(TABLE, "A_B", None, 400), TABLE.replace("12", "RARE(12)"))

    def test_verdicts(self):
        caught = renew_seeds.VERDICT.match("A_B   caught   by durable    seed   17,   6 runs,   0.5 s: text")
        self.assertEqual(caught.group("name", "seed", "runs"), ("A_B", "17", "6"))
        missed = renew_seeds.VERDICT.match("A_B   SURVIVES 40 runs, 5.0 s")
        self.assertEqual(missed.group("name", "seed", "runs"), ("A_B", None, "40"))


if __name__ == "__main__":
    unittest.main()
