load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The name under which nodes store the empty key. Pure.
cc_library(
    name = "empty_key",
    srcs = ["empty_key.c"],
    hdrs = ["empty_key.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//admin/redis:__pkg__"],
    deps = ["//base"],
)

# The rows of commands, and all that carries them out but transactions. Pure.
cc_library(
    name = "command",
    srcs = glob(
        [
            "*.c",
            "*/*.c",
        ],
        exclude = ["empty_key.c"],
    ),
    hdrs = glob(
        [
            "*.h",
            "*/*.h",
        ],
        exclude = ["empty_key.h"],
    ),
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["commands.def"],
    visibility = [
        "//router/dispatch:__pkg__",
        "//router/transaction:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":empty_key",
        "//access",
        "//acl",
        "//base",
        "//collection",
        "//monitor",
        "//rdb",
        "//ring",
        "//router/connection",
        "//router/courier",
        "//router/resp",
        "//router/script",
        "//wire:op",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["**/*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
