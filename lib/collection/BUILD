load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Hashes, lists, sets, sorted sets, streams and long strings: their trees and their commands. Pure.
cc_library(
    name = "collection",
    srcs = glob([
        "*.c",
        "*/*.c",
    ]),
    hdrs = glob([
        "*.h",
        "*/*.h",
    ]),
    copts = TORC_CORE_COPTS,
    linkopts = ["-lm"],
    textual_hdrs = ["commands/commands.def"],
    visibility = [
        "//admin:__subpackages__",
        "//benchmarks:__subpackages__",
        "//router:__subpackages__",
        "//router/rdb:__pkg__",
        "//shard/machine:__subpackages__",
        "//shard/snapshot:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/value",
        "//lib/wire:op",
        "//lib/wire:replies",
    ],
)
