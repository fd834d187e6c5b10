load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Tells the bytes and the load of vnodes, judges quotas, and paces the recounts of bytes. Pure.
cc_library(
    name = "usage",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/balancer:__pkg__",
        "//shard/node/health:__pkg__",
        "//shard/node/repair:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
        "//ring",
        "//shard/leader",
        "//shard/machine",
        "//shard/node/core",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
