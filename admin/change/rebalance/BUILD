load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show, plan and order the moves of vnodes.
cc_library(
    name = "rebalance",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/change/balance:__pkg__",
        "//admin/change/grow:__pkg__",
        "//admin/devcluster:__pkg__",
        "//admin/main:__pkg__",
        "//admin/services/console:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/wire:proto",
        "//ring",
        "//ring/balancer",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/order",
        "//ring/plan/nodes",
        "//ring/plan/vnodes",
        "//shard/move:pace",
    ],
)
