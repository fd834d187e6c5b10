load("@rules_cc//cc:defs.bzl", "cc_library")

# Times as operators type and read them.
cc_library(
    name = "time",
    srcs = ["times.c"],
    hdrs = ["times.h"],
    visibility = [
        "//admin:__subpackages__",
        "//admin/devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli:text",
        "//lib/base",
    ],
)
