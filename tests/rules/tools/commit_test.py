#!/usr/bin/python3
"""tools/commit.sh names the commit of a clone and of an archive, and never fails."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
ENVIRONMENT = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}


def run(folder, *command):
    done = subprocess.run(command, cwd=folder, env=ENVIRONMENT, check=True, capture_output=True, text=True)
    return done.stdout.strip()


def shown(folder, *options):
    key, commit = run(folder, "tools/commit.sh", *options).split(" ")
    assert key == "STABLE_TORC_COMMIT"
    return commit


class CommitTest(unittest.TestCase):
    def setUp(self):
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.tree / "tools").mkdir()
        for path in ("tools/commit.sh", ".gitattributes"):
            shutil.copy(ROOT / path, self.tree / path)
        run(self.tree, "git", "init")

    def write(self, path, text):
        (self.tree / path).parent.mkdir(exist_ok=True)
        (self.tree / path).write_text(text)

    def commit(self, *paths):
        for path in paths:
            self.write(path, "committed")
        run(self.tree, "git", "add", ".")
        run(self.tree, "git", "-c", "user.name=test", "-c", "user.email=test@torc.invalid", "commit", "-m", "test")
        return run(self.tree, "git", "rev-parse", "HEAD")[:8]

    def test_only_commits_to_the_sources_change_the_programs_of_tests(self):
        first = self.commit("base/a.c")
        second = self.commit("docs/a.svg", "tests/a.c", "base/README.md")
        self.assertEqual((shown(self.tree), shown(self.tree, "--for-tests")), (second, first))
        third = self.commit("base/b.c")
        self.assertEqual((shown(self.tree), shown(self.tree, "--for-tests")), (third, third))

    def test_only_edits_of_the_sources_count_as_changes(self):
        commit = self.commit("base/a.c", "tests/a.c")
        self.write("tests/a.c", "edited")
        self.write("debs/torc.deb", "untracked")
        self.assertEqual(shown(self.tree), commit)
        self.write("base/a.c", "edited")
        self.assertEqual({shown(self.tree), shown(self.tree, "--for-tests")}, {commit + "+changes"})

    def test_an_archive_keeps_its_commit(self):
        commit = self.commit("base/a.c")
        run(self.tree, "sh", "-c", "git archive --prefix=unpacked/ HEAD | tar -x")
        self.commit("base/b.c")
        self.assertEqual(shown(self.tree / "unpacked"), commit)

    def test_a_copy_does_not_take_the_commit_of_the_repository_around_it(self):
        self.commit("base/a.c")
        shutil.copytree(self.tree / "tools", self.tree / "copy/tools")
        self.assertEqual(shown(self.tree / "copy"), "unknown")

    def test_a_repository_without_commits_has_an_unknown_commit(self):
        self.assertEqual({shown(self.tree), shown(self.tree, "--for-tests")}, {"unknown"})


if __name__ == "__main__":
    unittest.main()
