load("@rules_cc//cc:defs.bzl", "cc_library")

# Compares what the processes say about their settings with what the cluster stores.
cc_library(
    name = "survey",
    srcs = [
        "processes.c",
        "survey.c",
    ],
    hdrs = [
        "processes.h",
        "survey.h",
    ],
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:jansson",
        "//ring/cluster:map",
    ],
)

# The commands `config get`, `config set` and `config unset`.
cc_library(
    name = "config",
    srcs = [
        "catalog.c",
        "change.c",
        "get.c",
        "plan.c",
        "risk.c",
    ],
    hdrs = [
        "catalog.h",
        "commands.h",
        "plan.h",
        "risk.h",
    ],
    visibility = [
        "//admin/configure/settings:__pkg__",
        "//admin/data/backup:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":survey",
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:program",
        "//lib/base:settings",
        "//ring/cluster:map",
        "//router/driver:config",
        "//shard/driver:config",
    ],
)
