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
        "//admin/client:leader",
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//ring/cluster:map",
        "//shard/machine/format",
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
        "//admin/data/history/read",
        "//admin/data/objects",
        "//admin/data/points",
        "//lib/base",
        "//ring",
        "//ring/cluster",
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
    visibility = ["//admin/main:__pkg__"],
    deps = [
        ":loader",
        "//admin/cli",
        "//admin/client",
        "//admin/configure/settings",
        "//admin/configure/trust",
        "//admin/data/backup",
        "//admin/client/cut",
        "//admin/data/history/extract",
        "//admin/data/history/prune",
        "//admin/data/history/time",
        "//admin/data/objects:open",
        "//admin/data/points",
        "//admin/services/frame",
        "//admin/services/record:commands",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//ring",
        "//ring/cluster",
        "//shard/machine/format",
    ],
)
