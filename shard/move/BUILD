load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# For the test that plants bugs in it.
exports_files(
    ["entry.c"],
    visibility = ["//tests:__subpackages__"],
)

package_group(
    name = "users",
    packages = [
        "//shard/...",
        "-//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)

# How fast copies go beside clients. torc-admin forecasts with it. Pure.
cc_library(
    name = "pace",
    srcs = ["pace.c"],
    hdrs = ["pace.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        ":users",
        "//admin/change/rebalance:__pkg__",
    ],
    deps = ["//lib/base"],
)

# Moving vnodes between groups while clients use them. Pure.
cc_library(
    name = "move",
    srcs = [
        "changes.c",
        "chunks.c",
        "compare.c",
        "copies.c",
        "count.c",
        "entry.c",
        "mover.c",
        "mover_int.h",
        "outage.c",
        "proposals.c",
        "sink.c",
        "source.c",
        "stalls.c",
        "tally.c",
        "vnode.c",
    ],
    hdrs = [
        "changes.h",
        "copy.h",
        "entry.h",
        "message.h",
        "mover.h",
        "outage.h",
        "tally.h",
        "vnode.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        ":users",
        "//admin:__subpackages__",
    ],
    deps = [
        ":pace",
        "//lib/base",
        "//lib/wire:troubles",
    ],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
