load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `largest`.
cc_library(
    name = "largest",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:jansson",
        "//ring/cluster:map",
    ],
)
