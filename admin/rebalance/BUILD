load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show, plan and order the moves of vnodes.
cc_library(
    name = "rebalance",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/balance:__pkg__",
        "//admin/console:__pkg__",
        "//admin/grow:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//balancer",
        "//base",
        "//base:jansson",
        "//base:log",
        "//cluster",
        "//cluster:map",
        "//move:pace",
        "//ring",
        "//wire:proto",
    ],
)
