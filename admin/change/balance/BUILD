load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `balance`, which shows and sets automatic balancing.
cc_library(
    name = "balance",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/change/rebalance",
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base:jansson",
        "//lib/base:settings",
        "//ring/balancer",
        "//ring/cluster",
        "//ring/cluster:map",
    ],
)
