load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The list of all settings of torc-shard, and the split of its memory. Pure, so the cores and the driver
# can all use it.
cc_library(
    name = "settings",
    srcs = ["memory.c"],
    hdrs = [
        "list.h",
        "memory.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard:server",
        "//tests/unit/shard:__pkg__",
    ],
    deps = ["//lib/base"],
)
