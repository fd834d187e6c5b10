load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# The interface between the log and a disk. No code.
cc_library(
    name = "device",
    hdrs = ["device.h"],
    visibility = ["//shard/store:users"],
    deps = ["//lib/base"],
)

cc_library(
    name = "superblock",
    srcs = ["superblock.c"],
    hdrs = ["superblock.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = [
        ":device",
        "//lib/base",
    ],
)

cc_library(
    name = "record",
    srcs = ["record.c"],
    hdrs = ["record.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = ["//lib/base"],
)

# Tests build these files with a check left out or a bug planted, and must notice it.
exports_files(
    [
        "block.c",
        "log_recover.c",
        "superblock.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The stamp of a block, without its implementation. The crash test links the log with another implementation,
# which checks nothing, to show that the test notices missing checks.
cc_library(
    name = "block_stamp",
    hdrs = ["block.h"],
    visibility = ["//tests:__subpackages__"],
)

cc_library(
    name = "block",
    srcs = ["block.c"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":block_stamp",
        "//lib/base",
    ],
)

cc_library(
    name = "log_index",
    srcs = ["log_index.c"],
    hdrs = ["log_index.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":record",
        "//lib/base",
    ],
)

# Declarations that the source files of the log share.
cc_library(
    name = "log_int",
    hdrs = [
        "log.h",
        "log_int.h",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":block_stamp",
        ":device",
        ":log_index",
        ":record",
        ":superblock",
        "//lib/base",
    ],
)

# The log without block.c.
cc_library(
    name = "log_unstamped",
    srcs = [
        "log.c",
        "log_batch.c",
        "log_recover.c",
        "log_recycle.c",
    ],
    hdrs = ["log.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":block_stamp",
        ":device",
        ":log_index",
        ":log_int",
        ":record",
        ":superblock",
        "//lib/base",
    ],
)

cc_library(
    name = "log",
    visibility = ["//shard/store:users"],
    # In link order: the log uses block.c.
    deps = [
        ":log_unstamped",
        ":block",
    ],
)
