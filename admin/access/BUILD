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

# The first keys and the password of a cluster.
cc_library(
    name = "admission",
    srcs = ["admission.c"],
    hdrs = ["admission.h"],
    visibility = [
        "//admin/backup:__pkg__",
        "//admin/init:__pkg__",
        "//admin/rotate:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":record",
        "//access",
        "//acl",
        "//admin/cli",
        "//base:text",
        "//net:key",
    ],
)

# `access add`, `access revoke` and `access list`.
cc_library(
    name = "access",
    srcs = [
        "harm.c",
        "keys.c",
        "list.c",
    ],
    hdrs = [
        "commands.h",
        "harm.h",
    ],
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":record",
        "//access",
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:jansson",
        "//net:key",
    ],
)
