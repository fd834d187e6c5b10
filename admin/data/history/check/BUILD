load("@rules_cc//cc:defs.bzl", "cc_library")

# Reads a whole archive, and finds what is wrong with it.
cc_library(
    name = "check",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/data/history/commands:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/data/history/read",
        "//admin/data/points",
        "//admin/data/redis",
        "//lib/base",
        "//lib/collection",
    ],
)
