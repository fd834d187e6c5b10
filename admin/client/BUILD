load("@rules_cc//cc:defs.bzl", "cc_library")

# Finds a cluster, and asks its nodes.
cc_library(
    name = "client",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__pkg__",
        "//admin/access:__pkg__",
        "//admin/backup:__pkg__",
        "//admin/cluster:__pkg__",
        "//admin/console:__pkg__",
        "//admin/hot:__pkg__",
        "//admin/init:__pkg__",
        "//admin/nodes:__pkg__",
        "//admin/rebalance:__pkg__",
        "//admin/settings:__pkg__",
        "//admin/shards:__pkg__",
        "//admin/status:__pkg__",
        "//admin/txn:__pkg__",
        "//admin/verify:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//base",
        "//base:jansson",
        "//cluster",
        "//cluster:map",
        "//net:call",
        "//net:key",
        "//ring",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)
