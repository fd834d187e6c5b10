load("@rules_cc//cc:defs.bzl", "cc_library")

# Answers GET requests in a libuv loop. libtorc must not use it: its users would need libmicrohttpd.
cc_library(
    name = "http",
    srcs = ["server.c"],
    hdrs = ["server.h"],
    linkopts = ["-lmicrohttpd"],
    visibility = [
        "//admin:__subpackages__",
        "//lib/monitor/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/net:tcp",
    ],
)
