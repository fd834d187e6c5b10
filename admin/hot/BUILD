load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `hot`.
cc_library(
    name = "hot",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/console:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:jansson",
        "//cluster:map",
        "//wire:proto",
    ],
)
