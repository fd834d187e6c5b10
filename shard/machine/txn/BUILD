load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Applies the entries of transactions over several groups, of rounds, and the parts of long transactions. Pure.
cc_library(
    name = "txn",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//shard/machine/expiry",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/requests",
        "//shard/machine/state",
    ],
)
