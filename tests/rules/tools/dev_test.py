#!/usr/bin/python3
"""Tests ./dev, .ci/run and tools/test.sh in a copy of these scripts, with stand-ins for Bazel and apt.

The stand-in for Bazel reads the file "scenario", which lists tests with their tags, results and logs.
So the tests can check how test.sh counts failures that this tree does not have.
"""

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")

FAKE_BAZEL = r"""#!/usr/bin/python3 -IS
import json, os, re, signal, sys, time

def matches(expression, tests):
    def tagged(part):
        patterns = re.findall(r"attr\(tags, '(.*?)', \$all\)", part)
        return {t for t in tests if any(re.search(p, "[" + ", ".join(tests[t]["tags"]) + "]") for p in patterns)}
    wanted = expression.split(" in ", 1)[1]
    if wanted.startswith("$all"):
        return set(tests) - tagged(wanted)
    plus, _, minus = wanted.partition(") - ")
    return tagged(plus) - tagged(minus)

with open("scenario") as stream:
    scenario = json.load(stream)
tests = scenario["tests"]
arguments = [a for a in sys.argv[1:] if not a.startswith("--output_base")]
logs = os.path.abspath("testlogs")
command = arguments[0]
if command == "info":
    print(logs if arguments[-1] == "bazel-testlogs" else os.path.abspath("output_base"))
elif command == "query":
    print("\n".join(sorted(matches(arguments[-1], tests))))
elif command == "build" or "--test_tag_filters=cores" in arguments:
    sys.exit(scenario.get("build", 0))
elif command == "test":
    path = next(a for a in arguments if a.startswith("--target_pattern_file=")).partition("=")[2]
    labels = open(path).read().split()
    print(*arguments, sep="\n", file=open("arguments", "w"), flush=True)
    if "dies" in scenario:
        sys.exit(scenario["dies"])
    events = open(next(a for a in arguments if a.startswith("--build_event_json_file=")).partition("=")[2], "w")
    signal.signal(signal.SIGINT, lambda *_: sys.exit(8))
    for label in labels:
        test = tests[label]
        state = test.get("state", "PASSED")
        if state == "HANGS":
            time.sleep(120)
        folder = os.path.join(logs, label[2:].replace(":", "/"))
        os.makedirs(folder, exist_ok=True)
        with open(os.path.join(folder, "test.log"), "w") as stream:
            stream.write(test.get("log", ""))
        result = {"status": state.removeprefix("(cached) "), "cachedLocally": "cached" in state,
                  "testAttemptDurationMillis": str(int(1000 * test.get("seconds", 0.1)))}
        kind = "aborted" if state == "FAILED TO BUILD" else "testResult"
        print(json.dumps({"id": {"testResult": {"label": label}}, kind: result}), file=events, flush=True)
    good = all(tests[l].get("state", "PASSED").endswith("PASSED") for l in labels)
    sys.exit(scenario.get("status", 0) if good else 3)
"""
FAKE_DPKG_QUERY = """#!/bin/bash
for name; do
    [[ $name == -* || $name == *Status* || " $FAKE_MISSING " == *" $name "* ]] || echo "installed $name"
done
[[ -z $FAKE_MISSING ]]
"""
FAKE_APT_GET = '#!/bin/bash\necho "apt-get $*" >>"$FAKE_APT_LOG"\nexit "${FAKE_APT_STATUS:-0}"\n'
FAKE_SUDO = '#!/bin/bash\nexec "$@"\n'


def synthesis(tested, passing, crashing=0):
    return (
        f"[====] Synthesis: Tested: {tested} | Passing: {passing} | "
        f"Failing: {tested - passing} | Crashing: {crashing} \n"
    )


class DevTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        tools = ("tools/coverage.sh", "tools/idle.sh", "tools/lib.sh", "tools/results.py", "tools/test.sh")
        for path in ("dev", "lib/base/version.h", ".ci/run", *tools, "tools/build/packages.txt"):
            os.makedirs(os.path.dirname(self.at(path)), exist_ok=True)
            shutil.copy(os.path.join(ROOT, path), self.at(path))
        self.script("tools/bazel", FAKE_BAZEL)
        self.script("bin/bazel", FAKE_BAZEL)
        self.script("os-release", "ID=debian\nVERSION_ID=12\n")
        self.script("bin/dpkg-query", FAKE_DPKG_QUERY)
        self.script("bin/apt-get", FAKE_APT_GET)
        self.script("bin/sudo", FAKE_SUDO)
        self.script("bin/gcc", "#!/bin/bash\necho clang __clang_major__ gcc 16\n")
        self.script("bin/micromamba", "#!/bin/bash\nexit 1\n")
        self.script("tools/check.py", "#!/bin/bash\necho PASSED a-rule\n")
        self.script("tools/tidy.py", "#!/bin/bash\n")
        self.script("tests/rules/tools/a_test.py", "#!/bin/bash\necho 'Ran 2 tests in 0.1s' >&2\n")

    def at(self, path):
        return os.path.join(self.folder, path)

    def script(self, path, text):
        os.makedirs(os.path.dirname(self.at(path)), exist_ok=True)
        with open(self.at(path), "w", encoding="utf-8") as stream:
            stream.write(text)
        os.chmod(self.at(path), 0o755)

    def start(self, command, scenario=None, **environment):
        with open(self.at("scenario"), "w", encoding="utf-8") as stream:
            json.dump(scenario or {"tests": {}}, stream)
        return subprocess.Popen(
            [self.at(command[0])] + command[1:],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
            # A shell's background job, such as this test, inherits that Ctrl-C is ignored.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
            env={
                "PATH": self.at("bin") + ":/usr/bin:/bin",
                "TMPDIR": self.folder,
                "TORC_OS_RELEASE": self.at("os-release"),
                "FAKE_MISSING": "",
                "FAKE_APT_LOG": self.at("apt.log"),
                **environment,
            },
        )

    def run_in(self, command, scenario=None, **environment):
        process = self.start(command, scenario, **environment)
        output = process.communicate()
        return subprocess.CompletedProcess(command, process.returncode, *output)

    def run_long(self, tests, *arguments):
        """Returns the tier and label of each target that has run, and the output."""
        output = self.run_in(["dev", "test", "--long", *arguments], {"tests": tests}).stdout
        return [" ".join(found) for found in re.findall(r"(?m)^  (\S+) \d+/\d+: (\S+)", output)], output

    def last_line(self, tests, expected, arguments=("//a:all",), **scenario):
        done = self.run_in(["dev", "test", *arguments], {"tests": tests, **scenario})
        self.assertEqual(done.returncode, expected, done.stdout + done.stderr)
        return done.stdout.splitlines()[-1]

    def test_cases_and_programs_are_counted_in_each_tier(self):
        # With --all the 3 unit tests run twice, once with sanitizers. The other three tests run once.
        tests = {
            "//a:x_test": {"tags": ["unit"], "log": synthesis(3, 3)},
            "//a:x_fuzz": {"tags": ["fuzz_replay"]},
            "//a:harness": {"tags": ["harness", "small"]},
            "//a:kill": {"tags": ["exclusive", "process"]},
        }
        self.assertEqual(self.last_line(tests, 0, ("--all", "//a:all")), "9 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0), "6 passed, 0 failed")

    def test_the_quick_tests_are_the_unit_tests_and_those_with_the_tag(self):
        tests = {
            "//a:x_test": {"tags": ["unit"], "log": synthesis(10, 10)},
            "//a:smoke": {"tags": ["process", "quick"], "log": synthesis(100, 100)},
            "//a:kill": {"tags": ["process"], "log": synthesis(1000, 1000)},
        }
        self.assertEqual(self.last_line(tests, 0, ()), "110 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--all",)), "1124 passed, 0 failed")

    def test_repetitions_run_only_with_all_and_with_sanitizers_only_with_long(self):
        tests = {"//a:x": {"tags": ["purity"]}, "//a:y": {"tags": ["unit", "repetitions"], "log": synthesis(10, 10)}}
        self.assertEqual(self.last_line(tests, 0, ()), "1 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--ci",)), "5 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--all",)), "15 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--long", "//a:all")), "21 passed, 0 failed")

    def test_harness_tests_run_once_and_beside_process_tests_unless_they_are_timed(self):
        tests = {
            "//a:sim": {"tags": ["harness"], "log": synthesis(10, 10)},
            "//a:signals": {"tags": ["harness", "timed"], "log": synthesis(100, 100)},
            "//a:kill": {"tags": ["process"], "log": synthesis(1000, 1000)},
        }
        output = self.run_in(["dev", "test", "--all"], {"tests": tests}).stdout
        counts = re.findall(r"(?m)^(harness|process) +(\d+)", output)
        self.assertEqual(counts, [("harness", "100"), ("process", "1010")])

    def test_shared_tiers_bound_the_process_tests_and_give_the_others_idle_time(self):
        def start(label, script):
            command = [os.path.join(ROOT, "tools/share.sh"), self.at("slots"), "2", "bash", "-c", script]
            return subprocess.Popen(command, cwd=self.folder, env=dict(os.environ, TEST_TARGET=label),
                                    stdout=subprocess.PIPE, text=True, start_new_session=True)

        self.script("slots/idle", "//a:sim\n")
        self.assertEqual(start("//a:sim", "nice").communicate()[0], "19\n")
        tests = [start("//a:kill", "echo 1 >>steps; sleep 0.2; echo -1 >>steps; exit 3") for _ in range(4)]
        self.assertEqual([(test.communicate(), test.returncode)[1] for test in tests], [3] * 4)
        with open(self.at("steps"), encoding="utf-8") as stream:
            self.assertLessEqual(max(itertools.accumulate(map(int, stream))), 2)

    def test_the_quick_tests_get_only_the_packages_that_they_use(self):
        missing = "chromium clang-tidy-22 git libcriterion-dev prometheus"
        quick = self.run_in(["dev", "test"], FAKE_MISSING=missing).stdout
        self.assertEqual(re.findall(r"(?m)^dev: (.*)", quick), ["installing git libcriterion-dev"])
        everything = self.run_in(["dev", "test", "--all"], FAKE_MISSING=missing).stdout
        for words in ("installing chromium clang-tidy-22 git", "unpacking prometheus", "valkey-server", "seaweedfs"):
            self.assertIn(words, everything)

    def test_no_tier_runs_if_the_installation_beside_the_build_fails(self):
        scenario = {"tests": {"//a:x": {"tags": ["purity"]}}}
        done = self.run_in(["dev", "test", "--all"], scenario, FAKE_MISSING="chromium", FAKE_APT_STATUS="100")
        self.assertEqual(done.returncode, 1)
        self.assertIn("apt-get failed", done.stderr)
        self.assertNotIn("passed", done.stdout)

    def test_tests_find_the_users_compiler_and_node_but_not_their_python(self):
        for program in "node/node", "python/python3":
            self.script(program, "#!/bin/bash\n")
        path = ":".join([self.at("python"), self.at("node"), self.at("bin"), "/usr/bin:/bin"])
        self.run_in(["dev", "test"], {"tests": {"//a:x": {"tags": ["unit"]}}}, PATH=path)
        with open(self.at("arguments"), encoding="utf-8") as stream:
            self.assertIn(f"--test_env=PATH={self.at('node')}:{self.at('bin')}:", stream.read())

    def test_a_slow_test_gets_sanitizers_only_with_long(self):
        tests = {"//a:x_test": {"tags": ["unit", "slow"], "log": synthesis(3, 3)}}
        self.assertEqual(self.last_line(tests, 0), "3 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--long", "//a:all")), "6 passed, 0 failed")

    def test_a_suite_gets_sanitizers_if_it_or_its_module_has_changed(self):
        def git(*words):
            command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words]
            subprocess.run(command, cwd=self.folder, capture_output=True, check=True)

        counts = {"same": 1000, "module": 100, "suite": 10}
        tests = {f"//tests/unit/a:b/{name}_test": {"tags": ["unit", "if_changed"], "log": synthesis(count, count)}
                 for name, count in counts.items()}
        self.script("tools/tidy.py", '#!/bin/bash\n: \'\nPASSED_COMMIT = "passed"\n\'\n')
        hosts = {f"//tests/unit/{folder}:host_test": {"tags": ["unit"], "log": synthesis(count, count)}
                 for folder, count in {"router": 100, "shard": 10}.items()}
        self.assertEqual(self.last_line(tests, 0, ("--all",)), "2224 passed, 0 failed")
        for name in counts:
            self.script(f"a/b/{name}.c", "")
        git("init")
        git("add", "a", "lib")
        git("commit", "-m", "passed")
        git("tag", "passed")
        self.script("a/b/module.c", "changed")
        self.script("tests/unit/a/b/suite_test.c", "new")
        self.assertEqual(self.last_line(tests, 0, ("--all",)), "1224 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--all", "//a:all")), "2220 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--long", "//a:all")), "2220 passed, 0 failed")
        self.script("shard/any.c", "new")
        self.assertEqual(self.last_line(hosts, 0, ("--all",)), "124 passed, 0 failed")

    def test_continuous_integration_runs_what_a_newcomer_runs_and_then_all_tiers(self):
        scenario = {"tests": {"//a:x_test": {"tags": ["unit"], "log": synthesis(3, 3)}}}
        commands = (["dev", "test"], ["dev", "test", "--ci"])
        plain = [self.run_in(command, scenario).stdout.splitlines()[-1] for command in commands]
        self.assertEqual(plain, ["3 passed, 0 failed", "10 passed, 0 failed"])
        output = self.run_in([".ci/run"], scenario, CI="true").stdout
        self.assertEqual(re.findall(r"(?m)^\d+ passed.*", output), plain)

    def test_a_finding_of_clang_tidy_fails(self):
        self.script("tools/tidy.py", "#!/bin/bash\nexit 1\n")
        self.assertEqual(self.last_line({}, 1, ("--all",)), "3 passed, 1 failed")

    def test_a_leak_fails_although_criterion_has_passed_the_test(self):
        tests = {"//a:x": {"tags": ["purity"], "log": "==7==ERROR: LeakSanitizer: detected leaks\n" + synthesis(2, 2)}}
        self.assertEqual(self.last_line(tests, 1), "2 passed, 1 failed")

    def test_a_cached_pass_is_a_pass(self):
        tests = {"//a:x": {"tags": ["process"], "state": "(cached) PASSED"}}
        self.assertEqual(self.last_line(tests, 0), "1 passed, 0 failed")

    def test_failing_and_crashing_cases_are_counted(self):
        tests = {"//a:x": {"tags": ["purity"], "state": "FAILED", "log": synthesis(5, 2, crashing=1)}}
        self.assertEqual(self.last_line(tests, 1), "2 passed, 3 failed")

    def test_the_ten_slowest_targets_that_ran_are_printed(self):
        tests = {f"//a:t{i}": {"tags": ["process"], "seconds": 10.0 * i} for i in range(1, 13)}
        tests["//a:cached"] = {"tags": ["process"], "state": "(cached) PASSED", "seconds": 500.0}
        tests["//a:failed"] = {"tags": ["harness"], "state": "FAILED", "seconds": 115.2}
        printed = self.run_in(["dev", "test", "//a:all"], {"tests": tests}).stdout
        rows = [line.split() for line in printed.split("The slowest targets:\n")[1].split("\n\n")[0].splitlines()]
        self.assertEqual(rows[:2], [["120", "s", "process", "//a:t12"], ["115", "s", "harness", "//a:failed"]])
        self.assertEqual([row[3] for row in rows[2:]], [f"//a:t{i}" for i in range(11, 3, -1)])

    def test_the_summary_shows_how_a_failed_test_has_ended(self):
        tests = {"//a/b:x": {"tags": ["process"], "state": "FAILED", "log": "early\n" * 50 + "AssertionError: 7\n"}}
        summary = self.run_in(["dev", "test", "//a/b:all"], {"tests": tests}).stdout.split("FAILED   process")[1]
        self.assertIn("//a/b:x has failed. Its log ends:\n" + "    early\n" * 7 + "    AssertionError: 7\n", summary)

    def test_a_suite_that_dies_after_its_cases_fails(self):
        tests = {"//a:x": {"tags": ["purity"], "state": "TIMEOUT", "log": synthesis(2, 2)}}
        self.assertEqual(self.last_line(tests, 1), "2 passed, 1 failed")

    def test_a_suite_without_tests_fails(self):
        tests = {"//a:x": {"tags": ["purity"], "log": synthesis(0, 0)}, "//a:y": {"tags": ["process"]}}
        self.assertEqual(self.last_line(tests, 1), "1 passed, 1 failed")

    def test_an_old_log_does_not_pass_for_a_test_that_was_not_built(self):
        tests = {"//a:x": {"tags": ["purity"], "state": "FAILED TO BUILD", "log": synthesis(4, 4)}}
        self.assertEqual(self.last_line(tests, 1), "0 passed, 1 failed")

    def test_every_other_ending_fails(self):
        for state in ("FAILED", "TIMEOUT", "FLAKY", "NO STATUS", "INCOMPLETE"):
            tests = {"//a:x": {"tags": ["process"], "state": state}}
            self.assertEqual(self.last_line(tests, 1), "0 passed, 1 failed", state)

    def test_a_bazel_that_dies_without_output_fails(self):
        tests = {"//a:x": {"tags": ["purity"]}}
        self.assertEqual(self.last_line(tests, 1, (), dies=37), "0 passed, 1 failed")
        self.assertEqual(self.last_line(tests, 1, (), dies=0), "0 passed, 1 failed")

    def test_a_bazel_that_fails_although_all_tests_pass_fails(self):
        tests = {"//a:x": {"tags": ["process"]}}
        self.assertEqual(self.last_line(tests, 1, status=1), "1 passed, 1 failed")

    def test_a_build_that_fails_fails(self):
        tests = {"//a:x": {"tags": ["process"]}}
        self.assertEqual(self.last_line(tests, 1, build=1), "1 passed, 1 failed")

    def test_a_test_of_no_tier_fails(self):
        tests = {"//a:x": {"tags": ["process"]}, "//a:y": {"tags": ["small"]}}
        self.assertEqual(self.last_line(tests, 1), "1 passed, 1 failed")

    def test_no_test_at_all_fails(self):
        self.assertEqual(self.last_line({}, 1), "0 passed, 1 failed")

    def test_a_skipped_test_is_listed_with_its_reason(self):
        tests = {"//a:x": {"tags": ["process"], "log": "\nSKIPPED: no loopback\n"}, "//a:y": {"tags": ["process"]}}
        done = self.run_in(["dev", "test", "//a:all"], {"tests": tests})
        self.assertEqual(done.stdout.splitlines()[-1], "1 passed, 0 failed, 1 skipped")
        self.assertIn("SKIPPED  //a:x: no loopback", done.stdout)

    def test_long_tests_run_when_asked_for(self):
        tests = {"//a:x": {"tags": ["harness", "long"]}, "//a:y": {"tags": ["harness"]}}
        self.assertEqual(self.last_line(tests, 0), "1 passed, 0 failed")
        self.assertEqual(self.last_line(tests, 0, ("--long", "//a:all")), "2 passed, 0 failed")

    def test_the_summary_names_the_long_tests_among_the_targets(self):
        tests = {"//a:x": {"tags": ["harness", "long"]}, "//a:y": {"tags": ["harness"]}}
        hint = "These tests run only with --long:\n  //a:x\n"
        self.assertIn(hint, self.run_in(["dev", "test", "//a:all"], {"tests": tests}).stdout)
        for arguments in (["--long", "//a:all"], ["--all"]):
            self.assertNotIn("only with --long", self.run_in(["dev", "test", *arguments], {"tests": tests}).stdout)

    def test_a_run_without_tests_says_why_it_has_failed(self):
        done = self.run_in(["dev", "test", "//a:x"], {"tests": {"//a:x": {"tags": ["harness", "long"]}}})
        self.assertEqual(done.returncode, 1)
        self.assertIn("FAILED   test: no test of //a:x has run\n", done.stdout)

    def test_an_interrupted_long_run_loses_only_the_running_test(self):
        # The second round also shows that a new run drops the passes of the first.
        for how in (signal.SIGINT, signal.SIGKILL):
            tests = {"//a:x": {"tags": ["unit"], "log": synthesis(3, 3)}}
            tests["//a:y"] = {"tags": ["purity"], "state": "HANGS"}
            process = self.start(["dev", "test", "--long", "//a:all"], {"tests": tests})
            self.assertIn("  unit 1/2: //a:x passed in 0.1 s\n", process.stdout)
            os.killpg(process.pid, how)
            self.assertEqual("--resume" in process.communicate()[0], how == signal.SIGINT)
            with open(self.at(".long-results"), "a", encoding="utf-8") as stream:
                stream.write("unit\t//a:y\tunknown\tpassed\t1")  # A power cut may leave a part of a line.
            del tests["//a:y"]["state"]
            ran, output = self.run_long(tests, "--resume", "//a:all")
            self.assertEqual(ran, ["unit //a:y", "unit-asan //a:x"])
            self.assertEqual(output.splitlines()[-1], "7 passed, 0 failed")

    def test_a_resumed_run_repeats_what_has_not_passed_and_names_the_commits(self):
        tests = {f"//a:{name}": {"tags": ["process"]} for name in ("fails", "leaks", "passes", "skips")}
        self.script("bin/git", "#!/bin/bash\n[[ $1 != rev-parse ]] || echo first\n")
        earlier = {
            "//a:fails": {"tags": ["process"], "state": "FAILED"},
            "//a:leaks": {"tags": ["process"], "log": "ERROR: LeakSanitizer\n"},
            "//a:skips": {"tags": ["process"], "log": "SKIPPED: no zsh\n"},
            "//a:deleted": {"tags": ["process"]},
        }
        self.run_long(tests | earlier)
        self.script("bin/git", "#!/bin/bash\necho second\n")
        self.script("tools/tidy.py", "#!/bin/bash\nexit 1\n")
        ran, output = self.run_long(tests, "--resume")
        self.assertEqual(ran, ["process //a:fails", "process //a:leaks", "process //a:skips"])
        self.assertIn("     3 targets at second+changes\n     2 targets at first\n", output)
        self.assertEqual(output.splitlines()[-1], "8 passed, 0 failed")
        self.assertEqual(len(self.run_long(tests)[0]), 4)

    def test_other_runs_keep_the_results_of_a_long_one(self):
        x, y, z = ({f"//a:{name}": {"tags": ["process"]}} for name in "xyz")
        self.run_long(x, "//a:x")
        self.run_long(y, "//a:y")
        self.last_line(x | y | z, 0)
        self.assertEqual(self.run_long(x | y | z, "--resume", "//a:all")[0], ["process //a:z"])

    def test_only_a_long_run_can_be_resumed(self):
        self.assertEqual(self.run_in(["dev", "test", "--resume"]).returncode, 2)

    def test_the_whole_tree_adds_the_house_rules_and_their_tests(self):
        tests = {"//a:x": {"tags": ["purity"]}}
        self.assertEqual(self.last_line(tests, 0, ("--all",)), "5 passed, 0 failed")
        self.script("tools/check.py", "#!/bin/bash\necho PASSED a-rule\necho FAILED b-rule\nexit 1\n")
        self.assertEqual(self.last_line(tests, 1, ("--all",)), "5 passed, 1 failed")
        self.script("tools/check.py", "#!/bin/bash\nexit 1\n")
        self.assertEqual(self.last_line(tests, 1, ("--all",)), "4 passed, 1 failed")
        self.script("tools/check.py", "#!/bin/bash\necho PASSED a-rule\n")
        self.script("tests/rules/tools/a_test.py", "#!/bin/bash\nexit 1\n")
        self.assertEqual(self.last_line(tests, 1, ("--all",)), "3 passed, 1 failed")

    def test_ci_ends_with_the_status_of_the_tests(self):
        quick = {"//a:quick": {"tags": ["unit"]}}
        good = {"tests": {**quick, "//a:x": {"tags": ["process"]}}}
        bad = {"tests": {**quick, "//a:x": {"tags": ["process"], "state": "FAILED"}}}
        self.assertEqual(self.run_in([".ci/run"], good).returncode, 0)
        self.assertEqual(self.run_in([".ci/run"], bad).returncode, 1)

    def test_deps_say_how_to_get_the_later_servers(self):
        done = self.run_in(["dev", "deps"])
        self.assertEqual(done.returncode, 0)
        self.assertIn("torc is not compared with redis-server 8.8", done.stdout)
        self.assertIn("--channel conda-forge valkey-server=9.1", done.stdout)
        self.assertIn("--channel conda-forge seaweedfs=4.18", done.stdout)

    def test_deps_do_nothing_when_all_is_there(self):
        for server in ("redis8/bin/redis-server", "valkey9/bin/valkey-server", "seaweedfs/bin/weed", "helm/bin/helm",
                       "nginx/usr/sbin/nginx"):
            path = self.at("tools/build/unpacked-" + server)
            os.makedirs(os.path.dirname(path))
            os.symlink("/bin/true", path)
        done = self.run_in(["dev", "deps"])
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertFalse(os.path.exists(self.at("apt.log")))

    def test_deps_install_what_is_missing_and_say_so(self):
        done = self.run_in(["dev", "deps"], FAKE_MISSING="git libzmq3-dev")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("installing git libzmq3-dev\n", done.stdout)
        with open(self.at("apt.log"), encoding="utf-8") as stream:
            calls = stream.read().splitlines()
        self.assertTrue(calls[0].endswith(" update"), calls)
        self.assertTrue(calls[1].endswith(" install --yes --no-install-recommends git libzmq3-dev"), calls)

    def test_a_first_cluster_does_not_wait_for_a_browser(self):
        done = self.run_in(["dev", "up", "--detach"], FAKE_MISSING="git libcriterion-dev chromium")
        self.assertIn("installing git\n", done.stdout)
        self.assertIn("installing chromium\n", self.run_in(["dev", "deps"], FAKE_MISSING="chromium").stdout)

    def test_servers_are_unpacked_once_and_never_installed(self):
        self.script("bin/dpkg-deb", '#!/bin/bash\ninstall -D /bin/true "$3/usr/bin/promtool"\n'
                                    'install -D /bin/true "$3/usr/sbin/nginx"\n')
        for _ in range(2):
            self.assertEqual(self.run_in(["dev", "deps"], FAKE_MISSING="prometheus").returncode, 0)
        with open(self.at("apt.log"), encoding="utf-8") as stream:
            self.assertRegex(stream.read(), r"\Aapt-get .* download prometheus\napt-get .* download nginx .*\n\Z")
        self.assertEqual(sorted(os.listdir(self.at("tools/build"))), ["packages.txt", "unpacked", "unpacked-nginx"])

    def test_deps_fail_when_apt_does(self):
        done = self.run_in(["dev", "deps"], FAKE_MISSING="git", FAKE_APT_STATUS="100")
        self.assertEqual(done.returncode, 1)
        self.assertIn("apt-get failed", done.stderr)

    def test_commands_that_do_not_exist_are_refused(self):
        for command in (["dev", "nonsense"], ["dev", "test", "--nonsense"]):
            done = self.run_in(command)
            self.assertEqual(done.returncode, 2)
            self.assertIn("nonsense", done.stderr)

    def test_a_mistyped_command_is_told_the_one_that_was_meant(self):
        for typed, meant in (("tset", "test"), ("stauts", "status"), ("bnech", "bench"), ("versoin", "version")):
            self.assertIn(f"did you mean '{meant}'?", self.run_in(["dev", typed]).stderr)
        self.assertNotIn("did you mean", self.run_in(["dev", "nonsense"]).stderr)

    def test_wrong_arguments_are_refused_before_anything_is_built(self):
        for command, words in (
            (["dev", "deps", "more"], "no arguments"),
            (["dev", "build", "//a:x"], "no arguments"),
            (["dev", "install"], "PREFIX"),
            (["dev", "install", "/proc/none"], "cannot be written"),
            (["dev", "package"], "DIR"),
            (["dev", "package", "--out"], "DIR"),
            (["dev", "package", "/proc/none"], "cannot be written"),
            (["dev", "coverage", "nonsense"], "no module nonsense"),
            (["dev", "coverage", "--sim-seeds"], "needs a number"),
        ):
            done = self.run_in(command, {"tests": {}, "build": 9})
            self.assertEqual((done.returncode, done.stdout), (2, ""), command)
            self.assertIn(words, done.stderr)

    def test_help_and_version_install_and_build_nothing(self):
        with open(self.at("dev"), encoding="utf-8") as stream:
            usage = stream.read().partition("<<'END'")[2].partition("\nEND\n")[0]
        commands = re.findall(r"(?m)^  ([a-z]+) ", usage)
        self.assertGreater(len(commands), 15)
        for command in set(commands) - {"bench", "trial", "help", "version"}:
            for word in ("--help", "-h"):
                done = self.run_in(["dev", command, word], {"tests": {}, "build": 9}, FAKE_MISSING="git")
                self.assertEqual((done.returncode, done.stderr), (0, ""), command)
                self.assertTrue(done.stdout.startswith(f"  {command} "), done.stdout)
        self.assertFalse(os.path.exists(self.at("apt.log")))
        for word in ("version", "--version", "-V"):
            self.assertRegex(self.run_in(["dev", word]).stdout, r"^torc \d+\.\d+\.\d+\n")

    def test_help_names_every_command(self):
        with open(self.at("dev"), encoding="utf-8") as stream:
            source = stream.read()
        labels = re.search(r"^case \$command in\n(.*)^esac", source, flags=re.S | re.M).group(1)
        commands = re.findall(r"[a-z]+", " ".join(re.findall(r"^([a-z |-]+)\)", labels, flags=re.M)))
        output = self.run_in(["dev", "help"]).stdout
        self.assertGreater(len(commands), 10)
        for command in set(commands) - {"h"}:
            self.assertRegex(output, rf"(?m)^  {command} ")

    def test_cluster_commands_are_passed_on_as_they_are(self):
        self.script("bazel-bin/admin/torc-admin", "#!/bin/bash\nprintf '[%s]' \"$@\"\nexit 7\n")
        done = self.run_in(["dev", "admin", "--dir", "a b", "--", "key", ""])
        self.assertEqual((done.returncode, done.stdout), (7, "[dev][admin][--dir][a b][--][key][]"))
        done = self.run_in(["dev", "up", "--detach"])
        self.assertTrue(done.stdout.endswith("[dev][up][--detach]"), done.stdout)


if __name__ == "__main__":
    unittest.main()
