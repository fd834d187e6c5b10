load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Relays messages between routers, and puts published messages in one order. Pure.
cc_library(
    name = "pubsub",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:publisher",
        "//lib/wire:topics",
        "//shard/node/core",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
