load("@rules_cc//cc:defs.bzl", "cc_library")

# The state of shards, and `shard list`.
cc_library(
    name = "shards",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/change/grow:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base",
        "//ring/cluster",
    ],
)
