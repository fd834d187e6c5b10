load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")
load("//base:counters.bzl", "torc_counters_from_files")

torc_counters_from_files(
    srcs = glob(["**/*.c"]),
    tag = "shard_node_counters",
)

# For the test that plants bugs in it.
exports_files(
    ["lifecycle/untouched.c"],
    visibility = ["//tests:__subpackages__"],
)

# A storage node: all its replicas, its peers, its map, and one turn of its loop. Pure.
cc_library(
    name = "node",
    srcs = glob(["*.c", "*/*.c"]) + [
        "node_int.h",
        "core/replica.h",
    ],
    hdrs = [
        "health/clock_watch.h",
        "repair/member_step.h",
        "node.h",
        "lifecycle/recovery.h",
        "core/counters.h",
        "relay.h",
        "health/slowness.h",
        "lifecycle/untouched.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["shard_node_counters.inc"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//shard:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//cluster",
        "//paxos",
        "//ring",
        "//shard/group",
        "//shard/leader",
        "//shard/machine",
        "//shard/placement",
        "//shard/settings",
        "//shard/snapshot",
        "//store/state:kv",
        "//store/log:record",
        "//txn",
        "//wire:body",
        "//wire:envelope",
        "//wire:op",
        "//wire:relay",
    ],
)

# The node from inside, for its unit tests only.
cc_library(
    name = "node_int",
    testonly = True,
    hdrs = [
        "node_int.h",
        "core/replica.h",
    ],
    visibility = ["//tests/unit/shard:__pkg__"],
    deps = [
        ":node",
        "//cluster",
        "//shard/group",
        "//shard/leader",
        "//shard/placement",
        "//wire:body",
    ],
)

# tests/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c", "*/*.c"]),
    visibility = ["//tests/models:__pkg__"],
)
