load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Runs the replicas, and carries messages between leaders. Pure.
cc_library(
    name = "groups",
    srcs = glob(["*.c"]) + ["groups_int.h"],
    hdrs = ["groups.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/lifecycle:__pkg__",
        "//shard/node/recover:__pkg__",
        "//shard/node/repair:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//ring",
        "//shard/machine",
        "//shard/node/core",
        "//shard/snapshot",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
