load("@rules_cc//cc:defs.bzl", "cc_library")

# One run of a recovery, as a state machine without I/O. The simulator drives it too.
cc_library(
    name = "run",
    srcs = [
        "plan.c",
        "questions.c",
        "round.c",
        "run.c",
        "run_int.h",
        "survey.c",
        "verdict.c",
    ],
    hdrs = [
        "plan.h",
        "round.h",
        "run.h",
        "survey.h",
        "verdict.h",
    ],
    visibility = [
        "//admin/change/recover:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli:text",
        "//admin/client:leader",
        "//lib/access",
        "//lib/base",
        "//lib/wire:proto",
        "//ring/cluster",
        "//ring/cluster:map",
        "//shard/move",
    ],
)

# Carries the messages of a run.
cc_library(
    name = "drive",
    srcs = ["drive.c"],
    hdrs = ["drive.h"],
    visibility = [
        "//admin/change/recover:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":run",
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:system",
        "//lib/wire:body",
    ],
)
