load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# The simulator's implementation, in memory. Pure.
cc_library(
    name = "sim_kv",
    srcs = ["sim_kv.c"],
    hdrs = ["sim_kv.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//shard/store/state:kv",
        "//shard/store/state:kv_int",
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
        "//lib/base",
        "//shard/store/log:device",
    ],
)
