load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:defs.bzl", "torc_program_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "disk",
    testonly = True,
    srcs = [
        "disk.c",
        "disk_log.c",
    ],
    hdrs = [
        "disk.h",
        "disk_log.h",
    ],
    visibility = ["//tests/golden/paxos:__pkg__"],
    deps = [
        "//lib/base",
        "//paxos:interface",
        "//shard/store/log",
        "//shard/store/log:record",
        "//shard/store/log:superblock",
        "//tests/sim/store:sim_device",
    ],
)

SOURCES = [
    "faults.c",
    "network.c",
    "node.c",
    "options.c",
    "oracle.c",
    "oracle_paxos.c",
    "oracle_raft.c",
    "world.c",
]

HEADERS = ["harness.h"]

cc_library(
    name = "world",
    testonly = True,
    srcs = SOURCES,
    hdrs = HEADERS,
    deps = [
        ":disk",
        "//paxos",
    ],
)

# The same harness around a core whose rules can be switched off.
cc_library(
    name = "world_mutants",
    testonly = True,
    srcs = SOURCES,
    hdrs = HEADERS,
    deps = [
        ":disk",
        "//tests/sim/planted:paxos",
    ],
)

# Usage: bazel run //tests/sim/harness -- --consensus raft --seed N --trace
cc_binary(
    name = "harness",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":world",
        "//lib/base",
    ],
)

PROTOCOLS = [
    "paxos",
    "raft",
]

# For each protocol: 400 seeds, and up to sixty thousand for --long.
[torc_program_test(
    name = "%s_seeds_%s_test" % (protocol, part),
    size = "large" if part == "long" else "medium",
    srcs = ["main.c"],
    args = [
        "--consensus",
        protocol,
        "--seeds",
        seeds,
    ],
    tags = ["harness"] + (["long"] if part == "long" else []),
    deps = [":world"],
) for protocol in PROTOCOLS for part, seeds in [
    ("low", "1..200"),
    ("long", "1..60000"),
]]

# Seeds that once found a bug.
torc_program_test(
    name = "replay_test",
    srcs = ["main.c"],
    args = [
        "--replay",
        "$(location seeds.txt)",
    ],
    data = ["seeds.txt"],
    tags = ["harness"],
    deps = [":world"],
)

# The same seed must give the same run.
[torc_program_test(
    name = "%s_twice%s_test" % (protocol, part),
    srcs = ["main.c"],
    args = [
        "--consensus",
        protocol,
        "--seeds",
        seeds,
        "--twice",
    ],
    tags = ["harness"] + tags,
    deps = [":world"],
) for protocol in PROTOCOLS for part, seeds, tags in [
    ("", "1..60", []),
    ("_long", "1..300", ["long"]),
]]

[torc_program_test(
    name = name,
    srcs = ["shapes_test.c"],
    args = [seeds],
    tags = ["harness"] + tags,
    deps = [":world"],
) for name, seeds, tags in [
    ("shapes_test", "1 3", ["repetitions"]),
    ("shapes_long_test", "1 50", ["long"]),
]]

[torc_program_test(
    name = "%s_mutants_test" % protocol,
    srcs = ["mutants_test.c"],
    args = [protocol],
    # Each takes minutes. The unit tests and the simulator switch the rules off, too.
    tags = [
        "harness",
        "long",
    ],
    deps = [":world_mutants"],
) for protocol in PROTOCOLS]
