load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The turns of a router, its table of commands, and the choice of what carries a command out. Pure.
#
# Connections and commands do not know it: they have pointers to the dispatcher and to the table.
cc_library(
    name = "dispatch",
    srcs = glob(["*.c"]) + ["dispatch_int.h"],
    hdrs = [
        "commands.h",
        "dispatch.h",
        "embedded.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/services/follow:__pkg__",
        "//router:__pkg__",
        "//router/libtorc:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/monitor",
        "//lib/monitor:clients",
        "//lib/monitor:failures",
        "//lib/wire:envelope",
        "//lib/wire:replies",
        "//ring",
        "//router:contract",
        "//router/cache",
        "//router/command",
        "//router/connection",
        "//router/courier",
        "//router/script",
        "//router/transaction",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
