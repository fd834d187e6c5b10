load("@rules_cc//cc:defs.bzl", "cc_library")

# torc-setup uses it too.
cc_library(
    name = "process",
    srcs = ["process.c"],
    hdrs = ["process.h"],
    visibility = ["//admin/setup:__pkg__"],
    deps = ["//base"],
)

# The commands `torc-admin dev ...`, and the supervisor of their processes.
cc_library(
    name = "devcluster",
    srcs = glob(
        ["*.c"],
        exclude = ["process.c"],
    ),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":process",
        "//access",
        "//acl",
        "//admin/access:admission",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/init",
        "//admin/nodes",
        "//admin/settings",
        "//base",
        "//base:cgroup",
        "//base:hiredis",
        "//base:jansson",
        "//devcluster/data",
        "//ring",
        "//tls:issue",
        "//tls:probe",
    ],
)
