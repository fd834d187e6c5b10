load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The rows of commands, and all that carries them out but transactions. Pure.
cc_library(
    name = "command",
    srcs = glob([
        "*.c",
        "*/*.c",
    ]),
    hdrs = glob([
        "*.h",
        "*/*.h",
    ]),
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["commands.def"],
    visibility = [
        "//router/dispatch:__pkg__",
        "//router/transaction:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/collection",
        "//lib/monitor",
        "//lib/value",
        "//lib/wire:op",
        "//lib/wire:replies",
        "//lib/wire:routers",
        "//lib/wire:topics",
        "//lib/wire:troubles",
        "//ring",
        "//router/acl",
        "//router/cache",
        "//router/connection",
        "//router/courier",
        "//router/rdb",
        "//router/resp",
        "//router/script",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["**/*.c"]),
    visibility = ["//router/connection:__pkg__"],
)

# tests/cost checks that it measures each command.
exports_files(
    ["commands.def"],
    visibility = ["//tests/cost:__pkg__"],
)
