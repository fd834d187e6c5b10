load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//benchmarks/...",
        "//shard/...",
        "//store/...",
        "//tests/...",
    ],
)

# The ordered map that holds the state: its interface and its batches. Pure.
cc_library(
    name = "kv",
    srcs = [
        "batch.c",
        "kv.c",
        "kv_int.h",
    ],
    hdrs = ["kv.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//base"],
)

# For implementations of the map only.
cc_library(
    name = "kv_int",
    hdrs = ["kv_int.h"],
    visibility = [
        "//store/driver:__pkg__",
        "//tests/unit/store:__pkg__",
    ],
    deps = [":kv"],
)

# In front of an implementation: collects small batches into a large, sorted one. Pure.
cc_library(
    name = "gather",
    srcs = [
        "gather.c",
        "kv_int.h",
    ],
    hdrs = ["gather.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":kv",
        "//base",
    ],
)

# In front of an implementation: caches rows. Pure.
cc_library(
    name = "cache",
    srcs = [
        "cache.c",
        "kv_int.h",
    ],
    hdrs = ["cache.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":kv",
        "//base",
    ],
)

# The simulator's implementation, in memory. Pure.
cc_library(
    name = "sim_kv",
    srcs = [
        "kv_int.h",
        "sim_kv.c",
    ],
    hdrs = ["sim_kv.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":kv",
        "//base",
    ],
)

# The interface between the log and a disk. No code.
cc_library(
    name = "device",
    hdrs = ["device.h"],
    visibility = [":users"],
    deps = ["//base"],
)

cc_library(
    name = "superblock",
    srcs = ["superblock.c"],
    hdrs = ["superblock.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":device",
        "//base",
    ],
)

cc_library(
    name = "record",
    srcs = ["record.c"],
    hdrs = ["record.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//base"],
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
        "//base",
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
        "//base",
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
        "//base",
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
        "//base",
    ],
)

cc_library(
    name = "log",
    visibility = [":users"],
    # In link order: the log uses block.c.
    deps = [
        ":log_unstamped",
        ":block",
    ],
)

# The simulator's disk. Pure.
cc_library(
    name = "sim_device",
    srcs = ["sim_device.c"],
    hdrs = ["sim_device.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":device",
        "//base",
    ],
)

# tests/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/models:__pkg__"],
)
