load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")
load("//lib/base:counters.bzl", "torc_counters_from_files")

# A storage node: hands messages, news and turns to its parts (README.md has their order). Pure.
cc_library(
    name = "node",
    srcs = glob(["*.c"]) + ["node_int.h"],
    hdrs = [
        "node.h",
        "state_facts.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//benchmarks:__subpackages__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/monitor",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:routers",
        "//ring",
        "//ring/balancer",
        "//ring/cluster",
        "//shard/group",
        "//shard/leader",
        "//shard/machine",
        "//shard/node/backup",
        "//shard/node/balancer",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/node/health",
        "//shard/node/hot",
        "//shard/node/lifecycle",
        "//shard/node/pace",
        "//shard/node/pubsub",
        "//shard/node/recover",
        "//shard/node/repair",
        "//shard/node/routers",
        "//shard/node/status",
        "//shard/node/usage",
        "//shard/snapshot",
        "//shard/store/state:intake",
        "//shard/store/state:kv",
    ],
)

# The node from inside, for its unit tests only.
cc_library(
    name = "node_int",
    testonly = True,
    hdrs = ["node_int.h"],
    visibility = ["//tests/unit/shard:__pkg__"],
    deps = [":node"],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]) + [
        "//shard/node/backup:sources",
        "//shard/node/balancer:sources",
        "//shard/node/core:sources",
        "//shard/node/groups:sources",
        "//shard/node/health:sources",
        "//shard/node/hot:sources",
        "//shard/node/lifecycle:sources",
        "//shard/node/pace:sources",
        "//shard/node/pubsub:sources",
        "//shard/node/recover:sources",
        "//shard/node/repair:sources",
        "//shard/node/routers:sources",
        "//shard/node/status:sources",
        "//shard/node/usage:sources",
    ],
    visibility = ["//tests/sim/models:__pkg__"],
)

# The counters that the files of all parts declare. The core has their values.
torc_counters_from_files(
    srcs = [":sources"],
    tag = "shard_node_counters",
)

cc_library(
    name = "counter_list",
    textual_hdrs = ["shard_node_counters.inc"],
    visibility = ["//shard/node/core:__pkg__"],
)
