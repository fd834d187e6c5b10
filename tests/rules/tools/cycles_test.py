#!/usr/bin/python3
"""tools/cycles.py accepts exactly the cycles of its list of exceptions."""

import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../tools"))
import cycles  # noqa: E402


def findings(calls, *exceptions):
    """In `calls`, "xy" means that a/x.c calls a/y.c. Each exception has the letters of one cycle."""
    sources = {}
    for name in set(calls) - {" "}:
        body = "".join(f"a_{used}();" for user, used in calls.split() if user == name)
        sources[f"a/{name}.c"] = f"void a_{name}(void)\n{{\n{body}\n}}\n"
    text = "# A comment.\n" + "\n".join("".join(f"a/{name}.c\n" for name in cycle) for cycle in exceptions)
    return list(cycles.findings(sources, text, lambda code: code))


def include_findings(includes, exceptions=""):
    sources = {path: f'#include "{used}"\n' for path, used in includes.items()}
    return list(cycles.findings(sources, exceptions, lambda code: code))


class CyclesTest(unittest.TestCase):
    def test_calls_that_point_downwards_need_no_exception(self):
        self.assertEqual(findings("wx wy xz yz"), [])

    def test_a_new_cycle_is_shown_once_with_its_steps(self):
        self.assertEqual(findings("wx xy yz zx"),
                         ["a/x.c:1: a cycle: a/x.c uses a_y; a/y.c uses a_z; a/z.c uses a_x"])

    def test_listed_cycles_pass_and_hide_no_other(self):
        self.assertEqual(findings("uv vu vx xy yx yz", "uv", "xy"), [])
        self.assertEqual(findings("uv vu vx xy yx", "uv"), ["a/x.c:1: a cycle: a/x.c uses a_y; a/y.c uses a_x"])

    def test_a_file_must_not_join_a_listed_cycle(self):
        self.assertEqual(findings("xy yx yz zy", "xy"),
                         ["a/z.c:1: joins the cycle of a/x.c: a/z.c uses a_y; a/y.c uses a_z"])

    def test_two_listed_cycles_must_not_become_one(self):
        found = findings("uv vu vx xy yx yu", "uv", "xy")
        self.assertEqual([one.partition(":")[0] for one in found], ["a/x.c", "a/y.c"])

    def test_a_file_that_has_left_its_cycle_must_leave_the_list(self):
        self.assertEqual(findings("uv vu xy yx yz", "uv", "xyz"),
                         ["tools/cycles.txt:5: a/z.c needs no exception here any more: delete its line"])

    def test_a_cycle_that_is_gone_must_leave_the_list(self):
        self.assertEqual(len(findings("xy", "xy")), 2)
        self.assertEqual(len(findings("", "xy")), 2)

    def test_a_cycle_that_is_listed_twice_fails(self):
        self.assertEqual(len(findings("xy yx", "xy", "xy")), 2)

    def test_a_cycle_that_has_split_must_be_listed_as_two(self):
        self.assertEqual(findings("uv vu vx xy yx", "uvxy"),
                         ["tools/cycles.txt:2: a/x.c a/y.c are a cycle of their own now: list them apart"])

    def test_headers_must_not_include_each_other(self):
        self.assertEqual(len(include_findings({"a/x.h": "a/y.h", "a/y.h": "a/x.h"})), 1)

    def test_modules_must_not_use_each_other_through_different_folders(self):
        includes = {"a/top/x.c": "b/y.h", "b/y.h": "a/low/z.h", "a/low/z.h": "none.h"}
        self.assertEqual(include_findings(includes),
                         ["a/:1: a cycle: a/top/x.c includes b/y.h; b/y.h includes a/low/z.h"])

    def test_the_list_excuses_no_cycle_of_folders(self):
        found = include_findings({"a/b/x.h": "a/c/y.h", "a/c/y.h": "a/b/x.h"}, "a/b/x.h\na/c/y.h\n")
        self.assertEqual([one.partition(":")[0] for one in found], ["a/b/"])


if __name__ == "__main__":
    unittest.main()
