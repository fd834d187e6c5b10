load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Successors, changes of members, snapshots, and the entries that the log keeps. Pure.
cc_library(
    name = "repair",
    srcs = glob(["*.c"]) + ["repair_int.h"],
    hdrs = [
        "member_step.h",
        "repair.h",
        "write_cap.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/balancer:__pkg__",
        "//shard/node/recover:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//paxos",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:usage",
        "//ring/plan/nodes",
        "//shard/leader",
        "//shard/machine",
        "//shard/move:pace",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/node/health",
        "//shard/node/lifecycle",
        "//shard/node/usage",
        "//shard/snapshot",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
