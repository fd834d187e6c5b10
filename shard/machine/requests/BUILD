load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Checks and runs the requests of clients. Pure.
cc_library(
    name = "requests",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//shard/machine/expiry:__pkg__",
        "//shard/machine/txn:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/value",
        "//lib/wire:op",
        "//ring",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/memory",
        "//shard/machine/rows",
        "//shard/machine/state",
        "//shard/move",
    ],
)
