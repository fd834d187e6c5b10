load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `backup` and `restore`.
cc_library(
    name = "backup",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = ["//admin:users"],
    deps = [
        "//admin:cluster",
        "//admin:json",
        "//admin:options",
        "//admin/nodes",
        "//base",
        "//base:jansson",
        "//ring",
        "//router:torc_h",
        "//router/libtorc/driver:torc",
        "//shard/machine",
        "//wire:proto",
    ],
)
