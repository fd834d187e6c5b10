load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that show and change nodes, replicas and leaders.
cc_library(
    name = "nodes",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = ["//admin:users"],
    deps = [
        "//admin:cluster",
        "//admin:json",
        "//admin:options",
        "//admin:ring",
        "//base",
        "//base:jansson",
        "//cluster",
        "//cluster:map",
        "//wire:proto",
    ],
)
