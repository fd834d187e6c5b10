load("@rules_cc//cc:defs.bzl", "cc_library")

# The list of all settings of torc-shard. It has no code, so the cores and the driver can all use it.
cc_library(
    name = "settings",
    hdrs = ["list.h"],
    visibility = ["//shard:__subpackages__"],
    deps = ["//base"],
)
