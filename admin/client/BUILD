load("@rules_cc//cc:defs.bzl", "cc_library")

# The rules for leaders, and the search for one. It does no I/O, so the simulator links it too.
cc_library(
    name = "leader",
    srcs = ["leader.c"],
    hdrs = ["leader.h"],
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
        "//ring/cluster:map",
    ],
)

# Finds a cluster, and asks its nodes.
cc_library(
    name = "client",
    srcs = glob(
        ["*.c"],
        exclude = ["leader.c"],
    ),
    hdrs = glob(
        ["*.h"],
        exclude = ["leader.h"],
    ),
    visibility = [
        "//admin:__subpackages__",
        "//benchmarks/cuts:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":leader",
        "//admin/cli",
        "//lib/base",
        "//lib/base:descriptors",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/base:whole_file",
        "//lib/monitor",
        "//lib/monitor:clients",
        "//lib/net:address",
        "//lib/net:call",
        "//lib/net:key",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//lib/wire:routers",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/cluster:usage",
        "//ring/plan/nodes",
    ],
)
