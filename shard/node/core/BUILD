load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The replicas, peers and map of a node, and its outputs. It uses no other part. Pure.
cc_library(
    name = "core",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__pkg__",
        "//shard/node/backup:__pkg__",
        "//shard/node/balancer:__pkg__",
        "//shard/node/groups:__pkg__",
        "//shard/node/health:__pkg__",
        "//shard/node/lifecycle:__pkg__",
        "//shard/node/pace:__pkg__",
        "//shard/node/recover:__pkg__",
        "//shard/node/repair:__pkg__",
        "//shard/node/pubsub:__pkg__",
        "//shard/node/routers:__pkg__",
        "//shard/node/status:__pkg__",
        "//shard/node/usage:__pkg__",
        "//tests/sim:__subpackages__",
        "//tests/unit/shard:__pkg__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:publisher",
        "//lib/wire:troubles",
        "//ring/cluster",
        "//shard/group",
        "//shard/leader",
        "//shard/machine",
        "//shard/node:counter_list",
        "//shard/placement",
        "//shard/settings",
        "//shard/store/state:intake",
    ],
)

filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//shard/node:__pkg__"],
)
