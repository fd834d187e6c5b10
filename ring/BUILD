load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//balancer/...",
        "//benchmarks/...",
        "//cluster/...",
        "//devcluster/...",
        "//router/...",
        "//shard/...",
        "//tests/...",
    ],
)

# Pure: tokens, the ring's snapshots, the planners and their checkers.
cc_library(
    name = "ring",
    srcs = [
        "balancer.c",
        "balancer_board.c",
        "balancer_check.c",
        "balancer_cut.c",
        "balancer_fill.c",
        "balancer_int.h",
        "balancer_isolate.c",
        "balancer_shed.c",
        "balancer_trim.c",
        "checker.c",
        "planner.c",
        "ring.c",
        "token.c",
        "usage.c",
    ],
    hdrs = [
        "balancer.h",
        "balancer_check.h",
        "checker.h",
        "planner.h",
        "ring.h",
        "token.h",
        "usage.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//base"],
)
