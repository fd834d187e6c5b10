load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `rehearse`.
cc_library(
    name = "rehearse",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:jansson",
        "//cluster",
        "//cluster:map",
    ],
)
