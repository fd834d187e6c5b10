load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

# The library's thread: a loop with sockets around the client core.
cc_library(
    name = "io",
    srcs = ["io.c"],
    hdrs = ["io.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:uv",
        "//net",
        "//net:key",
        "//router/courier",
        "//router/libtorc:client",
        "//wire:envelope",
        "//wire:op",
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
        "//admin/backup:__pkg__",
        "//admin/follow:__pkg__",
        "//benchmarks:__subpackages__",
        "//devcluster/data:__pkg__",
        "//router/libtorc:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":io",
        "//base",
        "//base:thread",
        "//net:key",
        "//router/courier",
        "//router/libtorc:client",
        "//router:torc_h",
        "//wire:op",
    ],
)

# All functions of router/torc.h.
cc_library(
    name = "commands",
    srcs = ["commands.c"],
    visibility = [
        "//admin/follow:__pkg__",
        "//router/libtorc:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":io",
        ":torc",
        "//base",
        "//router/libtorc:client",
        "//router/libtorc:commands",
        "//router:torc_h",
    ],
)
