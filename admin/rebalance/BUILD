load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show, plan and order the moves of vnodes.
cc_library(
    name = "rebalance",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/console:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:jansson",
        "//base:log",
        "//move:pace",
        "//ring",
        "//wire:proto",
    ],
)
