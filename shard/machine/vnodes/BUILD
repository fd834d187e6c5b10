load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Applies the entries that change which vnodes the group owns, and reads vnodes for a move. Pure.
cc_library(
    name = "vnodes",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/memory",
        "//shard/machine/rows",
        "//shard/machine/state",
        "//shard/move",
    ],
)
