load("@rules_cc//cc:defs.bzl", "cc_library")

cc_library(
    name = "finding",
    hdrs = ["finding.h"],
    visibility = ["//admin:__subpackages__"],
    deps = ["//admin/data/points"],
)

# Reads a whole archive, and finds what is wrong with it.
cc_library(
    name = "check",
    srcs = glob(["*.c"]),
    hdrs = glob(
        ["*.h"],
        exclude = ["finding.h"],
    ),
    visibility = [
        "//admin/data/history/commands:__pkg__",
        "//admin/services/record:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":finding",
        "//admin/cli",
        "//admin/cli:text",
        "//admin/data/history/read",
        "//admin/data/objects",
        "//admin/data/points",
        "//admin/data/redis",
        "//lib/base",
        "//lib/collection",
    ],
)
