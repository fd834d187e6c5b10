load("@rules_cc//cc:defs.bzl", "cc_library")

# Reads and changes the access record of a cluster.
cc_library(
    name = "record",
    srcs = ["record.c"],
    hdrs = ["record.h"],
    visibility = [
        "//admin:__subpackages__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//admin/cli",
        "//admin/client",
        "//cluster:map",
    ],
)
