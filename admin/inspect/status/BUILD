load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `status`, `key` and `ring show`, and the health of a cluster.
cc_library(
    name = "status",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    textual_hdrs = ["problems.def"],
    visibility = [
        "//admin/change/balance:__pkg__",
        "//admin/change/nodes:__pkg__",
        "//admin/devcluster:__pkg__",
        "//admin/inspect/report:__pkg__",
        "//admin/inspect/verify:__pkg__",
        "//admin/main:__pkg__",
        "//admin/services/console:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/config:survey",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/net:address",
        "//lib/net:key",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//lib/wire:status_counters",
        "//ring",
        "//ring/balancer",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/plan/nodes",
        "//router/acl",
    ],
)
