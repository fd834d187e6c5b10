load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)

# Pure: decides when the cluster balances itself.
cc_library(
    name = "balancer",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
        "//lib/wire:troubles",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/cluster:usage",
        "//ring/plan/nodes",
        "//ring/plan/vnodes",
    ],
)
