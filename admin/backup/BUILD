load("@rules_cc//cc:defs.bzl", "cc_library")

cc_library(
    name = "backup",
    hdrs = ["commands.h"],
    visibility = ["//admin:users"],
)
