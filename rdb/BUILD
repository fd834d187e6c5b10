load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Values in the format of Redis's RDB files. Pure.
cc_library(
    name = "rdb",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//router/command:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//collection",
        "@liblzf//:lzf",
    ],
)
