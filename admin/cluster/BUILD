load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands that make the files of a cluster with keys.
cc_library(
    name = "cluster",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/rotate:__pkg__",
        "//admin/setup:__pkg__",
        "//admin_main:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:log",
        "//base:text",
        "//base:whole_file",
        "//cluster",
        "//net:address",
        "//net:key",
        "//tls",
        "//tls:issue",
    ],
)
