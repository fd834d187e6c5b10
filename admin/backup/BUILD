load("@rules_cc//cc:defs.bzl", "cc_library")

# The files of a backup.
cc_library(
    name = "archive",
    srcs = ["archive.c"],
    hdrs = ["archive.h"],
    visibility = ["//admin:users"],
    deps = [
        "//admin:options",
        "//base",
        "//base:jansson",
    ],
)

# The commands `backup` and `restore`.
cc_library(
    name = "backup",
    srcs = glob(
        ["*.c"],
        exclude = ["archive.c"],
    ),
    hdrs = glob(
        ["*.h"],
        exclude = ["archive.h"],
    ),
    visibility = ["//admin:users"],
    deps = [
        ":archive",
        "//admin:cluster",
        "//admin:json",
        "//admin:options",
        "//admin/nodes",
        "//admin/settings",
        "//base",
        "//base:jansson",
        "//ring",
        "//router:torc_h",
        "//router/libtorc/driver:torc",
        "//shard/machine",
        "//wire:proto",
    ],
)
