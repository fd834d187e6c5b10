load("@rules_cc//cc:defs.bzl", "cc_library")

# Applies the settings that the cluster stores to a node or a router.
cc_library(
    name = "follower",
    srcs = ["follower.c"],
    hdrs = ["follower.h"],
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/wire:proto",
        "//ring/cluster:map",
    ],
)
