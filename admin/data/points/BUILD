load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The bytes and the names of an archive's objects. Pure.
cc_library(
    name = "points",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/wire:op",
        "//ring",
        "//ring/cluster:map",
        "//shard/move",
    ],
)
