load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "//tests/...",
    ],
)

# Two-phase and three-phase commit between groups: locks, what a group knows about attempts, and what the
# leaders of the coordinating and of the participating groups do. Pure.
cc_library(
    name = "txn",
    srcs = [
        "coordinator.c",
        "coordinator_int.h",
        "coordinator_query.c",
        "entry.c",
        "locks.c",
        "participant.c",
        "three_phase.c",
        "voter.c",
    ],
    hdrs = [
        "attempt.h",
        "coordinator.h",
        "entry.h",
        "locks.h",
        "message.h",
        "participant.h",
        "three_phase.h",
        "view.h",
        "voter.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//lib/base"],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
