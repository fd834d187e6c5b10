load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `txn list` and `txn show`.
cc_library(
    name = "txn",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//admin/services/console:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:jansson",
    ],
)
