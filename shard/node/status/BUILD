load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Answers STATUS_REQUEST. Pure.
cc_library(
    name = "status",
    srcs = glob(["*.c"]) + ["status_int.h"],
    hdrs = ["status.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/monitor",
        "//lib/monitor:failures",
        "//lib/wire:status_counters",
        "//ring",
        "//shard/leader",
        "//shard/machine",
        "//shard/node/backup",
        "//shard/node/balancer",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/node/health",
        "//shard/node/hot",
        "//shard/node/lifecycle",
        "//shard/node/repair",
        "//shard/node/routers",
        "//shard/node/usage",
        "//shard/txn",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
