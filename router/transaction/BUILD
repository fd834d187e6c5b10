load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

INTERFACE = [
    "check.h",
    "multi.h",
    "scheduler.h",
]

# EXEC, scripts, and commands on several keys. Pure.
cc_library(
    name = "transaction",
    srcs = glob(
        [
            "*.c",
            "*.h",
            "*/*.c",
            "*/*.h",
        ],
        exclude = INTERFACE,
    ),
    hdrs = INTERFACE,
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["state/events.def"],
    visibility = [
        "//router/dispatch:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/value",
        "//lib/wire:op",
        "//lib/wire:replies",
        "//ring",
        "//router/cache",
        "//router/command",
        "//router/connection",
        "//router/courier",
        "//router/rdb",
        "//router/resp",
        "//router/script",
        "//router/script:fiber",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["**/*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
