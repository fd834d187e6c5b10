load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    ["codec.c"],
    visibility = ["//tests:__subpackages__"],
)

# The cluster map, its rules and its encoding. Programs that use libtorc carry this, so it needs little. Pure.
cc_library(
    name = "map",
    srcs = [
        "addresses.c",
        "balancing.c",
        "balancing_codec.c",
        "codec.c",
        "config.c",
        "config_codec.c",
        "map.c",
        "order.c",
        "order_codec.c",
        "quotas.c",
    ],
    hdrs = [
        "addresses.h",
        "balancing.h",
        "balancing_codec.h",
        "codec.h",
        "config.h",
        "config_codec.h",
        "map.h",
        "order.h",
        "order_codec.h",
        "quotas.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        "//lib/base",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//lib/wire:troubles",
        "//paxos:interface",
    ],
)

# The map, and what each change does to it. Pure.
cc_library(
    name = "cluster",
    srcs = [
        "balancing_change.c",
        "change.c",
        "decision.c",
        "nodes.c",
        "order_change.c",
        "recovery.c",
        "settings.c",
        "spread.c",
    ],
    hdrs = [
        "balancing_change.h",
        "change.h",
        "decision.h",
        "nodes.h",
        "order_change.h",
        "recovery.h",
        "settings.h",
        "spread.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        ":map",
        "//lib/access",
        "//lib/base",
        "//lib/wire:proto",
        "//lib/wire:troubles",
    ],
)

# Reads what leaders tell about the bytes and the load of vnodes. Pure.
cc_library(
    name = "usage",
    srcs = ["usage.c"],
    hdrs = ["usage.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        "//lib/wire:proto",
        "//ring",
    ],
)
