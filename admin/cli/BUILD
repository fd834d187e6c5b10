load("@rules_cc//cc:defs.bzl", "cc_library")

# Texts as values, failures, and arrays. It does no I/O, so the simulator links it too.
cc_library(
    name = "text",
    srcs = [
        "command.c",
        "error.c",
        "text.c",
    ],
    hdrs = [
        "array.h",
        "command.h",
        "error.h",
        "text.h",
    ],
    visibility = ["//admin:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/wire:troubles",
    ],
)

cc_library(
    name = "directory",
    hdrs = ["directory.h"],
    visibility = ["//admin:__subpackages__"],
    deps = [":text"],
)

# The command line, questions to the operator, messages and JSON.
cc_library(
    name = "cli",
    srcs = glob(
        ["*.c"],
        exclude = [
            "command.c",
            "error.c",
            "text.c",
        ],
    ),
    hdrs = glob(
        ["*.h"],
        exclude = [
            "array.h",
            "command.h",
            "directory.h",
            "error.h",
            "text.h",
        ],
    ),
    textual_hdrs = ["notes.def"],
    visibility = [
        "//admin:__subpackages__",
        "//benchmarks/cuts:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":directory",
        ":text",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:program",
        "//lib/base:system",
        "//ring/cluster",
        "//ring/cluster:map",
    ],
)
