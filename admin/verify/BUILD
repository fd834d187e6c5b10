load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `verify`.
cc_library(
    name = "verify",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/nodes:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/status",
        "//base",
        "//base:jansson",
        "//ring",
    ],
)
