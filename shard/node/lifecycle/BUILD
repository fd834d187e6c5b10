load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    ["untouched.c"],
    visibility = ["//tests:__subpackages__"],
)

# Builds and deletes replicas as the map wants, and keeps the map true. Pure.
cc_library(
    name = "lifecycle",
    srcs = glob(["*.c"]) + ["lifecycle_int.h"],
    hdrs = [
        "lifecycle.h",
        "recovery.h",
        "untouched.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/balancer:__pkg__",
        "//shard/node/recover:__pkg__",
        "//shard/node/repair:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//paxos",
        "//ring/cluster",
        "//shard/leader",
        "//shard/machine",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/snapshot",
        "//shard/store/log:record",
        "//shard/store/state:kv",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
