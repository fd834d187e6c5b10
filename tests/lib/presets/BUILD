load("@rules_cc//cc:defs.bzl", "cc_library")

cc_library(
    name = "presets",
    testonly = True,
    srcs = ["presets.c"],
    hdrs = ["presets.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//admin/install/init",
        "//lib/base",
        "//lib/base:settings",
        "//router",
        "//router/driver:config",
        "//shard/driver:config",
        "//shard/node",
    ],
)
