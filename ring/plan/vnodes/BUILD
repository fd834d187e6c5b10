load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The planners that give vnodes to shards, and their checkers. Pure.
cc_library(
    name = "vnodes",
    srcs = glob(["*.c"]) + ["balancer_int.h"],
    hdrs = glob(
        ["*.h"],
        exclude = ["balancer_int.h"],
    ),
    copts = TORC_CORE_COPTS,
    visibility = ["//ring:users"],
    deps = [
        "//lib/base",
        "//ring",
    ],
)
