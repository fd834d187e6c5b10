load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Carries out the steps of `torc-admin recover` that concern the node. Pure.
cc_library(
    name = "recover",
    srcs = glob(["*.c"]) + ["recover_int.h"],
    hdrs = ["recover.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//ring/cluster",
        "//shard/machine",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/node/lifecycle",
        "//shard/node/repair",
        "//shard/snapshot",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
