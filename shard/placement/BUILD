load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The placement group's state machine, whose state is the cluster map. Pure.
cc_library(
    name = "placement",
    srcs = glob(["*.c"]),
    hdrs = ["placement.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//benchmarks:__subpackages__",
        "//shard:server",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/wire:troubles",
        "//ring/cluster",
        "//shard/group",
        "//shard/machine",
        "//shard/store/state:kv",
    ],
)
