load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Gathers the nodes' reports for //ring/balancer and //ring/order, and proposes their changes. Pure.
cc_library(
    name = "balancer",
    srcs = glob(["*.c"]) + ["balancer_int.h"],
    hdrs = ["balancer.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//ring/balancer",
        "//ring/cluster",
        "//ring/order",
        "//shard/node/core",
        "//shard/node/health",
        "//shard/node/lifecycle",
        "//shard/node/repair",
        "//shard/node/usage",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
