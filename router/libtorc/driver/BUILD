load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

# The library's thread: a loop with sockets around the client core.
cc_library(
    name = "io",
    srcs = ["io.c"],
    hdrs = ["io.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/net",
        "//lib/net:key",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//router/courier",
        "//router/libtorc:client",
    ],
)

# The functions of router/torc.h, without commands. So the tools that use them link no router.
cc_library(
    name = "torc",
    srcs = [
        "handle.c",
        "scan.c",
        "single.c",
        "transact.c",
    ],
    hdrs = [
        "all_databases.h",
        "handle.h",
    ],
    linkopts = ["-lpthread"],
    visibility = [
        "//admin/data/backup:__pkg__",
        "//admin/devcluster/data:__pkg__",
        "//admin/services/follow:__pkg__",
        "//benchmarks:__subpackages__",
        "//router/libtorc:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":io",
        "//lib/base",
        "//lib/base:thread",
        "//lib/net:address",
        "//lib/net:key",
        "//lib/wire:op",
        "//router:torc_h",
        "//router/courier",
        "//router/libtorc:client",
    ],
)

# All functions of router/torc.h.
cc_library(
    name = "commands",
    srcs = ["commands.c"],
    visibility = [
        "//admin/data/redis:__pkg__",
        "//admin/services/follow:__pkg__",
        "//router/libtorc:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":io",
        ":torc",
        "//lib/base",
        "//router:torc_h",
        "//router/libtorc:client",
        "//router/libtorc:commands",
    ],
)
