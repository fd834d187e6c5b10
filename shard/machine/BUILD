load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The state machine of a group: applies the entries of its log (README.md has its layers). Pure.
cc_library(
    name = "machine",
    srcs = glob(["*.c"]) + ["machine_int.h"],
    hdrs = ["machine.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/data/backup:__pkg__",
        "//admin/client/cut:__pkg__",
        "//admin/data/history:__subpackages__",
        "//admin/services/record:__pkg__",
        "//benchmarks:__subpackages__",
        "//shard:server",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//shard/machine/expiry",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/memory",
        "//shard/machine/requests",
        "//shard/machine/rows",
        "//shard/machine/state",
        "//shard/machine/txn",
        "//shard/machine/vnodes",
    ],
)
