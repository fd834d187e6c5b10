load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The router's cache, the caches of its clients, and the reports that keep both right. Knows no command. Pure.
cc_library(
    name = "cache",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//router/command:__pkg__",
        "//router/dispatch:__pkg__",
        "//router/transaction:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/wire:op",
        "//ring",
        "//router/connection",
        "//router/courier",
        "//router/resp",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
