load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands that give the cluster an order, and the engine behind them.
cc_library(
    name = "grow",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/devcluster:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/change/nodes",
        "//admin/change/rebalance",
        "//admin/change/routers",
        "//admin/change/shards",
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/net:address",
        "//lib/net:key",
        "//ring",
        "//ring/cluster",
        "//ring/order",
        "//ring/plan/nodes",
    ],
)
