#!/usr/bin/python3
"""Tests how ./dev and tools/bazel treat other systems, compilers and versions of Bazel.

PATH has only stand-ins and a few basic programs, so no test can reach the real apt.
"""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
COPIED = "dev .bazelversion tools/bazel tools/lib.sh tools/probe.sh tools/compilers.sh tools/build/probes.txt"
PROGRAMS = "cat comm diff dirname env install mkdir mktemp nproc readlink rm sed sort tail tr wc"
# Fails if its input or an argument has a word of LACKS.
GCC = """[ "$1" != -dumpmachine ] || { echo "$HOSTTYPE-linux-gnu"; exit; }
read -r text
case $text in *__GNUC__*) echo "clang ${CLANG:-__clang_major__} gcc $GNUC"; exit ;; esac
for word in $LACKS; do case "$text $*" in *"$word"*) exit 1 ;; esac; done"""
APT_GET = """case " $* " in *" ${UNKNOWN:-none} "*) exit 100 ;; *" --yes "*) echo "$*" >>installed ;; esac"""
BAZEL = 'if [ "$1" = --version ]; then echo "bazel ${VERSION:-no_version}"; else echo "${0##*/} $*"; fi'
DEBIANS_BAZEL = 'BAZEL_REAL=$0-7.7.1 exec tools/bazel "$@"'


class SystemsTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / "tools/build").mkdir(parents=True)
        for path in COPIED.split():
            shutil.copy(ROOT / path, self.folder / path)
        (self.folder / "tools/build/packages.txt").write_text("bazel-bootstrap\nlibuv1-dev\nlibzmq3-dev\n")
        self.script("bin/gcc", GCC)
        self.script("bin/bazel", BAZEL)
        self.script("bazel-bin/admin/torc-admin", "echo serving")
        for name in PROGRAMS.split():
            (self.folder / "bin" / name).symlink_to(shutil.which(name))

    def script(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def give_apt(self, system, version):
        self.script("os-release", f"ID={system}\nVERSION_ID={version}")
        self.script("bin/dpkg-query", "echo installed bazel-bootstrap; exit 1")
        self.script("bin/apt-get", APT_GET)
        self.script("bin/sudo", 'exec "$@"')

    def output(self, command, status=0, **environment):
        usual = {"PATH": f"{self.folder}/bin", "TORC_OS_RELEASE": "./os-release", "HOSTTYPE": "x86_64",
                 "GNUC": "16"}
        done = subprocess.run(command.split(), cwd=self.folder, env=usual | environment, text=True, timeout=120,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def installed(self):
        path = self.folder / "installed"
        names = re.findall(r"lib\S+", path.read_text())
        path.unlink()
        return names

    def test_every_system_with_apt_gets_the_packages(self):
        for system, version in (("debian", 12), ("debian", 13), ("ubuntu", 24.04)):
            self.give_apt(system, version)
            self.assertEqual("trying" in self.output("./dev up"), system != "debian")
            self.assertEqual(self.installed(), ["libuv1-dev", "libzmq3-dev"])

    def test_a_name_that_another_system_lacks_fails_only_if_its_files_are_missing(self):
        self.give_apt("ubuntu", 24.04)
        self.assertIn("serving", self.output("./dev up", UNKNOWN="libuv1-dev"))
        self.assertEqual(self.installed(), ["libzmq3-dev"])
        self.assertIn("the header <uv.h>", self.output("./dev up", 1, UNKNOWN="libuv1-dev", LACKS="uv.h"))

    def test_a_system_without_apt_builds_if_it_has_everything(self):
        self.assertIn("serving", self.output("./dev up"))

    def test_a_system_without_apt_hears_all_that_is_missing_and_the_other_ways(self):
        (self.folder / "bin/bazel").unlink()
        said = self.output("./dev up", 1, LACKS="uv.h -lzmq")
        self.assertEqual(re.findall(r"the (.*), from", said), ["program bazel", "header <uv.h>", "library libzmq"])
        self.assertRegex(said, "archive or the container image")

    def test_an_old_or_missing_compiler_gets_one_error_before_anything_is_installed(self):
        self.give_apt("debian", 12)
        for environment, found in (({"GNUC": "15"}, "'gcc' is gcc 15"), ({"CC": "none"}, "'none' does not run"),
                                   ({"CLANG": "14", "GNUC": "4"}, "'gcc' is clang 14")):
            for command in "./dev up", "./dev build", "tools/bazel build", "tools/bazel --batch test //a":
                said = self.output(command, 1, **environment)
                self.assertRegex(said, rf"\Adev: torc needs GCC 16 or later, but {found}.*\n.*get_gcc.sh.*\n.*\n\Z")
        self.assertFalse((self.folder / "installed").exists())

    def test_bazel_shuts_down_without_a_compiler(self):
        self.assertIn("shutdown", self.output("tools/bazel shutdown", CC="none"))

    def test_every_package_has_a_probe(self):
        packages, probes = (set(re.findall(r"(?m)^\w\S*", (ROOT / "tools/build" / name).read_text()))
                            for name in ("packages.txt", "probes.txt"))
        self.assertEqual(packages - probes, set(), "add these to tools/build/probes.txt")

    def test_warnings_fail_only_with_the_compiler_of_ci_or_on_request(self):
        newer = {"GNUC": "17"}
        for environment in ({}, {"CC": "gcc"}, {"TORC_WARNINGS": "fail", **newer}):
            self.assertEqual(self.output("tools/bazel build", **environment), "bazel build\n")
        for environment in (newer, {"CLANG": "22", "GNUC": "4"}, {"HOSTTYPE": "aarch64"}, {"TORC_WARNINGS": "show"}):
            self.assertIn("warnings.bazelrc", self.output("tools/bazel build", **environment))
        self.output("tools/bazel build", 2, TORC_WARNINGS="yes")

    def test_arm64_and_bazel_7_get_their_own_options(self):
        self.assertIn("arm64.bazelrc build", self.output("tools/bazel build", HOSTTYPE="aarch64"))
        self.assertIn("bazel7.bazelrc build", self.output("tools/bazel build", VERSION="7.7.1"))

    def test_debians_bazel_runs_although_the_tree_names_another_version(self):
        self.script("bin/bazel", DEBIANS_BAZEL)
        self.assertIn("not installed", self.output("bazel build", 127))
        self.script("bin/bazel-4", BAZEL)
        for command in ("bazel build", "tools/bazel build"):
            self.assertEqual(self.output(command), "bazel-4 build\n")

    def test_one_run_that_differs_between_compilers_fails(self):
        self.script("bazel-bin/tests/sim/sim", 'case "$0 $2" in *odd\\ 7) echo hash=2 ;; *) echo hash=1 ;; esac')
        for name in "one", "two", "odd":
            self.script(f"bin/{name}", GCC)
        self.assertIn("same hashes", self.output("tools/compilers.sh one two"))
        self.assertIn("the runs differ", self.output("tools/compilers.sh one odd", 1))


if __name__ == "__main__":
    unittest.main()
