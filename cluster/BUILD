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
    ],
    hdrs = [
        "addresses.h",
        "balancing.h",
        "balancing_codec.h",
        "codec.h",
        "config.h",
        "config_codec.h",
        "map.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        "//base",
        "//paxos:interface",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)

# The map, and what each change does to it. Pure.
cc_library(
    name = "cluster",
    srcs = [
        "balance.c",
        "balancing_change.c",
        "change.c",
        "decision.c",
        "disks.c",
        "equalize.c",
        "facts.c",
        "leader_plan.c",
        "leaders.c",
        "nodes.c",
        "recovery.c",
        "repair.c",
        "replica_plan.c",
        "room.c",
        "settings.c",
        "shares.c",
        "shortfall.c",
        "spread.c",
    ],
    hdrs = [
        "balance.h",
        "balancing_change.h",
        "change.h",
        "decision.h",
        "disks.h",
        "equalize.h",
        "facts.h",
        "leader_plan.h",
        "leaders.h",
        "nodes.h",
        "recovery.h",
        "repair.h",
        "replica_plan.h",
        "room.h",
        "settings.h",
        "shares.h",
        "shortfall.h",
        "spread.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        ":map",
        "//access",
        "//base",
        "//wire:proto",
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
        "//ring",
        "//wire:proto",
    ],
)
