load("@rules_cc//cc:defs.bzl", "cc_library")

# The list of all settings of torc-router. It has no code, so the cores and the driver can all use it.
cc_library(
    name = "settings",
    hdrs = ["list.h"],
    visibility = ["//router:__subpackages__"],
    deps = ["//lib/base"],
)

# A test compares the reported version of Redis with the commands of the real server.
exports_files(
    ["list.h"],
    visibility = ["//tests/cluster/router/servers:__pkg__"],
)
