load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    ["codec.c"],
    visibility = ["//tests:__subpackages__"],
)

# One replica of a group: consensus, its records and messages, and the entries that it applies. Pure.
cc_library(
    name = "group",
    srcs = glob(["*.c"]),
    hdrs = [
        "codec.h",
        "group.h",
        "turn.h",
        "waits.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/leader:__pkg__",
        "//shard/node:__subpackages__",
        "//shard/placement:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/monitor",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//paxos",
        "//ring/cluster",
        "//shard/machine",
        "//shard/move",
        "//shard/move:pace",
        "//shard/settings",
        "//shard/store/log:record",
        "//shard/store/state:kv",
        "//shard/txn",
    ],
)
