load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# EXEC, scripts, and commands on several keys. Pure.
cc_library(
    name = "transaction",
    srcs = glob(["*.c"]) + [
        "batch.h",
        "catalog.h",
        "collections.h",
        "commit.h",
        "eval.h",
        "events.h",
        "execute.h",
        "functions.h",
        "libraries.h",
        "pages.h",
        "pages_ahead.h",
        "pool.h",
        "read_ahead.h",
        "scripts.h",
        "slices.h",
        "staging.h",
        "statements.h",
        "timers.h",
        "transaction.h",
        "transaction_int.h",
        "waiters.h",
        "withdrawal.h",
        "workspace.h",
    ],
    hdrs = [
        "multi.h",
        "scheduler.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["events.def"],
    visibility = [
        "//router/dispatch:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//collection",
        "//rdb",
        "//ring",
        "//router/cache",
        "//router/command",
        "//router/connection",
        "//router/courier",
        "//router/resp",
        "//router/script",
        "//router/script:fiber",
        "//value",
        "//wire:op",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
