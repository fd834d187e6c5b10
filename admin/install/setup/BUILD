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
        "//admin/inspect/stop",
        "//admin/install/cluster",
        "//admin/install/init",
        "//admin/install/process",
        "//lib/base",
        "//lib/base:cgroup",
        "//lib/base:cpus",
        "//lib/base:settings",
        "//lib/net:address",
        "//lib/net:key",
        "//lib/net:tcp",
        "//ring/cluster:map",
        "//router/tls",
        "//router/tls:facts",
        "//shard/store/driver:directory",
    ],
)
