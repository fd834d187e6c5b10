load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    [
        "ops.c",
        "pages.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The state machine of a group: applies the entries of its log to its keys. Pure.
cc_library(
    name = "machine",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/backup:__pkg__",
        "//benchmarks:__subpackages__",
        "//shard:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//collection",
        "//move",
        "//ring",
        "//shard/settings",
        "//store/state:kv",
        "//txn",
        "//value",
        "//wire:op",
    ],
)
