load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# A client that runs the server's loop while it waits.
cc_library(
    name = "client",
    testonly = True,
    srcs = ["client.c"],
    hdrs = ["client.h"],
    visibility = ["//tests/unit/lib/monitor:__pkg__"],
    deps = [
        "//lib/base:criterion",
        "//lib/base:uv",
    ],
)

torc_unit_test(
    name = "server_test",
    deps = [
        ":client",
        "//lib/http",
    ],
)
