#!/usr/bin/python3
"""tools/tidy.py runs the real clang-tidy in a small repository. A stand-in for Bazel lists its C files."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")
FAKE_BAZEL = """#!/usr/bin/python3
import glob, json
print(json.dumps({"actions": [{"arguments": ["gcc", "-iquote", ".", "-c", path]} for path in glob.glob("*.c")]}))
"""
SOUND = "".join(f"int sound_{number}(int x) {{ return x + {number}; }}\n" for number in range(10))


def mistake(name):
    return f"int {name}(int x) {{ return x == x; }}\n"


class TidyTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        shutil.copytree(os.path.join(ROOT, "tools"), os.path.join(self.folder, "tools"),
                        ignore=shutil.ignore_patterns("bazel", "build", "demo"))
        self.write("tools/bazel", FAKE_BAZEL)
        os.chmod(os.path.join(self.folder, "tools/bazel"), 0o755)
        self.write("old.h", "int declared(void);\n")
        self.write("old.c", '#include "old.h"\n' + mistake("old") + SOUND)
        self.git("init")
        self.commit("LAST_UNCHECKED_COMMIT")

    def commit(self, constant):
        """Makes the commit that this constant of tools/tidy.py names."""
        self.git("add", ".")
        self.git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", constant)
        with open(os.path.join(ROOT, "tools/tidy.py"), encoding="utf-8") as stream:
            self.git("tag", re.search(constant + r' = "(.*)"', stream.read())[1])

    def write(self, path, text):
        with open(os.path.join(self.folder, path), "a", encoding="utf-8") as stream:
            stream.write(text)

    def git(self, *words):
        return subprocess.run(["git", *words], cwd=self.folder, capture_output=True, text=True, check=True).stdout

    def run_tidy(self, *options, path="/usr/bin"):
        tools = os.path.join(self.folder, "tools")
        command = [f"{tools}/tidy.py", *options]
        return subprocess.run(command, env={"PATH": f"{tools}:{path}"}, capture_output=True, text=True)

    def findings(self, *options):
        done = self.run_tidy(*options)
        places = re.findall(r"(\w+\.[ch]:\d+):\d+: error", done.stdout)
        self.assertEqual(done.returncode, 1 if places else 0, done.stdout + done.stderr)
        return places

    def test_old_lines_are_not_checked_also_after_a_move(self):
        self.git("mv", "old.c", "moved.c")
        self.write("moved.c", "int added;\n")
        self.assertEqual(self.findings(), [])

    def test_changed_lines_and_new_files_are_checked(self):
        self.write("old.c", mistake("added"))
        self.write("new.c", mistake("new"))
        self.assertEqual(self.findings(), ["new.c:1", "old.c:13"])

    def test_recent_checks_only_files_that_changed_after_the_passed_commit(self):
        self.write("same.c", mistake("same"))
        self.write("changed.c", mistake("changed"))
        self.commit("PASSED_COMMIT")
        self.write("changed.c", "int added;\n")
        self.write("new.c", mistake("new"))
        self.assertEqual(self.findings("--recent"), ["changed.c:1", "new.c:1"])
        self.assertEqual(self.findings(), ["changed.c:1", "new.c:1", "same.c:1"])

    def test_a_changed_header_is_checked(self):
        self.write("old.h", "static inline " + mistake("added"))
        self.assertEqual(self.findings(), ["old.h:2"])

    def test_a_clone_without_the_commit_is_checked_whole(self):
        self.git("tag", "--delete", self.git("tag").strip())
        self.assertEqual(self.findings(), ["old.c:2"])

    def test_a_missing_clang_tidy_fails(self):
        done = self.run_tidy(path="/nonexistent")
        self.assertEqual(done.returncode, 1)
        self.assertIn("clang-tidy-22 is not installed", done.stderr)


if __name__ == "__main__":
    unittest.main()
