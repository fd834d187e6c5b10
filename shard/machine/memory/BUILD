load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Containers for request records and rows. They do not know the machine. Pure.
cc_library(
    name = "memory",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//shard/machine/requests:__pkg__",
        "//shard/machine/rows:__pkg__",
        "//shard/machine/state:__pkg__",
        "//shard/machine/vnodes:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//shard/machine/format",
        "//shard/move",
        "//shard/store/state:kv",
    ],
)
