load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
])

cc_library(
    name = "counting",
    testonly = True,
    srcs = ["counting.c"],
    hdrs = ["counting.h"],
    deps = ["//lib/base"],
)

cc_library(
    name = "forget_leader",
    testonly = True,
    srcs = ["forget_leader.c"],
    hdrs = ["forget_leader.h"],
    deps = ["//router/courier"],
)

cc_library(
    name = "memory_objects",
    testonly = True,
    srcs = ["memory_objects.c"],
    hdrs = ["memory_objects.h"],
    deps = [
        "//admin/data/objects",
        "//lib/base",
    ],
)

cc_library(
    name = "simple_map",
    testonly = True,
    srcs = ["simple_map.c"],
    hdrs = ["simple_map.h"],
    deps = [
        "//lib/base",
        "//ring/cluster:map",
        "//lib/wire:proto",
    ],
)

cc_library(
    name = "kv_trace",
    testonly = True,
    srcs = ["kv_trace.c"],
    hdrs = ["kv_trace.h"],
    deps = [
        "//lib/base",
        "//shard/store/state:kv",
    ],
)

cc_library(
    name = "log_disk",
    testonly = True,
    srcs = ["log_disk.c"],
    hdrs = ["log_disk.h"],
    deps = [
        "//lib/base",
        "//shard/store/log:log_unstamped",
        "//tests/sim/store:sim_device",
    ],
)

# shard/store/log/block.c without one of its checks (see the file).
[
    cc_library(
        name = "block_unchecked_" + check,
        testonly = True,
        srcs = ["block_unchecked.c"],
        local_defines = ["UNCHECKED_" + check.upper()],
        textual_hdrs = ["//shard/store/log:block.c"],
        deps = [
            "//lib/base",
            "//shard/store/log:block_stamp",
        ],
    )
    for check in [
        "generation",
        "hash",
    ]
]

cc_library(
    name = "trio",
    testonly = True,
    srcs = [
        "trio.c",
        "trio_disk.c",
        "trio_internal.h",
        "trio_look.c",
    ],
    hdrs = ["trio.h"],
    deps = [
        ":counting",
        ":slowdown",
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:op",
        "//ring",
        "//ring/cluster",
        "//shard/group",
        "//shard/node",
        "//shard/placement",
        "//tests/lib/presets:node",
        "//tests/sim/store:sim_kv",
    ],
)

cc_library(
    name = "trio_txn",
    testonly = True,
    srcs = ["trio_txn.c"],
    hdrs = ["trio_txn.h"],
    deps = [
        ":trio",
        "//lib/base",
        "//ring/cluster",
        "//shard/machine",
    ],
)

cc_library(
    name = "trio_old",
    testonly = True,
    srcs = ["trio_old.c"],
    hdrs = ["trio_old.h"],
    deps = [
        ":trio_map",
        "//lib/base",
        "//ring",
        "//ring/cluster",
        "//shard/machine",
    ],
)

cc_library(
    name = "trio_map",
    testonly = True,
    srcs = ["trio_map.c"],
    hdrs = ["trio_map.h"],
    deps = [
        ":trio",
        "//lib/base",
        "//ring/cluster",
        "//shard/node",
    ],
)

cc_library(
    name = "trio_balance",
    testonly = True,
    srcs = ["trio_balance.c"],
    hdrs = ["trio_balance.h"],
    deps = [
        ":trio_map",
        ":trio_txn",
        "//lib/base",
        "//ring/cluster",
    ],
)

cc_library(
    name = "trio_recover",
    testonly = True,
    srcs = ["trio_recover.c"],
    hdrs = ["trio_recover.h"],
    deps = [
        ":trio",
        ":trio_map",
        "//lib/base",
        "//ring/cluster",
    ],
)

cc_library(
    name = "scratch",
    testonly = True,
    srcs = ["scratch.c"],
    hdrs = ["scratch.h"],
    deps = ["//lib/base"],
)

cc_library(
    name = "machine_fixture",
    testonly = True,
    srcs = ["machine_fixture.c"],
    hdrs = ["machine_fixture.h"],
    deps = [
        ":counting",
        "//lib/base",
        "//shard/machine",
        "//shard/store/state:kv",
        "//tests/sim/store:sim_kv",
        "//lib/wire:op",
    ],
)

cc_library(
    name = "round_steps",
    testonly = True,
    srcs = ["round_steps.c"],
    hdrs = ["round_steps.h"],
    deps = [
        "//lib/base",
        "//lib/wire:op",
    ],
)

cc_library(
    name = "group_rig",
    testonly = True,
    srcs = ["group_rig.c"],
    hdrs = ["group_rig.h"],
    deps = [
        ":counting",
        "//lib/base",
        "//ring/cluster",
        "//paxos",
        "//shard/group",
        "//shard/leader",
        "//tests/sim/store:sim_kv",
        "//lib/wire:op",
        "//lib/wire:proto",
    ],
)

# Simulated nodes that return the answers of a test.
cc_library(
    name = "mock_cluster",
    testonly = True,
    srcs = ["mock_cluster.c"],
    hdrs = ["mock_cluster.h"],
    deps = [
        "//lib/base",
        "//lib/net",
        "//lib/wire:body",
        "//lib/wire:envelope",
    ],
)

# Tests that also fail if their tear-down fails.
cc_library(
    name = "test_body",
    testonly = True,
    hdrs = ["test_body.h"],
)

cc_library(
    name = "long",
    testonly = True,
    hdrs = ["long.h"],
)

cc_library(
    name = "slowdown",
    testonly = True,
    hdrs = ["slowdown.h"],
)

cc_library(
    name = "logged",
    testonly = True,
    srcs = ["logged.c"],
    hdrs = ["logged.h"],
    deps = [
        "//lib/base:criterion",
        "//lib/base:log",
    ],
)

cc_binary(
    name = "libgit2.so.1.5",
    testonly = True,
    srcs = ["no_git.c"],
    linkopts = ["-Wl,-soname,libgit2.so.1.5"],
    linkshared = True,
)

# Halves the time in which a Criterion test starts.
cc_library(
    name = "no_git",
    testonly = True,
    srcs = [":libgit2.so.1.5"],
)
