load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `format` and `init`.
cc_library(
    name = "init",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/devcluster:__pkg__",
        "//admin/install/kubernetes:__pkg__",
        "//admin/install/setup:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/access:admission",
        "//lib/base",
        "//lib/base:system",
        "//lib/net:address",
        "//lib/wire:envelope",
        "//ring",
        "//ring/cluster",
        "//ring/plan/vnodes",
        "//router/acl",
        "//shard/store/driver:note",
    ],
)
