load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands that make the files of a cluster with keys.
cc_library(
    name = "cluster",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/devcluster:__pkg__",
        "//admin/install/rotate:__pkg__",
        "//admin/install/setup:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/trust",
        "//lib/access",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:text",
        "//lib/base:whole_file",
        "//lib/net:address",
        "//lib/net:key",
        "//ring/cluster",
        "//router/tls",
        "//router/tls:issue",
    ],
)
