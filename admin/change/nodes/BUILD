load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show and change nodes, replicas and leaders.
cc_library(
    name = "nodes",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/change/grow:__pkg__",
        "//admin/devcluster:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//admin/inspect/verify",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/order",
        "//ring/plan/nodes",
    ],
)
