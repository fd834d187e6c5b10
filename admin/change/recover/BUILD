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
    visibility = ["//tests:__subpackages__"],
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

# The command `recover`.
cc_library(
    name = "recover",
    srcs = [
        "drive.c",
        "print.c",
        "recover.c",
    ],
    hdrs = [
        "commands.h",
        "drive.h",
        "print.h",
    ],
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":run",
        "//admin/cli",
        "//admin/client",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/wire:body",
    ],
)
