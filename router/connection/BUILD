load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Clients' connections, and their commands that wait for answers. Knows no command. Pure.
cc_library(
    name = "connection",
    srcs = glob(["*.c"]),
    hdrs = [
        "backlog.h",
        "call.h",
        "connection.h",
        "subscriptions.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//router/command:__pkg__",
        "//router:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//router/courier",
        "//router/resp",
        "//router:contract",
        "//wire:op",
    ],
)
