load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `verify`.
cc_library(
    name = "verify",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/change/nodes:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//ring",
    ],
)
