load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show and change nodes, replicas and leaders.
cc_library(
    name = "nodes",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/grow:__pkg__",
        "//admin_main:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/status",
        "//admin/verify",
        "//cluster",
        "//cluster:map",
        "//ring",
    ],
)
