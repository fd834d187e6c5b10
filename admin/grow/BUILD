load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `grow` and `shrink`.
cc_library(
    name = "grow",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/nodes",
        "//admin/rebalance",
        "//admin/shards",
        "//base",
        "//base:jansson",
        "//cluster",
        "//ring",
    ],
)
