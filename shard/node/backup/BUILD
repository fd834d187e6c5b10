load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Views of the store for backup and verify. Pure.
cc_library(
    name = "backup",
    srcs = glob(["*.c"]) + ["backups_int.h"],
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
