load("@rules_cc//cc:defs.bzl", "cc_library")

# The reports of nodes, the rules for leaders, and the search for one. It does no I/O, so the simulator links it too.
cc_library(
    name = "leader",
    srcs = [
        "leader.c",
        "reports.c",
        "requests.c",
    ],
    hdrs = [
        "leader.h",
        "reports.h",
        "requests.h",
    ],
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli:text",
        "//lib/base",
        "//lib/monitor",
        "//lib/monitor:clients",
        "//lib/wire:body",
        "//lib/wire:proto",
        "//lib/wire:routers",
        "//lib/wire:troubles",
        "//ring/cluster:map",
    ],
)

# Finds a cluster, and asks its nodes.
cc_library(
    name = "client",
    srcs = glob(
        ["*.c"],
        exclude = [
            "leader.c",
            "reports.c",
            "requests.c",
        ],
    ),
    hdrs = glob(
        ["*.h"],
        exclude = [
            "leader.h",
            "reports.h",
            "requests.h",
        ],
    ),
    visibility = [
        "//admin:__subpackages__",
        "//benchmarks/cuts:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":leader",
        "//admin/cli",
        "//lib/access",
        "//lib/base",
        "//lib/base:descriptors",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/base:whole_file",
        "//lib/monitor",
        "//lib/monitor:clients",
        "//lib/monitor:failures",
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
        "//ring/order",
        "//ring/plan/nodes",
    ],
)
