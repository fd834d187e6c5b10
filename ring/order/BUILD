load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Pure: plans an order to grow, shrink or replace, and finds its next step.
cc_library(
    name = "order",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = ["//ring:users"],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
        "//lib/wire:troubles",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/cluster:usage",
        "//ring/plan/nodes",
        "//ring/plan/vnodes",
    ],
)
