load("@rules_cc//cc:defs.bzl", "cc_library")

# The first keys and the password of a cluster.
cc_library(
    name = "admission",
    srcs = ["admission.c"],
    hdrs = ["admission.h"],
    visibility = [
        "//admin/data/backup:__pkg__",
        "//admin/devcluster:__pkg__",
        "//admin/install/init:__pkg__",
        "//admin/install/rotate:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/access",
        "//lib/base:text",
        "//lib/net:key",
        "//router/acl",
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
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/net:key",
    ],
)
