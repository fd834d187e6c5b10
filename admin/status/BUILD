load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `status`, `key` and `ring show`, and the health of a cluster.
cc_library(
    name = "status",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    textual_hdrs = ["problems.def"],
    visibility = [
        "//admin/balance:__pkg__",
        "//admin/console:__pkg__",
        "//admin/nodes:__pkg__",
        "//admin/report:__pkg__",
        "//admin/verify:__pkg__",
        "//admin_main:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//acl",
        "//admin/cli",
        "//admin/client",
        "//admin/config:survey",
        "//balancer",
        "//base",
        "//base:jansson",
        "//base:log",
        "//cluster",
        "//cluster:map",
        "//net:address",
        "//net:key",
        "//ring",
        "//wire:op",
        "//wire:proto",
        "//wire:status_counters",
    ],
)
