load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that change the limits of sizes and the loading mark.
cc_library(
    name = "settings",
    srcs = glob(["*.c"]),
    hdrs = ["commands.h"],
    visibility = ["//admin:users"],
    deps = [
        "//admin:cluster",
        "//admin:json",
        "//admin:map",
        "//admin:options",
        "//admin/nodes",
        "//base:jansson",
        "//cluster:map",
        "//wire:proto",
    ],
)
