load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The planners that give replicas and leaders to nodes. Pure.
cc_library(
    name = "nodes",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = ["//ring:users"],
    deps = [
        "//lib/base",
        "//ring/cluster",
    ],
)
