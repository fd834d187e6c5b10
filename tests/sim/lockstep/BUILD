load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# One operation on real nodes, recorded step by step.
cc_library(
    name = "lockstep",
    testonly = True,
    srcs = [
        "client.c",
        "describe.c",
        "lockstep.c",
        "lockstep_int.h",
        "nodes.c",
        "record.c",
    ],
    hdrs = ["lockstep.h"],
    visibility = ["//tools/demo:__pkg__"],
    deps = [
        "//lib/base",
        "//lib/wire:body",
        "//paxos",
        "//ring",
        "//ring/cluster",
        "//router/courier",
        "//shard/group",
        "//shard/machine",
        "//shard/node",
        "//shard/txn",
        "//tests/lib:counting",
        "//tests/lib:forget_leader",
        "//tests/lib:simple_map",
        "//tests/lib/presets:courier",
        "//tests/lib/presets:node",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "costs_test",
    data = ["//docs:understand/protocols.md"],
    deps = [":lockstep"],
)

torc_unit_test(
    name = "faults_test",
    size = "medium",
    deps = [
        ":lockstep",
        "//tests/lib:long",
    ],
)

sh_test(
    name = "demo_test",
    size = "small",
    srcs = ["demo_test.py"],
    args = ["$(location //tools/demo)"],
    data = ["//tools/demo"],
    tags = [
        "harness",
        "timed",
    ],
)
