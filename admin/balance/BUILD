load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `balance`, which shows and sets automatic balancing.
cc_library(
    name = "balance",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/rebalance",
        "//admin/status",
        "//balancer",
        "//base:jansson",
        "//base:settings",
        "//cluster",
        "//cluster:map",
    ],
)
