load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")
load("//lib/base:counters.bzl", "torc_counters_from_files")

# All code that has a struct router may declare counters.
torc_counters_from_files(
    srcs = glob(["*.c"]) + [
        "//router/cache:sources",
        "//router/command:sources",
        "//router/dispatch:sources",
        "//router/transaction:sources",
    ],
    tag = "router_stats",
)

# Clients' connections, and their commands that wait for answers. Knows no command. Pure.
cc_library(
    name = "connection",
    srcs = glob(["*.c"]),
    hdrs = [
        "account.h",
        "backlog.h",
        "call.h",
        "connection.h",
        "counters.h",
        "errors.h",
        "order.h",
        "remote.h",
        "subscriptions.h",
        "throttle.h",
        "waits.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["router_stats.inc"],
    visibility = [
        "//router/cache:__pkg__",
        "//router/command:__pkg__",
        "//router/dispatch:__pkg__",
        "//router/transaction:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//lib/wire:topics",
        "//router:contract",
        "//router/acl",
        "//router/courier",
        "//router/resp",
    ],
)
