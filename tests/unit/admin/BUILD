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
        "//admin/init",
        "//base",
        "//base:criterion",
        "//base:uv",
        "//cluster:map",
        "//move:pace",
        "//net",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)

# The answers of three nodes, for tests that judge or print a status.
cc_library(
    name = "three_nodes",
    testonly = True,
    hdrs = ["three_nodes.h"],
    deps = ["//admin/client"],
)
