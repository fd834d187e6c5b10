load("@rules_cc//cc:defs.bzl", "cc_library")

# //admin:torc-setup is built beside torc-admin, so both find the servers in the same way.
exports_files(
    ["main.c"],
    visibility = ["//admin:__pkg__"],
)

# Sets up one machine, and starts and stops its processes.
cc_library(
    name = "setup",
    srcs = glob(
        ["*.c"],
        exclude = ["main.c"],
    ),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/init",
        "//admin/process",
        "//admin/stop",
        "//base",
        "//base:cgroup",
        "//base:settings",
        "//cluster:map",
        "//net:address",
        "//net:key",
        "//net:tcp",
        "//store/driver:directory",
        "//tls",
    ],
)
