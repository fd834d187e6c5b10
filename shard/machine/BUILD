load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The state machine of a group: applies the entries of its log (README.md has its layers). Pure.
cc_library(
    name = "machine",
    srcs = glob(["*.c"]) + ["machine_int.h"],
    hdrs = ["machine.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/backup:__pkg__",
        "//admin/history:__subpackages__",
        "//benchmarks:__subpackages__",
        "//shard:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//shard/machine/expiry",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/memory",
        "//shard/machine/requests",
        "//shard/machine/rows",
        "//shard/machine/state",
        "//shard/machine/txn",
        "//shard/machine/vnodes",
        "//wire:op",
    ],
)
