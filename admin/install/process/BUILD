load("@rules_cc//cc:defs.bzl", "cc_library")

# Starts processes, and finds them again by their pids.
cc_library(
    name = "process",
    srcs = ["process.c"],
    hdrs = ["process.h"],
    visibility = [
        "//admin/devcluster:__pkg__",
        "//admin/install/setup:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli:text",
        "//lib/base",
        "//lib/base:whole_file",
    ],
)
