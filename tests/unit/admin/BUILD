load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [":__subpackages__"])

# A cluster of one node for commands about the ring.
cc_library(
    name = "mock",
    testonly = True,
    srcs = ["mock.c"],
    hdrs = [
        "decided.h",
        "mock.h",
    ],
    deps = [
        "//admin/install/init",
        "//lib/base",
        "//lib/base:criterion",
        "//lib/base:uv",
        "//lib/net",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//ring/cluster:map",
        "//shard/move:pace",
    ],
)

cc_library(
    name = "blank",
    testonly = True,
    hdrs = ["blank.h"],
    deps = ["//admin/client"],
)

# The answers of three nodes, for tests that judge or print a status.
cc_library(
    name = "three_nodes",
    testonly = True,
    hdrs = ["three_nodes.h"],
    deps = [
        ":blank",
        "//admin/client",
    ],
)

cc_library(
    name = "sent",
    testonly = True,
    hdrs = ["sent.h"],
    deps = [
        "//admin/client",
        "//tests/lib:simple_map",
    ],
)

# The status of a cluster of machines in zones, with routers.
cc_library(
    name = "site",
    testonly = True,
    srcs = ["site.c"],
    hdrs = ["site.h"],
    deps = [
        ":blank",
        "//admin/client",
    ],
)
