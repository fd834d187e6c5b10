#!/usr/bin/python3
"""Tests ./dev figures, with a script in place of the benchmarks."""

import contextlib
import io
import os
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "benchmarks/run"))

import bench  # noqa: E402
import figures  # noqa: E402
import filled  # noqa: E402
import pages  # noqa: E402
import summaries  # noqa: E402

MACHINE = {"cpus": 2, "cpu": "Z80", "memory_mib": 4096, "file_system": "ext4 on /dev/a, at /", "etcd": "?",
           "redis": "Redis server v=7.0.15 sha=0"}
PAGE = "top\n<!-- figures a: --a 1 -->\nold a\n<!-- end -->\nunfair\n<!-- figures b: --b -->\nold b\n<!-- end -->\n"
SCRIPT = """import os, sys
open("runs", "a").write(sys.argv[1])
print("progress\\n| x | Redis |\\n|---|---|\\n| \\\\1 | 2 |\\nwritten")
sys.exit(sys.argv[1] == "--a" and os.path.exists("a fails"))
"""


class RenewalTest(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(folder))
        os.mkdir("benchmarks")
        Path(pages.PAGE).write_text(PAGE)
        Path(pages.MANUAL_PAGE).parent.mkdir(parents=True)
        Path(pages.MANUAL_PAGE).write_text("no figures\n")
        Path("script.py").write_text(SCRIPT)
        self.enterContext(mock.patch.dict(os.environ, {"PATH": os.environ["PATH"]}, clear=True))
        for words in "init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm a":
            subprocess.run(["git", *words.split()], check=True)
        self.enterContext(mock.patch.multiple(bench, ROOT=folder, __file__="script.py", machine=lambda _: MACHINE))
        self.enterContext(mock.patch("signal.signal"))
        self.is_busy = self.enterContext(mock.patch.object(pages, "is_busy", return_value=False))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.errors = self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def test_each_block_gets_its_tables_with_their_origin(self):
        self.assertEqual(pages.main([]), 0)
        new = (f"took 1 min beside Redis 7.0.15, at commit `{pages.clean_commit()}`, on 2 CPUs (Z80), 4 GiB of memory"
               " and ext4.\n\n| x | Redis |\n|---|---|\n| \\1 | 2 |")
        wanted = PAGE.replace("old a", f"`./dev bench --a 1` {new}").replace("old b", f"`./dev bench --b` {new}")
        self.assertEqual(Path(pages.PAGE).read_text(), wanted)

    def test_a_block_names_its_machine_only_if_the_page_has_another_one(self):
        for head, count in ("2 CPUs (Z80), 4 GiB of memory and ext4", 1), ("8 CPUs (6502)", 2):
            Path(pages.PAGE).write_text(f"Unless a section names another machine, it ran on {head}.\n{PAGE}")
            self.assertEqual(pages.main([]), 0)
            self.assertEqual(Path(pages.PAGE).read_text().count("Z80"), count)
            for block in pages.all_blocks():
                self.assertIn("`, on 2 CPUs (Z80), 4 GiB of memory and ext4.\n", block.text)

    def test_a_failed_run_keeps_its_tables_and_only_it_is_repeated(self):
        Path("a fails").touch()
        self.assertEqual(pages.main([]), 1)
        self.assertIn("old a", Path(pages.PAGE).read_text())
        self.assertNotIn("old b", Path(pages.PAGE).read_text())
        os.remove("a fails")
        self.assertEqual(pages.main([]), 0)
        self.assertEqual(Path("runs").read_text(), "--a--b--a")

    def test_the_page_says_if_the_machine_was_busy(self):
        self.is_busy.side_effect = [False, True]
        self.assertEqual(pages.main(["b"]), 0)
        self.assertRegex(Path(pages.PAGE).read_text(), r"(?s)old a.*Other programs loaded the machine")

    def test_a_changed_tree_and_a_wrong_name_are_refused(self):
        self.assertEqual(pages.main(["c"]), 2)
        Path("script.py").write_text(SCRIPT + "\n")
        self.assertEqual(pages.main([]), 2)
        self.assertRegex(self.errors.getvalue(), "there are a, b\n.*script.py has changes")
        self.assertFalse(Path("runs").exists())


