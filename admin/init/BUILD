load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `format` and `init`.
cc_library(
    name = "init",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/setup:__pkg__",
        "//admin/setup:__pkg__",
        "//admin_main:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//acl",
        "//admin/access:admission",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//base",
        "//cluster",
        "//ring",
        "//store/driver:note",
        "//wire:envelope",
        "//wire:proto",
    ],
)
