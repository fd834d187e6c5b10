load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Finds and removes expired keys, garbage and outdated index rows. Pure.
cc_library(
    name = "expiry",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//shard/machine/txn:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//shard/machine/format",
        "//shard/machine/requests",
        "//shard/machine/rows",
        "//shard/machine/state",
    ],
)
