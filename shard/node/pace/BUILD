load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Finds the rate at which each shard that this node leads may write. Pure.
cc_library(
    name = "pace",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//tests/unit/shard:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/monitor",
        "//paxos",
        "//shard/leader",
        "//shard/node/core",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
