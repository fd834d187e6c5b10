load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `torc-admin dev ...`, and the supervisor of their processes.
cc_library(
    name = "devcluster",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/change/grow",
        "//admin/change/nodes",
        "//admin/change/rebalance",
        "//admin/cli",
        "//admin/client",
        "//admin/configure/access:admission",
        "//admin/configure/settings",
        "//admin/devcluster/data",
        "//admin/inspect/status",
        "//admin/install/cluster",
        "//admin/install/init",
        "//admin/install/process",
        "//lib/access",
        "//lib/base",
        "//lib/base:cgroup",
        "//lib/base:jansson",
        "//lib/base:system",
        "//ring",
        "//ring/cluster:map",
        "//router/acl",
        "//router/tls:issue",
        "//router/tls:probe",
    ],
)
