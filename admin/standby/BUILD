load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//tests:__subpackages__"])

# The position of a shard, and the requests that bring items to the shards. Pure.
cc_library(
    name = "feeder",
    srcs = [
        "feeder.c",
        "position.c",
    ],
    hdrs = [
        "feeder.h",
        "position.h",
    ],
    copts = TORC_CORE_COPTS,
    deps = [
        "//base",
        "//cluster:map",
        "//shard/machine/format",
        "//wire:body",
        "//wire:envelope",
    ],
)

# Takes a standby from point to point. It does no I/O of its own, so tests run it against simulated nodes.
cc_library(
    name = "loader",
    srcs = [
        "changes.c",
        "images.c",
        "loader.c",
        "loader_int.h",
        "spool.c",
        "step.c",
    ],
    hdrs = [
        "loader.h",
        "spool.h",
    ],
    deps = [
        ":feeder",
        "//admin/history/read",
        "//admin/objects",
        "//base",
        "//cluster",
        "//ring",
        "//shard/machine/format",
    ],
)

# The commands `standby ...`.
cc_library(
    name = "standby",
    srcs = [
        "follow.c",
        "pause.c",
        "promote.c",
        "site.c",
        "site.h",
        "switch.c",
        "verify.c",
    ],
    hdrs = ["commands.h"],
    visibility = ["//admin_main:__pkg__"],
    deps = [
        ":loader",
        "//admin/backup",
        "//admin/cli",
        "//admin/client",
        "//admin/cut",
        "//admin/history/extract",
        "//admin/history/record:commands",
        "//admin/history/time",
        "//admin/objects:open",
        "//admin/settings",
        "//base",
        "//base:jansson",
        "//cluster",
        "//ring",
        "//shard/machine/format",
    ],
)
