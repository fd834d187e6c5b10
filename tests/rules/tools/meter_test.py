#!/usr/bin/python3
"""Tests how benchmarks/run judges and renews the figures of tests/cost/instructions."""

import os
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../benchmarks/run"))

import meter_record  # noqa: E402
from instructions import spread_of  # noqa: E402
from meter import Measured  # noqa: E402
from meter_record import Record, differences  # noqa: E402
from processes import Failure, Refusal  # noqa: E402


def measured(platform="here", **changes):
    row = {"router_instructions": 5000, "node_instructions": 20000, "syncs": 0.25, "rocksdb_reads": 0}
    return Measured(platform, {"set": {**row, **changes}})


class MeterTest(unittest.TestCase):
    def test_a_rise_of_three_per_cent_and_a_fall_of_five_demand_a_renewal(self):
        for figure, value, words in (
            ("node_instructions", 20590, None),
            ("node_instructions", 20610, "set: node_instructions has risen from 20000 to 20610"),
            ("router_instructions", 4760, None),
            ("router_instructions", 4740, "has fallen"),
            ("syncs", 0.26, "syncs has risen"),
            ("rocksdb_reads", 0.001, None),
            ("rocksdb_reads", 0.01, "rocksdb_reads has risen"),
        ):
            found = differences(measured(), measured(**{figure: value}))
            self.assertEqual(len(found), words is not None, (figure, value, found))
            self.assertIn(words or "", "".join(found))

    def test_a_workload_cannot_come_or_go_unnoticed(self):
        self.assertEqual(len(differences(measured(), Measured("here", {"get": {"syncs": 0}}))), 2)

    def test_another_platform_compares_and_renews_only_the_counts(self):
        there = measured("there", node_instructions=30000, syncs=0.5)
        self.assertEqual(differences(measured(), there), ["set: syncs has risen from 0.2500 to 0.5000 (+100.0%)"])
        self.assertIn("NOT compared", meter_record.platform_note(measured(), there))
        self.assertEqual(meter_record.renewed(Record(measured(), "old"), there, "new"), (measured(syncs=0.5), "new"))

    def test_a_file_reads_back_unless_it_was_edited(self):
        record = Record(measured(), "it has: a reason")
        with tempfile.NamedTemporaryFile("w+", encoding="utf-8") as stream:
            stream.write(meter_record.text_of(record))
            stream.flush()
            self.assertEqual(meter_record.read(stream.name), record)
            stream.seek(0)
            stream.write(meter_record.text_of(record).replace("20000", "29000"))
            stream.flush()
            self.assertRaisesRegex(Failure, "by hand", meter_record.read, stream.name)

    def test_a_renewal_needs_a_new_reason(self):
        old = Record(measured(), "the first three figures")
        for words in ("", "slower", " the first  three figures"):
            self.assertRaises(Refusal, meter_record.checked_reason, words, old)
        self.assertEqual(meter_record.checked_reason("SET checks\nits quota", old), "SET checks its quota")

    def test_the_spread_is_that_of_the_worst_figure(self):
        self.assertAlmostEqual(spread_of([measured(), measured(syncs=0.2, node_instructions=20100)]), 0.2)


if __name__ == "__main__":
    unittest.main()
