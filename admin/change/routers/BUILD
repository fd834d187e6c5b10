load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `router forget`.
cc_library(
    name = "routers",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/change/grow:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/wire:envelope",
    ],
)
