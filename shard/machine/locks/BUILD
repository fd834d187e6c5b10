load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Keeps the stages of long transactions, and tells which locks are in the way. Pure.
cc_library(
    name = "locks",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//shard/machine/requests:__pkg__",
        "//shard/machine/txn:__pkg__",
        "//shard/machine/vnodes:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//shard/machine/format",
        "//shard/machine/state",
    ],
)