class PagesTest(unittest.TestCase):
    def test_tables_are_found_also_without_a_line_between_them(self):
        first, second = "| a |\n|---|\n| 1 |", "| b | c |\n|---|---|\n| 2 | 3 |"
        empty = "| d |\n|---|\n| not measured |"
        self.assertEqual(pages.tables_in(f"| no table\nx\n{first}\n{second}\n\n{empty}"), [first, second])

    def test_a_page_gets_good_and_bad_figures_without_their_bounds(self):
        bars = filled.judged([("good", "<=", 1, 0), ("bad", "<=", 1, 172), ("free", None, None, 3),
                              ("skipped", "<=", 1, None)])
        self.assertEqual(pages.tables_in(filled.bar_table(bars)),
                         ["| figure | measured |\n|---|---|\n| good | 0 |\n| bad | 172 |\n| free | 3 |"])

    def test_a_page_gets_the_ratios_of_the_comparison_without_their_bounds(self):
        bars = figures.bars([], None)
        bars[0].update(router=2.72, met=False)
        self.assertEqual(pages.tables_in(figures.bar_table(bars)), [
            "| figure | through the router | through libtorc |\n|---|---|---|\n"
            "| SET, 64 clients, x etcd | 2.72 | none |"])

    def test_the_comparison_has_the_faster_client_of_etcd(self):
        rows = figures.summarize([
            {"op": op, "clients": 64, "pipeline": 1, "choice": "uniform", "pinned": False, "peer": peer, "errors": 0,
             **dict.fromkeys(figures.MEASURED, 2), "ops_s": rate * times, "syncs_s": {}}
            for op, times in (("set", 1), ("get", 10))
            for peer, rate in {"torc": 900, "etcd-c": 200, "etcd-go": 300, "redis": 700}.items()])
        machine = {"etcd": "etcd Version: 3.5.16", "redis": "Valkey server v=9.1.0 sha=3"}
        table = figures.peer_table(rows)
        self.assertIn("| 900 (900-900) | 300 (300-300) | 700 (700-700) |", table)
        tables = pages.tables_in(table.replace("| Redis |", "| Valkey |"))
        summary = summaries.summary("comparison", "", pages.section("", 60, "commit `1`.", machine, tables))
        self.assertIn("| SET | 900 | 300 | 700 |\n| GET | 9,000 | 3,000 | 7,000 |", summary)
        self.assertIn("| torc | etcd 3.5.16 | Valkey 9.1.0 Cluster |", summary)
        self.assertTrue(summary.endswith(" at commit `1`."), summary)

    def test_the_summary_of_scaling_says_where_the_nodes_were_not_the_limit(self):
        text = ("a run\n\n|  | nodes | times 3 nodes | the limit |\n|---|---|---|---|\n"
                "| torc, plain SET | 12 | 3.51 | the nodes |\n| torc, GET | 12 | 2.00 | the router |\n"
                "| etcd, GET | 12 | 1.00 | the load generator |\n")
        summary = " ".join(summaries.summary("capacity", "--capacity", text).split())
        self.assertIn("by 3.5 for SET, and by 2.0 for pipelined GET.", summary)
        self.assertIn("limited pipelined GET on 12 nodes (the router). !", summary)

    def test_a_summary_names_the_row_that_it_lacks(self):
        with self.assertRaisesRegex(pages.Failure, "needs 'a node is killed'"):
            summaries.summary("faults", "--faults", "a run\n\n| longest pause | Paxos |\n|---|---|\n| no fault | 0 |")

    def test_the_readme_has_the_figures_of_the_other_pages(self):
        blocks = pages.blocks_of("".join((ROOT / page).read_text() for page in pages.PAGES))
        front = (ROOT / pages.FRONT_PAGE).read_text()
        self.assertEqual(front, pages.with_summaries(front, blocks), "run ./dev figures --summaries")

    def test_the_real_pages_have_only_blocks_that_can_be_renewed(self):
        text = "".join((ROOT / page).read_text() for page in pages.PAGES)
        blocks = pages.blocks_of(text)
        self.assertEqual(len({block.name for block in blocks}), text.count("<!-- figures"))
        for block in blocks:
            bench.read_options([*shlex.split(block.options), "--json", "x.json"])
        front = [block.name for block in pages.blocks_of((ROOT / pages.FRONT_PAGE).read_text())]
        self.assertEqual(front, list(summaries.SUMMARIES))
        self.assertLessEqual(set(front), {block.name for block in blocks})

    def test_no_table_stands_outside_the_blocks(self):
        self.assertEqual(pages.tables_in(pages.BLOCK.sub("", (ROOT / pages.PAGE).read_text())), [])


if __name__ == "__main__":
    unittest.main()
