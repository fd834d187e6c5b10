load("//tests:defs.bzl", "torc_program_test")

package(default_visibility = ["//visibility:private"])

SCRIPTS = glob(["*.txt"])

# After a build: bazel-bin/tests/golden/paxos/script_test --rewrite tests/golden/paxos/*.txt
torc_program_test(
    name = "script_test",
    size = "small",
    args = ["$(location %s)" % script for script in SCRIPTS],
    data = SCRIPTS,
    tags = ["golden"],
    deps = [
        "//paxos",
        "//tests/sim/harness:disk",
    ],
)
