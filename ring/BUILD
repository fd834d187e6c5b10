load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//admin/devcluster/...",
        "//benchmarks/...",
        "//ring/balancer/...",
        "//ring/cluster/...",
        "//ring/order/...",
        "//ring/plan/...",
        "//router/...",
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)

# Pure: tokens, the ring's snapshots, and the usage of vnodes.
cc_library(
    name = "ring",
    srcs = [
        "ring.c",
        "token.c",
        "usage.c",
    ],
    hdrs = [
        "ring.h",
        "token.h",
        "usage.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//lib/base"],
)
