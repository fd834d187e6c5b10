load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `txn list` and `txn show`.
cc_library(
    name = "txn",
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
        "//wire:proto",
    ],
)
