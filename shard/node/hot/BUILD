load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Samples the operations that leaders get. Pure.
cc_library(
    name = "hot",
    srcs = ["hot.c"],
    hdrs = ["hot.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
        "//lib/wire:skim",
        "//ring",
        "//ring/cluster:map",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
