load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    [
        "pages.c",
        "rows.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

# Reads and writes the row of a key, with its pieces, its pages and its row in the expiry index. Pure.
cc_library(
    name = "rows",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/machine:__pkg__",
        "//shard/machine/expiry:__pkg__",
        "//shard/machine/requests:__pkg__",
        "//shard/machine/vnodes:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/value",
        "//lib/wire:op",
        "//ring",
        "//shard/machine/format",
        "//shard/machine/memory",
        "//shard/machine/state",
    ],
)
