load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The bytes of the steps of backups and recorders. Pure.
cc_library(
    name = "steps",
    srcs = ["steps.c"],
    hdrs = ["steps.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/client/cut:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//shard/machine",
    ],
)

# Views of the store for backups, the recorder and verify. Pure.
cc_library(
    name = "backup",
    srcs = glob(
        ["*.c"],
        exclude = ["steps.c"],
    ) + ["backups_int.h"],
    hdrs = [
        "backups.h",
        "reports.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/status:__pkg__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        ":steps",
        "//shard/machine",
        "//shard/node/core",
        "//shard/snapshot",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
