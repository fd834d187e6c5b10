load("@rules_cc//cc:defs.bzl", "cc_library")

# /metrics, /healthz and /readyz of a node or router.
cc_library(
    name = "driver",
    srcs = ["endpoint.c"],
    hdrs = ["endpoint.h"],
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/http",
        "//lib/monitor",
        "//lib/net",
        "//lib/net:address",
    ],
)

# Logs when a node or router paces its clients.
cc_library(
    name = "pacing_log",
    srcs = ["pacing_log.c"],
    hdrs = ["pacing_log.h"],
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base:cpus",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:whole_file",
        "//lib/monitor",
    ],
)
